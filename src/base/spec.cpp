#include "quorate/spec.h"

#include <utility>

#include "base/option_ranges.h"
#include "base/text.h"
#include "base/voters.h"
#include "support/enum_names.h"
#include "support/option_table.h"
#include "support/safe_text.h"

namespace quorate {

namespace {

std::string text_of(Duration time) {
    return base::in_milliseconds(time) + " ms";
}
std::string shown(Duration time) {
    return "(" + text_of(time) + ")";
}

std::optional<Error> find_problem(const Timing& timing) {
    const std::pair<const char*, Duration> ordered[] = {
        {"Timing::heartbeat", timing.heartbeat},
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

/// Returns the value of an option of `spec`. Members agree on the option if these texts are equal.
std::string agreed_value(const support::Option& option, GroupSpec spec) {
    if (option.c == "durable") return spec.durable ? "durable" : "volatile";
    if (option.c == "max_voters") {
        const std::uint32_t voters = base::exchanged_max_voters(spec);
        return std::to_string(voters) +
               (voters == base::exchanged_max_voters({}) ? " or the default" : "");
    }
    const auto text = [&]<class T>([[maybe_unused]] T* field) -> std::string {
        if constexpr (std::is_enum_v<T>) return std::string(support::enum_name(*field));
        if constexpr (std::is_same_v<T, bool>) return *field ? "true" : "false";
        if constexpr (std::is_integral_v<T>) return std::to_string(*field);
        if constexpr (std::is_same_v<T, Duration>) return text_of(*field);
        if constexpr (std::is_same_v<T, std::optional<Duration>>)
            return *field ? text_of(**field) : std::string(option.word);
        return "";  // Timing, whose fields have their own rows
    };
    return std::visit(text, option.field.in({.spec = &spec}));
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
    if (spec.refound_after && *spec.refound_after < spec.timing.election_max) {
        return Error{ErrorCode::bad_argument, "GroupSpec::refound_after " +
                                                  shown(*spec.refound_after) +
                                                  " must be at least Timing::election_max " +
                                                  shown(spec.timing.election_max)};
    }
    return std::nullopt;
}

std::optional<std::string> find_difference(const GroupSpec& theirs, const GroupSpec& ours) {
    for (const support::Option& option : support::option_table) {
        if (!option.is_of_spec()) continue;
        const std::string their_value = agreed_value(option, theirs);
        const std::string our_value = agreed_value(option, ours);
        if (their_value == our_value) continue;
        const std::string name(option.field.name);
        return (option.c == "durable" ? "durability (" + name + ")" : name) + " is " + their_value +
               ", not " + our_value;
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
