// Between a group and its component, as a seam: an inproc socket in src/group, a recorder in
// tests/sim.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "base/group_time.h"
#include "base/majority_time.h"
#include "base/recycling.h"
#include "base/time.h"
#include "io/clients.h"
#include "io/lease_signals.h"
#include "io/machine_exchange.h"
#include "io/message_run.h"
#include "io/registry_state.h"
#include "io/source_start.h"
#include "quorate/elections.h"
#include "quorate/events.h"
#include "quorate/log.h"
#include "quorate/metrics.h"
#include "registry/changes.h"
#include "registry/tree.h"

namespace quorate::io {

/// The bound on revoked lock tokens while the component is hung.
inline constexpr std::uint64_t all_locks = ~std::uint64_t{0};

class DueActions;
struct MirrorChannel;

enum class Needs : std::uint8_t {
    nothing,       ///< The request works in a leaderless group too.
    coordination,  ///< It needs a coordinated group, but is not queued for a leader.
    leader,        ///< It is also queued while this member joins its first incarnation.
};

/// The event that an open request awaits. It selects the request's error at a reset or a stop.
enum class Wait : std::uint8_t {
    leader,    ///< It is queued, and so has had no effect.
    commit,    ///< Its command may be in the log.
    sync,      ///< The leader's commit index.
    vote,      ///< Its poll, or a measurement of the clock.
    transfer,  ///< The election of the chosen member.
    answer,    ///< The answer to its question.
    peers,     ///< Links or replies that outlast an incarnation.
    stop,      ///< This member's stop, which completes it after all other requests.
};

/// How the worker treats a request. A request's member `handling` replaces these defaults.
struct Handling {
    Needs needs = Needs::leader;
    Wait wait = Wait::commit;  ///< Irrelevant if the request always completes at once.
};

// ---- what the component asks for; `request` comes back in RequestDone ----
/// Group::send().
struct SendToGroup {
    static constexpr Handling handling{Needs::nothing, Wait::peers};
    RequestId request = 0;
    Payload data;
    /// The term of the lease that the component saw at its call, or 0. The worker may have stepped
    /// down since. The other unreplicated messages have the same field.
    std::uint64_t leader_term = 0;
};
/// Group::send_ordered(), send_ordered_as_leader() and their counterparts in Replicated.
struct SendOrdered {
    RequestId request = 0;
    Payload data;                ///< its bytes may be freed once the outcome is reported
    bool as_leader = false;      ///< refused where this member does not lead, instead of forwarded
    bool for_machine = false;    ///< true if `data` is a consensus::AddressedCommand
    bool is_numbered = false;    ///< true if that holds a consensus::NumberedCommand
    bool starts_source = false;  ///< true if that has the number `start->sequence`
    /// Null unless the command is numbered, and its source is unknown to the submitter's replica.
    std::shared_ptr<SourceStart> start = {};
    /// The data of the following requests, which have consecutive numbers and the same flags. They
    /// form a run with this one (Inputs::add()).
    base::RecyclingVector<Payload> following = {};
    std::size_t following_bytes = 0;  ///< the sum of their consensus::ordered_size()

