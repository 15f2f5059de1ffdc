// Handles incoming frames, which are untrusted. Each frame is checked here, and is then either
// dropped or dispatched to the responsible part of the loop. This file also sends Raft's messages.
#include <algorithm>

#include "group/loop/loop_impl.h"
#include "group/membership/discovery_rules.h"

namespace quorate::group {

namespace {

/// If a peer was silent for this long, the transport may have closed the stalled connection to it
/// and lost the messages in transit. The transport never does so after a shorter stall
/// (net/transport/dead_connection.h).
constexpr Nanos partition_silence = std::chrono::milliseconds(1500);

/// Returns whether a commit waits for `outgoing`: an acknowledgement, or the Append that ends a
/// batch at `last_index`. Earlier Appends of the batch are flushed together with the last Append.
bool is_awaited_by_commit(const raft::Outgoing& outgoing, raft::Index last_index) {
    const auto* append = std::get_if<raft::Append>(&outgoing.message);
    if (append != nullptr)
        return !append->entries.empty() && append->entries.back().index == last_index;
    return std::holds_alternative<raft::AppendReply>(outgoing.message);
}

}  // namespace

void GroupLoop::Impl::take(const io::TransportEvent& event) {
    struct Visitor {
        Impl& loop;
        void operator()(const io::FrameArrived& e) { loop.take_frame(e); }
        void operator()(const io::ConnectionClosed& e) { loop.connection_closed(e.connection); }
        void operator()(const io::ProbeAnswered& e) { loop.failure_detector_.probe_answered(e); }
        void operator()(const io::BeaconHeard& e) { loop.take_datagram(e.bytes); }
        void operator()(const io::RefusedByPeer& e) { loop.access_.refused(e.reason); }
        void operator()(const io::SecurityNotice& e) { loop.access_.post_notice(e.sentence); }
        void operator()(const io::KeyChanged& e) { loop.context_.log_info(e.line); }
        void operator()(const io::SeveralAddresses& e) { loop.discovery_.found_several(e); }
        void operator()(const io::LinkRestored&) {
            if (loop.group_.raft) loop.group_.raft->network_restored(loop.context_.time);
        }
    };
    std::visit(Visitor{*this}, event);
}

void GroupLoop::Impl::take_frame(const io::FrameArrived& arrived) {
    const std::optional<wire::Frame> frame = gate_.read(arrived.bytes);
    if (!frame) return;
    if (std::holds_alternative<wire::Beacon>(frame->body)) {
        ++context_.drops.garbage;
        return;
    }
    if (arrived.read_only) return take_readers_frame(arrived, *frame);
    if (!arrived.same_deployment) return access_.met_other_deployment(arrived, *frame);
    if (const auto* refusal = std::get_if<wire::OtherDeployment>(&frame->body))
        return access_.take_refusal(*refusal);
    const wire::Header& header = frame->header;
    if (header.sender == context_.self) return take_frame_with_own_id(arrived, *frame);
    // Drop the frame if it was authenticated with a key other than the one known for its sender.
    if (!access_.may_speak_for(arrived, *frame)) return;
    if (!discovery_.applications().accepts(*frame)) {
        ++context_.drops.other_group;
        return;
    }
    if (!is_of_accepted_start(arrived, *frame)) return;
    notice_start(header.sender, header.start());
    failure_detector_.speaks(header.sender);
    // A reply can revive its sender, so record it before `gate_` drops the frames of dead peers.
    if (const auto* reply = std::get_if<wire::HelloReply>(&frame->body))
        discovery_.locate(header.sender, *reply);
    if (!gate_.lets_in(header, frame->body)) return;
    if (context_.options.probe.accepted) context_.options.probe.accepted(header);
    // The sender of an Inspect query is an external client, so do not record it as a peer.
    if (const auto* query = std::get_if<wire::Inspect>(&frame->body)) {
        inspections_.asked(header, *query, sender_.origin_of(arrived));
    } else {
        access_.log_key_change(header.sender, arrived);
        const Nanos before = peers_.heard(header.sender, arrived.key, now(), header.run);
        if (before + partition_silence < now()) messages_.heard_again(header.sender, before);
        if (std::holds_alternative<wire::RaftFrame>(frame->body)) {
            peers_.heard_replica(header.sender, now());
        }
        peers_.connected(arrived.connection, header.sender);
    }
    // If the header implies that this member runs from an outdated copy of its data directory,
    // verify that with a Hello. Otherwise an outdated leader might never learn why its followers
    // ignore it.
    if (is_outdated_copy(header)) discovery_.verify(sender_.endpoint_of(header.sender));
    dispatch_frame(header, frame->body);
    messages_.note_leader();
    // To save frames, a busy leader briefly delays sending its commit index to the followers. End
    // that delay if a frame other than a Raft message arrives: its sender may be a follower that is
    // waiting to learn of a commit.
    if (group_.raft && !std::holds_alternative<wire::RaftFrame>(frame->body))
        group_.raft->expedite_commit_notices();
}

/// Handles a frame with a read-only key. Its header may name any member, so it must not reach the
/// code that tracks peers.
void GroupLoop::Impl::take_readers_frame(const io::FrameArrived& arrived,
                                         const wire::Frame& frame) {
    if (!arrived.same_deployment) {
        ++context_.drops.other_deployment;
        return;
    }
    const auto* query = std::get_if<wire::Inspect>(&frame.body);
    if (query == nullptr) return access_.refuse_reader(arrived, frame);
    if (gate_.lets_in(frame.header, frame.body))
        inspections_.asked(frame.header, *query, sender_.origin_of(arrived));
}

/// Handles a beacon datagram. Datagrams are unauthenticated even if the group uses keys, so a
/// Beacon is only a hint of an endpoint, and any other kind of frame is dropped.
void GroupLoop::Impl::take_datagram(const Payload& bytes) {
    const std::optional<wire::Frame> frame = gate_.read(bytes);
    if (!frame) return;
    const auto* beacon = std::get_if<wire::Beacon>(&frame->body);
    if (beacon == nullptr) {
        ++context_.drops.garbage;
        return;
    }
    if (!discovery_.applications().accepts_beacon(frame->header, *beacon)) {
        ++context_.drops.other_group;
        return;
    }
    if (frame->header.sender == context_.self && is_sole_durable_voter() &&
        beacon->self.endpoint != sender_.own_endpoint())
        return discovery_.heard_beacon(frame->header, *beacon);  // possibly from a clone
    if (!gate_.lets_in(frame->header, frame->body)) return;
    if (context_.options.probe.accepted) context_.options.probe.accepted(frame->header);
    discovery_.heard_beacon(frame->header, *beacon);
}

void GroupLoop::Impl::note_leaderless(const wire::Header& from) {
    if (inside_ && from.incarnation == group_.incarnation() &&
        group_.raft->configuration().is_voter(from.sender))
        inside_->stuck_leader.on_leaderless_voter(context_, *group_.raft);
}

void GroupLoop::Impl::dispatch_frame(const wire::Header& from, const wire::Body& body) {
    struct Visitor {
        Impl& loop;
        const wire::Header& from;
        void operator()(const wire::Hello& m) {
            loop.peers_.describes_itself(from.sender, m.self, m.standing);
            loop.discovery_.greeted(from, m);
            loop.missing_.compare(from.sender, m.self, m.standing, m.spec);
            if (m.self.role == Role::member) loop.pair_.note_epoch(from.sender, m.standing);
            loop.await_objection(from, m);
            // StuckLeaderWatch needs to know which voters have no leader. Most voters show that by
            // requesting votes, but a witness never does, so check each Hello as well.
            if (!m.standing.leader) loop.note_leaderless(from);
            loop.founding_.note_data(from, m.self, m.standing);
            if (!loop.inside_ || m.standing.incarnation == loop.group_.incarnation()) return;
            const GroupSpec theirs = spec_once_retimed(loop.context_, m.spec, m.self, m.standing);
            if (differ_in_size_alone(theirs, loop.context_.options.spec))
                loop.inside_->rivals.note_epoch(from, m.standing);
        }
        void operator()(const wire::HelloReply& m) {
            loop.peers_.describes_itself(from.sender, m.self, m.standing);
            loop.take_hello_reply(from, m);
            loop.missing_.compare(from.sender, m.self, m.standing, m.spec);
        }
        void operator()(const wire::FoundingProposal& m) {
            if (!loop.joining_.receives_state() && loop.founding_.proposed(from, m))
                loop.joining_.stop();
        }
        void operator()(const wire::FoundingAck& m) { loop.founding_.answered(from, m); }
        void operator()(const wire::FoundingDone& m) { loop.founding_.founded(m); }
        void operator()(const wire::JoinRequest& m) { loop.take_join_request(from, m); }
        void operator()(const wire::JoinReply& m) {
            if (const auto why = loop.joining_.answered(from, m)) loop.refuse(*why, from.sender);
        }
        void operator()(const wire::RaftFrame& m) {
            loop.take_raft(from, m.message);
            loop.timekeeper_.hear(from.sender, m);
            if (loop.inside_) loop.inside_->appender.round_trips().record(from.sender, m);
        }
        void operator()(const wire::Proposals& m) {
            for (const wire::Proposal& each : m.each) {
                if (loop.inside_) loop.inside_->appender.handle_proposal(from, each);
            }
        }
        void operator()(const wire::ProposalReply& m) {
            if (!loop.client_proxy_.refused(m.request)) loop.proposer_.refused(m);
        }
        void operator()(const wire::Sync& m) {
            const bool answers = loop.group_.leads() && loop.group_.has(from.sender);
            if (answers) loop.inside_->sync_handler.asked(from.sender, m.round);
        }
        void operator()(const wire::SyncReply& m) { loop.take_sync_reply(from, m); }
        void operator()(const wire::KeepSession& m) {
            if (!loop.inside_) return;
            loop.inside_->member_sessions.asked(from.sender, m,
                                                loop.inside_->driver.applied_term());
        }
        void operator()(const wire::SessionKept& m) {
            const bool awaited = loop.inside_ && from.sender == loop.group_.leader();
            if (awaited) loop.inside_->session_lease.answered(m);
        }
        void operator()(const wire::KeepClients& m) {
            if (!loop.inside_) return;
            const auto kept =
                loop.inside_->client_sessions.asked(m, loop.inside_->driver.applied_term());
            if (kept) loop.sender_.send_to(from.sender, *kept);
        }
        void operator()(const wire::ClientsKept& m) {
            if (from.sender == loop.group_.leader()) loop.client_proxy_.kept(m);
        }
        void operator()(const wire::AppMessages& m) { loop.messages_.arrived(from, m); }
        void operator()(const wire::MirrorRequest& m) { loop.mirrors_.handle(from.sender, m); }
        void operator()(const wire::MirrorBlock& m) { loop.mirrors_.handle(from.sender, m); }
        void operator()(const wire::Properties& m) {
            if (loop.context_.is_leaderless()) loop.leaderless_.shows(from.sender, m.all);
        }
        void operator()(const wire::Farewell& m) {
            loop.messages_.on_farewell(from, m);
            if (m.clean) loop.peers_.mark_left(from.sender);
            if (loop.context_.is_leaderless())
                loop.leaderless_.remove_member(from.sender, Departure::left);
            loop.failure_detector_.declare_dead(from.sender, "it sent a leave message",
                                                raft::Proof::farewell);
        }
        void operator()(const wire::Beacon&) {}           // Handled in take_datagram().
        void operator()(const wire::OtherDeployment&) {}  // Handled in Access.
        void operator()(const wire::Inspect&) {}          // Handled in take_frame().
        // Members never send Inspect, so this response is unsolicited.
        void operator()(const wire::Inspection&) { ++loop.context_.drops.stale; }
    };
    std::visit(Visitor{*this, from}, body);
}

void GroupLoop::Impl::take_hello_reply(const wire::Header& from, const wire::HelloReply& reply) {
    if (leaving_.drain().acknowledge(from.sender, reply.nonce) ||
        hand_over_.acknowledge(from.sender, reply.nonce))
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
            store_->write(++last_write_, {.sets_aside = true});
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
        properties_.met(from.sender);
        return;
    }
    const wire::Standing& theirs = reply.standing;
    // If this volatile group has lost its quorum and the peer belongs to no incarnation, wake the
    // loop to check whether enough members are now available to found the group again. A large
    // group leaves that check to the next heartbeat.
    if (inside_ && !theirs.incarnation && !ours.durable && !watch_.has_quorum() &&
        !in_a_crowd(context_, peers_)) {
        context_.wake_at(now());
    }
    if (!inside_ || !theirs.incarnation) return;
    if (theirs.incarnation != group_.incarnation()) return meet_rival(from, reply, *peer);
    if (pair_.is_rival(from.sender, *peer, discovery_.asked_at(reply))) {
        if (pair_.settle_rivalry(from.sender, *peer, inside_->ages.led_for()))
            yield_to_other_continuation(from, *peer);
    } else if (!pair_.is_sole_voter()) {
        inside_->ages.learn_from(*peer);  // A sole voter must not adopt the seniority of a rival.
    }
}

