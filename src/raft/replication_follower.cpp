// A follower's side of AppendEntries (section 3.5).
#include <algorithm>

#include "base/check.h"
#include "raft/raft.h"

namespace quorate::raft {

void Raft::on_append(Moment now, MemberId from, const Append& append) {
    AppendReply answer;
    answer.sent = append.sent;
    answer.term = hard_state_.term;
    if (append.term < hard_state_.term) {
        // Tells a leader of an earlier term to step down. With pre-vote and check-quorum this is
        // also what frees a member whose term ran ahead: a new election passes it (section 9.6).
        reply(from, answer);
        return;
    }
    if (!follow(now, from, append.term)) return;
    hear_owed(now, append.owed);
    hear_of_group(now, append);
    const Index fork = find_fork(append);
    if (fork != 0 && log_.term_at(fork) == append.term) {
        // The leader contradicts its own entry, which it may have committed. Only a later leader
        // may replace that entry. The reply makes this one step down.
        answer.term = hard_state_.term;
        answer.held = held_entry(fork);
        answer.hint_index = fork;
        answer.hint_term = append.term;
        return reply_to_leader(now, from, answer, false);
    }
    const Taken taken = take_entries(now, from, append, fork);
    if (taken == Taken::contradiction) return;
    const Index match = append.prev_index + append.entries.size();
    // A heartbeat may refer to the common prefix of two histories, which disproves no conflict.
    if (taken == Taken::all && match >= commit_index_) following_.contradicted_since = base::never;
    answer.term = hard_state_.term;
    answer.accepted = taken == Taken::all;
    if (answer.accepted) {
        commit_index_ = std::max(commit_index_, std::min(append.commit, match));
        held_by_all_ = std::min(append.held_by_all, commit_index_);
        if (append.entries.empty()) log_.adopt_checksum(match, append.prev_checksum);
        // Entries after `match` were not compared, and differ if the leader was restored from a
        // backup. They must not count towards a new commit, or exceed the leader's log. Those that
        // the leader has committed are included, which keeps its probes on a conflicting entry.
        answer.match = std::max(match, std::min(commit_index_, append.commit));
        if (commit_index_ >= following_.incoming.index() && following_.incoming.index() > 0)
            following_.incoming.clear();
        if (append.commit_only) return;
    } else {
        // Back by whole terms (section 3.5): entries of later terms than prev_term can't be the
        // leader's. Committed ones surely are.
        const Index at = log_.last_index_with_term_at_most(append.prev_term, append.prev_index);
        // A fork may begin at any uncommitted entry.
        answer.hint_index = taken == Taken::fork ? commit_index_ : std::max(at, commit_index_);
        answer.hint_term = log_.term_at(answer.hint_index).value_or(0);
    }
    reply_to_leader(now, from, answer, taken != Taken::fork);
}

/// Adopts the successor rank and voter counts of `append`, unless a later Append has overtaken it.
/// A send time may be forged, so one that is implausibly far ahead is kept only for election_max.
void Raft::hear_of_group(Moment now, const Append& append) {
    const std::pair said(append.term, append.sent);
    const bool holds = now.monotonic < following_.told_at + options_.election_max;
    // Heartbeats overtake entries, which may wait for seconds behind TCP's retransmissions.
    constexpr auto longest_backlog = std::chrono::seconds(10);
    const bool is_plausible = append.term == following_.told.first &&
                              following_.told.second - append.sent < longest_backlog;
    if (said < following_.told && (holds || is_plausible)) return;
    following_.told = said;
    following_.told_at = now.monotonic;
    following_.successor_rank = append.successor_rank;
    following_.backing = append.backing;
    following_.leaders_disk_stalled = append.disk_stalled;
    following_.silent_holder = append.silent_holder;
    hand_over_ = append.hand_over;
}

/// Takes `from` as the leader of `term`, which is not an earlier one; false if it can't be.
bool Raft::follow(Moment now, MemberId from, Term term) {
    const bool led_by_another = leader_ && leader_ != from;
    if (term == hard_state_.term && led_by_another) {
        // A member without a seat can't have been elected: a forgery, and no reason to stop. Where
        // it came first, whoever has a seat takes its place.
        const bool both_may_lead =
            configuration().is_voter(from) && configuration().is_voter(leader_);
        QUORATE_CHECK(!both_may_lead || !options_.senders_are_authenticated,
                      "a term must have at most one leader");
        if (both_may_lead || !configuration().is_voter(from)) return false;
    }
    if (term > hard_state_.term || role_ != Role::follower || leader_ != from) {
        become_follower(now, term, from);
    }
    following_.leader_heard = now.monotonic;
    following_.timeouts = 0;
    led_term_ = 0;
    arm_election_timer(now);
    return true;
}

/// Whether a leader may hold an entry of `term` at `index`: its log is this one up to the commit
/// index, and terms never fall along a log, so they tell also of what is held no more, or not yet.
/// A voter that leads and contradicts that breaks Leader Completeness (section 3.6.3).
/// `has_diverged` is true if the term histories already prove a conflict.
bool Raft::agrees_with_committed(Moment now, MemberId from, Index index, Term term,
                                 bool has_diverged) {
    const Index first_known = log_.terms().spans.front().first;
    const Term known = *log_.terms().term_at(std::clamp(index, first_known, commit_index_));
    const bool agrees = !has_diverged && (index < first_known     ? term <= known
                                          : index > commit_index_ ? term >= known
                                                                  : term == known);
    QUORATE_CHECK(agrees || !configuration().is_voter(from) || !options_.senders_are_authenticated,
                  "the leader's log must contain every committed entry");
    if (!agrees) {
        following_.contradicted_since = std::min(following_.contradicted_since, now.monotonic);
    }
    return agrees;
}

/// `fork` is the result of find_fork().
Raft::Taken Raft::take_entries(Moment now, MemberId from, const Append& append, Index fork) {
    const TermHistory& terms = log_.terms();
    if (!agrees_with_committed(now, from, append.prev_index, append.prev_term,
                               terms.has_other_leader(append.prev_term, append.prev_token) ||
                                   (fork != 0 && fork <= commit_index_))) {
        return Taken::contradiction;
    }
    if (fork != 0 && fork == append.prev_index) return Taken::fork;
    if (append.prev_index > commit_index_ && log_.term_at(append.prev_index) != append.prev_term) {
        return Taken::mismatch;
    }
    std::size_t known = 0;
    for (const Entry& entry : append.entries) {
        const bool has_diverged = terms.has_other_leader(entry.term, entry.token());
        if (entry.index <= commit_index_ || has_diverged) {
            if (!agrees_with_committed(now, from, entry.index, entry.term, has_diverged)) {
                return Taken::contradiction;
            }
        } else if (entry.index == fork || log_.term_at(entry.index) != entry.term) {
            break;
        }
        ++known;
    }
    if (known == append.entries.size()) return Taken::all;
    const Entries rest = append.entries.part(known, known > 0 ? append.entries.size() - known : 0);
    const Entries& fresh = known > 0 ? rest : append.entries;
    if (const Index first = fresh.runs().front().index; first <= log_.last_index())
        truncate_log(first);
    for (const Run& run : fresh.runs()) following_.lacks_data |= run.withheld();
    log_.append(fresh);
    return Taken::all;
}

/// Several answers of one turn become one, which stands for the latest and echoes the newest
/// request.
void Raft::reply_to_leader(Moment now, MemberId from, AppendReply answer, bool may_promise) {
    if (answer.held.index == 0 && log_.last_term() == answer.term)
        answer.held = held_entry(log_.last_index());
    answer.priority = options_.priority;
    answer.declines = declines_ || disk_stalled_ || stopping_;
    answer.stopping = stopping_;
    answer.attention = attention_;
    answer.disk_stalled = disk_stalled_;
    answer.write_time = write_time_;
    answer.promise = may_promise && !withholding(now);
    answer.promised_for = promised_for();
    if (answer.promise) {
        promise_to(now, from);
        former_leases_.back(from, hard_state_.term, promise_.until);
    }
    for (auto waiting = replies_.rbegin(); waiting != replies_.rend(); ++waiting) {
        auto* earlier = waiting->to == from ? std::get_if<AppendReply>(&waiting->message) : nullptr;
        if (!earlier) continue;
        if (earlier->term != answer.term || earlier->accepted != answer.accepted ||
            earlier->promise != answer.promise) {
            break;
        }
        answer.sent = std::max(answer.sent, earlier->sent);
        answer.match = std::max(answer.match, earlier->match);
        *earlier = answer;
        return;
    }
    reply(from, answer);
}

/// Returns whether a write is pending, and either it or the previous one has taken half a
/// heartbeat. On a full link, a reply already waits in a queue in each direction, and the lease has
/// no time left for such a write.
bool Raft::disk_is_slow(Moment now) const {
    return !persisting_.empty() && std::max(now.monotonic - persisting_.front().since,
                                            last_write_took_) >= options_.heartbeat / 2;
}

/// Answers to a leader don't wait for a slow disk, or it would take followers that live for dead.
/// They claim no more than is on disk by now: the rest is said again once it is there. A refusal
/// claims nothing. Only while no term or vote is on its way.
void Raft::answer_ahead_of_disk(std::vector<Outgoing>& send_now) {
    std::erase_if(replies_, [&](const Outgoing& waiting) {
        const auto* answer = std::get_if<AppendReply>(&waiting.message);
        if (answer == nullptr) return false;
        AppendReply ahead = *answer;
        if (ahead.accepted) ahead.match = std::min(ahead.match, persisted_);
        send_now.push_back({waiting.to, ahead});
        return ahead.match == answer->match;
    });
}

}  // namespace quorate::raft