    /// Returns the number after that of the run's last request.
    RequestId end() const { return request + 1 + following.size(); }
};
/// Group::send_to_leader().
struct SendToLeader {
    static constexpr Handling handling{Needs::leader, Wait::peers};
    RequestId request = 0;
    Payload data;
};
/// Group::send_to_member() and reply().
struct SendToMember {
    static constexpr Handling handling{Needs::nothing, Wait::peers};
    RequestId request = 0;
    MemberId to;
    Payload data;
    std::uint64_t leader_term = 0;
};
/// Group::ask().
struct Ask {
    static constexpr Handling handling{Needs::nothing, Wait::answer};
    RequestId request = 0;
    MemberId to;
    Payload data;
    Duration timeout{};
    std::uint64_t leader_term = 0;
};
/// Group::answer().
struct Answer {
    static constexpr Handling handling{Needs::nothing, Wait::peers};
    RequestId request = 0;
    QuestionId question;
    Payload data;
};
/// Group::publish(): to whoever has subscribed to the beginning of its topic.
struct Publish {
    static constexpr Handling handling{Needs::nothing, Wait::peers};
    RequestId request = 0;
    std::string topic;
    Payload data;
    std::uint64_t leader_term = 0;
};
/// Group::subscribe() and unsubscribe().
struct Subscribe {
    static constexpr Handling handling{Needs::nothing, Wait::peers};
    RequestId request = 0;
    std::string topic;
    bool wanted = true;
};
/// Group::set_property(). An empty value takes it away.
struct SetProperty {
    static constexpr Handling handling{Needs::nothing};
    RequestId request = 0;
    Property property;
};
/// Group::request_vote() and Replicated::propose(); in the log: consensus::OpenPoll.
struct StartPoll {
    RequestId request = 0;
    std::string topic;
    Voting kind = Voting::majority;
    Duration timeout{};
    bool wants_result = false;  ///< exactly one VoteResult must name this request
    std::uint32_t min_yes = 0;
    std::string machine = {};              ///< set if `topic` is a command for this state machine
    std::vector<std::string> voters = {};  ///< sorted
};
/// Group::send_vote(); in the log: consensus::CastVote.
struct SendVote {
    static constexpr Handling handling{Needs::leader, Wait::vote};
    RequestId request = 0;
    PollId poll;
    bool yes = false;
};
/// Group::transfer_leadership().
struct TransferLeadership {
    static constexpr Handling handling{Needs::leader, Wait::transfer};
    RequestId request = 0;
    MemberId to;
};
/// Group::resign().
struct Resign {
    static constexpr Handling handling{Needs::coordination};
    RequestId request = 0;
    Duration pause{};
};
/// Group::set_priority().
struct SetPriority {
    static constexpr Handling handling{Needs::coordination};
    RequestId request = 0;
    std::uint8_t priority = 0;
};
/// Group::set_ready().
struct SetReady {
    static constexpr Handling handling{Needs::coordination};
    RequestId request = 0;
    bool ready = false;
    std::string reason = {};
};
/// Group::continue_alone().
struct ContinueAlone {
    /// It must not outlast its caller's statement.
    static constexpr Handling handling{Needs::coordination};
    RequestId request = 0;
};
/// Group::retry(): an ordered message whose outcome stayed unknown, once more. It is applied once
/// all the same.
struct RetryOrdered {
    /// It refers to a request that was made after joining.
    static constexpr Handling handling{Needs::coordination};
    RequestId request = 0;
    RequestId of = 0;
};
/// Group::request_action(); in the log: consensus::OpenPoll.
struct RequestAction {
    RequestId request = 0;
    std::string topic;
    Voting kind = Voting::majority;
    Duration timeout{};
    Duration at{};
    Duration tolerance{};
    Duration margin{};
    bool wants_result = false;  ///< as in StartPoll
    std::uint32_t min_yes = 0;
    /// The reading that `at` was computed from.
    std::optional<base::GroupTimeReading> based_on = {};
    bool is_relative = false;  ///< request_action_in(): `at` follows if the clock has moved since
    std::vector<std::string> voters = {};  ///< sorted
};
/// Group::cancel_action(); in the log: consensus::CancelAction.
struct CallOffAction {
    RequestId request = 0;
    PollId poll;
};
/// The time in which a handler may perform a timed action (Moment::elapsed).
struct DispatchWindow {
    base::Nanos due_at{};
    base::Nanos until{};
};
/// Not the component's: what the alarm found when it woke up.
struct ActionWoke {
    RequestId request = 0;  ///< none
    PollId poll;
    Duration actual{};
    enum class Found : std::uint8_t {
        in_time,
        late,
        clock_lost,
        no_thread,  ///< told at once: nothing would have woken up for it
    } found = Found::in_time;
    /// Set if the alarm woke up in time and no actuator ran, so that the handler has yet to act.
    std::optional<DispatchWindow> window = {};

