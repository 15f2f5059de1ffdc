// Proposer submits this member's commands: to its Appender while it is the leader, and otherwise to
// its Forwarder.
//
//   proposer.ask(request, command);         // submits the component's request
//   proposer.on_turn();                     // every loop iteration, before the Forwarder sends
//   proposer.settled(requester, request);   // the request's entry was applied
//   proposer.applied(done);                 // an ordered message or registry change was applied
//
// The proposer learns the outcome from its own copy of the log, so the leader replies only to
// reject a command.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string_view>

#include "base/numbered.h"
#include "consensus/ordered_bytes.h"
#include "group/core/staged_copy.h"
#include "group/log/appender.h"
#include "group/log/forwarder.h"
#include "group/log/requests.h"
#include "group/membership/quorum_watch.h"

namespace quorate::group {

/// Returns the error for the retry of a request that the state machine has rejected.
Error original_was_rejected();

class Proposer : Services {
public:
    Proposer(const Services& services, const QuorumWatch& watch)
        : Services(services), watch_(watch) {}

    /// Attaches the Appender and Forwarder of the incarnation that this member has just entered.
    void entered(Appender& appender, Forwarder& forwarder) {
        inside_.appender = &appender;
        inside_.forwarder = &forwarder;
    }
    /// Detaches from the incarnation, and forgets all requests. RequestLedger fails them.
    void left();

    // ---- requests of the component ----
    /// Proposes `command` for the component's `request`, or fails the request at once if it cannot
    /// be proposed. The request times out at `deadline`, or after request_timeout if that is
    /// earlier. A poll with OpenPoll::proposal stays pending while it is open, and can be retried.
    void ask(RequestId request, consensus::Command command, base::Nanos deadline = base::never);
    /// Proposes a run of ordered messages. If one fails, so do those after it. `staged` is null, or
    /// a copy of a single message's data with consensus::ordered_head_bytes of header space.
    void send_ordered(io::SendOrdered& run, base::Nanos deadline = base::never,
                      StagedCopy* staged = nullptr);
    /// Returns whether `message` must wait, because the first command of its new source is pending.
    /// send_ordered() refuses it unless that command is stored. The end of that wait arms
    /// Timer::backlog.
    bool awaits_source_start(const io::SendOrdered& message) const;
    /// Returns the time before which no queued request should expire. Sources start one after the
    /// other, so each start gives the requests behind it a new timeout.
    Nanos earliest_timeout() const { return source_started_at_ + request_timeout; }
    /// Proposes a run of registry changes. If this member is still joining for the first time, or
    /// no leader accepts commands at the moment, the change is queued instead of failed: the wait
    /// is usually short, and most components would only retry. `deadline` is as for ask().
    void change_registry(io::SendTransaction& change, base::Nanos deadline = base::never);
    /// Proposes the ordered message or registry change `again.of` again. The retry reuses the
    /// original request id, so the command is applied at most once. The outcome is reported under
    /// `again.request`, without a new proposal if it is already known. `staged` is null, or a copy
    /// of message_to_retry() with header space as for send_ordered().
    ///
    /// A leader's request is proposed again only while this member leads in the same term. After
    /// that, the retry only reports what became of the earlier attempts, as soon as the log shows
    /// it.
    void retry(const io::RetryOrdered& again, StagedCopy* staged = nullptr);
    /// Returns the data that a retry of `request` would send. Returns an empty payload unless
    /// `request` is an ordered message that can still be retried.
    Payload message_to_retry(RequestId request) const;
    /// Returns an error if this member has not joined, or has no quorum or no leader; else nullopt.
    std::optional<Error> check_can_commit() const;
    /// Returns whether another member leads, and is not known to support the protocol `level`.
    bool doubts_leader_level(std::uint16_t level) const;

    // ---- internal commands, for which no request of the component waits ----
    std::optional<Error> propose(consensus::Command command) {
        return propose(0, {}, std::move(command));
    }

    void on_turn();

    // ---- failures of forwarding ----
    void refused(const wire::ProposalReply& reply);
    /// Fails the request with would_block. Called when the Forwarder could not send its command.
    void stuck(RequestId serial);

