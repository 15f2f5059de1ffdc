// Merges the elections, votes and timed actions that the members report. Each member has a partial
// view: an election's winner knows the votes it received, and each member knows only its own
// lateness. A record is kept after the member that reported it is gone. This class does no I/O.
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
    /// If `hides_topics`, neither describe() nor warnings() reveals a poll's topic.
    explicit History(bool hides_topics = false) : hides_topics_(hides_topics) {}

    void take(const InspectedElections& response);
    /// Merges one member's polls. `is_latest` is true if that member has the most recent state.
    void take(const InspectedPolls& response, bool is_latest);

    /// Returns a counter that increases whenever the list of agreed timed actions or the state of
    /// one of them changes. Every member may then have new data to report.
    std::uint64_t actions_version() const { return actions_version_; }
    /// Returns true if `member` should be queried again about a timed action. That is the case if
    /// the member last reported an open vote on an action that is now agreed, or was still waiting
    /// for an action that has ended on another member.
    bool awaits(MemberId member) const;
    /// Returns a counter that increases whenever the result of describe() may have changed.
    std::uint64_t version() const { return version_; }

    /// Returns the fields `elections`, `votes` and `actions` of /data. Each is sorted newest first,
    /// except that pending polls precede finished ones.
    Json describe() const;
    /// Returns warnings about repeated leader timeouts and about problems with the latest finished
    /// timed action, in the ten minutes before `now_ms` (CLOCK_REALTIME).
    std::vector<std::string> warnings(std::int64_t now_ms) const;

private:
    struct Election {
        ElectionRecord record;
        /// A score for how informative `record` is. Several members report the same election, and
        /// the record with the highest score is kept.
        int worth = 0;
    };
    /// One member's result for a timed action.
    struct Part {
        std::string name;
        bool open = false;  ///< true if the member last reported the vote as undecided
        ActionFate fate = ActionFate::none;
        std::optional<Duration> lateness;
        std::string reason;
    };
    struct Poll {
        PollRecord record;
        std::map<MemberId, Part> parts;
        /// Returns the action's overall result, which is `missed` if any member missed it.
        ActionFate fate() const;
    };
    /// Returns the votes or the actions: pending polls first, then newest first.
    std::vector<const Poll*> polls_about(Subject subject) const;
    std::vector<const ElectionRecord*> elections() const;

    bool hides_topics_;
    /// The best record of each election. The key is the winner (or the previous leader if there is
    /// no winner), the term and the outcome.
    std::map<std::tuple<MemberId, std::uint64_t, ElectionOutcome>, Election> elections_;
    std::map<PollId, Poll> polls_;
    /// The agreed actions, as reported by the member with the most recent state.
    std::vector<std::pair<PollId, ActionFate>> agreed_;
    std::uint64_t actions_version_ = 1;
    std::uint64_t version_ = 1;
};

}  // namespace quorate::apps::page
