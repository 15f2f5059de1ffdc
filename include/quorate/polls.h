// The record of votes and timed actions: who asked for what, who said what, and what came of it.
//
//   const auto answer = inspector->polls();
//   for (const quorate::PollRecord& poll : answer->polls) {
//       std::cout << poll.topic << ": " << (poll.outcome ? to_string(*poll.outcome) : "open") << '\n';
//   }
//
// Plain values. A record is what one member saw of one poll. `poll` tells which records of two members belong
// together; they differ in the times, and in what became of an action at each of them. A member that has not seen
// all of a vote, because it was far behind or started again, has no `ballots`, and perhaps no `number` and `requester`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "quorate/events.h"

namespace [[gnu::visibility("default")]] quorate {

/// A member's answer, as the group has counted it.
enum class PollAnswer : std::uint8_t {
    none,            ///< not yet; in a closed poll: not before the outcome was certain, or the time was up
    yes,
    no,
    unsynchronised,  ///< no, said by its library: its clock's error is above the action's tolerance
    gone,            ///< it left or was lost before it answered
};

struct PollBallot {
    MemberId voter;
    std::string voter_name;  ///< empty: not known any more
    PollAnswer answer = PollAnswer::none;
    bool operator==(const PollBallot&) const = default;
};

/// What became of a timed action at one member.
enum class ActionFate : std::uint8_t {
    none,       ///< it is no action, is not agreed on, or this member had no vote in it
    armed,      ///< this member waits for the moment
    done,       ///< ActionDue
    missed,     ///< ActionMissed
    cancelled,  ///< called off, before or after it was agreed on
};

struct PollRecord {
    PollId poll;               ///< the same at all members
    std::uint64_t number = 0;  ///< the log entry that opened it: the same at all members, and grows within an epoch
    std::uint64_t epoch = 0;
    MemberId requester;
    std::string requester_name;     ///< empty: not known any more
    std::string topic;              ///< any bytes: the first kept_topic_bytes of them
    std::uint32_t topic_bytes = 0;  ///< how long the whole topic is
    Voting kind = Voting::majority;
    Subject subject = Subject::value;
    std::int64_t opened_ns = 0;      ///< CLOCK_REALTIME: when this member learned of it
    Duration took{};                 ///< from then until the outcome was known here
    std::optional<Outcome> outcome;  ///< none: it is open
    std::uint32_t yes_votes = 0;
    std::uint32_t no_votes = 0;
    std::uint32_t electorate = 0;
    std::vector<PollBallot> ballots;  ///< by voter's id; the first kept_ballots of the electorate
    Duration at{};                    ///< actions: the moment, as read on `clock`
    ActionClock clock = ActionClock::realtime;
    Duration tolerance{};                ///< actions: how late a member may be
    ActionFate fate = ActionFate::none;  ///< actions: at this member
    std::optional<Duration> lateness;    ///< actions: how late this member woke up, if it did
    std::string reason;                  ///< of `missed`: a sentence
    bool operator==(const PollRecord&) const = default;
};

/// How many records a member keeps: the last ones. Open polls and armed actions give way last.
inline constexpr std::size_t kept_polls = 32;
inline constexpr std::size_t kept_ballots = 64;
inline constexpr std::size_t kept_topic_bytes = 128;

std::string_view to_string(PollAnswer answer);
std::string_view to_string(ActionFate fate);

}  // namespace quorate
