// Promises, stickiness, the age of answers, and the lease that follows from them (design rules 1,
// 5, 7).
#include <algorithm>

#include "base/drift.h"
#include "raft/quorum.h"
#include "raft/raft.h"

namespace quorate::raft {

/// One that was made by a slower timing is kept to its end.
void Raft::promise_to(Moment now, MemberId to) {
    promise_ = {to, hard_state_.term, std::max(promise_.until, now.raw + options_.election_min)};
}

/// How long others may rely on a promise that is made now, even if this member starts again.
Nanos Raft::promised_for() const {
    if (persisted_ >= before_retiming_.index) return options_.election_min;
    return std::min(options_.election_min, before_retiming_.promise);
}

/// A promise ends with its time, with proof that its holder is dead, or when its holder handed
/// leadership on and so gave up what the promise was for.
bool Raft::bound_to_another(Moment now, MemberId candidate, Term handed_on) const {
    return now.raw < promise_.until && promise_.to != candidate && !is_dead(promise_.to) &&
           handed_on < promise_.term;
}

/// Leader stickiness (section 4.2.3), by what was heard. leader_ is always of the present term.
bool Raft::hears_another_leader(Moment now, MemberId candidate, Term handed_on) const {
    if (!leader_ || leader_ == candidate || handed_on >= hard_state_.term) return false;
    if (role_ == Role::leader) return true;
    return !is_dead(leader_) && now.monotonic - following_.leader_heard < options_.election_min;
}

/// How long after its sending a request can be answered with effect: the answerer's promise, made
/// later than the sending, lasts `promised_for` on a clock that may run faster by the stated drift.
/// It counts for no more than this member's own election_min, whatever somebody says.
Nanos Raft::age_limit(Nanos promised_for) const {
    const bool shorter = promised_for > Nanos{0} && promised_for < options_.election_min;
    return base::shorter_than(shorter ? promised_for : options_.election_min, options_.clock_drift);
}

bool Raft::fresh(Moment now, Nanos sent, Nanos promised_for) const {
    return sent <= now.elapsed && now.elapsed - sent < age_limit(promised_for);
}

/// An answer to a question asked after the declaration disproves it.
void Raft::note_life(MemberId id, Nanos sent) {
    const auto found = dead_.find(id);
    if (found != dead_.end() && sent >= found->second.since) dead_.erase(found);
}

/// A request disproves it, too, if its term is later than ours was then (a durable member was
/// started again), or if it comes long after: a learner or a witness never asks anything itself,
/// and so would hear no answer. To be wrong here costs time alone: the mark lifts what otherwise
/// holds.
void Raft::note_new_life(Moment now, MemberId id, const Message& message) {
    const auto found = dead_.find(id);
    if (found == dead_.end()) return;
    if (now.elapsed - found->second.since > 4 * options_.election_max) {
        dead_.erase(found);
        return;
    }
    Term term = 0;
    if (const auto* vote = std::get_if<ElectionRequest>(&message)) term = vote->term;
    if (const auto* append = std::get_if<Append>(&message)) term = append->term;
    if (const auto* install = std::get_if<InstallSnapshot>(&message)) term = install->term;
    if (term > found->second.term) dead_.erase(found);
}

/// How long others than `to` may still hold a lease.
Nanos Raft::owed(Moment now, MemberId to) const {
    return std::max(former_leases_.until(to) - now.raw, Nanos{0});
}

/// Another clock has measured it. No promise is longer than the longest lease, whatever somebody
/// says; but this member may have yet to learn of a slower timing (expect_leases_of()).
void Raft::hear_owed(Moment now, Nanos owed) {
    if (owed <= Nanos{0}) return;
    believe_owed({now.raw, owed});
    const bool ends_later = now.raw + owed > doubted_.heard_at + doubted_.length;
    if (owed > longest_lease_ && ends_later) doubted_ = {now.raw, owed};
}

void Raft::believe_owed(const Owed& owed) {
    const Nanos promised = std::min(owed.length, longest_lease_);
    former_leases_.hear(owed.heard_at + base::longer_than(promised, options_.clock_drift));
}

/// A leader's lease begins when no other can run any more.
void Raft::await_former_leases(Moment now) {
    const Nanos left = owed(now, options_.self);
    leading_.awaits_former_leases = left > Nanos{0};
    leading_.former_leases_end = leading_.awaits_former_leases ? now.monotonic + left : base::never;
}

Nanos Raft::promised_until() const {
    return std::max(promise_.until, options_.withhold_until);
}

/// The latest time until which a quorum has surely promised itself, in answers to requests of this
/// term (section 6.4.1, made safe by the promises).
Nanos Raft::lease_until() const {
    if (role_ != Role::leader || leading_.handed_on || leading_.awaits_former_leases)
        return base::long_ago;
    const auto end = [&](Nanos sent, Nanos promised_for) {
        return sent == base::long_ago ? base::long_ago : sent + age_limit(promised_for);
    };
    return quorum_value(configuration(), base::long_ago, [&](MemberId id) {
        if (id == options_.self) return end(leading_.own_sent, leading_.own_promised_for);
        const Progress& progress = progress_of(id);
        return end(progress.promised_sent, progress.promised_for);
    });
}

}  // namespace quorate::raft