/// Ends this member's side of a pair in which both members have continued alone.
void GroupLoop::Impl::yield_to_other_continuation(const wire::Header& from, const Peer& peer) {
    const std::string why = "both members of the pair have run alone, and " + peer.intro.name +
                            " at " + peer.address.endpoint + " prevails";
    if (store_ == nullptr) return give_up(why);
    const std::string reason =
        why +
        ". This member's data is intact, and may include writes that the other member lacks. To "
        "discard this data and rejoin, run `quorate repair` on this data directory. To keep it and "
        "discard the other member's writes, stop that member, run `quorate recover` on this "
        "directory and `quorate repair` on the other";
    store_refusal({reason});
    refuse(reason, from.sender);
}

/// Handles the reply of a member of another incarnation. If this member's incarnation loses, the
/// member stops if it has stored data, and otherwise joins the other incarnation.
void GroupLoop::Impl::meet_rival(const wire::Header& from, const wire::HelloReply& reply,
                                 const Peer& peer) {
    const auto defeat =
        inside_->rivals.meet(from, peer, discovery_.asked_at(reply), reply.spec.timing);
    if (!defeat) return;
    if (inside_->rivals.has_stored_data(peer)) {
        // A repair could discard the only working history, so do not advise one yet.
        if (!defeat->is_final && !reply.standing.quorum) {
            return refuse(
                defeat->why +
                    ". That incarnation has no quorum, and this member's data is intact: start "
                    "that incarnation's other members, and then this one. If they are lost or "
                    "refused, stop its remaining members and run `quorate repair` on them, which "
                    "discards its writes, and restart this member",
                from.sender);
        }
        std::string reason =
            defeat->why +
            ". This member's data is intact, and may include writes that the other incarnation "
            "lacks. To discard this data and join that incarnation, run `quorate repair` on this "
            "data directory";
        // Members of another size could not join a recovery of this data, so do not advise one.
        reason +=
            peer.same_spec
                ? ". To keep it and discard that incarnation's writes, stop all members of both, "
                  "run `quorate recover` on the most complete directory of this one, and `quorate "
                  "repair` on all others"
                : ", and start with that incarnation's size. To keep it, disconnect this machine "
                  "and run `quorate recover` on it, which leaves the other incarnation untouched";
        // The losing incarnation must end. Exiting is not enough: a supervisor could restart its
        // members so quickly that it never loses its quorum. So mark the data directory as
        // unusable.
        if (defeat->is_final) store_refusal({reason});
        return refuse(reason, from.sender);
    }
    give_up(defeat->why);
    // If the other incarnation has this member's former or configured group size, revert to it
    // first, because the leader refuses a JoinRequest with a different size.
    sizes_.consider_former(from.sender, reply);
    joining_.ask(reply.standing.incarnation, reply.standing.leader_endpoint);
}

