// standby: measures how long no controller is active after each kind of fault. Two hosts run a
// controller under `quorate run`, and a third runs only a member. The baseline is keepalived on two
// such hosts.
#include <poll.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <random>

#include "bench/measurements.h"
#include "bench/plant.h"
#include "bench/samples.h"
#include "bench/stopwatch.h"

namespace quorate::bench {

namespace {

using namespace std::chrono_literals;

constexpr int rounds = 15;
constexpr const char* keepalived = "/usr/sbin/keepalived";

enum class Fault { program_killed, program_hung, run_killed, cut_off, machine_stopped, clean_stop };
constexpr std::pair<Fault, const char*> faults[] = {
    {Fault::program_killed, "program killed"},   {Fault::program_hung, "program hung"},
    {Fault::run_killed, "quorate run killed"},   {Fault::cut_off, "machine cut off"},
    {Fault::machine_stopped, "machine stopped"}, {Fault::clean_stop, "clean stop"}};

/// Returns a random duration up to `time`, so that faults occur anywhere between two heartbeats.
Duration some_of(Duration time) {
    static std::minstd_rand random{std::random_device{}()};
    return Duration(std::uniform_int_distribution<Duration::rep>(0, time.count())(random));
}

/// Two instances of `quorate run` and a third member without a controller.
class Pair {
public:
    Pair(const Profile& profile, bool warm) : heartbeat_(profile.timing.heartbeat) {
        options_ = "--profile " + std::string(profile.name) +
                   (profile.name == "rt" ? " --rt-priority 50" : "");
        plant_.start_member(2, options_);
        options_ += std::string(" --alive-within 50 --start-within 1000") + (warm ? " --warm" : "");
        for (const std::size_t host : {0, 1}) plant_.start(host, options_);
    }

    /// Injects `fault` and returns the nanoseconds from the active controller's last output to its
    /// successor's first output.
    std::int64_t gap_after(Fault fault) {
        const Plant::Turn old = plant_.await_calm(300ms + some_of(heartbeat_));
        const std::size_t known = plant_.turns().size();
        Process& member = plant_.member(old.host);
        const pid_t guard = getsid(old.program);
        if (guard <= 0)
            throw Failed(
                "a controller exited before the fault was injected: the machine is too busy");
        switch (fault) {
            case Fault::program_killed:
                kill(old.program, SIGKILL);
                break;
            case Fault::program_hung:
                kill(old.program, SIGSTOP);
                break;
            case Fault::run_killed:
                member.signal(SIGKILL);
                break;
            case Fault::cut_off:
                plant_.cut_off(old.host);
                break;
            case Fault::machine_stopped:
                for (const pid_t each : {guard, member.pid(), old.program}) kill(each, SIGSTOP);
                break;
            case Fault::clean_stop:
                member.signal(SIGTERM);
                break;
        }
        plant_.await_turn(known);
        plant_.network().heal();
        member.signal(SIGCONT);
        if (fault == Fault::run_killed || fault == Fault::clean_stop) {
            plant_.await_end(old.host);
            plant_.start(old.host, options_);
        }
        const auto& turns = plant_.turns();
        return turns[known].first_ns - turns[known - 1].last_ns;
    }

    /// Partitions the standby for the duration `cut` so that it misses log entries, kills the
    /// active member, and heals the partition. Returns the nanoseconds from then until the
    /// standby's first output.
    std::int64_t return_after(Duration cut) {
        const Plant::Turn old = plant_.await_calm(300ms);
        plant_.cut_off(1 - old.host);
        const std::int64_t end = monotonic_ns() + cut.count();
        plant_.member(2).say("create --sequential /setpoint- 1");
        Plant::await("output from the active controller", [&] {
            return plant_.turns().back().last_ns >= end - Duration(500ms).count();
        });
        const std::size_t known = plant_.turns().size();
        plant_.member(old.host).signal(SIGKILL);
        Plant::await("the end of the partition", [&] { return monotonic_ns() >= end; });
        plant_.network().heal();
        const std::int64_t back = monotonic_ns();
        plant_.await_turn(known);
        plant_.start(old.host, options_);
        return plant_.turns()[known].first_ns - back;
    }

private:
    Plant plant_{program_beside("quorate")};
    Duration heartbeat_;
    std::string options_;
};

/// A keepalived instance that runs VRRP 3 with the other host. Writing `1` to its tracked file
/// `failed` simulates the exit of the monitored program, which keepalived notices immediately.
class Keepalived {
public:
    Keepalived(Plant& plant, std::size_t host, Duration interval)
        : files_(plant.folder() + "/keepalived-" + std::to_string(host)) {
        std::ofstream(files_ + ".failed") << "0\n";
        std::ofstream(files_ + ".conf")
            << "global_defs {\n vrrp_version 3\n}\n"
            << "track_file failed {\n file " << files_ << ".failed\n weight 0\n}\n"
            << "vrrp_instance plant {\n interface eth0\n virtual_router_id 7\n nopreempt\n"
            << " priority 200\n advert_int " << std::chrono::duration<double>(interval).count()
            << "\n unicast_src_ip " << plant.network().address(host) << "\n unicast_peer {\n "
            << plant.network().address(1 - host)
            << "\n }\n virtual_ipaddress {\n 10.99.9.1/32\n }\n track_file {\n failed\n }\n}\n";
        process_ =
            plant.run(host, std::string("setsid ") + keepalived +
                                " --dont-fork --log-console --no-syslog --vrrp -f '" + files_ +
                                ".conf' -p '" + files_ + ".pid' -r '" + files_ + ".vrrp' 2>&1");
    }
    ~Keepalived() {
        signal(SIGKILL);
        for (const char* file : {".pid", ".vrrp"}) unlink((files_ + file).c_str());
    }
    Keepalived(const Keepalived&) = delete;
    Keepalived& operator=(const Keepalived&) = delete;

