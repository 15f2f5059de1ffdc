// The part of state-transfer that replaces a member while all links have a rate limit.
#include <algorithm>
#include <cstdio>
#include <thread>

#include "bench/lan_group.h"
#include "bench/measurements.h"
#include "bench/stamped.h"
#include "bench/stopwatch.h"

namespace quorate::bench {

namespace {

using namespace std::chrono_literals;

struct ThinLink {
    int mbit_per_second = 0;
    std::uint64_t state_bytes = 0;
    std::chrono::milliseconds queue{};
};

constexpr std::chrono::seconds transfer_timeout{60};

/// Throws Failed if the group loses its lease even without a transfer, or if the transfer times
/// out.
Figure measure_link(const Profile& profile, const ThinLink& link) {
    LanGroup group({.profile = profile.name, .real_time = true, .commit_ms = 200, .mirror_ms = 0});
    const std::size_t first = group.form();
    for (std::size_t host = 0; host < LanGroup::hosts; ++host) {
        group.member(host).say("replicate");
        group.member(host).expect("current", transfer_timeout);
    }
    group.member(first).say("grow " + std::to_string(link.state_bytes));
    const double state_bytes = std::stod(group.member(first).expect("grown", transfer_timeout));
    std::this_thread::sleep_for(1s);  // The last checkpoint ends.
    const std::size_t replaced = (group.await_settled() + 1) % LanGroup::hosts;
    group.kill(replaced);
    for (std::size_t host = 0; host < LanGroup::hosts; ++host)
        group.lans().limit_rate(host, 0, 1000 * link.mbit_per_second, link.queue);
    group.start_load();
    std::this_thread::sleep_for(2s);
    group.stop_load();
    if (!group.lease_gaps().empty()) throw Failed("this profile loses its lease even while idle");

    group.start_load();
    const std::uint64_t received_before = group.lans().received_bytes(replaced, 0);
    const std::int64_t begin = monotonic_ns();
    group.start(replaced, {(replaced + 1) % LanGroup::hosts, (replaced + 2) % LanGroup::hosts});
    group.member(replaced).say("replicate");
    const Stamped current =
        read_stamped(group.member(replaced).expect("current", transfer_timeout));
    const std::uint64_t received = group.lans().received_bytes(replaced, 0) - received_before;
    group.stop_load();
    const LanGroup::Backlog left = group.drain(6s);

    Samples took;
    took.add(current.at_ns - begin);
    Figure figure{
        .name = "state-transfer/" + std::string(profile.name) + '/' +
                std::to_string(link.mbit_per_second) + "-mbit/queue-" +
                std::to_string(link.queue.count()),
        .baseline = "the state's size, at the link's rate",
        .elections = static_cast<double>(group.times("elected").size()),
        .failed_requests = static_cast<double>(std::ssize(group.times("failed")) + left.requests),
        .baseline_p50_us = state_bytes * 8 / link.mbit_per_second,
        .quantities = {{"received_kb", static_cast<double>(received) / 1000, state_bytes / 1000},
                       {"leases_lost", static_cast<double>(group.lease_gaps().size())}}};
    took.describe(figure);
    return figure;
}

}  // namespace

void measure_thin_links(const Profile& profile, const Report& report) {
    if (const auto why = netns::Lans::why_not()) {
        std::fprintf(stderr, "quorate bench: skipping the transfers over thin links: %s\n",
                     why->c_str());
        return;
    }
    for (const auto& [mbit, bytes] :
         {std::pair(2, 2'000'000U), std::pair(10, 5'000'000U), std::pair(100, 20'000'000U)}) {
        for (const std::chrono::milliseconds queue : {20ms, 2000ms}) {
            try {
                report(measure_link(profile, {mbit, bytes, queue}));
            } catch (const Failed& failure) {
                std::fprintf(stderr,
                             "quorate bench: no transfer at %d Mbit/s with a queue of %d ms: %s\n",
                             mbit, static_cast<int>(queue.count()), failure.what());
            }
        }
    }
}

}  // namespace quorate::bench
