// `quorate run` on three hosts under random faults. No two controllers may act at once (Plant
// checks this), and each new controller must see the last acknowledged set point. QUORATE_FAULTS
// sets the number of faults per test, and QUORATE_SEED the random seed. Each test prints its
// failover gaps.
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/mount.h>

#include <csignal>
#include <filesystem>
#include <map>
#include <random>

#include "bench/plant.h"
#include "bench/samples.h"
#include "bench/stopwatch.h"
#include "random_faults.h"

namespace quorate::bench {
namespace {

using namespace std::chrono_literals;

class FaultyPlant {
public:
    FaultyPlant(bool warm, bool durable) : warm_(warm), durable_(durable) {
        for (std::size_t host = 0; host < Plant::hosts; ++host) {
            std::filesystem::create_directory(disk(host));
            EXPECT_EQ(mount("tmpfs", disk(host).c_str(), "tmpfs", 0, "size=256m"), 0);
            start(host);
        }
    }
    ~FaultyPlant() {
        for (std::size_t host = 0; host < Plant::hosts; ++host) {
            umount2(disk(host).c_str(), MNT_DETACH);
            if (std::uncaught_exceptions() == 0 && !testing::Test::HasFailure()) continue;
            (void)!std::system(
                ("tail -v -n 60 " + file(std::to_string(host) + ".log") + " | cut -c-200").c_str());
        }
    }

