#include "tests/sim/world/tcp_comparison.h"

#include "group/core/context.h"
#include "tests/sim/rules/rule_broken.h"
#include "tests/sim/world/mirror_hosts.h"

namespace quorate::sim {

using namespace std::chrono_literals;

namespace {

Nanos p90_of(std::vector<Nanos> samples) {
    std::ranges::sort(samples);
    return samples[samples.size() * 9 / 10];
}

std::string describe_performance(const LinkPerformance& run) {
    return std::to_string(run.failed) + " of " + std::to_string(run.requests) +
           " requests failed, commit p90 " + seconds(run.commit_p90) + " s, mirror age p90 " +
           seconds(run.mirror_age_p90) + " s, " + std::to_string(run.bytes) + " bytes for " +
           std::to_string(run.commits) + " commits";
}

}  // namespace

LinkPerformance measure_links(const Profile& profile, std::uint64_t seed, bool with_udp,
                              const Story& story) {
    Profile plain;
    plain.machines = plain.spec.size = profile.spec.size;
    plain.spec.timing = profile.spec.timing;
    plain.lans = profile.lans;
    plain.weather.passes_datagrams = with_udp;
    plain.weather.delay_min = profile.weather.delay_min;
    plain.weather.delay_max = profile.weather.delay_max;
    Counters counters;
    World world(plain, seed, story, counters);
    Scheduler& scheduler = world.scheduler();
    MirrorHosts mirrors(world);
    for (Node node = 0; node < world.machines(); ++node) {
        world.start(node);
        mirrors.open(*world.process(node));
    }
    scheduler.run_until(1s + 5 * plain.spec.timing.election_max);

    // Both runs must have the same leader, because the machines' links may differ.
    const bool is_led = world.run_until(60s, [&] {
        if (const auto leader = world.leader(); leader > 0U) {
            world.submit(*world.process(*leader),
                         io::TransferLeadership{0, world.process(0)->loop->id()});
        }
        return world.process(0)->holds_lease();
    });
    if (!is_led) broken("a group forms on sound links", world.describe());
    world.on_exit = [&](Node) { broken("links end no member", world.describe()); };
    world.run_for(2 * plain.spec.timing.election_max);
    const LinkModel links(world.network(), profile.links, seed);

    std::map<std::pair<Life, RequestId>, Nanos> submitted;
    std::vector<Nanos> latencies;
    std::vector<Nanos> ages;
    world.dismiss_referee();
    world.on_event = [&](Process& process, const Event& event) {
        const auto* done = std::get_if<RequestDone>(&event);
        if (done == nullptr || !done->ok()) return;
        const auto request = submitted.find({process.life, done->request});
        if (request != submitted.end()) latencies.push_back(scheduler.now() - request->second);
    };
    // A step costs each link about 1 kB, and the steps use at most a third of its rate.
    const std::uint64_t rate =
        profile.links.bits_per_second / (profile.links.shared ? 2 * plain.machines : 1);
    const Nanos interval =
        std::max<Nanos>(20ms, rate == 0 ? 0s : Nanos(24'000 * 1'000'000'000ULL / rate));
    const Nanos start = scheduler.now();
    for (Node step = 0; scheduler.now() < start + std::max<Nanos>(10s, 150 * interval); ++step) {
        Process& sender = *world.process(step % world.machines());
        world.submit(sender,
                     io::SendOrdered{0, Payload(std::string(step % 16 == 15 ? 1200 : 64, 'x'))});
        submitted[{sender.life, sender.last_request}] = scheduler.now();
        for (Process* process : world.processes()) {
            ages.push_back(mirrors.age(*process).value_or(scheduler.now() - start));
            mirrors.publish(*process, 64);
        }
        world.run_for(interval);
    }
    const std::uint64_t bytes = links.bytes_sent();
    const std::size_t commits = latencies.size();
    world.run_until(group::request_timeout, [&] { return latencies.size() == submitted.size(); });
    const std::size_t failed = submitted.size() - latencies.size();
    latencies.resize(submitted.size(), group::request_timeout);
    return {submitted.size(), failed, p90_of(latencies), p90_of(ages), bytes, commits};
}

std::optional<std::string> find_shortfall(const LinkPerformance& udp, const LinkPerformance& tcp,
                                          bool is_rate_limited) {
    const auto describe = [&](const std::string& shortfall) {
        return "datagrams " + shortfall + ": with UDP " + describe_performance(udp) + "; without " +
               describe_performance(tcp);
    };
    // If TCP fails requests too, the two counts differ by chance.
    if (udp.failed > (tcp.failed * 5 + 3) / 4) return describe("fail more requests");
    if (udp.commit_p90 > tcp.commit_p90 * 5 / 4 + 5ms) return describe("delay commits");
    if (udp.mirror_age_p90 > tcp.mirror_age_p90 * 5 / 4 + 5ms) return describe("delay mirrors");
    // A run that commits few requests also sends few bytes, so compare the bytes for each commit.
    if (is_rate_limited && udp.bytes * tcp.commits > 2 * tcp.bytes * udp.commits)
        return describe("send more than twice the bytes");
    return std::nullopt;
}

}  // namespace quorate::sim
