// The referee: watches every process of a World and lets the checkers judge what it sees.
//
// It is told each turn, frame taken, entry applied, event posted and command given, and knows the
// truth that no member knows: simulated time, who is dead, who had which id. A rule that does not
// hold ends the run (rule_broken.h).
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <tuple>
#include <vector>

#include "tests/sim/rules/actions_agreed.h"
#include "tests/sim/rules/actions_as_dispatched.h"
#include "tests/sim/rules/actions_on_time.h"
#include "tests/sim/rules/actions_together.h"
#include "tests/sim/rules/answers_match.h"
#include "tests/sim/rules/committed_entries.h"
#include "tests/sim/rules/company_told.h"
#include "tests/sim/rules/continuations.h"
#include "tests/sim/rules/fencing_tokens.h"
#include "tests/sim/rules/group_time_held.h"
#include "tests/sim/rules/incarnation_order.h"
#include "tests/sim/rules/leader_requests.h"
#include "tests/sim/rules/locks_held.h"
#include "tests/sim/rules/log_matching.h"
#include "tests/sim/rules/losses_told.h"
#include "tests/sim/rules/membership_order.h"
#include "tests/sim/rules/one_leader_a_term.h"
#include "tests/sim/rules/pair_writes.h"
#include "tests/sim/rules/poll_outcomes.h"
#include "tests/sim/rules/promises_kept.h"
#include "tests/sim/rules/reads_go_forward.h"
#include "tests/sim/rules/registry_as_listed.h"
#include "tests/sim/rules/request_outcomes.h"
#include "tests/sim/rules/results_stay_delivered.h"
#include "tests/sim/rules/right_receiver.h"
#include "tests/sim/rules/right_voters.h"
#include "tests/sim/rules/same_commands.h"
#include "tests/sim/rules/seats_never_freed.h"
#include "tests/sim/rules/sender_order.h"
#include "tests/sim/rules/single_lease.h"
#include "tests/sim/rules/size_agreed.h"
#include "tests/sim/rules/size_carried.h"
#include "tests/sim/rules/stamps_given.h"
#include "tests/sim/rules/standby_roles.h"
#include "tests/sim/rules/state_accounted.h"
#include "tests/sim/rules/syncs_true.h"
#include "tests/sim/rules/trims_lose_nothing.h"
#include "tests/sim/rules/views_followed.h"
#include "tests/sim/rules/vote_results.h"
#include "tests/sim/rules/voters_to_spare.h"
#include "tests/sim/rules/votes_count_once.h"
#include "tests/sim/rules/whole_group_counts.h"
#include "tests/sim/world/counters.h"
#include "tests/sim/world/log_watch.h"
#include "tests/sim/world/process.h"
#include "tests/sim/world/profile.h"
#include "tests/sim/world/story.h"

namespace quorate::sim {

class Referee {
public:
    Referee(const Profile& profile, const std::string& group, const Scheduler& scheduler,
            const Story& story, Counters& counters);

    /// From now on it looks at nothing: the rules rest on disks that keep what they were given.
    void dismiss() { is_dismissed_ = true; }
    bool is_dismissed() const { return is_dismissed_; }
    void started(Process& process);
    void ended(Process& process);
    void took(Process& process, const wire::Header& header);
    void applied(Process& process, const raft::Entry& entry);
    void gives_up(Process& process);
    void logged(const Process& process, const std::string& line) {
        state_.logged(process.life, line);
    }
    void posted(Process& process, const Event& event, bool taken);
    void given(Process& process, const io::Command& command);
    void turned(Process& process);
    void sends(const Process& process, const Payload& frame) const;
    void taken(const Payload& frame);
    void woke(Process& process, const io::AlarmSetting& setting, const io::ActionWoke& woke);
    void dispatched(const Process& process, const Event& event);