    void play() {
        std::map<std::string, Samples> gaps;
        plant_.await_calm(300ms);
        for (auto left = setting("QUORATE_FAULTS", 12); left > 0;) {
            known_ = plant_.turns().size();
            const std::string fault = strike(plant_.turns()[known_ - 1]);
            plant_.await_calm(std::chrono::milliseconds(250 + random_() % 100));
            const auto& turns = plant_.turns();
            std::int64_t longest = 0;
            for (std::size_t i = known_; i < turns.size(); ++i)
                longest = std::max(longest, turns[i].first_ns - turns[i - 1].last_ns);
            if (fault.empty()) continue;
            gaps[fault].add(longest);
            --left;
        }
        for (const auto& [fault, each] : gaps) {
            std::printf("%-28s %4zu times, gap: median %4.0f ms, longest %4.0f ms\n", fault.c_str(),
                        each.size(), each.median_us() / 1000, each.quantile_us(1) / 1000);
        }
        set_points_.expect_none_lost();
    }

private:
    std::string file(const std::string& name) const { return plant_.folder() + '/' + name; }
    std::string disk(std::size_t host) const { return file("disk-" + std::to_string(host)); }
    /// Starts the member on `host`, with a clock that is either exact or slewed at chrony's maximum
    /// rate.
    void start(std::size_t host) {
        constexpr std::array rates{"0.917", "1", "1.083"};
        setenv("SLEW_RATE", rates.at(random_() % rates.size()), 1);
        setenv("SLEW_FROM", std::to_string(monotonic_ns() / 1'000'000'000).c_str(), 1);
        setenv("LD_PRELOAD", SLEWED_CLOCK, 1);
        plant_.start(host, "--alive-within 200 --start-within 5000 " + set_points_.option() +
                               (warm_ ? " --warm" : "") +
                               (durable_ ? " --data-dir " + disk(host) + "/data" : ""));
        unsetenv("LD_PRELOAD");
    }

    /// Injects one random fault and repairs it. Returns its name, or "" if it could not be
    /// injected.
    std::string strike(const Plant::Turn turn) {
        const pid_t guard = getsid(turn.program);
        if (guard <= 0) return "";  // the program has already exited
        const pid_t member = plant_.member(turn.host).pid();
        const std::size_t standby = (turn.host + 1 + random_() % 2) % Plant::hosts;
        const auto hit = [&](std::initializer_list<pid_t> all, int signal) {
            for (const pid_t each : all) kill(each, signal);
            await_successor();
        };
        switch (random_() % (durable_ ? 18 : 16)) {
            case 0:
                hit({turn.program}, SIGKILL);
                return "program killed";
            case 1:
                hit({turn.program}, SIGSTOP);
                return "program hung";
            case 2:
                hit({guard}, SIGKILL);
                return "guard killed";
            case 3:
                hit({guard}, SIGSTOP);
                return "guard stopped";
            case 4:
                start(turn.host);
                await_successor();
                return "member killed, back at once";
            case 5:
                hit({member}, SIGSTOP);
                kill(member, SIGCONT);
                return "member stopped";
            case 6:
                hit({member, guard}, SIGSTOP);
                kill(member, SIGCONT);
                return "member and guard stopped";
            case 7:
                hit({member, guard}, SIGKILL);
                start(turn.host);
                return "member and guard killed";
            case 8:
                hit({member}, SIGTERM);
                plant_.await_end(turn.host);
                start(turn.host);
                return "clean stop";
            case 9:
                plant_.cut_off(turn.host);
                await_successor();
                plant_.network().heal();
                return "cut off";
            case 10:
                if (!plant_.network().refuse_all(turn.host)) return "";
                await_successor();
                plant_.network().let_in_again(turn.host);
                return "firewall refuses";
            case 11:
                start(standby);
                return "standby killed";
            case 12:
                order(standby, "switchover --to " + name_of(standby));
                await_successor();
                return "switchover";
            case 13:
                order(standby, "maintenance on " + name_of(turn.host));
                await_successor();
                start(turn.host);
                order(standby, "maintenance off " + name_of(turn.host));
                return "maintenance with restart";
            case 14: {
                const Process command = begin_order(standby, "switchover");
                poll(nullptr, 0, static_cast<int>(random_() % 60));
                plant_.cut_off(turn.host);
                await_successor();
                plant_.network().heal();
                return "cut off during switchover";
            }
            case 15: {
                const Process command =
                    begin_order(turn.host, "switchover --to " + name_of(standby));
                poll(nullptr, 0, static_cast<int>(random_() % 60));
                start(standby);
                return "switchover's target killed";
            }
            case 16:
                if (++disks_filled_ > 4)
                    return "";  // limited, because this fault adds files to all three logs
                fill_disk(turn.host);
                return "disk full";
            default:
                for (std::size_t host = 0; host < Plant::hosts; ++host) start(host);
                await_successor();
                return "all members killed";
        }
    }

    static std::string name_of(std::size_t host) { return "host-" + std::to_string(host); }
    Process begin_order(std::size_t host, const std::string& command) const {
        return plant_.run(host, "'" QUORATE_EXECUTABLE "' " + command + " --json --connect " +
                                    plant_.endpoint(host) + " 2>&1");
    }
    /// Runs an operator's command on `host`. Repeats it until it succeeds, because a member may
    /// still be recovering from the previous fault.
    void order(std::size_t host, const std::string& command) const {
        Plant::await("a successful order",
                     [&] { return begin_order(host, command).next_line(30s).starts_with('{'); });
    }

    /// Waits until another controller has been active for a random time of up to 300 ms.
    void await_successor() {
        plant_.await_turn(known_);
        const std::int64_t end =
            monotonic_ns() + static_cast<std::int64_t>(random_() % 300'000'000);
        Plant::await("a successor's acts", [&] { return plant_.turns().back().last_ns >= end; });
    }

    /// Fills the disk, then sends large messages to exhaust the log's preallocated space.
    void fill_disk(std::size_t host) {
        const std::string filler = disk(host) + "/filler";
        (void)!std::system(("cat /dev/zero >" + filler + " 2>/dev/null").c_str());
        Process writer = plant_.run(
            host, "'" QUORATE_EXECUTABLE
                  "' member --group plant.A --role observer --trust-network --beacon off "
                  "--listen tcp://" +
                      plant_.network().address(host) + ":0 --seed " + plant_.endpoint(host) +
                      " >/dev/null");
        Plant::await("a full disk", [&] {
            writer.say("send-ordered " + std::string(60'000, 'x'));
            return plant_.turns().size() > known_;
        });
        std::filesystem::remove(filler);
    }

    const bool warm_;
    const bool durable_;
    Plant plant_{QUORATE_EXECUTABLE};
    const SetPoints set_points_{plant_.folder()};
    std::mt19937_64 random_{setting("QUORATE_SEED", 1)};
    int disks_filled_ = 0;
    std::size_t known_ = 0;  ///< the number of activations before the current fault
};

TEST(StandbyUnderFaults, in_memory_cold_standby_never_has_two_active_programs_or_loses_a_write) {
    if (const auto why = netns::Network::why_not()) GTEST_SKIP() << *why;
    FaultyPlant(false, false).play();
}

TEST(StandbyUnderFaults, durable_warm_standby_never_has_two_active_programs_or_loses_a_write) {
    if (const auto why = netns::Network::why_not()) GTEST_SKIP() << *why;
    FaultyPlant(true, true).play();
}

}  // namespace
}  // namespace quorate::bench