    void await(const std::string& state) {
        while (process_->next_line(30s).find("Entering " + state) == std::string::npos) {
        }
    }
    /// Sends a signal to both keepalived processes.
    void signal(int number) { kill(-process_->pid(), number); }
    void fail() { std::ofstream(files_ + ".failed") << "1\n"; }

private:
    std::string files_;
    std::optional<Process> process_;
};

/// Returns the nanoseconds from `fault` until the backup becomes master. This does not include
/// starting a program.
std::int64_t keepalived_after(Plant& plant, Fault fault, Duration interval) {
    plant.network().heal();
    Keepalived master(plant, 0, interval);
    master.await("MASTER");
    Keepalived backup(plant, 1, interval);
    backup.await("BACKUP");
    // The backup does not report that it has received an advertisement, so wait long enough.
    poll(nullptr, 0, static_cast<int>((2 * interval + some_of(interval)) / 1ms));
    if (fault == Fault::cut_off) plant.cut_off(0);
    const std::int64_t began = monotonic_ns();
    if (fault == Fault::program_killed) master.fail();
    if (fault == Fault::run_killed) master.signal(SIGKILL);
    if (fault == Fault::machine_stopped) master.signal(SIGSTOP);
    if (fault == Fault::clean_stop) master.signal(SIGTERM);
    backup.await("MASTER");
    return monotonic_ns() - began;
}

/// Measures keepalived's failover for `fault`. Returns a Figure with only the baseline fields set.
Figure baseline_for(Fault fault, const Profile& profile) {
    if (access(keepalived, X_OK) != 0) return {"", "none: keepalived is not installed"};
    if (fault == Fault::program_hung)
        return {"", "none: keepalived receives no heartbeats from the program"};
    // VRRP's minimum advertisement interval is 10 ms.
    const Duration interval = std::max<Duration>(profile.timing.heartbeat, 10ms);
    Plant plant("");
    Samples samples;
    for (int i = 0; i < rounds; ++i) samples.add(keepalived_after(plant, fault, interval));
    return {.name = "",
            .baseline =
                "keepalived, from the fault until the backup is MASTER; advertisement interval " +
                std::to_string(interval / 1ms) + " ms",
            .baseline_p50_us = samples.median_us()};
}

}  // namespace

void measure_standby(const Profile& profile, const Report& report) {
    if (const auto why = netns::Network::why_not()) throw Failed(*why);
    const auto measure = [&](Figure figure, const std::string& name, const auto& round) {
        Samples samples;
        for (int i = 0; i < rounds; ++i) samples.add(round());
        figure.name = "standby " + name;
        samples.describe(figure);
        report(figure);
    };
    for (const auto& each : faults) {
        const Figure baseline = baseline_for(each.first, profile);
        for (const bool warm : {true, false}) {
            Pair pair(profile, warm);
            measure(baseline, each.second + std::string(warm ? ", warm" : ", cold"),
                    [&] { return pair.gap_after(each.first); });
        }
    }
    std::optional<Pair> pair(std::in_place, profile, true);
    const Figure alone{"", "none: keepalived replicates no data"};
    measure(alone, "back after 1 to 2 s, behind",
            [&] { return pair->return_after(1s + some_of(1s)); });
    measure(alone, "back after 3 to 4 s, behind",
            [&] { return pair->return_after(3s + some_of(1s)); });
    pair.reset();
    measure_standby_pair(profile, report);
}

}  // namespace quorate::bench