void GroupLoop::Impl::take_join_request(const wire::Header& from,
                                        const wire::JoinRequest& request) {
    discovery_.introduce(from, request.self);
    if (context_.life.is_leaving()) return;
    if (inside_) {
        if (group_.leads()) inside_->driver.shorten_catch_up(from.sender);
        return inside_->admission.asked(from, request);
    }
    wire::JoinReply outside;
    outside.nonce = request.nonce;
    outside.answer = wire::JoinReply::Answer::no_leader;
    sender_.send(from.sender, request.self.endpoint, std::move(outside));
}

void GroupLoop::Impl::take_sync_reply(const wire::Header& from, const wire::SyncReply& reply) {
    if (!inside_ || group_.leader() != from.sender) {
        ++context_.drops.stale;
        return;
    }
    inside_->syncs.answered(reply.round, reply.index);
}

/// Marks the connection's peer as suspect, and probes the peer if this member monitors it. A closed
/// connection alone is not evidence that the peer has died.
void GroupLoop::Impl::connection_closed(io::ConnectionId connection) {
    const MemberId id = peers_.disconnected(connection);
    if (!id) return;
    if (context_.logs(LogModule::net, LogLevel::debug)) {
        context_.log(LogModule::net, LogLevel::debug, "connection closed: " + sender_.name_of(id));
    }
    if (group_.raft) group_.raft->suspect(id);
    const bool seated = group_.raft && group_.raft->configuration().is_voter(id);
    if ((group_.has(id) || seated) && links_.monitors(id)) failure_detector_.suspect(id);
}

