// Timers, campaigns, and the succession of a leader that is proven dead.
#include <algorithm>

#include "raft/entry_bytes.h"
#include "raft/raft.h"

namespace quorate::raft {

void Raft::tick_election(Moment now) {
    if (role_ == Role::candidate && now.monotonic >= campaign_.repeat_at) prolong_candidacy(now);
    if (role_ == Role::candidate && now.monotonic >= campaign_.end) {
        // Votes that come later are too old to count; the next try is at the randomized timeout.
        become_follower(now, hard_state_.term, MemberId{});
    }
    tick_succession(now);
    if (role_ == Role::leader || now.monotonic < following_.election_deadline) return;
    arm_election_timer(now);
    leader_ = {};
    if (!following_.succession && !lets_others_first(now) && takes_turn_to_campaign(now))
        start_pre_vote(now, Trigger::timeout);
}

void Raft::tick_succession(Moment now) {
    if (!following_.succession || now.monotonic < following_.succession->next) return;
    if (now.monotonic > following_.succession->until) {
        following_.succession.reset();
        return;
    }
    // The others may lack their own proof as yet and refuse: ask again soon.
    following_.succession->next = now.monotonic + std::max(options_.heartbeat / 5, Nanos{1});
    if (role_ == Role::pre_candidate && trigger_ == Trigger::leader_dead) {
        ask_for_pre_votes(now);
    } else if (!lets_others_first(now)) {
        start_pre_vote(now, Trigger::leader_dead);
    }
}

/// Returns whether this member campaigns at this timeout. In a large configuration, the first
/// successors always do. The others do so rarely that there are about as many campaigns as among
/// seven voters, or if they have just shown that a candidate lacks entries.
///
/// With 8 to 15 voters, pre-votes between all of them can keep a shared network too congested for
/// an election. So after three timeouts, all but the former leader skip every second campaign. If
/// they skipped more, hears_quorum() would often miss them in its window of 2 * election_max.
bool Raft::takes_turn_to_campaign(Moment now) {
    if (!configuration().is_large()) {
        const bool may_skip = ++following_.timeouts > 3 && following_.timeouts % 2 == 0;
        return !may_skip || configuration().voters.size() <= 7 ||
               following_.last_leader == options_.self;
    }
    const bool is_ranked = following_.told_at != base::long_ago;
    if (is_ranked && following_.successor_rank < first_successors) return true;
    if (now.monotonic <= following_.leader_heard + options_.election_max) return false;
    return std::exchange(following_.outranks_candidate, false) ||
           random_.below(configuration().voters.size()) < 7;
}

/// A member that declines to lead leaves the others the time for two elections.
bool Raft::lets_others_first(Moment now) const {
    return declines_ && now.monotonic < following_.leader_heard + 2 * options_.election_max;
}

/// A voter that is being removed goes on as one until it knows that it is agreed: it may be the one
/// that holds the entry which removes it, and so the only one that can finish the change
/// (section 4.2.2). Which of those in its log are agreed may be more than it knows: after a restart
/// its commit index is that of its snapshot.
bool Raft::is_needed() const {
    return log_.is_voter_since(commit_index_, options_.self);
}

bool Raft::may_campaign(Moment now, Term handed_on) const {
    // A witness lacks what it would have to replicate, also when it is none any more.
    return role_ != Role::leader && is_needed() && !configuration().is_witness(options_.self) &&
           !following_.lacks_data && !withholding(now) &&
           !bound_to_another(now, options_.self, handed_on);
}

void Raft::campaign(Moment now, Trigger trigger) {
    // A founder need not rehearse: all the others have just agreed to found with it.
    if (trigger == Trigger::founding || trigger == Trigger::transfer) {
        start_candidacy(now, trigger, 0);
    } else {
        start_pre_vote(now, trigger);
    }
}

void Raft::lead_as_founder(Moment now) {
    hard_state_ = {hard_state_.term + 1, options_.self};
    trigger_ = Trigger::founding;
    promise_to(now, options_.self);
    become_leader(now);
}

/// Pre-vote (section 9.6): the term rises only where an election can be won.
void Raft::start_pre_vote(Moment now, Trigger trigger) {
    if (role_ == Role::candidate || !may_campaign(now, 0)) return;
    campaign_.write_times.clear();
    role_ = Role::pre_candidate;
    leader_ = {};
    trigger_ = trigger;
    campaign_.grants.clear();
    if (won(now)) {
        start_candidacy(now, trigger, 0);
    } else {
        ask_for_pre_votes(now);
    }
}

void Raft::ask_for_pre_votes(Moment now) {
    ElectionRequest request;
    request.term = hard_state_.term + 1;
    request.pre_vote = true;
    request.sent = now.elapsed;
    if (is_dead(following_.last_leader)) {
        request.dead_leader = following_.last_leader;
    } else if (is_dead(promise_.to)) {
        request.dead_leader = promise_.to;
    }
    ask_for_votes(request);
}

void Raft::start_candidacy(Moment now, Trigger trigger, Term handed_on) {
    if (role_ == Role::candidate || !may_campaign(now, handed_on)) return;
    hard_state_ = {hard_state_.term + 1, options_.self};
    role_ = Role::candidate;
    leader_ = {};
    trigger_ = trigger;
    campaign_.grants.clear();
    campaign_.opponents.clear();
    following_.succession.reset();
    // Its own vote is a promise too: to itself, for as long as the others' votes can count.
    promise_to(now, options_.self);
    campaign_.end = now.monotonic + options_.election_min;
    arm_election_timer(now);
    if (won(now)) {
        campaign_.end = campaign_.repeat_at =
            base::never;  // it leads once that vote is on disk: persisted()
        return;
    }
    campaign_.repeat_at = now.monotonic + slow_write();
    campaign_.repeat_until = now.monotonic + allowance_for(voters_write_time());
    campaign_.request.term = hard_state_.term;
    campaign_.request.handed_on = handed_on;
    campaign_.request.sent = now.elapsed;
    ask_for_votes(campaign_.request);
}

/// Keeps a candidacy alive while slow disks save its votes. A vote that has waited for a disk is
/// over the age limit, but the voter answers a repeated request without a write. Each request also
/// renews the voter's promise, which keeps other members from starting a later term meanwhile.
void Raft::prolong_candidacy(Moment now) {
    const bool is_saving = is_saving_hard_state();
    if (is_saving) {
        // The voters have not been asked yet, and their disks may be as slow as this one.
        const Nanos write_time = std::max(voters_write_time(), now.monotonic - writing_since());
        campaign_.repeat_until = now.monotonic + slow_write() + allowance_for(write_time);
    }
    if (now.monotonic >= campaign_.repeat_until) {
        campaign_.repeat_at = base::never;
        return;
    }
    campaign_.repeat_at = now.monotonic + slow_write();
    campaign_.end = now.monotonic + options_.election_min;
    promise_to(now, options_.self);
    arm_election_timer(now);
    campaign_.request.sent = now.elapsed;
    if (!is_saving) ask_for_votes(campaign_.request);
}

void Raft::ask_for_votes(const ElectionRequest& request) {
    ElectionRequest filled = request;
    filled.last_index = log_.last_index();
    filled.last_term = log_.last_term();
    for (const MemberId& id : configuration().distinct_voters()) {
        if (id != options_.self) send(id, filled);
    }
}

void Raft::become_leader(Moment now) {
    role_ = Role::leader;
    leader_ = following_.last_leader = options_.self;
    led_term_ = hard_state_.term;
    hand_over_ = HandOver::unknown;
    campaign_.grants.clear();
    following_.succession.reset();
    leading_.transfer.reset();
    leading_.handed_on = false;
    await_former_leases(now);
    following_.backing = {};  // what the leader before it said counts itself
    leading_.since = now;
    leading_.own_sent = leading_.last_asked = base::long_ago;
    leading_.heartbeat_deadline = now.monotonic + options_.heartbeat;
    leading_.quorum_deadline = now.monotonic + options_.election_max;
    leading_.round_due = true;
    leading_.progress.clear();
    sync_progress(Start::replicate);
    leading_.pace.begin(now.monotonic);
    leading_.uncommitted_bytes = counted_bytes(log_.last_index() - commit_index_,
                                               log_.data_bytes(commit_index_, log_.last_index()));
    // An entry of its own term, so that those of earlier terms can be committed (section 3.6.2).
    append_own(EntryKind::noop, noop_data(options_.token), nullptr);
    leading_.first_own_index = log_.last_index();
}

/// The former leader goes first: its delayed heartbeats arrive now, and bind the voters to it. The
/// others follow by rank, so that they do not split the vote.
void Raft::network_restored(Moment now) {
    if (leader_ || role_ == Role::candidate) return;
    const Nanos::rep rank = following_.last_leader == options_.self
                                ? 0
                                : 1 + std::min<Nanos::rep>(following_.successor_rank, 16);
    // A pre-vote from the outage would be granted now, regardless of rank. Dropping one only rarely
    // ensures that frequent short outages cannot prevent an election.
    if (rank > 0 && role_ == Role::pre_candidate &&
        now.monotonic >= following_.pre_vote_dropped_at + 2 * options_.election_max) {
        following_.pre_vote_dropped_at = now.monotonic;
        role_ = Role::follower;
    }
    following_.election_deadline =
        std::min(following_.election_deadline, now.monotonic + rank * options_.heartbeat / 2);
}

void Raft::suspect(MemberId id) {
    if (role_ == Role::leader) {
        const auto found = leading_.progress.find(id);
        if (found == leading_.progress.end() || found->second.state != Progress::State::replicate)
            return;
        found->second.state = Progress::State::probe;
        // Before its first answer in this term nothing better is known than what was assumed.
        if (found->second.match > 0) found->second.next = found->second.match + 1;
        found->second.probe_due = true;
        found->second.forget_in_flight();
    } else if (id == leader_ && role_ == Role::follower) {
        following_.election_deadline =
            std::min(following_.election_deadline, following_.leader_heard + options_.election_min);
    }
}

void Raft::declare_dead(Moment now, MemberId id, Proof proof) {
    if (!id || id == options_.self) return;
    if (proof == Proof::farewell) former_leases_.on_farewell(id);
    if (is_dead(id)) return;
    const bool backed = promise_.to == id && now.raw < promise_.until;
    const bool led = role_ != Role::leader && (following_.last_leader == id || backed);
    if (!led && !configuration().contains(id)) return;
    std::erase_if(dead_, [&](const auto& known) { return !configuration().contains(known.first); });
    dead_[id] = {now.elapsed, hard_state_.term};
    if (!led || role_ == Role::candidate) return;
    if (leader_ && leader_ != id) return;  // another leads by now
    leader_ = {};
    if (!is_needed()) return;
    if (configuration().is_large() && following_.successor_rank >= 2 * first_successors) return;
    // The rank is what somebody said, who need not have led: bounded before it becomes a time.
    const Nanos::rep last_rank = 2 * options_.election_max / options_.heartbeat + 1;
    const Nanos::rep rank = std::min<Nanos::rep>(following_.successor_rank, last_rank);
    const Nanos wait = std::min(rank * options_.heartbeat / 2, options_.election_max);
    const Nanos turn = now.monotonic + wait;
    following_.succession = Succession{turn, turn + options_.election_max};
}

}  // namespace quorate::raft
