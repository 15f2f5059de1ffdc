// The elections, votes and timed actions that members have told of, put together. Each member saw
// its own part: a winner knows its votes, and each knows how late it was itself. What was told
// stays when its teller is gone. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "apps/common/event_output.h"
#include "quorate/inspector.h"

namespace quorate::apps::page {

class History {
public:
    void take(const InspectedElections& told);
    /// `is_latest`: no member knows more than this one.
    void take(const InspectedPolls& told, bool is_latest);

    /// Grows when an action is agreed on, or its moment comes: then each member has news.
    std::uint64_t actions_version() const { return actions_version_; }
    /// Whether others have told how an action ended, and this member hasn't yet.
    bool awaits(MemberId member) const;
    /// Grows whenever describe() may have changed.
    std::uint64_t version() const { return version_; }

    /// `elections`, `votes` and `actions`, the latest first.
    Json describe() const;
    /// What has gone wrong in the minutes before `now_ms` (CLOCK_REALTIME), as sentences.
    std::vector<std::string> worries(std::int64_t now_ms) const;

private:
    struct Election {
        ElectionRecord record;
        int worth = 0;  ///< of this teller's record, against another's
    };
    /// A member's part in an action.
    struct Part {
        std::string name;
        bool open = false;  ///< it didn't know the outcome yet
        ActionFate fate = ActionFate::none;
        std::optional<Duration> lateness;
        std::string reason;
    };
    struct Poll {
        PollRecord record;
        std::map<MemberId, Part> parts;
        /// Of the action as a whole; missed if anybody has missed it.
        ActionFate fate() const;
    };
    /// The latest first.
    std::vector<const Poll*> polls_about(Subject subject) const;
    std::vector<const ElectionRecord*> elections() const;

    /// By winner, or else by the leader before; and by term.
    std::map<std::tuple<MemberId, std::uint64_t, ElectionOutcome>, Election> elections_;
    std::map<PollId, Poll> polls_;
    std::vector<std::pair<PollId, ActionFate>> agreed_;  ///< as the latest teller has them
    std::uint64_t actions_version_ = 1;
    std::uint64_t version_ = 1;
};

}  // namespace quorate::apps::page
