// The room `log` has the way from a request to an applied entry, and to its outcome. What an entry
// means to the member is told in loop/effects.cpp.
//
// Brings this member's commands into the log: by its Appender while it leads, else by its
// Forwarder.
//
//   proposer.ask(request, command);         // the component's
//   proposer.on_turn();                     // once a turn, before the Forwarder sends
//   proposer.settled(requester, request);   // its entry was applied
//   proposer.applied(done);                 // … that of an ordered message, or a change
//
// The proposer learns the outcome from its own copy of the log, so a commit costs no extra answer;
// only a refusal is sent back. Every request of the component is answered exactly once. One loop
// owns it.
#pragma once

#include <deque>
#include <optional>
#include <string_view>
#include <vector>

#include "group/core/staged_copy.h"
#include "group/log/appender.h"
#include "group/log/requests.h"
#include "group/membership/quorum_watch.h"

namespace quorate::group {

class Proposer {
public:
    Proposer(Context& context, const GroupState& group, const QuorumWatch& watch)
        : context_(context), group_(group), watch_(watch) {}

    /// This member is in an incarnation, into whose log these two lead.
    void entered(Appender& appender, Forwarder& forwarder) {
        inside_.appender = &appender;
        inside_.forwarder = &forwarder;
    }
    /// Out of it: what was not decided there never will be, and nobody can ask again.
    void left();
    /// This member will be in none again.
    void finished();

    // ---- the component ----
    /// `deadline`: that of a request which has waited; at most request_timeout from now.
    void ask(RequestId request, consensus::Command command, base::Nanos deadline = base::never);
    /// `staged`: null, or the message's data, with room for consensus::ordered_head_bytes.
    void send_ordered(io::SendOrdered& message, base::Nanos deadline = base::never,
                      StagedCopy* staged = nullptr);
    /// One that comes before this member is in, or between two leaders, waits: that is short, and
    /// most components could do nothing but ask again.
    void change_registry(io::SendTransaction& change);
    /// `staged`: null, or a copy of message_to_retry(), as for send_ordered().
    void retry(const io::RetryOrdered& again, StagedCopy* staged = nullptr);
    /// Returns the data that a retry of `request` would send; empty if no ordered message is kept.
    Payload message_to_retry(RequestId request) const;
    /// Why nothing can be decided now, if so.
    std::optional<Error> no_way_to_decide() const;

    // ---- this member itself: no request of the component waits for the outcome ----
    std::optional<Error> propose(consensus::Command command);

    void on_turn();

    // ---- what has come of forwarding it ----
    void refused(const wire::ProposalReply& reply);
    /// The link to the leader is full.
    void stuck(RequestId serial);

    // ---- the outcome, by the log ----
    /// Of a request of `requester`: told if that is this member, and somebody waits for it.
    void settled(MemberId requester, RequestId request, PollId poll = {});
    void failed(MemberId requester, RequestId request, const Error& error);
    /// Of what is applied once, by the number under which it was proposed.
    void applied(RequestDone done);
    void too_old(RequestId serial);
    /// An entry of `term` was applied: what was handed in under an earlier leader, and is not
    /// applied by now, ends as unknown_outcome.
    void term_began(raft::Term term);
    /// Nobody will ever tell.
    void fail_all(std::string_view why) { fail_all(requests_.end_all(), why); }
    void on_heartbeat();

private:
    struct Asker {
        RequestId serial = 0;  ///< the number under which it is proposed; 0: nobody waits
        RequestId component_request = 0;  ///< the one by which the component knows it
        bool as_leader = false;           ///< not to be forwarded
        base::Nanos deadline = base::never;
    };
    struct WaitingChange {
        io::SendTransaction change;
        base::Nanos deadline{};
    };
    /// `staged`: only with an OrderedMessage.
    std::optional<Error> propose(const Asker& asker, consensus::Command command,
                                 StagedCopy* staged = nullptr);
    void change_registry(io::SendTransaction& change, base::Nanos deadline, bool has_waited);
    bool has_to_wait() const;
    void go_on_with_changes();
    void fail_changes(ErrorCode code, const char* why);
    RequestId settled_below(RequestId serial);
    void refuse(RequestId serial, const Requests::Pending& request, ErrorCode code,
                const std::string& why);
    void fail_all(std::vector<Requests::Ended> requests, std::string_view why);

    Context& context_;
    const GroupState& group_;
    const QuorumWatch& watch_;
    Requests requests_;
    std::deque<WaitingChange> changes_;  ///< for the next leader, in their order
    /// Of the incarnation that this member is in.
    struct Inside {
        Appender* appender = nullptr;    ///< null outside
        Forwarder* forwarder = nullptr;  ///< likewise
        Retries retries;                 ///< out of it, none can be asked for again
        raft::Term refused_in = 0;       ///< its leader takes nothing, as it said
        base::Nanos refused_until{};     ///< but it may lead on
    } inside_;
};

}  // namespace quorate::group
