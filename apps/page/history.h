// Merges the elections, votes and timed actions that the members report. Each member has a partial
// view: an election's winner knows the votes it received, and each member knows only its own
// lateness. A record is kept after the member that reported it is gone. This class does no I/O.
#pragma once

#include <array>
#include <cstdint>
#include <istream>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "apps/common/event_output.h"
#include "apps/page/sample.h"
#include "apps/page/timeline.h"
#include "health/diagnosis.h"

namespace quorate::apps::page {

class History {
public:
    /// If `hides_topics`, neither describe() nor warnings() reveals a poll's topic.
    explicit History(bool hides_topics = false) : hides_topics_(hides_topics) {}

    void take(const InspectedElections& response);
    /// Merges one member's polls. `is_latest` is true if that member has the most recent state.
    void take(const InspectedPolls& response, bool is_latest);
    /// Takes the members' current statuses, which show the leader and the absent members.
    void observe(const std::vector<StatusSample>& samples, std::int64_t now_ms);

    /// Returns true if a member has reported that the group once had a leader.
    bool has_had_leader() const;
    /// Returns a counter that increases whenever the list of agreed timed actions or the state of
    /// one of them changes. Every member may then have new data to report.
    std::uint64_t actions_version() const { return actions_version_; }
    /// Returns true if `member` should be queried again about a timed action. That is the case if
    /// the member last reported an open vote on an action that is now agreed, or was still waiting
    /// for an action for which the member with the most recent state does not wait.
    bool awaits(MemberId member) const;
    /// Returns a counter that increases whenever the result of describe() may have changed.
    std::uint64_t version() const { return version_; }

    /// Returns the fields `elections`, `timeline`, `votes` and `actions` of /data. Each is sorted
    /// newest first, except that pending polls precede finished ones.
    Json describe() const;
    /// Returns warnings about repeated leader timeouts and about failed timed actions,
    /// in the ten minutes before `now_ms` (CLOCK_REALTIME).
    std::vector<health::Finding> warnings(std::int64_t now_ms) const;
    /// Returns the warnings about failed actions as text for restore(). Members that have restarted
    /// cannot report those again.
    std::string save(std::int64_t now_ms) const;
    void restore(std::istream& saved);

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
        bool is_absent = false;      ///< true while the member neither responds nor is in the group
        bool has_forgotten = false;  ///< true if it has restarted without its record of the action
        /// Returns true if the member waited for the action, and cannot report its outcome.
        bool is_lost() const { return fate == ActionFate::armed && (is_absent || has_forgotten); }
    };
    struct Poll {
        PollRecord record;
        std::map<MemberId, Part> parts;
        /// The latest time at which the page saw the poll pending; empty if it never did.
        std::optional<std::int64_t> pending_ms = {};

        /// Returns the overall result of the parts that are not lost. It is `armed` while some
        /// wait and none has run the action, and otherwise `missed` if any missed it.
        ActionFate fate() const;
        bool is_pending() const { return !record.outcome || fate() == ActionFate::armed; }
        /// Returns the field `state` of an action, which also accounts for the lost parts.
        std::string_view state() const;
        /// Returns true if the vote was lost, or if a member has missed or lost the action.
        bool has_failed() const;
        /// Returns the approximate time at which the poll or its action ended.
        std::int64_t ended_ms() const;
    };
    struct Failure {
        std::int64_t ended_ms = 0;  ///< 0 if there is none
        std::string poll = "-";
        std::string cause = "-";
    };
    /// Returns the latest missed action and the latest lost one, which no later success removes.
    std::array<Failure, 2> failures(std::int64_t now_ms) const;
    /// Returns the votes or the actions: pending polls first, then newest first.
    std::vector<const Poll*> polls_about(Subject subject) const;
    std::vector<const ElectionRecord*> elections() const;
    void trim(Subject subject);
    void note_unlisted(const InspectedPolls& response, bool is_latest);

    bool hides_topics_;
    /// The best record of each election. The key is the winner (or the previous leader if there is
    /// no winner), the term and the outcome.
    std::map<std::tuple<MemberId, std::uint64_t, ElectionOutcome>, Election> elections_;
    Timeline timeline_;
    std::array<Failure, 2> restored_;
    bool is_live_ = true;  ///< false while no member responds
    std::map<PollId, Poll> polls_;
    /// The agreed actions, as reported by the member with the most recent state.
    std::vector<std::pair<PollId, ActionFate>> agreed_;
    std::uint64_t actions_version_ = 1;
    std::uint64_t version_ = 1;
};

}  // namespace quorate::apps::page
