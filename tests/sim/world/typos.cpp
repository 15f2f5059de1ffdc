#include "tests/sim/world/typos.h"

#include <array>
#include <tuple>

namespace quorate::sim {

using namespace std::chrono_literals;

namespace {

std::string change_spec(base::Random& random, GroupSpec& spec) {
    if (spec.pair && random.one_in(3)) {
        spec.pair = false;
        return "no pair";
    }
    switch (random.below(8)) {
        case 0:
            spec.size = 1;
            return "size 1";
        case 1:
            spec.size = static_cast<std::uint32_t>(1 + random.below(2 * spec.size + 1));
            return "size " + std::to_string(spec.size);
        case 2:
            spec.durable = !spec.durable;
            return spec.durable ? "durable" : "volatile";
        case 3:
            spec.timing = std::array{Timing::rt(), Timing::lan(), Timing::wan()}[random.below(3)];
            return "election_min " + std::to_string(spec.timing.election_min / 1ms) + " ms";
        case 4:
            spec.timing.peer_timeout *= 10;
            return "a longer peer_timeout";
        case 5:
            spec.max_voters = static_cast<std::uint32_t>(1 + 2 * random.below(5));
            return "max_voters " + std::to_string(spec.max_voters);
        case 6:
            spec.kind = spec.kind == Kind::coordinated ? Kind::membership : Kind::coordinated;
            spec.durable = false;
            return "the other kind";
        default:
            spec.refound_after = spec.timing.election_max;
            if (random.one_in(2)) spec.refound_after.reset();
            return "another refound_after";
    }
}

std::string change_member(base::Random& random, MemberOptions& member) {
    using Flag = std::pair<bool MemberOptions::*, const char*>;
    static constexpr std::array<Flag, 6> flags = {{
        {&MemberOptions::join_only, "join_only"},
        {&MemberOptions::waits_for_place, "waits_for_place"},
        {&MemberOptions::auto_repair, "auto_repair"},
        {&MemberOptions::trust_refusals, "trust_refusals"},
        {&MemberOptions::keeps_lease, "keeps_lease"},
        {&MemberOptions::keep_state_on_reset, "keep_state_on_reset"},
    }};
    switch (random.below(8)) {
        case 0:
        case 1:
        case 2:
            member.role = static_cast<Role>(
                (static_cast<std::uint64_t>(member.role) + 1 + random.below(2)) % 3);
            return std::string("role ") + std::array{"member", "observer", "witness"}.at(
                                              static_cast<std::size_t>(member.role));
        case 3:
            member.clock =
                member.clock == ActionClock::group ? ActionClock::realtime : ActionClock::group;
            member.clock_error.reset();
            return "another clock";
        case 4:
            member.priority = 255;
            return "priority 255";
        case 5:
            member.message_bytes = 1;
            return "message_bytes 1";
        default: {
            const auto& [flag, name] = flags[random.below(flags.size())];
            member.*flag = !(member.*flag);
            return std::string(name) + (member.*flag ? " on" : " off");
        }
    }
}

}  // namespace

std::string mistype_spec(base::Random& random, GroupSpec& spec) {
    const GroupSpec right = spec;
    while (true) {
        spec = right;
        std::string typo = change_spec(random, spec);
        if (spec != right && !find_problem(spec)) return typo;
    }
}

std::string mistype_option(base::Random& random, GroupSpec& spec, MemberOptions& member) {
    const std::pair right(spec, member);
    while (true) {
        std::tie(spec, member) = right;
        std::string typo =
            random.one_in(2) ? mistype_spec(random, spec) : change_member(random, member);
        if ((spec.durable || !member.waits_for_place) &&
            ((spec.kind == Kind::coordinated && !spec.pair) || member.role != Role::witness))
            return typo;
    }
}

}  // namespace quorate::sim