    /// Whether it may still be done, `late` as it is, by a clock with that error (nothing: it is
    /// lost).
    static Found judge(base::Nanos late, std::optional<base::Nanos> error, base::Nanos tolerance) {
        if (!error || *error > tolerance) return Found::clock_lost;
        return late > max_lateness(*error, tolerance) ? Found::late : Found::in_time;
    }
    /// Returns the window of an action that judge() has found in time at `now` (Moment::elapsed).
    static DispatchWindow window_at(base::Nanos now, base::Nanos late, base::Nanos error,
                                    base::Nanos tolerance) {
        return {now - late, now - late + max_lateness(error, tolerance)};
    }
    static base::Nanos max_lateness(base::Nanos error, base::Nanos tolerance) {
        // Lateness and clock error add up. Ordinary wake-up latency is exempt, so that a member
        // whose error bound is close to the tolerance can still act.
        const base::Nanos latency = std::min<base::Nanos>(tolerance, std::chrono::milliseconds(1));
        return std::max(tolerance - error, latency);
    }
};
/// Group::resize(); in the log: consensus::Resize.
struct AskForSize {
    RequestId request = 0;
    std::uint32_t size = 0;
};
/// Group::retime(); in the log: consensus::Retime.
struct AskForTiming {
    RequestId request = 0;
    Timing timing;
};
/// Group::sync(): done when this member has applied all that is decided by now.
struct Sync {
    static constexpr Handling handling{Needs::leader, Wait::sync};
    RequestId request = 0;
};
/// What a Registry changes: all parts or none. In the log: consensus::ChangeRegistry.
struct SendTransaction {
    /// The Proposer has a queue of its own for registry changes.
    static constexpr Handling handling{Needs::coordination};
    RequestId request = 0;
    std::vector<registry::Part> parts;
    std::vector<std::string> identities = {};  ///< that access lists may name
    /// The operations of the following requests, which have consecutive numbers and the same
    /// identities. They form a run with this one (Inputs::add()).
    base::RecyclingVector<std::vector<registry::Part>> following = {};
    std::size_t following_bytes = 0;  ///< an estimate of the size of their encodings