// ---- Raft messages ----

void GroupLoop::Impl::take_raft(const wire::Header& from, const raft::Message& message) {
    if (!inside_) {
        if (context_.life.is_leaving()) return;
        // The sender's incarnation has admitted this member, which needs a snapshot to enter it.
        const auto* append = std::get_if<raft::Append>(&message);
        const auto* install = std::get_if<raft::InstallSnapshot>(&message);
        if (append != nullptr) joining_.request_snapshot(from, *append);
        if (install != nullptr) joining_.take_state(from, *install);
        if (!inside_) return;
    } else {
        if (inside_->stuck_leader.ignores(message, now())) return;
        const bool is_reply = std::holds_alternative<raft::AppendReply>(message) ||
                              std::holds_alternative<raft::SnapshotReply>(message);
        // The sender is either outdated or has continued alone too, which its HelloReply shows.
        if (!is_reply && pair_.is_sole_voter())
            return discovery_.verify(sender_.endpoint_of(from.sender));
        const auto term_of = [](const auto& each) { return each.term; };
        if (!is_reply && pair_.ignores_request(std::visit(term_of, message))) {
            if (pair_.hears_only_lower_term()) give_way_to(from.sender);
            return;
        }
        if (std::holds_alternative<raft::ElectionRequest>(message)) note_leaderless(from);
        diagnostics_.arrived(from.sender, message);
        watch_.on_raft_message(from.sender, message);
        if (group_.leads() && inside_->lost_entries.are_shown_by(from, message, *group_.raft)) {
            context_.log_info("member " + sender_.name_of(from.sender) +
                              " has lost log entries that it had acknowledged");
            // Mark the sender's run as outdated. Its frames are then dropped, and the reply to its
            // next Hello makes it exit.
            return peers_.set_start(from.sender, {from.run + 1});
        }
    }
    group_.raft->receive(context_.time, from.sender, message);
    diagnostics_.on_raft_step();
    // If a candidate claims that the leader is dead, probe the leader to verify the claim.
    const auto* request = std::get_if<raft::ElectionRequest>(&message);
    if (request && request->dead_leader && request->dead_leader == group_.leader() &&
        request->dead_leader != context_.self) {
        failure_detector_.suspect(request->dead_leader);
    }
}

