// The front class of everything that members send to each other outside the log: messages,
// questions, published topics and mirrors.
//
// It needs:
// - log: whether a leader can be addressed;
// - membership: a Hello behind the queued messages, whose reply acknowledges them;
// - lease: a receiver for the standby group's topics.
#pragma once

#include "group/core/subsystem.h"
#include "group/messages/message_drain.h"
#include "group/messages/mirrors.h"
#include "group/messages/pub_sub.h"
#include "group/messages/request_response.h"

namespace quorate::group {

class MessageSubsystem final : public Subsystem {
public:
    MessageSubsystem(const Services& services, LogSubsystem& log, MembershipSubsystem& membership,
                     LeaseSubsystem& lease);

    // ---- offers ----
    /// Counts and orders each peer's messages, which membership needs when a peer comes or goes.
    Messages& direct() { return messages_; }
    /// Returns true if `outgoing` is a TimeoutNow that this class sends later, once the receivers
    /// have read this leader's messages. After learning of the successor, they would drop them as
    /// stale.
    bool holds_back(const raft::Outgoing& outgoing) {
        return std::holds_alternative<raft::TimeoutNow>(outgoing.message) && hold(outgoing);
    }
    bool has_mirrors() const { return mirrors_.is_in_use(); }
    io::MirrorsState required_mirrors() const { return mirrors_.required_state(); }

    /// Handles a HelloReply. Returns false unless it acknowledges the messages before a hand-over.
    bool acknowledge(MemberId from, std::uint64_t nonce) {
        if (!drain_.acknowledge(from, nonce)) return false;
        wake();
        return true;
    }

    // ---- inputs ----
    void handle(io::SendToGroup& command);
    void handle(io::SendToLeader& command);
    void handle(io::SendToMember& command);
    void handle(io::Ask& command);
    void handle(io::Answer& command) { questions_.answer(command); }
    void handle(io::Publish& command, const Intake& intake);
    void handle(const io::Subscribe& command) { news_.subscribe(command); }
    void handle(const wire::Header& from, const wire::AppMessages& frame);
    void handle(const wire::Header& from, const wire::TopicFilter& frame);
    void handle(const wire::Header& from, const wire::MirrorRequest& frame) {
        mirrors_.handle(from.sender, frame);
    }
    void handle(const wire::Header& from, const wire::MirrorBlock& frame) {
        mirrors_.handle(from.sender, frame);
    }
    void handle(const consensus::RosterJoined& effect);

    // ---- steps ----
    void send_blocks() { mirrors_.on_turn(); }
    void member_ends() override;
    void incarnation_ends(LifeEvent ending) override;
    void stalled(Nanos) override { messages_.on_local_stall(); }
    void on_heartbeat() override;

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    bool has_shared_input() const override { return has_mirrors(); }
    void run() override;
    bool hold(const raft::Outgoing& timeout_now);
    LogSubsystem& log_;
    Messages messages_;
    MessageDrain drain_;
    std::optional<raft::Outgoing> held_;  ///< The TimeoutNow that waits for `drain_`.
    RequestResponse questions_{*this, messages_};
    PubSub news_{*this, messages_};
    Mirrors mirrors_{*this};
};

}  // namespace quorate::group
