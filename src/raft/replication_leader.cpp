// A leader's side of AppendEntries: rounds, pipelines, acknowledgements, commit (sections 3.5, 3.6,
// 6.2, 10.2.1).
#include <algorithm>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "raft/entry_bytes.h"
#include "raft/quorum.h"
#include "raft/raft.h"

namespace quorate::raft {

namespace {

Entries without_application_data(const Entries& entries) {
    Entries without;
    without.reserve(entries.size());
    for (const Run& run : entries.runs()) {
        if (run.kind != EntryKind::application) without.append(run);
        for (std::size_t i = 0; run.kind == EntryKind::application && i < run.size(); ++i)
            without.append(Run{run.term, run.index + i, run.kind, run.checksum_at(i), {}, nullptr});
    }
    return without;
}

}  // namespace

void Raft::tick_leader(Moment now) {
    tick_transfer(now);
    if (role_ != Role::leader) return;
    if (now.monotonic >= leading_.quorum_deadline) {
        const Nanos heard = quorum_heard_at(now);
        if (now.monotonic - heard >= options_.election_max) {
            // Check-quorum (section 6.2): a leader that is cut off must not go on as one.
            become_follower(now, hard_state_.term, MemberId{});
            return;
        }
        leading_.quorum_deadline = heard + options_.election_max;
    }
    if (now.monotonic >= leading_.heartbeat_deadline) {
        leading_.round_due = true;
        leading_.heartbeat_deadline = now.monotonic + between_rounds(now);
        leading_.pace.note_round(now.monotonic);
    }
    // flush_leader() also clears this, but the owner takes no output while its disk is full.
    if (now.monotonic >= leading_.pace.quiet_at()) leading_.held_back = false;
    if (now.monotonic >= leading_.former_leases_end) await_former_leases(now);
    if (now.monotonic >= leading_.notices.deadline())
        leading_.notices.release(now.monotonic, commit_index_);
}

/// Since when a quorum has been heard; the start of the leadership counts as having heard all. An
/// answer that is too old to count for anything is none: who gets no others can decide nothing.
Nanos Raft::quorum_heard_at(Moment now) const {
    return quorum_value(configuration(), base::long_ago, [&](MemberId id) {
        if (id == options_.self) return now.monotonic;
        return std::max(heard_promptly_at(id), leading_.since.monotonic);
    });
}

void Raft::flush_leader(Moment now) {
    hand_on_to_preferred(now);
    hand_on_if_ready(now);
    confirm_reads(now);
    if (leading_.round_due) rank_successors(now);
    leading_.held_back = false;
    // A leader that is about to step down may send no further Append.
    if (leading_.round_due || leading_.transfer || !is_voter()) {
        leading_.notices.release(now.monotonic, commit_index_);
    } else {
        leading_.notices.update(now.monotonic, commit_index_, unsaved_from_ <= log_.last_index());
    }
    bool sent = leading_.round_due;
    for (auto& [id, progress] : leading_.progress) sent |= flush_follower(now, id, progress);
    leading_.round_due = false;
    if (sent) {
        // What it asks of the others it promises itself.
        leading_.own_sent = now.elapsed;
        leading_.own_promised_for = promised_for();
        promise_to(now, options_.self);
    }
    step_down_if_removed(now);
}

/// The order of succession: the fullest logs first, then the greatest wish to lead. Who declines
/// comes last.
void Raft::rank_successors(Moment time) {
    const Configuration& now = configuration();
    leading_.ranking.clear();  // and its room is used again: this is done for every heartbeat
    const auto rank = [&](const MemberId& id) {
        if (id != options_.self && !now.is_witness(id)) leading_.ranking.push_back(id);
    };
    std::for_each(now.voters.begin(), now.voters.end(), rank);
    for (const MemberId& id : now.outgoing) {
        if (!is_among(id, now.voters)) rank(id);
    }
    const auto merit = [&](const MemberId& id) {
        const int wish = wish_of(id);
        // In a large configuration the smallest ids must stay first under load, because only they
        // keep links to all voters. They are also the first to be sent new entries.
        const Index progress = now.is_large() ? Index{caught_up(time, id)} : match_index(id);
        return std::tuple(wish >= 0, progress, wish);
    };
    std::sort(leading_.ranking.begin(), leading_.ranking.end(),
              [&](const MemberId& a, const MemberId& b) {
                  const auto merit_a = merit(a);
                  const auto merit_b = merit(b);
                  return merit_a != merit_b ? merit_a > merit_b : a < b;
              });
    const auto ranked = static_cast<std::uint32_t>(leading_.ranking.size());
    for (auto& [id, progress] : leading_.progress) progress.rank = ranked;
    for (std::uint32_t place = 0; place < ranked; ++place)
        leading_.progress.at(leading_.ranking[place]).rank = place;
}

/// Sends `id` what it needs now, one message at most; whether it sent one.
bool Raft::flush_follower(Moment now, MemberId id, Progress& progress) {
    switch (progress.state) {
        case Progress::State::replicate:
            return flush_replicating(now, id, progress);
        case Progress::State::probe: {
            if (!progress.probe_due && !leading_.round_due) return false;
            const std::optional<Term> prev_term = log_.term_at(progress.next - 1);
            if (!prev_term) {
                begin_snapshot(now, progress);
                return flush_snapshot(now, id, progress);
            }
            // Rounds ask again from the same place: any of the answers tells what to do next, or
            // one that takes longer than a heartbeat would always come too late.
            if (std::exchange(progress.probe_due, false)) progress.probe_sent = now.elapsed;
            send_append(now, id, progress, progress.next - 1, *prev_term, {});
            return true;
        }
        case Progress::State::snapshot:
            return flush_snapshot(now, id, progress);
    }
    return false;
}

/// A witness must not be ahead of everyone who could lead: it gets what is on the disk of one. A
/// leader that has no seat any more soon can't.
Index Raft::end_for_witnesses() const {
    Index end = is_voter() ? std::min(persisted_, log_.last_index()) : 0;
    // If this leader's disk hangs, a commit may need the witness and a follower.
    if (is_voter() && !disk_stalled_) return end;
    for (const MemberId& id : configuration().voters) {
        if (id != options_.self && !configuration().is_witness(id))
            end = std::max(end, match_index(id));
    }
    return end;
}

/// Lacks what is committed. A witness may, with all that it is to have.
bool Raft::is_behind(MemberId id, const Progress& progress) const {
    if (progress.state == Progress::State::snapshot) return true;
    return progress.state == Progress::State::replicate && progress.next <= commit_index_ &&
           !configuration().is_witness(id);
}

/// Whether `id` is brought up at a pace, and it is not its time yet. A round takes something along
/// in any case; who is to lead is waited for; and who has lost the log at this pace, which goes on
/// from a later state by now, gets the next one as fast as it can take it.
bool Raft::waits_for_pace(Moment now, MemberId id, const Progress& progress) const {
    const bool to_lead = leading_.transfer && leading_.transfer->target == id;
    return is_behind(id, progress) && !leading_.round_due && !to_lead && progress.states <= 1 &&
           !leading_.pace.allows(now.monotonic, progress.resume_at);
}

/// Returns whether an Append with entries has been unacknowledged for election_min.
bool Raft::is_overdue(Moment now, const Progress& progress) const {
    return !progress.in_flight.empty() &&
           progress.in_flight.front().sent_at + options_.election_min < now.elapsed;
}

bool Raft::flush_replicating(Moment now, MemberId id, Progress& progress) {
    // While it is not agreed on that it is a witness, it may have to be something else again.
    const bool witness = log_.configuration_at(commit_index_).is_witness(id);
    const bool as_witness = witness || configuration().is_witness(id);
    const Index end = as_witness ? end_for_witnesses() : log_.last_index();
    if (waits_for_pace(now, id, progress)) {
        leading_.held_back = true;  // and what is committed is told with the next piece
        return false;
    }
    // On a full link, the headers of short Appends would take most of the capacity. So while an
    // Append is overdue, collect a batch that grows with the backlog, or wait for the next round.
    // A leader that is about to step down may have no later chance to send.
    const Index unsent = end - std::min(end, progress.next - 1);
    if (unsent < progress.in_flight.size() / 4 &&
        progress.in_flight_bytes / progress.in_flight.size() < options_.max_append_bytes / 4 &&
        is_overdue(now, progress) && !leading_.round_due && !leading_.transfer && is_voter())
        return false;
    // No commit waits for entries that are already committed, so they must not delay one either.
    const bool catches_up = is_behind(id, progress);
    const std::size_t max_bytes =
        catches_up ? progress.window.next_piece(now.elapsed, catch_up_limits(progress))
                   : options_.max_append_bytes;
    const bool more = progress.next <= end && progress.in_flight.size() < options_.max_in_flight &&
                      progress.in_flight_bytes < options_.max_in_flight_bytes && max_bytes > 0;
    if (!more && !leading_.round_due && progress.commit_told >= leading_.notices.index())
        return false;
    // Frequent heartbeats behind a backlog can keep it from draining. One for each election_min
    // still queues there, because only its rejection reveals that the entries were lost.
    if (!more && leading_.round_due && progress.is_held_up && is_overdue(now, progress) &&
        progress.commit_told >= leading_.notices.index() &&
        now.monotonic < progress.ordered_at + options_.election_min &&
        send_overtaking_heartbeat(now, id, progress)) {
        progress.round_overtook = true;
        return true;
    }
    const Index prev = progress.next - 1;
    const std::optional<Term> prev_term = log_.term_at(prev);
    if (!prev_term) {
        begin_snapshot(now, progress);
        return flush_snapshot(now, id, progress);
    }
    Entries entries;
    if (more) {
        const std::size_t most =
            std::min<std::size_t>(options_.max_append_entries, end - progress.next + 1);
        entries = log_.slice(progress.next, most, max_bytes);
        if (witness) entries = without_application_data(entries);
        progress.next += entries.size();  // optimistic: the pipeline doesn't wait (section 10.2.1)
        const std::size_t bytes = counted_bytes(entries.size(), entries.data_bytes());
        progress.in_flight.push_back({prev, progress.next - 1, bytes, now.elapsed});
        if (catches_up) progress.window.sent(now.elapsed, progress.next - 1, bytes);
        progress.in_flight_bytes += bytes;
        progress.resume_at = leading_.pace.resume_after(progress.resume_at, bytes);
    }
    const bool commit_only = entries.empty() && !leading_.round_due;
    if (!commit_only) progress.ordered_at = now.monotonic;
    send_append(now, id, progress, prev, *prev_term, std::move(entries), commit_only);
    return !commit_only;
}

void Raft::show_life(Moment now, const std::function<bool(MemberId)>& is_held_up) {
    if (role_ != Role::leader) return;
    for (auto& [id, progress] : leading_.progress) {
        progress.is_held_up = !progress.in_flight.empty() && is_held_up(id);
        if (std::exchange(progress.round_overtook, false) || !progress.is_held_up) continue;
        // While the promise is young, a further heartbeat would only load a slow link.
        if (progress.promised_sent + options_.election_min / 2 > now.elapsed + options_.heartbeat)
            continue;
        send_overtaking_heartbeat(now, id, progress);
    }
}

/// Sends a heartbeat that refers only to the log before the entries in flight, and so may overtake
/// them. Returns false if that part of the log has been compacted.
bool Raft::send_overtaking_heartbeat(Moment now, MemberId id, Progress& progress) {
    const Index before = progress.in_flight.front().before;
    const std::optional<Term> term = log_.term_at(before);
    if (!term) return false;
    // The follower cannot commit beyond `before`, so it still needs a later commit notice.
    const Index commit_told = progress.commit_told;
    send_append(now, id, progress, before, *term, {});
    progress.commit_told = commit_told;
    return true;
}

/// Returns whether the follower has, or has been sent, a configuration with the current voters.
/// Otherwise it would apply the leader's count of spare voters to a set of former voters.
bool Raft::knows_voters(const Progress& progress) const {
    const Index sent =
        progress.state == Progress::State::replicate ? progress.next - 1 : progress.match;
    if (sent >= configuration_index()) return true;
    if (sent < log_.snapshot()->index) return false;
    const Configuration& theirs = log_.configuration_at(sent);
    return theirs.voters == configuration().voters && theirs.outgoing == configuration().outgoing;
}

void Raft::send_append(Moment now, MemberId id, Progress& progress, Index prev, Term prev_term,
                       Entries entries, bool commit_only) {
    Append append;
    append.commit_only = commit_only;
    append.term = hard_state_.term;
    append.prev_index = prev;
    append.prev_term = prev_term;
    append.prev_token = log_.terms().token_of(prev_term);
    append.prev_checksum = log_.checksum_at(prev);
    append.disk_stalled = disk_stalled_;
    append.silent_holder = silent_holder_;
    append.held_by_all = held_by_all_;
    if (progress.stopping)
        append.hand_over = configuration().contains(id) ? hand_over_ : HandOver::unneeded;
    append.commit = leading_.notices.index();
    append.successor_rank = progress.rank;
    append.backing = following_.backing;
    if (!knows_voters(progress)) append.backing.may_fail = 0;
    append.entries = std::move(entries);
    append.follows_entries =
        progress.state == Progress::State::snapshot
            ? progress.chunks_sent > progress.chunks_acknowledged
            : !progress.in_flight.empty() && prev > progress.in_flight.front().before;
    append.sent = leading_.last_asked = now.elapsed;
    append.owed = owed(now, options_.self);
    progress.commit_told = append.commit;
    send(id, std::move(append));
}

void Raft::on_append_reply(Moment now, MemberId from, const AppendReply& reply) {
    // This check ignores `sent`, because a revert also sets the clock back.
    if (notices_revert(now, from, reply.held) || role_ != Role::leader) return;
    const auto found = leading_.progress.find(from);
    if (found == leading_.progress.end()) return;
    if (reply.term > hard_state_.term) {
        become_follower(now, reply.term, MemberId{});
        return;
    }
    // A member without any state knows no term either; all others answer in the leader's.
    const bool of_this_term = reply.term == hard_state_.term;
    if (!of_this_term && !reply.needs_snapshot) return;
    if (reply.sent > now.elapsed || reply.sent < leading_.since.elapsed) return;
    Progress& progress = found->second;
    note_life(from, reply.sent);
    progress.heard = now.monotonic;
    if (fresh(now, reply.sent)) progress.heard_promptly = now.monotonic;
    progress.priority = reply.priority;
    progress.declines = reply.declines;
    progress.attention = reply.attention;
    progress.disk_stalled = reply.disk_stalled;
    if (reply.stopping && !progress.stopping) {
        ++stops_reported_;
        hand_over_ = HandOver::unknown;
    }
    progress.stopping = reply.stopping;
    progress.write_time = reply.write_time;
    progress.promises = reply.promise;
    if (reply.promise && of_this_term && reply.sent >= progress.promised_sent) {
        progress.promised_sent = reply.sent;
        if (std::exchange(progress.promised_for, reply.promised_for) != reply.promised_for) {
            leading_.heartbeat_deadline =
                std::min(leading_.heartbeat_deadline, now.monotonic + between_rounds(now));
        }
    }
    if (reply.accepted) {
        on_accepted(now, progress, reply);
    } else {
        on_rejected(now, progress, reply);
    }
    if (progress.match > commit_index_) evaluate_commit(now);
    confirm_reads(now);
}

bool Raft::all_have_answered(Nanos sent) const {
    return std::all_of(leading_.progress.begin(), leading_.progress.end(), [&](const auto& each) {
        return is_dead(each.first) || each.second.promised_sent >= sent;
    });
}

void Raft::on_accepted(Moment now, Progress& progress, const AppendReply& reply) {
    if (reply.match > log_.last_index()) return;  // nobody can hold more than this leader sent
    if (reply.match > progress.match) {
        progress.match = reply.match;
        progress.matched_at = now.elapsed;
    }
    if (progress.state == Progress::State::snapshot && progress.match < progress.snapshot->index) {
        return;
    }
    if (progress.state != Progress::State::replicate) {
        progress.state = Progress::State::replicate;
        progress.next = progress.match + 1;
        progress.forget_in_flight();
        progress.snapshot.reset();
        progress.probe_due = false;
    }
    progress.next = std::max(progress.next, progress.match + 1);
    if (progress.next > commit_index_) progress.states = 0;
    progress.delivered = std::max(progress.delivered, progress.match);
    // A follower with a slow disk replies before it has stored the entries. Otherwise `match` is
    // more exact than the echoed time, because Appends share that and heartbeats may overtake them.
    const auto answered =
        std::ranges::find(progress.in_flight, reply.sent, &Progress::InFlight::sent_at);
    const bool is_ahead_of_disk =
        reply.write_time > Nanos{} || reply.disk_stalled ||
        (answered != progress.in_flight.end() && answered->last > reply.match);
    std::erase_if(progress.in_flight, [&](const Progress::InFlight& append) {
        if (is_ahead_of_disk && append.sent_at <= reply.sent)
            progress.delivered = std::max(progress.delivered, append.last);
        const bool arrived = append.last <= progress.match;
        if (arrived) progress.in_flight_bytes -= append.bytes;
        return arrived;
    });
    progress.window.acknowledge(now.elapsed, progress.delivered, catch_up_limits(progress));
    note_round(now, progress);
}

/// Section 4.2.1: a newcomer that brings up the log's growth of one round within an election
/// timeout can be counted on, and doesn't make the others wait.
void Raft::note_round(Moment now, Progress& progress) {
    if (progress.match < progress.round_end) return;
    progress.round_was_quick = now.monotonic - progress.round_began <
                               options_.election_min + allowance_for(progress.write_time);
    progress.round_end = log_.last_index();
    progress.round_began = now.monotonic;
}

void Raft::on_rejected(Moment now, Progress& progress, const AppendReply& reply) {
    if (progress.state == Progress::State::snapshot) return;
    if (reply.sent < progress.probe_sent) return;  // answers a request from before the probe
    if (reply.needs_snapshot) {
        if (progress.match > 0) return;  // stale: it had the state since
        begin_snapshot(now, progress);
        return;
    }
    // The request was sent after the acknowledgement had arrived, so the follower was reverted.
    const bool lacks_match = reply.hint_index < progress.match ||
                             reply.hint_term < log_.term_at(progress.match).value_or(0);
    if (lacks_match && reply.sent > progress.matched_at) {
        progress.former_match = std::max(progress.former_match, progress.match);
        progress.match = 0;
    }
    const Index match = log_.last_index_with_term_at_most(reply.hint_term, reply.hint_index);
    // A probe that failed always goes back; its siblings in the pipeline say the same once more.
    const bool probing = progress.state == Progress::State::probe && !progress.probe_due;
    const Index limit = probing ? progress.next - 1 : progress.next;
    progress.next = std::max(progress.match + 1, std::min(limit, match + 1));
    progress.state = Progress::State::probe;
    progress.probe_due = true;
    progress.forget_in_flight();
}

/// Commits what a quorum holds, if it is of this term (section 3.6.2). An acknowledgement counts
/// only while the promise that came with it surely holds (design rule 1).
void Raft::evaluate_commit(Moment now) {
    const Index index = quorum_value(configuration(), commit_index_, [&](MemberId id) {
        if (id == options_.self) return persisted_;
        const Progress& progress = progress_of(id);
        return fresh(now, progress.promised_sent, progress.promised_for) ? progress.match
                                                                         : Index{0};
    });
    if (index > commit_index_ && log_.term_at(index) == hard_state_.term) {
        advance_commit_as_leader(now, index);
    }
}

void Raft::advance_commit_as_leader(Moment now, Index index) {
    QUORATE_CHECK(index <= log_.last_index(),
                  "the commit index must not exceed the last log index");
    const std::size_t bytes =
        counted_bytes(index - commit_index_, log_.data_bytes(commit_index_, index));
    leading_.uncommitted_bytes -= bytes;
    leading_.pace.note_committed(now.monotonic, bytes);
    held_by_all_ = index;
    for (const auto& [id, progress] : leading_.progress)
        held_by_all_ = std::min(held_by_all_, progress.match);
    leading_.notices.note_commit(now.monotonic, index - commit_index_);
    commit_index_ = index;
    leave_joint_if_committed(now);
}

}  // namespace quorate::raft