/// Returns whether `append` should overtake the unreplicated application messages that are queued
/// for `follower`. All of these conditions must hold:
/// - The backlog of such messages is large.
/// - This leader is not leaving. Its Leave entry must arrive after its application messages.
/// - Few bytes of entries are unacknowledged. `append` may overtake earlier Appends too, and Raft
///   must then resend those entries.
bool GroupLoop::Impl::overtakes_bulk(MemberId follower, const raft::Append& append) {
    constexpr std::size_t short_pipeline = 128 << 10;
    return sender_.weigh_against_bulk(follower, append) && !context_.life.is_leaving() &&
           group_.raft->bytes_in_flight(follower) <= short_pipeline;
}

/// Sends Raft's messages. Consecutive Appends with the same entries are encoded only once.
void GroupLoop::Impl::send_raft(const std::vector<raft::Outgoing>& messages) {
    std::optional<wire::FrameEncoder> shared;
    const raft::Append* built = nullptr;
    bool built_with_tick = false;
    const bool is_stuck =
        group_.leads() && inside_ && inside_->stuck_leader.is_stuck(context_, *group_.raft);
    for (const raft::Outgoing& outgoing : messages) {
        if (!links_.reaches(outgoing.to)) continue;
        // Let a member whose replies are lost time out (stuck_leader_watch.h).
        if (is_stuck &&
            failure_detector_.last_heard_at(outgoing.to) + context_.timing().peer_timeout < now())
            continue;
        diagnostics_.sent(outgoing.to, outgoing.message);
        // A leaving leader has usually drained its messages already.
        if (!(context_.life.is_leaving() && leaving_.drain().is_complete()) &&
            hand_over_.hold(outgoing))
            continue;
        const auto* append = std::get_if<raft::Append>(&outgoing.message);
        if (append != nullptr && !raft::is_sign_of_life(outgoing.message) &&
            overtakes_bulk(outgoing.to, *append)) {
            sender_.stream_ahead(sender_.endpoint_of(outgoing.to),
                                 wire::encode_for_sending(sender_.frame_to(
                                     outgoing.to, timekeeper_.frame_for(outgoing))));
            continue;
        }
        if (append == nullptr || append->entries.empty()) {
            sender_.send_to(outgoing.to, timekeeper_.frame_for(outgoing));
            continue;
        }
        const std::string& endpoint = sender_.endpoint_of(outgoing.to);
        if (endpoint.empty()) continue;
        const std::optional<wire::Tick> tick = timekeeper_.tick_for(outgoing.to, true);
        if (built == nullptr || built_with_tick != tick.has_value() ||
            !raft::differ_in_receiver_alone(*built, *append)) {
            shared.emplace(sender_.frame_to(outgoing.to, wire::RaftFrame{outgoing.message, tick}));
            built = append;
            built_with_tick = tick.has_value();
        }
        sender_.send_bytes(endpoint, shared->append_for(outgoing.to, append->successor_rank, tick));
    }
    // A durable member does not flush the transport here. It first passes the entries to its disk,
    // because the disk takes longer than the network. Also, one fsync releases many
    // acknowledgements, which should share one socket write.
    if (store_ != nullptr) return;
    // Flush now, so that the peers process these frames while this member applies entries.
    const auto is_awaited = [this](const raft::Outgoing& outgoing) {
        return is_awaited_by_commit(outgoing, group_.raft->log().last_index());
    };
    if (std::any_of(messages.begin(), messages.end(), is_awaited)) transport_.flush();
}

}  // namespace quorate::group