    /// A poll that a running member was asked about and never told the outcome of.
    std::optional<PollId> owed_poll(const Process& process) const {
        return polls_.owed(process.loop->id());
    }
    /// An action that a running member was told of, and not what became of it.
    std::optional<PollId> owed_action(const Process& process) const {
        return actions_.owed(process.loop->id(), true_action_time(process));
    }
    std::uint64_t messages_ordered(const Process& process) const {
        return watches_[process.life]->ordered_received;
    }

private:
    /// What is remembered of a process from turn to turn.
    struct Watch {
        Nanos started_at{};  ///< simulated time
        MemberId id;
        std::uint64_t run = 0;  ///< of its data directory; 0 if it has none
        MemberId former_id;
        IncarnationId incarnation;
        std::uint64_t highest_epoch = 0;
        LogWatch log;
        raft::Index commits_seen = 0;
        bool leads = false;
        raft::Term led_term = 0;
        raft::Index led_commit = 0;
        Nanos writing_since = base::never;  ///< Raft::writing_since() after the last turn
        Nanos longest_write{};
        /// Pairs of local time and commit index, which cover the two longest catch-up rounds.
        std::deque<std::pair<Nanos, raft::Index>> commits;
        raft::Index led_configuration = 0;  ///< the index of the latest, while it leads
        std::uint32_t led_seats = 0;        ///< and how many seats it has
        /// The leaders that events have named, by term, for each id that this process has had.
        std::map<MemberId, std::map<raft::Term, MemberId>> named_leaders;
        bool told_of_lease = false;
        bool has_joined = false;
        bool releases_lease = false;  ///< a command that does so may still be in the backlog
        Nanos lease_until = base::long_ago;
        MemberId promised_to;
        const Process* process = nullptr;       ///< while it runs
        SimClock* clock = nullptr;              ///< its machine's
        Nanos promised_until = base::long_ago;  ///< of its clock, after its last turn
        IncarnationId left;  ///< the last one that it gave up, and its promise then
        Nanos left_promised_until = base::long_ago;
        bool may_miss = false;  ///< true once its full mailbox has dropped an event
        /// True from a dropped event until the EventsLost that reports it.
        bool awaits_events_lost = false;
        bool polls_lost = false;  ///< in this turn it gave up, or was given the state
        /// Moment::elapsed at the end of the last turn in which it heard a leader.
        Nanos leader_heard_at = base::never;
        bool had_outage = false;   ///< it has restarted, or heard no leader for long
        bool quorum_lost = false;  ///< as it was told
        /// As it was told, and by what that was last judged: whether it leads, the index of the
        /// configuration, and how many of its voters live.
        std::uint32_t may_fail = 0;
        std::tuple<bool, std::uint32_t, raft::Index, std::size_t> judged_by;
        /// Identifies the replicated state that look_at_state() has last checked.
        std::tuple<IncarnationId, MemberId, raft::Index, raft::Index> checked_state;
        /// Its ordered messages on their way. The incarnation is the one it was in after the turn
        /// in which it asked: the answer may come late, when it is in another.
        struct OnItsWay {
            Payload message;
            IncarnationId incarnation;
        };
        std::map<RequestId, OnItsWay> ordered;
        std::map<RequestId, OnItsWay> unknown;         ///< … whose outcome it was not told
        std::vector<RequestId> asked;                  ///< in this turn
        std::map<RequestId, Nanos> proposal_timeouts;  ///< of proposals and their retries
        struct Acknowledged {
            IncarnationId incarnation;
            raft::Index index;
            Payload message;
        };
        std::vector<Acknowledged> acknowledged;  ///< in this turn
        std::uint64_t ordered_received = 0;
        FencingToken token;  ///< of its latest lease in this incarnation
        StandbyRoles roles;
        Continuations continuations;
    };
    Watch& watch(const Process& process) { return *watches_[process.life]; }

    // ---- referee_turns.cpp ----
    void notice_id(Process& process);
    void notice_incarnation(Process& process);
    void notice_absence(Process& process);
    void look_at_founders(const Process& founder, const consensus::Founding& founding);
    void look_at_promise_on_entering(const Process& process, const Watch& seen) const;
    void look_at_log(Process& process);
    void check_trim(const Process& process);
    void look_at_role(Process& process);
    void look_at_stamps(Process& process);
    void look_at_group_time(Process& process);
    /// By the clock that this world's actions are timed by, if it had no error.
    /// `stamp`, if given, names the group clock, which may have jumped since.
    Nanos true_action_time(const Process& process,
                           std::optional<consensus::Stamp> stamp = {}) const;
    Nanos hidden_clock_error(const Process& process, bool is_alone) const;
    /// Returns true if `process` is applying a Leave that an earlier run of its member proposed.
    bool applies_leave_of_former_run(const Process& process) const;
    void note_commit(Watch& seen, raft::Index commit) const;
    void look_at_lease(Process& process);
    void look_at_registry(Process& process);
    void look_at_promise(Process& process);
    static void look_at_poll(const consensus::StateMachine& machine, const consensus::Poll& poll);
    void look_at_state(Process& process);
    bool really_gone(MemberId id) const;
    bool resizes() const { return profile_.resize_to > 0; }

    // ---- referee_seats.cpp ----
    void look_at_newly_seated(const Watch& seen, const raft::Raft& raft) const;
    Nanos longest_round(Nanos write_time) const;
    void look_at_unseated(const Process& process) const;
    void look_at_more_seats(const Process& process, std::uint32_t before) const;
    void look_at_size(const Process& process);
    void look_at_spare_voters(const Process& process);
    const Process* find_running(MemberId id) const;

