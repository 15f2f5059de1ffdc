// Configuration changes by joint consensus (section 4.3); learners; seats are only taken over
// (design rule 3).
#include <algorithm>

#include "raft/raft.h"
#include "raft/validate.h"

namespace quorate::raft {

bool Raft::change_in_progress() const {
    return configuration().joint() || configuration_index() > commit_index_;
}

Result<Index> Raft::change_configuration(Moment, std::vector<MemberId> voters,
                                         std::vector<MemberId> learners,
                                         std::vector<MemberId> witnesses,
                                         std::optional<std::uint32_t> seats) {
    if (role_ != Role::leader) {
        return Error{
            ErrorCode::not_leader,
            "only the leader can change the configuration: send the request to the leader"};
    }
    if (leading_.transfer || change_in_progress() || !established()) {
        return Error{
            ErrorCode::would_block,
            "cannot change the configuration yet: retry when no leadership transfer or "
            "other change is in progress and the leader has committed an entry in its term"};
    }
    const Configuration& now_in_force = configuration();
    const std::uint32_t wanted_seats = seats.value_or(now_in_force.seats);
    const bool fewer_seats = wanted_seats < now_in_force.seats && voters.size() >= wanted_seats;
    if (voters.size() < now_in_force.voters.size() && !fewer_seats) {
        return Error{ErrorCode::bad_argument,
                     "too few voters: a change may reduce the voters only if it also reduces the "
                     "seats and leaves every seat filled"};
    }
    auto next = std::make_shared<Configuration>();
    next->voters = std::move(voters);
    next->learners = std::move(learners);
    next->witnesses = std::move(witnesses);
    next->seats = wanted_seats;
    if (!is_sound(*next)) {
        return Error{ErrorCode::bad_argument,
                     "invalid configuration: expected at least one seat, each member listed once "
                     "as a voter or a learner, and at most half of the voters as witnesses; "
                     "every witness must be a voter"};
    }
    if (next->is_witness(options_.self)) {
        return Error{ErrorCode::bad_argument,
                     "the leader cannot become a witness: transfer leadership first"};
    }
    for (const MemberId& id : now_in_force.witnesses) {
        if (next->contains(id) && !next->is_witness(id)) {
            return Error{ErrorCode::bad_argument,
                         "a witness has no data and cannot change its role: add the member again "
                         "with a new id"};
        }
    }
    if (!std::is_permutation(next->voters.begin(), next->voters.end(), now_in_force.voters.begin(),
                             now_in_force.voters.end())) {
        next->outgoing = now_in_force.voters;
        next->outgoing_seats = now_in_force.seats;
        for (const MemberId& id : now_in_force.witnesses) {
            if (!next->is_witness(id)) next->witnesses.push_back(id);
        }
        std::erase_if(next->learners,
                      [&](const MemberId& id) { return now_in_force.is_voter(id); });
        if (!is_sound(*next)) {
            return Error{ErrorCode::bad_argument,
                         "too many of the current voters would be witnesses in the joint "
                         "configuration: change fewer members at once"};
        }
    }
    append_own(EntryKind::configuration, {}, std::move(next));
    sync_progress(Start::probe);
    return log_.last_index();
}

bool Raft::continue_alone(Moment now, unsigned side, Payload command) {
    const bool led = role_ == Role::leader;
    if (led) become_follower(now, hard_state_.term, MemberId{});
    if (led || withholding(now)) return false;
    const bool has_unused_term = hard_state_.voted_for == options_.self &&
                                 hard_state_.term % 2 == side &&
                                 log_.last_term() < hard_state_.term;
    if (!has_unused_term) {
        const Term next = hard_state_.term + 1;
        become_follower(now, next + (next + side) % 2, MemberId{});
        hard_state_.voted_for = options_.self;
    }
    // The vote must be on disk first. After a restart, this member could otherwise elect the other
    // one in the same term.
    if (hard_state_ != given_hard_state_ || is_saving_hard_state()) return false;
    trigger_ = Trigger::leader_dead;
    promise_to(now, options_.self);
    become_leader(now);
    // The configuration comes last. If a power cut tears this write, the member thus either still
    // needs the other voter, or has the command too.
    append_own(EntryKind::command, std::move(command), nullptr);
    auto alone = std::make_shared<Configuration>();
    alone->voters = {options_.self};
    alone->learners = configuration().learners;
    append_own(EntryKind::configuration, {}, std::move(alone));
    leading_.first_own_index = log_.last_index();
    sync_progress(Start::probe);
    return true;
}

bool Raft::is_stopping(MemberId id) const {
    return progress_of(id).stopping;
}

void Raft::set_hand_over(HandOver state) {
    if (hand_over_ != state) tell_all();
    hand_over_ = state;
}

/// A follower's progress exists as long as it is in the latest configuration.
void Raft::sync_progress(Start newcomers) {
    const Configuration& current = configuration();
    std::erase_if(leading_.progress,
                  [&](const auto& known) { return !current.contains(known.first); });
    for (const MemberId& id : current.everyone()) {
        if (id == options_.self) continue;
        const auto [at, added] = leading_.progress.try_emplace(id);
        if (!added) continue;
        at->second.next = log_.last_index() + 1;
        at->second.rank = static_cast<std::uint32_t>(current.voters.size());
        if (newcomers == Start::probe) {
            at->second.state = Progress::State::probe;
            at->second.probe_due = true;
        }
    }
    leading_.round_due = true;  // everybody learns its place in the new order
}

/// C_old,new is committed: C_new follows by itself, whoever leads by now (section 4.3).
void Raft::leave_joint_if_committed(Moment now) {
    if (!configuration().joint() || configuration_index() > commit_index_) return;
    auto next = std::make_shared<Configuration>(configuration());
    next->outgoing.clear();
    next->outgoing_seats = 0;
    std::erase_if(next->witnesses, [&](const MemberId& id) { return !next->is_voter(id); });
    append_own(EntryKind::configuration, {}, std::move(next));
    // A removed voter never receives C_new, so a last heartbeat ends its wait for a successor.
    for (auto& [id, progress] : leading_.progress) {
        const auto term = log_.term_at(progress.match);
        if (progress.stopping && term && !configuration().contains(id))
            send_append(now, id, progress, progress.match, *term, {});
    }
    sync_progress(Start::probe);
}

/// A leader outside of C_new leads until C_new is committed (section 4.2.2).
void Raft::step_down_if_removed(Moment now) {
    if (is_voter() || change_in_progress()) return;
    become_follower(now, hard_state_.term, MemberId{});
}

}  // namespace quorate::raft