    /// Returns the number after that of the run's last request.
    RequestId end() const { return request + 1 + following.size(); }
};
/// Coordinator::leave_group() and stop_group().
struct LeaveGroup {
    static constexpr Handling handling{Needs::nothing, Wait::stop};
    RequestId request = 0;
    bool stays_member = false;  ///< it ends, and comes back: a durable one
};

using Command =
    std::variant<SendToGroup, SendOrdered, SendToLeader, SendToMember, StartPoll, SendVote,
                 TransferLeadership, LeaveGroup, RetryOrdered, RequestAction, CallOffAction,
                 ActionWoke, AskForSize, Sync, Ask, Answer, SendTransaction, Publish, Subscribe,
                 SetProperty, Resign, SetPriority, AskForTiming, SetReady, ContinueAlone>;

/// Whether the component gets it whatever else waits: it doesn't count against the bound.
inline bool must_arrive(const Event& event) {
    if (const auto* result = std::get_if<VoteResult>(&event)) return result->request != 0;
    const auto* disk = std::get_if<DiskChanged>(&event);
    return std::holds_alternative<RequestDone>(event) || std::holds_alternative<Refused>(event) ||
           std::holds_alternative<Left>(event) ||
           (disk != nullptr && disk->state == DiskState::failed);
}

struct ComponentLogLine {
    LogLevel level = LogLevel::info;
    std::string text;
};

class Mailbox {
public:
    virtual ~Mailbox() = default;
    /// Hands an event to the component. False: the bound is reached; the caller keeps or counts it.
    bool post(Event event) { return accept(event); }
    /// The same without a copy: what is taken is moved from, what is refused stays as it was.
    virtual bool accept(Event& event) = 0;
    /// Takes all events of `run`, or returns false and leaves it unchanged. The caller must then
    /// post them one by one.
    virtual bool accept_run(MessageRun& /*run*/) { return false; }
    /// Returns a list for VoteResult::undecided. If possible, it has the memory of an earlier one.
    virtual std::vector<std::string> spare_names() { return {}; }
    /// Returns false if `event` does not fit now (EventBudget).
    virtual bool has_room_for(const Event& /*event*/) const { return true; }
    /// Returns the table that the component consults when it dispatches an ActionDue, or null if it
    /// consults none.
    virtual DueActions* due_actions() { return nullptr; }
    /// When the component last gave a sign of life (CLOCK_MONOTONIC); base::never while it waits
    /// for events.
    virtual base::Nanos component_silent_since() const { return base::never; }
    /// Returns whether the component has called the library since the last call of this function.
    virtual bool take_sign_of_life() { return true; }
    /// Returns true if the component dispatches without a vote handler, false if it has one or
    /// pulls its events, and nullopt until it has done either.
    virtual std::optional<bool> ignores_votes() const { return false; }
    /// Causes a dispatch, even if no event waits.
    virtual void wake_component() {}
    virtual LeaseSignals& lease_signals() { return unshared_signals_; }
    /// Makes a new status visible to the component's status calls. Never blocks.
    virtual void publish(const GroupStatus& status) = 0;
    /// Makes a new lease end visible (Moment::elapsed; base::long_ago: none): am_leader() reads it.
    virtual void publish_lease(base::Nanos lease_until) = 0;
    virtual void publish_commit(std::uint64_t commit_index) = 0;
    /// Makes a new tree visible: a copy of it, which shares its parts.
    virtual void publish_registry(const registry::Tree&) {}
    /// Call it after publishing a tree that views may report, and before one that they must not.
    virtual void publish_registry_state(RegistryState) {}
    /// Makes visible with which session this member's locks go (0: none), and until when nobody
    /// else is given them (Moment::elapsed). `last_until` is as in PublishedSession::last_until().
    virtual void publish_session(std::uint64_t /*session*/, base::Nanos /*until*/,
                                 base::Nanos /*last_until*/) {}
    /// Invalidates this member's locks whose token is at most `up_to`, which may be all_locks.
    virtual void publish_revoked_locks(std::uint64_t /*up_to*/) {}
    /// Tells whoever serves clients what has led to that tree, and makes it visible to them.
    virtual void tell_clients(ClientNews, const registry::Tree&) {}
    /// Makes visible what is known of the group's own time.
    virtual void publish_group_time(const base::GroupTime&) {}
    virtual void publish_majority_time(const base::MajorityTime&) {}
    /// Publishes the user state machines (machine_exchange.h).
    virtual void publish_machines(const MachineView&) {}
    /// Return the component's replicas and mirrors. Each result stays valid until the next call of
    /// the same function.
    virtual std::span<const LocalReplica> replicas() { return {}; }
    virtual std::span<const std::shared_ptr<MirrorChannel>> mirrors() { return {}; }
    /// For whoever looks on, and nothing else: may be left out. Neither blocks.
    virtual void publish_metrics(const GroupMetrics&) {}
    /// Returns the lines that the component's thread has logged since the last call.
    virtual std::vector<ComponentLogLine> take_log_lines() { return {}; }
    virtual void publish_elections(const std::deque<ElectionRecord>&) {}
    /// Makes visible how late the loop was, lately and at most.
    virtual void publish_lateness(const Lateness& lateness) = 0;

private:
    LeaseSignals unshared_signals_;  ///< for a mailbox without a component
};

}  // namespace quorate::io
