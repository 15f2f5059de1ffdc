// registry-lock and registry-presence: measure how quickly a lock passes to the next member, and
// how quickly a killed member's ephemeral node is removed.
#include <chrono>
#include <csignal>
#include <map>

#include "bench/measurements.h"
#include "bench/member/ensemble.h"
#include "bench/samples.h"
#include "bench/stamped.h"
#include "bench/stopwatch.h"

namespace quorate::bench {

namespace {

constexpr int turns = 300;
constexpr int kills = 20;

/// Reads the member's reports until it sees `count` members present. Returns that report's
/// timestamp.
std::int64_t await_here(Process& member, std::uint64_t count) {
    while (true) {
        const Stamped told = read_stamped(member.expect("here", burst_bound));
        if (told.number == count) return told.at_ns;
    }
}

}  // namespace

void measure_registry_lock(const Profile& profile, const Report& report) {
    Ensemble members(3, profile.timing);
    members.await_settled();
    for (std::size_t i = 0; i < members.size(); ++i) members.member(i).say("contend 1");
    // The times of each grant and release, keyed by the holder's position in the lock queue.
    std::map<std::uint64_t, std::int64_t> granted;
    std::map<std::uint64_t, std::int64_t> released;
    for (int i = 0; i < turns; ++i) {
        for (std::size_t each = 0; each < members.size(); ++each) {
            const Stamped got = read_stamped(members.member(each).expect("granted", burst_bound));
            const Stamped gave = read_stamped(members.member(each).expect("released", burst_bound));
            granted[got.number] = got.at_ns;
            released[gave.number] = gave.at_ns;
        }
    }
    Samples samples;
    for (auto next = std::next(granted.begin()); next != granted.end(); ++next) {
        const auto before = released.find(std::prev(next)->first);
        if (before != released.end()) samples.add(next->second - before->second);
    }
    Figure figure{.name = "registry-lock",
                  .baseline = "none: a handover is one node removal and one notification"};
    samples.describe(figure);
    report(figure);
}

void measure_registry_presence(const Profile& profile, const Report& report) {
    Ensemble members(3, profile.timing);
    members.await_settled();
    for (std::size_t i = 0; i < members.size(); ++i) members.member(i).say("be-present");
    for (std::size_t i = 0; i < members.size(); ++i) await_here(members.member(i), members.size());
    Samples gone;
    Samples handed_on;
    for (int i = 0; i < kills; ++i) {
        members.await_settled();
        const std::vector<std::size_t> followers = members.followers();
        Process& victim = members.member(followers[0]);
        Process& other = members.member(followers[1]);
        victim.say("contend 0");
        victim.expect("granted", burst_bound);
        other.say("contend 0");
        const std::int64_t begin = monotonic_ns();
        victim.signal(SIGKILL);
        gone.add(await_here(other, members.size() - 1) - begin);
        handed_on.add(read_stamped(other.expect("granted", burst_bound)).at_ns - begin);
        members.restart(followers[0]);
        members.await_settled();
        members.member(followers[0]).say("be-present");
        other.say("let-go");
        for (std::size_t each = 0; each < members.size(); ++each) {
            await_here(members.member(each), members.size());
        }
    }
    Figure figure{.name = "registry-presence", .baseline = "none"};
    gone.describe(figure);
    report(figure);
    Figure lock{.name = "registry-presence/lock", .baseline = "none"};
    handed_on.describe(lock);
    report(lock);
}

}  // namespace quorate::bench
