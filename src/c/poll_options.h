// Converts the options of votes, actions and proposals from C.
#pragma once

#include <cstddef>
#include <type_traits>

#include "c/boundary.h"
#include "quorate/group.h"

namespace quorate::c {

/// Converts C poll options to VoteOptions or ActionOptions. Returns the defaults for NULL.
template <class Options>
Options poll_options(const quorate_poll_options* pointer) {
    Options options;
    if (pointer == nullptr) return options;
    const auto given = sized(*pointer, offsetof(quorate_poll_options, voters));
    if (given.voter_count > 0) {
        constexpr std::size_t max_voters = 2048;
        in_range("voter_count", static_cast<std::int64_t>(given.voter_count), max_voters);
        for (std::size_t i = 0; i < given.voter_count; ++i)
            options.voters.emplace_back(required(required(given.voters, "voters")[i], "a voter"));
    }
    options.kind = static_cast<Voting>(in_range("voting", given.voting, QUORATE_VOTING_CONSENSUS));
    options.min_yes = given.min_yes;
    if (given.timeout_ns != 0) options.timeout = Duration(given.timeout_ns);
    if constexpr (std::is_same_v<Options, ActionOptions>) {
        if (given.tolerance_ns != 0) options.tolerance = Duration(given.tolerance_ns);
        options.margin = Duration(given.margin_ns);
    }
    return options;
}

}  // namespace quorate::c
