#include "quorate/spec.h"

#include "base/option_ranges.h"
#include "base/text.h"
#include "base/voters.h"
#include "support/safe_text.h"

namespace quorate {

namespace {

std::string text_of(Duration time) {
    return base::in_milliseconds(time) + " ms";
}
std::string shown(Duration time) {
    return "(" + text_of(time) + ")";
}

struct NamedTime {
    const char* option;
    Duration time;
};

std::optional<Error> find_problem(const Timing& timing) {
    const NamedTime ordered[] = {{"Timing::heartbeat", timing.heartbeat},
                                 {"Timing::election_min", timing.election_min},
                                 {"Timing::election_max", timing.election_max},
                                 {"Timing::peer_timeout", timing.peer_timeout}};
    for (std::size_t i = 1; i < std::size(ordered); ++i) {
        const auto& [smaller, small_time] = ordered[i - 1];
        const auto& [greater, great_time] = ordered[i];
        if (small_time < great_time) continue;
        return Error{ErrorCode::bad_argument, std::string(smaller) + " " + shown(small_time) +
                                                  " must be smaller than " + greater + " " +
                                                  shown(great_time)};
    }
    return std::nullopt;
}

std::optional<Error> find_problem(Duration refound_after, const Timing& timing) {
    if (refound_after < timing.election_max) {
        return Error{ErrorCode::bad_argument, "GroupSpec::refound_after " + shown(refound_after) +
                                                  " must be at least Timing::election_max " +
                                                  shown(timing.election_max)};
    }
    return std::nullopt;
}

std::string refound_text(const std::optional<Duration>& refound_after) {
    return refound_after ? text_of(*refound_after) : "never";
}

std::string kind_text(Kind kind) {
    return kind == Kind::coordinated ? "coordinated" : "membership";
}

}  // namespace

std::optional<Error> find_problem(const GroupSpec& spec) {
    if (const std::uint32_t voters = base::exchanged_max_voters(spec);
        voters > base::max_explicit_voters || voters % 2 == 0) {
        return Error{ErrorCode::bad_argument, "GroupSpec::max_voters (" +
                                                  std::to_string(spec.max_voters) +
                                                  ") must be an odd number from 1 to 15"};
    }
    if (auto problem = base::find_out_of_range(spec)) return problem;
    if (spec.durable && spec.kind == Kind::membership) {
        return Error{ErrorCode::bad_argument,
                     "GroupSpec::durable requires Kind::coordinated: a leaderless group (kind "
                     "membership) has no "
                     "replicated state to store"};
    }
    if (spec.pair && spec.size != 0 && spec.size != 2) {
        return Error{ErrorCode::bad_argument,
                     "GroupSpec::pair requires two members: set GroupSpec::size (" +
                         std::to_string(spec.size) + ") to 2"};
    }
    if (spec.pair && (spec.max_voters < 2 || spec.kind != Kind::coordinated)) {
        return Error{ErrorCode::bad_argument,
                     "GroupSpec::pair requires that both members vote: leave GroupSpec::kind and "
                     "GroupSpec::max_voters at their defaults"};
    }
    if (auto problem = find_problem(spec.timing)) return problem;
    if (spec.refound_after) return find_problem(*spec.refound_after, spec.timing);
    return std::nullopt;
}

std::optional<std::string> find_difference(const GroupSpec& theirs, const GroupSpec& ours) {
    struct Field {
        const char* option;
        std::string theirs;
        std::string ours;
    };
    const auto durable_text = [](bool durable) {
        return std::string(durable ? "durable" : "volatile");
    };
    const auto voters_text = [](const GroupSpec& spec) {
        const std::uint32_t voters = base::exchanged_max_voters(spec);
        return std::to_string(voters) +
               (voters == base::exchanged_max_voters({}) ? " or the default" : "");
    };
    const Timing& t = theirs.timing;
    const Timing& o = ours.timing;
    const Field fields[] = {
        {"GroupSpec::kind", kind_text(theirs.kind), kind_text(ours.kind)},
        {"GroupSpec::size", std::to_string(theirs.size), std::to_string(ours.size)},
        {"GroupSpec::pair", theirs.pair ? "true" : "false", ours.pair ? "true" : "false"},
        {"GroupSpec::max_voters", voters_text(theirs), voters_text(ours)},
        {"Timing::heartbeat", text_of(t.heartbeat), text_of(o.heartbeat)},
        {"Timing::election_min", text_of(t.election_min), text_of(o.election_min)},
        {"Timing::election_max", text_of(t.election_max), text_of(o.election_max)},
        {"Timing::peer_timeout", text_of(t.peer_timeout), text_of(o.peer_timeout)},
        {"durability (GroupSpec::durable)", durable_text(theirs.durable),
         durable_text(ours.durable)},
        {"GroupSpec::refound_after", refound_text(theirs.refound_after),
         refound_text(ours.refound_after)},
    };
    for (const Field& field : fields) {
        if (field.theirs == field.ours) continue;
        return std::string(field.option) + " is " + field.theirs + ", not " + field.ours;
    }
    return std::nullopt;
}

std::optional<Error> find_problem_in_name(const std::string& part) {
    if (base::is_identifier(part)) return std::nullopt;
    return Error{ErrorCode::bad_argument, "invalid group type or instance \"" +
                                              support::excerpt(part) +
                                              "\": expected 1 to 64 letters, digits, '_' or '-'"};
}

}  // namespace quorate
