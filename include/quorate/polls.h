// Defines the history of polls (votes and timed actions): each poll's requester, topic, ballots and
// outcome.
//
//   const auto answer = inspector->polls();
//   for (const quorate::PollRecord& poll : answer->polls) {
//       std::cout << poll.topic << ": " << (poll.outcome ? to_string(*poll.outcome) : "open") << '\n';
//   }
//
// A record is a plain value that holds one member's view of one poll. Records from different
// members describe the same poll if their `poll` fields are equal. Such records may differ in their
// times and in the local outcome of an action. If a member missed part of a poll because it lagged
// or restarted, its record may lack `ballots`, `number` and `requester`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "quorate/events.h"

namespace [[gnu::visibility("default")]] quorate {

/// A member's vote in a poll.
enum class PollAnswer : std::uint8_t {
    none,            ///< the member has not voted, or did not vote before the poll was decided or timed out
    yes,
    no,
    /// An automatic no: the member uses another clock than the action, or its clock error is
    /// unknown or exceeds the action's tolerance
    unsynchronised,
    gone,            ///< the member left or was lost before it voted
};

struct PollBallot {
    MemberId voter;
    std::string voter_name;  ///< the voter's member name; empty if it is no longer known
    PollAnswer answer = PollAnswer::none;
    /// True if the vote came too late to be counted. The flag is set only in the PollRecord of the
    /// member that cast the vote.
    bool late = false;
    bool operator==(const PollBallot&) const = default;
};

/// The state of a timed action at one member.
enum class ActionFate : std::uint8_t {
    /// No other state applies: the poll is not an action, is open or was not agreed, or this member
    /// takes no part in it
    none,
    armed,      ///< this member is waiting for the scheduled time
    done,       ///< the action became due (ActionDue)
    missed,     ///< this member missed the action (ActionMissed)
    cancelled,  ///< the action was cancelled, before or after it was agreed
};

struct PollRecord {
    PollId poll;               ///< the poll's id, which is the same at all members
    /// The index of the log entry that opened the poll, or 0 if this member does not know it. The
    /// index is the same at all members, and increases within an epoch.
    std::uint64_t number = 0;
    std::uint64_t epoch = 0;
    MemberId requester;
    std::string requester_name;  ///< the requester's member name; empty if it is not known
    std::string topic;  ///< the first kept_topic_bytes of the topic; may be binary
    std::uint32_t topic_bytes = 0;  ///< the length of the untruncated topic
    Voting kind = Voting::majority;
    Subject subject = Subject::value;
    std::int64_t opened_ns = 0;  ///< when this member learned of the poll (CLOCK_REALTIME); 0 if before its restart
    Duration took{};  ///< the time from opened_ns until this member knew the outcome; 0 while open
    std::optional<Outcome> outcome;  ///< empty while the poll is open
    std::uint32_t yes_votes = 0;
    std::uint32_t no_votes = 0;
    std::uint32_t electorate = 0;
    /// One ballot per voter, sorted by voter id and truncated to kept_ballots
    std::vector<PollBallot> ballots;
    Duration at{};  ///< for actions: the scheduled time on `clock`
    ActionClock clock = ActionClock::realtime;
    Duration tolerance{};  ///< for actions: the maximum permitted lateness
    ActionFate fate = ActionFate::none;  ///< for actions: the state at this member
    /// For actions: how long after `at` this member woke up; empty if it has not woken up for the
    /// action
    std::optional<Duration> lateness;
    /// Explains why this member missed the action, why the poll could not reach `min_yes`, or how many
    /// absent members counted as not yes.
    std::string reason;
    /// The minimum number of yes votes that the poll needs to pass: VoteOptions::min_yes, or the threshold that
    /// follows from the absent members.
    std::uint32_t min_yes = 0;
    /// VoteResult::undecided, truncated to kept_ballots; empty while the poll is open
    std::vector<std::string> undecided = {};
    bool operator==(const PollRecord&) const = default;
};

/// The maximum number of poll records that a member keeps. A new record replaces the oldest one,
/// but records of open polls and armed actions are replaced last.
inline constexpr std::size_t kept_polls = 32;
inline constexpr std::size_t kept_ballots = 64;
inline constexpr std::size_t kept_topic_bytes = 128;

std::string_view to_string(PollAnswer answer);
std::string_view to_string(ActionFate fate);

}  // namespace quorate
