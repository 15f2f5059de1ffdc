#include "tests/sim/world/dimensions.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <sstream>

#include "tests/sim/world/profile.h"

namespace quorate::sim {

using namespace std::chrono_literals;

namespace {

struct DimensionName {
    bool Dimensions::*flag;
    std::string_view name;
    std::uint64_t one_in;  ///< the share of seeds that enable it
};

constexpr std::array<DimensionName, 15> dimension_names = {{
    {&Dimensions::size, "size", 3},
    {&Dimensions::fleet, "fleet", 3},
    {&Dimensions::links, "links", 3},
    {&Dimensions::disks, "disks", 3},
    {&Dimensions::clocks, "clocks", 6},
    {&Dimensions::components, "components", 6},
    {&Dimensions::mistakes, "operator", 0},  // see has_mistake()
    {&Dimensions::state, "state", 0},        // see has_large_state()
    {&Dimensions::pair, "pair", 0},          // see enable_standby_dimensions()
    {&Dimensions::tie_breaker, "tie_breaker", 0},
    {&Dimensions::readiness, "readiness", 0},
    {&Dimensions::busy, "busy", 0},  // see draw_dimensions()
    {&Dimensions::budget, "budget", 0},
    {&Dimensions::once, "once", 0},
    {&Dimensions::runs, "runs", 0},
}};

template <class Value>
Value one_of(base::Random& random, std::initializer_list<Value> values) {
    return values.begin()[random.below(values.size())];
}

void maybe_enable(base::Random& random, Profile& profile, Fault fault) {
    profile.weights[static_cast<std::size_t>(fault)] = one_of(random, {0U, 4U, 16U});
}

/// Selects a timing that the manual recommends, and scales the weather and the faults to it.
void draw_shipped_timing(base::Random& random, Profile& profile) {
    Timing wifi = Timing::wan();
    wifi.heartbeat = 50ms;
    const Timing before = profile.other_timing.value_or(profile.spec.timing);
    Timing timing = one_of(random, {Timing::rt(), Timing::lan(), Timing::lan(), Timing::wan(),
                                    Timing::wan(), Timing::wan(), wifi, Timing::riaps()});
    // These runs would take minutes with a faster timing.
    if (profile.spec.size > 25 || profile.resize_to > 0) timing = Timing::wan();
    Weather& weather = profile.weather;
    for (Nanos* time :
         {&weather.delay_min, &weather.delay_max, &weather.spike_max, &profile.fault_length}) {
        *time = *time * (timing.election_min / 1ms) / (before.election_min / 1ms);
    }
    // Round trips near a heartbeat belong to the dimension `links`.
    weather.delay_max = std::min(weather.delay_max, timing.heartbeat / 4);
    weather.delay_min = std::min(weather.delay_min, weather.delay_max);
    profile.fault_length = std::max(profile.fault_length, timing.election_min);
    profile.spec.timing = timing;
    profile.spec.refound_after =
        std::clamp(*profile.spec.refound_after, timing.election_max, 200 * timing.heartbeat);
    profile.other_timing.reset();
    if (profile.resigns) profile.member.component_timeout = timing.election_max;
}

void draw_group_size(base::Random& random, Profile& profile) {
    GroupSpec& spec = profile.spec;
    const auto any_size = static_cast<std::uint32_t>(1 + random.below(25));
    spec.size = one_of(random, {1U, 2U, 8U, 8U, 9U, 9U, 12U, 12U, 12U, any_size, any_size, 25U});
    if (random.one_in(100)) spec.size = 60;
    spec.max_voters =
        random.one_in(5) ? one_of(random, {1U, 3U, 5U, 9U, 15U}) : GroupSpec{}.max_voters;
    profile.machines = spec.size + profile.observers;
    profile.witnesses = std::min(profile.witnesses, spec.seats() / 2);
    profile.anchors = std::min(profile.anchors, spec.size);
    profile.preferences |= random.one_in(4);
    if (std::exchange(profile.resize_to, 0) > 0 && spec.size > 4 && spec.size < 15 &&
        !profile.limits_voters()) {
        const auto step = static_cast<std::uint32_t>(1 + random.below((spec.size - 1) / 2));
        profile.resize_to = random.one_in(3) ? spec.size - step : spec.size + step;
        profile.machines = std::max(spec.size, profile.resize_to) + profile.observers;
        profile.witnesses = 0;
        profile.anchors = std::min(profile.anchors, profile.resize_to);
    }
    // The load and the queues keep their proportion to those of a small group.
    const std::uint32_t scale = 1 + spec.size / 4;
    profile.request_gap *= scale;
    profile.member.mailbox_events *= scale;
    profile.member.link_messages *= scale;
}

void draw_fleet(base::Random& random, Profile& profile) {
    for (const Fault fault :
         {Fault::shift_change, Fault::domain_power_loss, Fault::domain_partition, Fault::reboot}) {
        maybe_enable(random, profile, fault);
    }
    const bool has_spare = random.one_in(6) && profile.spec.size > 2;
    profile.resize_to = 0;
    profile.machines = profile.spec.size + profile.observers + (has_spare ? 1 : 0);
}

/// Draws the conditions that only a network of packets can have.
void draw_packet_conditions(base::Random& random, Profile& profile) {
    LinkConditions& links = profile.links;
    links.reorders = random.one_in(2);
    links.route_changes = random.one_in(5);
    if (profile.lans > 1 && random.one_in(3))
        links.first_lan_loss_one_in = one_of(random, {5U, 20U});
    // Without UDP, the manual supports loss only if election_min exceeds TCP's retransmission
    // timeout.
    if (links.first_lan_loss_one_in > 0 && profile.spec.timing.election_min < 200ms)
        profile.weather.passes_datagrams = true;
    if (random.one_in(8)) links.mtu_hole = static_cast<Node>(random.below(profile.machines));
    if (random.one_in(2)) return;
    // The narrowest link has room for several times the traffic of an idle group.
    links.shared = random.one_in(3);
    const auto per_link =
        std::max<std::uint64_t>(160'000, 16'000 * (1s / profile.spec.timing.heartbeat));
    links.bits_per_second =
        per_link * one_of(random, {1U, 1U, 6U, 100U}) * (links.shared ? 2 * profile.machines : 1);
    links.queue = one_of<Nanos>(random, {0ms, 20ms, 500ms, 2s});
    links.limits_udp_only = random.one_in(6);
    profile.member.message_bytes = 256;
    profile.request_gap = std::max<Nanos>(profile.request_gap, profile.machines * 200ms);
    profile.user_machines = profile.outside_clients = 0;
}

void draw_links(base::Random& random, Profile& profile) {
    // The manual's limit for `wan`, a round trip of 200 ms, is a fifth of its election_min.
    const Nanos longest = draw_extreme(random, 100us, profile.spec.timing.election_min / 10);
    Weather& weather = profile.weather;
    weather.delay_max = longest;
    weather.delay_min = longest * one_of(random, {100, 100, 60, 33}) / 100;
    weather.spike_one_in = weather.loss_one_in = weather.duplicate_one_in = 0;
    if (profile.lans > 0) draw_packet_conditions(random, profile);
}

void draw_disks(base::Random& random, Profile& profile) {
    maybe_enable(random, profile, Fault::hung_disk);
    profile.member.auto_repair = profile.spec.size > 2 && random.one_in(2);
    if (random.one_in(2)) return;
    profile.sync_time = draw_extreme(random, 10ms, 500ms);
    profile.weights[static_cast<std::size_t>(Fault::worn_disks)] = 16;
}

void draw_clocks(base::Random& random, Profile& profile) {
    profile.member.clock = random.one_in(3) ? ActionClock::tai : ActionClock::realtime;
    if (random.one_in(2)) profile.member.clock_error = 500us;
    profile.member.clock_drift = MemberOptions{}.clock_drift;
    profile.usual_clocks = true;
    profile.weights[static_cast<std::size_t>(Fault::step_wall_clock)] =
        0;  // TimeServices steps them
}

void draw_components(base::Random& random, Profile& profile) {
    maybe_enable(random, profile, Fault::flood);
    profile.copied_a_turn = group::LoopOptions{}.copied_a_turn;
    profile.member.mailbox_events = random.one_in(2) ? 256 : MemberOptions{}.mailbox_events;
    profile.mixes_versions = random.one_in(3) && profile.links.bits_per_second == 0;
    if (profile.mixes_versions) profile.user_machines = 1;
}

/// These dimensions have their own random stream, so that seeds without them keep their runs.
void enable_standby_dimensions(base::Random& random, Profile& profile, Dimensions allowed) {
    Dimensions& on = profile.dimensions;
    on.pair = random.one_in(5) && allowed.pair && profile.spec.kind == Kind::coordinated;
    on.tie_breaker = random.one_in(3) && allowed.tie_breaker && !on.pair;
    on.readiness = random.one_in(4) && allowed.readiness;
    on.size &= !on.pair;
    // draw_group_size() may yet change the size.
    on.tie_breaker &= on.size || profile.spec.size > 2;
}

void draw_pair(base::Random& random, Profile& profile) {
    profile.spec.pair = true;
    profile.spec.size = 2;
    profile.spec.max_voters = GroupSpec{}.max_voters;
    profile.machines = 2 + profile.observers;
    profile.anchors = std::min(profile.anchors, 2U);
    profile.witnesses = profile.resize_to = 0;
    profile.disks_stall = random.one_in(3);
}

/// Leaves a possible lease holder among any set of voters.
void draw_tie_breakers(base::Random& random, Profile& profile) {
    std::uint32_t seats = profile.spec.seats();
    if (profile.resize_to > 0) seats = std::min(seats, profile.resize_to);
    (void)random.one_in(3);  // The profiles of pinned seeds depend on this draw.
    if (seats < profile.witnesses + 2) return;
    profile.tie_breakers = random.one_in(4) ? seats - profile.witnesses - 1 : 1;
}

void draw_standby(base::Random& random, Profile& profile) {
    const Dimensions& on = profile.dimensions;
    if (on.pair) draw_pair(random, profile);
    if (on.tie_breaker) draw_tie_breakers(random, profile);
    if (profile.spec.kind != Kind::coordinated) return;
    profile.submits_as_leader = on.pair || on.tie_breaker || on.readiness;
    if (profile.submits_as_leader && random.one_in(4))
        profile.user_machines = std::max(profile.user_machines, 1U);
}

/// Omits most kinds of fault in half of the seeds, because faults can suppress each other: frequent
/// restarts hide what a long partition would reveal.
void omit_faults(base::Random& random, Profile& profile) {
    if (random.one_in(2)) return;
    for (std::uint32_t& weight : profile.weights) {
        if (!random.one_in(6)) weight = 0;
    }
    ++profile.weights[static_cast<std::size_t>(Fault::break_connections)];  // the sum must not be 0
}

}  // namespace

Nanos draw_extreme(base::Random& random, Nanos low, Nanos high) {
    if (random.one_in(2)) return random.between(low, high);
    return random.one_in(3) ? low : high;
}

std::vector<Node> shuffled_nodes(base::Random& random, Node count) {
    std::vector<Node> nodes(count);
    std::iota(nodes.begin(), nodes.end(), 0);
    for (Node left = count; left > 1; --left) std::swap(nodes[left - 1], nodes[random.below(left)]);
    return nodes;
}

std::string Dimensions::describe() const {
    std::string text;
    for (const DimensionName& each : dimension_names) {
        if (this->*each.flag) text.append(text.empty() ? "" : ",").append(each.name);
    }
    return text.empty() ? "none" : text;
}

std::optional<Dimensions> parse_dimensions(std::string_view text) {
    Dimensions parsed;
    std::istringstream list(std::string(text) + ",");
    for (std::string name; std::getline(list, name, ',');) {
        bool is_known = name == "none";
        for (const DimensionName& each : dimension_names) {
            if (name == each.name || name == "all") is_known = parsed.*each.flag = true;
        }
        if (!is_known) return std::nullopt;
    }
    return parsed;
}

void draw_run_limits(Profile& profile, std::uint64_t seed) {
    if (!profile.dimensions.runs) return;
    // These have their own stream, from which the pinned seeds draw neither.
    base::Random later(seed ^ 0x7219500ULL);
    profile.has_write_bursts = later.one_in(2);
    if (later.one_in(2)) profile.compaction.trim_after_bytes = later.below(20'000);

    base::Random random(seed ^ 0x11a175ULL);
    MemberOptions& member = profile.member;
    if (random.one_in(3)) member.mailbox_commands = 32 + random.below(200);
    if (random.one_in(4)) member.mailbox_events = 16 + 4 * profile.machines + random.below(200);
    if (random.one_in(3)) member.uncommitted_bytes = (64 << 10) + random.below(4000);
    if (random.one_in(3)) profile.applied_a_turn = 100 + random.below(8000);
    // A SendWindow needs pieces of 4 KiB, as for the chunks in draw_dimensions().
    if (random.one_in(2)) profile.append_bytes = 4096 + random.below(8000);
    if (!random.one_in(3)) return;
    profile.compaction.after_entries = 20 + random.below(200);
    profile.compaction.keep_entries = 5 + random.below(100);
    profile.compaction.keep_entries_needed = 1000;
}

bool has_mistake(std::uint64_t seed, Dimensions allowed) {
    return allowed.mistakes && base::Random(seed ^ 0x09e2a702ULL).one_in(3);
}

bool has_large_state(std::uint64_t seed, Dimensions allowed) {
    return allowed.state && base::Random(seed ^ 0x1a26e57aULL).one_in(5);
}

bool has_healthy_plant(std::uint64_t seed, Dimensions allowed) {
    return allowed.busy && base::Random(seed ^ 0x4ea174ULL).one_in(3);
}

void draw_dimensions(Profile& profile, std::uint64_t seed, Dimensions allowed) {
    base::Random random(seed ^ 0xd13e25105ULL);
    Dimensions& on = profile.dimensions;
    for (const DimensionName& each : dimension_names) {
        on.*each.flag = random.one_in(each.one_in) && allowed.*each.flag;
    }
    base::Random standby_random(seed ^ 0x57a2db1ULL);
    enable_standby_dimensions(standby_random, profile, allowed);
    base::Random busy_random(seed ^ 0xb5e7ULL);
    on.busy = busy_random.one_in(4) && allowed.busy && profile.spec.kind == Kind::coordinated;
    on.budget = allowed.budget && profile.keeps_nodes && profile.spec.kind == Kind::coordinated;
    on.once = base::Random(seed ^ 0x02ce02ceULL).one_in(4) && allowed.once &&
              profile.spec.kind == Kind::coordinated;
    base::Random runs_random(seed ^ 0x2a115ULL);
    on.runs = runs_random.one_in(4) && allowed.runs && profile.spec.kind == Kind::coordinated;
    on.fleet &= !profile.outages;
    on.disks &= profile.spec.durable;
    if (profile.spec.kind != Kind::coordinated) on.clocks = on.components = false;
    if (!on.any()) return;

    omit_faults(random, profile);
    if (on.size) draw_group_size(random, profile);
    draw_standby(standby_random, profile);
    if ((on.busy && busy_random.one_in(2)) || on.once)
        profile.user_machines = std::max(profile.user_machines, 1U);
    if (on.size || on.links) draw_shipped_timing(random, profile);
    if (on.fleet) draw_fleet(random, profile);
    if (on.links) draw_links(random, profile);
    if (on.disks) draw_disks(random, profile);
    if (on.clocks) draw_clocks(random, profile);
    if (on.components) draw_components(random, profile);
    // A burst would saturate a narrow link for longer than the liveness bounds allow.
    on.runs &= profile.links.bits_per_second == 0;
    if (on.runs && runs_random.one_in(2))
        profile.user_machines = std::max(profile.user_machines, 1U);
    // With tiny chunks, the time to send a snapshot would dominate every liveness bound. On a long
    // link, a SendWindow whose pieces are limited to less than 4 KiB can stay at one piece.
    profile.compaction.chunk_bytes =
        std::max<std::size_t>(profile.compaction.chunk_bytes, on.links ? 4096 : 2000);
    if (profile.has_incidents()) profile.puts_back = false;
    if (profile.resize_to > 0) return;
    // A run's cost grows with its heartbeats and machines. A very short one tests a cold start.
    profile.chaos =
        std::min<Nanos>(profile.chaos, 5000 * profile.spec.timing.heartbeat / profile.machines);
    if (random.one_in(5)) profile.chaos = 0s;
    profile.fault_gap = std::min<Nanos>(profile.fault_gap, 1ms + profile.chaos / 6);
}

}  // namespace quorate::sim
