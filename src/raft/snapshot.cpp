// State instead of log, for whom the log doesn't reach (chapter 5): in chunks, a window of them at
// a time, from where the receiver says that it is.
#include <algorithm>

#include "raft/raft.h"
#include "raft/validate.h"

namespace quorate::raft {

/// From here on `progress` gets the state, and after it the log. What it is sent is held until it
/// is there, so one state a follower is the most that a slow one costs.
void Raft::begin_snapshot(Moment now, Progress& progress) {
    progress.state = Progress::State::snapshot;
    ++progress.states;
    progress.snapshot = log_.snapshot();
    progress.chunks_sent = progress.chunks_acknowledged = 0;
    progress.last_chunk_sent = false;
    progress.snapshot_answered = now.elapsed;  // Earlier replies concern another transfer.
    progress.probe_due = false;
    progress.forget_in_flight();
}

void Raft::send_snapshot(Moment now, MemberId id) {
    const auto found = leading_.progress.find(id);
    if (found != leading_.progress.end() && found->second.state != Progress::State::snapshot &&
        found->second.match < log_.snapshot()->index)
        begin_snapshot(now, found->second);
}

base::SendWindow::Limits Raft::snapshot_limits() const {
    return {base::transfer_delay(options_.election_min), options_.snapshot_chunk_bytes,
            options_.max_snapshot_in_flight_bytes};
}

/// Sends the next chunk, if the window has room, and the heartbeat that is due; whether it sent
/// anything.
bool Raft::flush_snapshot(Moment now, MemberId id, Progress& progress) {
    const std::size_t piece = progress.window.next_piece(now.elapsed, snapshot_limits());
    const bool more = !progress.last_chunk_sent && piece > 0;
    const bool held_back = more && waits_for_pace(now, id, progress);
    const bool chunk = more && !held_back;
    leading_.held_back |= held_back;
    if (chunk) {
        send_chunk(now, id, progress, piece);
    } else if (leading_.round_due &&
               progress.window.oldest_sent_at() < now.elapsed - options_.election_min) {
        // The link may only be slow, so repeat no data. The reply to an empty chunk shows a loss.
        send_chunk(now, id, progress, 0);
    }
    // A heartbeat keeps the promise alive, and is accepted once the state is there, even if that
    // answer was lost.
    if (leading_.round_due) {
        send_append(now, id, progress, progress.snapshot->index, progress.snapshot->term, {});
    }
    return chunk || leading_.round_due;
}

void Raft::send_chunk(Moment now, MemberId id, Progress& progress, std::size_t max_bytes) {
    const Snapshot& whole = *progress.snapshot;
    const std::size_t left = state_bytes_for(id, whole) - progress.chunks_sent;
    const std::size_t bytes = std::min(left, max_bytes);
    InstallSnapshot install;
    install.term = hard_state_.term;
    install.offset = progress.chunks_sent;
    install.done = bytes == left && max_bytes > 0;
    install.sent = leading_.last_asked = now.elapsed;
    install.snapshot = std::make_shared<Snapshot>(
        Snapshot{whole.index, whole.term, whole.configuration,
                 whole.state.read(progress.chunks_sent, bytes), whole.terms, whole.checksum});
    if (max_bytes == 0) return send(id, std::move(install));
    progress.chunks_sent += bytes;
    // Only an AppendReply acknowledges the last chunk, even an empty one.
    progress.window.sent(now.elapsed, progress.chunks_sent + (install.done ? 1 : 0), bytes);
    progress.resume_at = leading_.pace.resume_after(progress.resume_at, bytes);
    progress.last_chunk_sent = install.done;
    send(id, std::move(install));
}

/// Continues the snapshot at `offset`, after the follower has reported a loss.
void Raft::rewind_snapshot(Progress& progress, std::size_t offset) const {
    // The entries after an older snapshot may have been compacted meanwhile.
    if (offset == 0 && log_.first_index() > progress.snapshot->index + 1)
        progress.snapshot = log_.snapshot();
    progress.chunks_acknowledged = progress.chunks_sent = offset;
    progress.last_chunk_sent = false;
    progress.window.clear();
}

std::size_t Raft::state_bytes_for(MemberId id, const Snapshot& snapshot) const {
    const State& state = snapshot.state;
    return configuration().is_witness(id) ? state.size_for_witnesses() : state.size();
}

bool Raft::sends_state() const {
    return std::any_of(leading_.progress.begin(), leading_.progress.end(),
                       [](const auto& each) { return each.second.snapshot != nullptr; });
}

bool Raft::answers(Moment now, const Progress& progress) const {
    return now.monotonic - progress.heard < 2 * options_.election_max;
}

Index Raft::needed_after(Moment now) const {
    Index oldest = max_index;
    for (const auto& [id, progress] : leading_.progress) {
        const Index has = progress.snapshot ? progress.snapshot->index : progress.match;
        // A follower that is restored from a snapshot needs every entry after it, or it would need
        // another snapshot. Of other followers a new leader knows no match index yet, and a witness
        // is not behind while it has every entry that it may be sent.
        const bool restoring = progress.states > 0;
        const bool lags = has > 0 && (!configuration().is_witness(id) || has < end_for_witnesses());
        if (answers(now, progress) && has < commit_index_ && (restoring || lags)) {
            oldest = std::min(oldest, has);
        }
    }
    return oldest;
}

void Raft::on_snapshot_reply(Moment now, MemberId from, const SnapshotReply& reply) {
    if (role_ != Role::leader) return;
    const auto found = leading_.progress.find(from);
    if (found == leading_.progress.end()) return;
    if (reply.term > hard_state_.term) {
        become_follower(now, reply.term, MemberId{});
        return;
    }
    if (reply.sent > now.elapsed || reply.sent < leading_.since.elapsed) return;
    Progress& progress = found->second;
    note_life(from, reply.sent);
    progress.heard = now.monotonic;
    if (fresh(now, reply.sent)) progress.heard_promptly = now.monotonic;
    if (progress.state != Progress::State::snapshot || reply.index != progress.snapshot->index ||
        reply.received > state_bytes_for(from, *progress.snapshot)) {
        return;
    }
    // One that was overtaken says less than what is known.
    const bool overtaken =
        reply.sent == progress.snapshot_answered && reply.received < progress.chunks_acknowledged;
    if (reply.sent < progress.snapshot_answered || overtaken) return;
    progress.snapshot_answered = reply.sent;
    const auto received = static_cast<std::size_t>(reply.received);
    // The follower has restarted, or has begun to receive another leader's snapshot.
    if (received < progress.chunks_acknowledged) return rewind_snapshot(progress, received);
    // A leader whose quorum still receives the snapshot must not step down, however late the reply.
    if (received > progress.chunks_acknowledged) progress.heard_promptly = now.monotonic;
    progress.chunks_acknowledged = received;
    progress.chunks_sent = std::max(progress.chunks_sent, received);
    progress.window.acknowledge(now.elapsed, received, snapshot_limits());
    // Chunks arrive in order, so one that was sent before the answered chunk is lost.
    if (progress.window.oldest_sent_at() < reply.sent) rewind_snapshot(progress, received);
}

void Raft::on_install_snapshot(Moment now, MemberId from, const InstallSnapshot& install) {
    AppendReply answer;
    answer.sent = install.sent;
    answer.term = hard_state_.term;
    if (install.term < hard_state_.term) {
        reply(from, answer);
        return;
    }
    if (!follow(now, from, install.term)) return;
    const Snapshot& offered = *install.snapshot;
    const bool is_fork = log_.is_forked_at(offered.index, offered.term, offered.checksum);
    const bool has_diverged =
        log_.terms().conflicts_with(offered.terms, std::min(commit_index_, offered.index)) ||
        (is_fork && offered.index <= commit_index_);
    if (!agrees_with_committed(now, from, offered.index, offered.term, has_diverged)) return;
    if (offered.index >= commit_index_) following_.contradicted_since = base::never;
    if (offered.index > commit_index_) {
        if (!is_fork && log_.term_at(offered.index) == offered.term) {
            // The log holds all that the state stands for (section 5.3).
            commit_index_ = offered.index;
        } else {
            auto arrived = following_.incoming.take(from, install, options_.max_snapshot_bytes,
                                                    options_.read_state);
            if (arrived.unreadable) return;
            if (!arrived.whole) {
                const std::size_t received = following_.incoming.received(offered.index);
                reply(from, SnapshotReply{hard_state_.term, offered.index, received, install.sent});
                return;
            }
            this->install(std::move(arrived.whole));
        }
    }
    answer.term = hard_state_.term;
    answer.accepted = true;
    answer.match = offered.index;  // later committed entries were not compared with the leader's
    reply_to_leader(now, from, answer);
}

/// Replaces everything by a state that is whole.
void Raft::install(std::shared_ptr<const Snapshot> snapshot) {
    commit_index_ = handed_out_ = snapshot->index;
    log_.reset(snapshot);
    following_.lacks_data = false;
    unsaved_from_ = snapshot->index + 1;
    persisted_ = 0;
    truncate_from_.reset();
    received_snapshot_ = std::move(snapshot);
}

}  // namespace quorate::raft
