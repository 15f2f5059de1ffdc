// Who gets this member's vote (sections 3.4, 3.6.1, 9.6), and who gave it theirs.
#include <algorithm>

#include "raft/quorum.h"
#include "raft/raft.h"

namespace quorate::raft {

/// Reasons that leave everything as it is, even the term (section 4.2.3).
VoteRefusal Raft::refusal_before_term(Moment now, MemberId from,
                                      const ElectionRequest& request) const {
    if (request.term < hard_state_.term) return VoteRefusal::stale_term;
    // Whoever asks counts it as a voter, or asks in vain: its own configuration may be an older one
    // (section 4.2.2).
    if (withholding(now)) return VoteRefusal::withheld;
    if (bound_to_another(now, from, request.handed_on) ||
        hears_another_leader(now, from, request.handed_on)) {
        return VoteRefusal::sticky;
    }
    return VoteRefusal::none;
}

VoteRefusal Raft::refusal_within_term(MemberId from, const ElectionRequest& request) const {
    // The election restriction: whoever lacks a committed entry can't win a majority
    // (section 3.6.1).
    const bool behind = request.last_term != log_.last_term()
                            ? request.last_term < log_.last_term()
                            : request.last_index < log_.last_index();
    if (behind) return VoteRefusal::log_behind;
    const bool free_to_vote =
        request.term > hard_state_.term || !hard_state_.voted_for || hard_state_.voted_for == from;
    return free_to_vote ? VoteRefusal::none : VoteRefusal::voted_already;
}

void Raft::on_election_request(Moment now, MemberId from, const ElectionRequest& request) {
    ElectionReply answer;
    answer.pre_vote = request.pre_vote;
    answer.sent = request.sent;
    answer.promised_for = promised_for();
    answer.write_time = write_time_;
    answer.held = held_entry(log_.last_index());
    answer.refusal = refusal_before_term(now, from, request);
    if (answer.refusal == VoteRefusal::none) {
        if (!request.pre_vote && request.term > hard_state_.term) {
            become_follower(now, request.term, MemberId{});
        }
        answer.refusal = refusal_within_term(from, request);
    }
    answer.granted = answer.refusal == VoteRefusal::none;
    answer.term = answer.granted ? request.term : hard_state_.term;
    if (answer.granted && !request.pre_vote) {
        become_follower(now, request.term, MemberId{});
        hard_state_.voted_for = from;
        promise_to(now, from);
        if (request.handed_on > 0) former_leases_.handed_on(request.handed_on);
        answer.owed = owed(now, from);
        arm_election_timer(now);
    }
    reply(from, answer);
    following_.outranks_candidate = answer.refusal == VoteRefusal::log_behind;
    // Whom this member lets go first can't win without its entries: it wins, and hands them on.
    if (declines_ && answer.refusal == VoteRefusal::log_behind && role_ == Role::follower) {
        start_pre_vote(now,
                       is_dead(following_.last_leader) ? Trigger::leader_dead : Trigger::timeout);
    }
}

void Raft::on_election_reply(Moment now, MemberId from, const ElectionReply& reply) {
    if (!configuration().is_voter(from) || reply.sent > now.elapsed) return;
    // A voter with a forked log has compared only indexes and terms, so its vote proves nothing.
    if (notices_revert(now, from, reply.held) || (reply.granted && is_fork_of_log(reply.held)))
        return;
    note_life(from, reply.sent);
    if (reply.granted && reply.write_time > Nanos{})
        campaign_.write_times[from] = std::max(campaign_.write_times[from], reply.write_time);
    if (role_ != Role::pre_candidate && role_ != Role::candidate) return;
    if (!reply.granted) {
        note_refusal(now, from, reply);
        if (reply.term <= hard_state_.term) return;
        // The proof that the leader is dead still stands: go on asking, in the later term.
        const std::optional<Succession> going_on = following_.succession;
        become_follower(now, reply.term, MemberId{});
        following_.succession = going_on;
        return;
    }
    const bool rehearsing = role_ == Role::pre_candidate;
    const Term asked = hard_state_.term + (rehearsing ? 1 : 0);
    if (reply.pre_vote != rehearsing || reply.term != asked) return;
    const auto known = std::ranges::find(campaign_.grants, from, &Grant::voter);
    if (known == campaign_.grants.end()) {
        campaign_.grants.push_back({from, reply.sent, reply.promised_for});
    } else if (reply.sent >= known->sent) {
        *known = {from, reply.sent, reply.promised_for};
    }
    if (!rehearsing) hear_owed(now, reply.owed);
    if (!won(now)) return;
    if (rehearsing) {
        start_candidacy(now, trigger_, 0);
    } else {
        become_leader(now);
    }
}

/// Stops prolonging a candidacy that can no longer win, as after a split vote. Its repeated
/// requests would renew the promises of its voters, and so delay the next term.
void Raft::note_refusal(Moment now, MemberId from, const ElectionReply& reply) {
    // A voter that is still in an earlier term, or in its startup wait, may grant a later request.
    // A `stale_term` refusal answers the request of an earlier candidacy.
    const bool is_final = reply.term == hard_state_.term &&
                          reply.refusal != VoteRefusal::withheld &&
                          reply.refusal != VoteRefusal::stale_term;
    if (reply.pre_vote || !is_final) return;
    if (!is_among(from, campaign_.opponents)) campaign_.opponents.push_back(from);
    const auto may_grant = [&](MemberId id) {
        return !is_among(id, campaign_.opponents) && !is_dead(id);
    };
    if (!is_quorum(configuration(), may_grant)) campaign_.repeat_at = base::never;
    // The other voters may be silent instead of slow, so stop waiting for this one's disk.
    campaign_.write_times.erase(from);
    campaign_.repeat_until = std::min(
        campaign_.repeat_until, now.monotonic + slow_write() + allowance_for(voters_write_time()));
}

/// Returns the longest write time among the voters that may still grant their votes.
Nanos Raft::voters_write_time() const {
    Nanos longest{};
    for (const auto& [voter, time] : campaign_.write_times) longest = std::max(longest, time);
    return longest;
}

/// Every grant is looked at each time: one that has grown too old doesn't count any more (rule 1).
bool Raft::won(Moment now) const {
    if (campaign_.grants.size() + 1 <= configuration().voters.size() / 2) return false;
    return is_quorum(configuration(), [&](MemberId id) {
        if (id == options_.self) return true;
        return std::any_of(
            campaign_.grants.begin(), campaign_.grants.end(), [&](const Grant& grant) {
                return grant.voter == id && fresh(now, grant.sent, grant.promised_for);
            });
    });
}

}  // namespace quorate::raft
