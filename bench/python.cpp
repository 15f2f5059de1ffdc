// python: measures the overhead of Python by comparing two groups of 3, one with components written
// in Python and one with components in C++.
#include <thread>
#include <utility>

#include "bench/measurements.h"
#include "bench/member/ensemble.h"
#include "bench/process_cost.h"
#include "bench/rated.h"

namespace quorate::bench {

namespace {

constexpr int idle_seconds = 5;

void need_python() {
    try {
        start_python("-c 'import quorate._bench; print(\"found\")' 2>/dev/null")
            .expect("found", burst_bound);
    } catch (const Failed&) {
        throw Failed(
            "python3 is missing or cannot import quorate: install the package python3-quorate, or "
            "build the target quorate_python");
    }
}

Figure compare(const std::string& name, const std::string& unit, const Samples& python,
               const Samples& cpp) {
    Figure figure{.name = "python/" + name, .baseline = "the same in C++" + unit};
    python.describe(figure);
    figure.baseline_p50_us = cpp.median_us();
    return figure;
}

Samples echo_burst(Ensemble& members) {
    members.following().say("echo 500 256");
    return Samples::parse(members.following().expect("samples", burst_bound));
}

Samples commit_burst(Ensemble& members) {
    members.leading().say("ordered 1 100 256");
    const std::string told = members.leading().expect("ordered", burst_bound);
    Rated rated;
    // "none" means that the leader was starved of CPU time and lost leadership.
    if (told != "none") rated.take(told);
    return rated.samples;
}

Samples events_burst(Ensemble& members) {
    members.following().say("events 10000 256");
    return Samples::parse(members.following().expect("samples", burst_bound));
}

Figure in_turns(const std::string& name, Samples (*burst)(Ensemble&), int bursts, Ensemble& python,
                Ensemble& cpp) {
    const auto run = [&](Ensemble& members) {
        members.await_settled();
        return burst(members);
    };
    Samples ours;
    Samples theirs;
    for (int i = 0; i <= bursts; ++i) {
        const Samples one = run(python);
        const Samples other = run(cpp);
        if (i == 0) continue;  // The first burst is the warm-up.
        ours.add(one);
        theirs.add(other);
    }
    return compare(name, "", ours, theirs);
}

/// Samples the CPU time that each member uses between two calls of look().
class Meter {
public:
    Meter(Ensemble& members, std::int64_t (*read)(pid_t)) : read_(read) {
        for (std::size_t i = 0; i < members.size(); ++i) {
            const pid_t pid = members.member(i).pid();
            last_.emplace_back(pid, read_(pid));
        }
    }
    void look() {
        for (auto& [pid, used] : last_) {
            const std::int64_t now = read_(pid);
            samples_.add(now - std::exchange(used, now));
        }
    }
    const Samples& samples() const { return samples_; }

private:
    std::int64_t (*read_)(pid_t);
    std::vector<std::pair<pid_t, std::int64_t>> last_;
    Samples samples_;
};

/// Measures the CPU time of idle members, which call dispatch() with a 10 ms timeout in a loop.
void measure_idle_loop(Ensemble& python, Ensemble& cpp, const Report& report) {
    python.await_settled();
    cpp.await_settled();
    Meter meters[] = {{python, processor_ns},
                      {cpp, processor_ns},
                      {python, main_thread_ns},
                      {cpp, main_thread_ns}};
    for (int second = 0; second < idle_seconds; ++second) {
        std::this_thread::sleep_for(std::chrono::seconds(1));
        for (Meter& meter : meters) meter.look();
    }
    report(compare("idle", "; CPU time per process per second (1% of a core is 10,000 us)",
                   meters[0].samples(), meters[1].samples()));
    report(compare("idle/thread", "; CPU time of the component's thread only", meters[2].samples(),
                   meters[3].samples()));
}

}  // namespace

void measure_python(const Profile& profile, const Report& report) {
    need_python();
    Ensemble python(3, profile.timing, MemberMode::python);
    Ensemble cpp(3, profile.timing);
    report(in_turns("echo", echo_burst, 10, python, cpp));
    report(in_turns("commit", commit_burst, 12, python, cpp));
    report(in_turns("events", events_burst, 3, python, cpp));
    measure_idle_loop(python, cpp, report);
}

}  // namespace quorate::bench