    // ---- referee_polls.cpp ----
    /// Returns the vote's timeout if `command` is a proposal or its retry.
    std::optional<Nanos> note_proposal(const Process& process, const io::Command& command);
    void note_opening_poll(const Process& process, const raft::Entry& entry);
    void check_absences(const Process& process);

    // ---- referee_standby.cpp ----
    void note_standby_request(const Process& process, const io::Command& command);
    void note_standby_outcome(const Process& process, const RequestDone& done);
    void check_leader_command(const Process& process, const raft::Entry& entry);
    void note_applied_command(const Process& process, const raft::Entry& entry);
    void check_standby(const Process& process);
    void forget_lost_writes();

    // ---- referee_events.cpp ----
    void told(Process&, const Joined&);
    void told(Process&, const MemberJoined&);
    void told(Process&, const MemberLeft&);
    void told(Process&, const Evicted&);
    void told(Process&, const GroupReset&);
    void told(Process&, const StateRestored&);
    void told(Process&, const QuorumLost&);
    void told(Process&, const QuorumRegained&);
    void told(Process&, const Seats&);
    void take_turns(Process& process, bool lost);
    static void look_at_alive(const Process& process, std::uint32_t size, std::uint32_t alive);
    void check_not_stale(Process& process, MemberId leader, raft::Term term, bool is_droppable);
    void look_at_token(const Process& process, std::uint64_t epoch, raft::Term term,
                       MemberId sender) const;
    void told(Process&, const Split&);
    void told(Process&, const LeaseChanged&);
    void told(Process&, const EventsLost&);
    void told(Process&, const MessagesLost&);
    void received(Process&, MemberId sender, const Payload& message);
    void told(Process&, const quorate::Message&);
    void told(Process&, const MessageToLeader&);
    void told(Process&, const MessageToMember&);
    void told(Process&, const Question&);
    void told(Process&, const quorate::VoteRequest&);
    void told(Process&, const VoteResult&);
    void told(Process&, const ActionDue&);
    void told(Process&, const ActionMissed&);
    void told(Process&, const ActionCancelled&);
    void told(Process&, const RequestDone&);
    void told(Process&, const Refused&);
    void told(Process&, const Left&);
    void told(Process&, const Replay&) {}
    template <class Other>
    void told(Process&, const Other&) {}
    bool is_leaderless() const { return profile_.spec.kind == Kind::membership; }
    void tell_company(Process&, MembershipOrder::Change change, MemberId member);
    void tell_membership(Process&, MembershipOrder::Change change, MemberId member);

    const Profile& profile_;
    const std::string group_;
    const Scheduler& scheduler_;
    const Story& story_;
    Counters& counters_;
    bool is_dismissed_ = false;
    std::vector<std::unique_ptr<Watch>> watches_;  ///< by life
    std::map<MemberId, Life> lives_;               ///< of ids in use
    std::map<MemberId, Nanos> gone_;               ///< ids of the dead, and those given up
    /// The configurations of each leader in each term, by index. They outlive its process.
    std::map<std::pair<MemberId, raft::Term>, std::map<raft::Index, raft::Configuration>> led_in_;
    std::set<MemberId> handed_on_;  ///< leaders that asked another to take over
    std::set<IncarnationId> founded_;
    std::set<std::pair<IncarnationId, std::uint64_t>> epochs_;  ///< those that leaders have used

    OneLeaderATerm one_leader_;
    LogMatching log_matching_;
    CommittedEntries committed_;
    IncarnationOrder order_;
    SingleLease lease_;
    LocksHeld locks_;
    RegistryAsListed registries_;
    ReadsGoForward reads_;
    ViewsFollowed views_;
    RightReceiver receiver_;
    SeatsNeverFreed seats_;
    SizeAgreed sizes_;
    SizeCarried sizes_carried_;
    SameCommands commands_;
    LeaderRequests leader_requests_;
    PollOutcomes polls_;
    WholeGroupCounts whole_group_;
    RightVoters right_voters_;
    ResultsStayDelivered redelivery_;
    ActionsAsDispatched dispatches_;
    ActionsAgreed actions_;
    ActionsOnTime on_time_;
    ActionsTogether together_;
    /// Without the dimension `clocks`, all wall clocks run freely. The majority time is then only
    /// as true as the worst clock so far.
    Nanos wall_skew_{};
    StampsGiven stamps_;
    GroupTimeHeld group_time_;
    VotesCountOnce votes_;
    PromisesKept promises_;
    FencingTokens tokens_;
    MembershipOrder membership_;
    CompanyTold leaderless_;  ///< of default groups, in its place
    RequestOutcomes requests_;
    VoteResults results_;
    SenderOrder senders_;
    LossesTold losses_;
    TrimsLoseNothing trims_;
    SyncsTrue syncs_;
    AnswersMatch answers_;
    PairWrites pair_writes_;
    StateAccounted state_;
};

}  // namespace quorate::sim
