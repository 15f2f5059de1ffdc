// The part of MembershipSubsystem that screens all frames, which are untrusted, and handles its
// own.
#include "group/membership/membership_subsystem.h"

#include "base/variants.h"
#include "group/log/log_subsystem.h"
#include "group/membership/discovery_rules.h"
#include "group/messages/message_subsystem.h"

namespace quorate::group {

namespace {

/// If a peer was silent for this long, the transport may have closed the stalled connection to it
/// and lost the messages in transit. The transport never does so after a shorter stall
/// (net/transport/dead_connection.h).
constexpr Nanos partition_silence = std::chrono::milliseconds(1500);

}  // namespace

std::optional<wire::Frame> MembershipSubsystem::screen(const io::FrameArrived& arrived) {
    std::optional<wire::Frame> frame = gate_.read(arrived.bytes);
    if (frame && !admits(arrived, *frame)) frame.reset();
    return frame;
}

bool MembershipSubsystem::admits(const io::FrameArrived& arrived, const wire::Frame& frame) {
    const bool is_query = std::holds_alternative<wire::Inspect>(frame.body);
    if (std::holds_alternative<wire::Beacon>(frame.body)) {
        ++context_.drops[DropCause::garbage];
    } else if (arrived.read_only && !arrived.same_deployment) {
        ++context_.drops[DropCause::other_deployment];
    } else if (arrived.read_only) {
        // The header may name any member, so the frame must not reach the code that tracks peers.
        if (is_query) return gate_.lets_in(frame.header, frame.body);
        access_.refuse_reader(arrived, frame);
    } else if (arrived.client_only && !is_query) {
        access_.refuse_root(frame);
    } else if (!arrived.same_deployment) {
        access_.met_other_deployment(arrived, frame);
    } else if (const auto* refusal = std::get_if<wire::OtherDeployment>(&frame.body)) {
        access_.take_refusal(*refusal);
    } else if (frame.header.sender == context_.self) {
        take_frame_with_own_id(arrived, frame);
    } else {
        return admits_peer(arrived, frame);
    }
    return false;
}

bool MembershipSubsystem::admits_peer(const io::FrameArrived& arrived, const wire::Frame& frame) {
    const wire::Header& header = frame.header;
    // Drop the frame if it was authenticated with a key other than the one known for its sender.
    if (!access_.may_speak_for(arrived, frame)) return false;
    if (!discovery_.applications().accepts(frame)) {
        ++context_.drops[DropCause::other_group];
        return false;
    }
    if (older_peers_.is_older(frame)) {
        take_older_frame(arrived, frame);
        return false;
    }
    if (!is_of_accepted_start(arrived, frame)) return false;
    if (header.run > 0) notice_start(header.sender, header.start());
    if (peers_.is_dead(header.sender)) failure_detector_.speaks(header.sender);
    // A reply can revive its sender, so record it before `gate_` drops the frames of dead peers.
    if (const auto* reply = std::get_if<wire::HelloReply>(&frame.body))
        discovery_.locate(header.sender, *reply);
    if (!gate_.lets_in(header, frame.body)) return false;
    if (context_.options.probe.accepted) context_.options.probe.accepted(header);
    // The sender of an Inspect query is an external client, so do not record it as a peer.
    if (!std::holds_alternative<wire::Inspect>(frame.body)) {
        if (arrived.key) access_.log_key_change(header.sender, arrived);
        const Nanos before = peers_.heard(header.sender, arrived.key, now(), header.run);
        if (before + partition_silence < now()) messages_.heard_again(header.sender, before);
        if (std::holds_alternative<wire::RaftFrame>(frame.body)) {
            peers_.heard_replica(header.sender, now());
        }
        peers_.connected(arrived.connection, header.sender);
    }
    // If the header implies that this member runs from an outdated copy of its data directory,
    // verify that with a Hello. Otherwise an outdated leader might never learn why its followers
    // ignore it.
    if (is_outdated_copy(header)) verify(header.sender);
    return true;
}

void MembershipSubsystem::take_older_frame(const io::FrameArrived& arrived,
                                           const wire::Frame& frame) {
    if (const auto* hello = std::get_if<wire::Hello>(&frame.body))
        transport_.learn_key(hello->self.endpoint, arrived.key);
    older_peers_.take(frame);
    // No verdict can settle a split with an older incarnation, so only report it.
    const auto* reply = std::get_if<wire::HelloReply>(&frame.body);
    if (group_.raft && reply != nullptr && reply->standing.lease &&
        frame.header.incarnation != group_.incarnation() &&
        discovery_.asked_at(*reply) != base::long_ago)
        rivals_->note_other_leader(frame.header.sender, reply->self);
}

/// Handles a beacon datagram. Datagrams are unauthenticated even if the group uses keys, so a
/// Beacon is only a hint of an endpoint, and any other kind of frame is dropped.
void MembershipSubsystem::handle(const io::BeaconHeard& event) {
    const std::optional<wire::Frame> frame = gate_.read(event.bytes);
    if (!frame) return;
    const auto* beacon = std::get_if<wire::Beacon>(&frame->body);
    if (beacon == nullptr) {
        ++context_.drops[DropCause::garbage];
        return;
    }
    if (!discovery_.applications().accepts_beacon(frame->header, *beacon)) {
        ++context_.drops[DropCause::other_group];
        return;
    }
    if (frame->header.sender == context_.self && is_sole_durable_voter() &&
        beacon->self.endpoint != sender_.own_endpoint())
        return discovery_.heard_beacon(frame->header, *beacon);  // possibly from a clone
    if (!gate_.lets_in(frame->header, frame->body)) return;
    if (context_.options.probe.accepted) context_.options.probe.accepted(frame->header);
    discovery_.heard_beacon(frame->header, *beacon);
}

/// Marks the connection's peer as suspect, and probes the peer if this member monitors it. A closed
/// connection alone is not evidence that the peer has died.
void MembershipSubsystem::handle(const io::ConnectionClosed& event) {
    const MemberId id = peers_.disconnected(event.connection);
    if (!id) return;
    if (context_.logs(LogModule::net, LogLevel::debug)) {
        context_.log(LogModule::net, LogLevel::debug, "connection closed: " + sender_.name_of(id));
    }
    if (group_.raft) group_.raft->suspect(id);
    const bool seated = group_.raft && group_.raft->configuration().is_voter(id);
    if ((group_.has(id) || seated) && links_.monitors(id)) failure_detector_.suspect(id);
}

// ---- Raft's messages ----

bool MembershipSubsystem::screen_raft(const wire::Header& from, const raft::Message& message) {
    if (!group_.raft) {
        if (context_.life.is_leaving()) return false;
        // The sender's incarnation has admitted this member, which needs a snapshot to enter it.
        const auto* append = std::get_if<raft::Append>(&message);
        const auto* install = std::get_if<raft::InstallSnapshot>(&message);
        if (append != nullptr) joining_.request_snapshot(from, *append);
        if (install != nullptr) joining_.take_state(from, *install);
        return group_.raft != nullptr;
    }
    if (!older_peers_.may_hear(from.sender)) return false;
    const bool is_reply = base::is_one_of<raft::AppendReply, raft::SnapshotReply>(message);
    // The sender is either outdated or has continued alone too, which its HelloReply shows.
    if (!is_reply && pair_.is_sole_voter()) {
        verify(from.sender);
        return false;
    }
    const auto term_of = [](const auto& each) { return each.term; };
    if (!is_reply && pair_.ignores_request(std::visit(term_of, message))) {
        if (pair_.hears_only_lower_term()) give_way_to(from.sender);
        return false;
    }
    watch_.on_raft_message(from.sender, message);
    return true;
}

void MembershipSubsystem::verify_claim_of_death(const raft::Message& message) {
    // If a candidate claims that the leader is dead, probe the leader to verify the claim.
    const auto* request = std::get_if<raft::ElectionRequest>(&message);
    if (request && request->dead_leader && request->dead_leader == group_.leader() &&
        request->dead_leader != context_.self) {
        failure_detector_.suspect(request->dead_leader);
    }
}

bool MembershipSubsystem::may_send_to(MemberId id, std::uint16_t log_level, bool is_stuck) {
    if (!links_.reaches(id) || !older_peers_.may_send_to(id, log_level)) return false;
    // Let a member whose replies are lost time out (log/stuck_leader_watch.h).
    return !is_stuck ||
           failure_detector_.last_heard_at(id) + context_.timing().peer_timeout >= now();
}

// ---- the frames of discovery, founding and joining ----

void MembershipSubsystem::handle(const wire::Header& from, const wire::Hello& frame) {
    peers_.describes_itself(from.sender, frame.standing);
    discovery_.greeted(from, frame);
    if (frame.self.role == Role::member) pair_.note_epoch(from.sender, frame.standing);
    await_objection(from, frame);
    founding_.note_data(from, frame.self, frame.standing);
    if (!group_.raft) return;
    if (adoption_.is_ordered_by(from, frame))
        return dissolve("the leader has found a survivor's state");
    // Only a reply proves that the offer is current.
    if (frame.standing.inheritance && from.incarnation != group_.incarnation() && group_.leads())
        verify(frame.self.endpoint);
    const GroupSpec theirs = spec_once_retimed(context_, frame.spec, frame.standing);
    if (differ_in_size_alone(theirs, context_.options.spec))
        rivals_->note_epoch(from, frame.standing);
}

void MembershipSubsystem::handle(const wire::Header& from, const wire::HelloReply& reply) {
    peers_.describes_itself(from.sender, reply.standing);
    if (leaving_.drain().acknowledge(from.sender, reply.nonce) ||
        message_subsystem_.acknowledge(from.sender, reply.nonce))
        return;
    founding_.note_data(from, reply.self, reply.standing);
    if (reply.standing.retimings > 0 || context_.retimed.ever) {
        const bool fresh = discovery_.asked_at(reply) != base::long_ago;
        if (fresh) timings_.consider(from.sender, reply, joining_.is_under_way());
    }
    const Peer* peer = discovery_.answered(from, reply);
    if (peer == nullptr || !withstands_objection(from, reply)) return;
    if (context_.life.phase() == Phase::repairing && peer->same_but_size) {
        if (!reply.standing.leader_endpoint.empty())
            peers_.add_target(reply.standing.leader_endpoint, now());
        if (auto_repair_.is_ended_by(reply, discovery_.asked_at(reply)))
            context_.store->write(++context_.last_write, {.sets_aside = true});
    }
    const GroupSpec& ours = context_.options.spec;
    if (discovery_.gives_way(from.sender, *peer, reply.spec)) {
        refuse(
            "the group " + context_.options.group +
            " is already in use with another specification: " + *find_difference(reply.spec, ours) +
            " as this member requests. Start this member with the group's value");
        return;
    }
    if (context_.is_leaderless()) {
        if (leaderless_.met(from, *peer)) messages_.admit_waiting();
        properties_.send_own_to(from.sender);
        return;
    }
    const wire::Standing& theirs = reply.standing;
    // If this volatile group has lost its quorum and the peer belongs to no incarnation, wake the
    // loop to check whether enough members are now available to found the group again. A large
    // group leaves that check to the next heartbeat.
    if (group_.raft && !theirs.incarnation && !ours.durable && !watch_.has_quorum() &&
        !in_a_crowd(context_, peers_)) {
        context_.wake_at(now());
    }
    if (group_.raft && adoption_.is_due(*peer, ages_->age())) {
        return dissolve("the group is still empty, and " + peer->intro.name +
                        " has the state of an earlier incarnation");
    }
    if (!group_.raft || !theirs.incarnation) return;
    if (theirs.incarnation != group_.incarnation()) return meet_rival(from, reply, *peer);
    if (pair_.is_rival(from.sender, *peer, discovery_.asked_at(reply))) {
        if (pair_.settle_rivalry(from.sender, *peer, ages_->led_for()))
            yield_to_other_continuation(from, *peer);
    } else if (!pair_.is_sole_voter()) {
        ages_->learn_from(*peer);  // A sole voter must not adopt the seniority of a rival.
    }
}

void MembershipSubsystem::handle(const wire::Header& from, const wire::FoundingProposal& frame) {
    if (!joining_.receives_state() && founding_.proposed(from, frame)) joining_.stop();
}

void MembershipSubsystem::handle(const wire::Header& from, const wire::StatePiece& frame) {
    if (!state_fetch_.take(from.sender, frame)) return;
    // The other founders must first learn from a HelloReply that this member is an heir.
    founding_.may_try_after(greeting_beat(context_, peers_) + context_.timing().heartbeat);
}

void MembershipSubsystem::handle(const wire::Header& from, const wire::JoinReply& frame) {
    if (const auto why = joining_.answered(from, frame)) refuse(*why, from.sender);
}

void MembershipSubsystem::handle(const wire::Header& from, const wire::Properties& frame) {
    if (context_.is_leaderless()) leaderless_.shows(from.sender, frame.all);
}

void MembershipSubsystem::handle(const wire::Header& from, const wire::Farewell& frame) {
    messages_.on_farewell(from, frame);
    if (frame.clean) peers_.mark_left(from.sender);
    if (context_.is_leaderless()) leaderless_.remove_member(from.sender, Departure::left);
    failure_detector_.declare_dead(from.sender, "it sent a leave message", raft::Proof::farewell);
}

void MembershipSubsystem::handle(const wire::Header& from, const wire::JoinRequest& request) {
    discovery_.introduce(from, request.self);
    if (context_.life.is_leaving()) return;
    if (group_.raft) {
        if (group_.leads()) log_.driver().shorten_catch_up(from.sender);
        return admission_->asked(from, request);
    }
    wire::JoinReply outside;
    outside.nonce = request.nonce;
    outside.answer = wire::JoinReply::Answer::no_leader;
    sender_.send(from.sender, request.self.endpoint, std::move(outside));
}

}  // namespace quorate::group