    // ---- outcomes from the log ----
    /// Completes `request` successfully if `requester` is this member and the request is pending.
    void settled(MemberId requester, RequestId request, PollId poll = {});
    void failed(MemberId requester, RequestId request, const Error& error);
    /// Extends the deadline of this member's pending proposal, whose poll is open, by the poll's
    /// timeout. Does nothing if the proposal is another member's.
    void opened(const consensus::Poll& proposal);
    /// Completes an ordered message, proposal or registry change. `done.request` is the request
    /// number in the log entry, which for a retry is the original request's number. Pass true for
    /// `is_repeated` if an earlier entry had the same request number.
    void applied(RequestDone done, bool is_repeated = false);
    /// Returns whether applied() would merely post the success of these `count` ordered messages,
    /// under the same numbers. The caller may then post that itself, and call forget_completed().
    bool awaits_first_attempts(RequestId first, std::size_t count) const;
    void forget_completed(RequestId first, std::size_t count);
    /// Fails a request whose entry was skipped as too old or overtaken. A late copy of the first
    /// attempt (`is_retry` is false) does not fail a pending retry, which may still be applied.
    void too_old(RequestId serial, bool is_retry);
    /// Called for the first applied entry of `term`. Fails the requests that were proposed in
    /// earlier terms and are still pending, with unknown_outcome. The retry of a leader's request
    /// gets its final outcome instead.
    void term_began(raft::Term term);
    /// Fails every pending request with unknown_outcome.
    void fail_all(std::string_view why);
    void on_heartbeat();

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    struct WaitingChange {
        io::SendTransaction change;
        base::Nanos deadline{};
    };
    /// Appends `command` if this member leads, and otherwise queues it for forwarding to the
    /// leader. Returns an error if it can do neither. `serial` is 0 if no request waits for the
    /// command. `staged` must be null unless `command` is an OrderedMessage.
    std::optional<Error> propose(RequestId serial, PendingRequest pending,
                                 consensus::Command command, StagedCopy* staged = nullptr);
    std::optional<Error> prepare(RequestId serial, PendingRequest& pending,
                                 consensus::Command& command);
    std::optional<Error> submit(RequestId serial, PendingRequest pending,
                                consensus::Command& command, Payload bytes);
    Accepted submit_run(RequestId serial, const consensus::Command& first, base::PayloadList run);
    bool is_full() const { return requests_.size() >= context_.options.member.mailbox_commands; }
    Error too_many_pending() const;
    Error refuse_for_level(std::uint16_t level, bool is_retry) const;
    void change_registry(io::SendTransaction& change, base::Nanos deadline, bool has_waited);
    void await_earlier_attempts(RequestId serial, RequestId retry);
    void report_earlier_attempts(RequestId serial, const PendingRequest& retry);
    /// Posts `done` as the outcome of `request`, or keeps the request pending while its command is
    /// provisional.
    void complete(RequestId serial, PendingRequest&& request, RequestDone done);
    void complete_settled_commands();
    bool lacks_source_start(const io::SendOrdered& message) const;
    bool has_to_wait() const;
    void go_on_with_changes();
    RequestId settled_below(RequestId serial);
    void refuse(RequestId serial, const PendingRequest& request, ErrorCode code,
                const std::string& why);
    void lose_track_of(RequestId serial, const PendingRequest& request, std::string_view why);

    const QuorumWatch& watch_;
    base::Numbered<PendingRequest> requests_;  ///< by serial
    Nanos source_started_at_ = base::long_ago;
    std::deque<WaitingChange> changes_;  ///< Registry changes that wait for a leader, in order.
    /// State that is reset when this member leaves its incarnation.
    struct Inside {
        Appender* appender = nullptr;    ///< Null outside an incarnation.
        Forwarder* forwarder = nullptr;  ///< Null outside an incarnation.
        Retries retries;                 ///< Requests that can be retried in this incarnation.
        /// On an observer, the outcomes of the pending requests whose commands are provisional.
        std::map<RequestId, RequestDone> provisional;
        std::uint64_t checked_at = 0;  ///< UserMachines::control_changed_at() at their last check
        /// The pending or retryable requests that start a source, by their serial.
        std::map<RequestId, std::shared_ptr<io::SourceStart>> source_starts;
        /// The term of the last command that the leader rejected as no_leader.
        raft::Term refused_in = 0;
        /// After that rejection, registry changes are queued until this time or until the term
        /// changes. The time limit is needed because the same leader may resume accepting commands
        /// in the same term.
        base::Nanos refused_until{};
    } inside_;
};

}  // namespace quorate::group
