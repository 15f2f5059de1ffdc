#include "group/log/syncs.h"

#include <algorithm>

namespace quorate::group {

void Syncs::add(Waiting sync) {
    waiting_.push_back(std::move(sync));
    context_.timers.arm(Timer::syncs, context_.now());
}

void Syncs::ask(RequestId request, Nanos deadline) {
    add({request, 0, 0, std::min<Nanos>(deadline, context_.now() + request_timeout)});
}

void Syncs::ask_for_client(Nanos deadline, std::function<void()> on_synced) {
    add({.deadline = deadline, .on_synced = std::move(on_synced)});
}

void Syncs::ask_for_replicas() {
    const auto is_for_replicas = [](const Waiting& each) {
        return each.request == 0 && !each.on_synced;
    };
    if (std::ranges::none_of(waiting_, is_for_replicas)) ask(0);
}

void Syncs::ask_for_backup(std::uint64_t ticket) {
    if (context_.now() < backup_deadline_) return;
    backup_deadline_ = context_.now() + request_timeout;
    ask_for_client(backup_deadline_, [this, ticket] {
        synced_ticket_ = ticket;
        backup_deadline_ = {};
    });
}

void Syncs::on_turn() {
    const Nanos now = context_.now();
    // The deadlines are not sorted: a request that was made before this member joined can follow
    // the sync of ask_for_replicas().
    std::erase_if(waiting_, [&](const Waiting& each) {
        if (each.deadline > now) return false;
        if (each.request == 0) return true;
        context_.failed(
            each.request, ErrorCode::no_quorum,
            "sync timed out after about 5 s, before this member had caught up with the leader's "
            "commit index: try again");
        return true;
    });
    query();
    Nanos next = waiting_.empty() ? base::never : ask_again_at_;
    for (const Waiting& each : waiting_) next = std::min(next, each.deadline);
    context_.timers.set(Timer::syncs, next);
}

/// Sends one query for all new requests, or repeats an unanswered one.
void Syncs::query() {
    const Nanos now = context_.now();
    const bool new_ones = !waiting_.empty() && waiting_.back().round == 0;
    if (!new_ones && now < ask_again_at_) return;
    ask_again_at_ = base::never;
    const bool open = std::any_of(waiting_.begin(), waiting_.end(),
                                  [](const Waiting& each) { return each.index == 0; });
    if (!open) return;
    ++round_;
    for (Waiting& each : waiting_) {
        if (each.round == 0) each.round = round_;
    }
    // Schedule a repeat of the query, in case it or its reply is lost, or the leader fails.
    ask_again_at_ = now + 2 * context_.timing().heartbeat;
    if (group_.leads()) return asked(context_.self, round_);
    if (!group_.leader()) return;
    sender_.send_to(group_.leader(), wire::Sync{round_, group_.raft->confirmation(context_.time)});
}

/// The leader's reply to query number `round` covers every request that arrived before that query
/// was sent, including requests whose own query was never answered.
void Syncs::answered(std::uint64_t round, std::uint64_t index) {
    if (round <= answered_ || round > round_) return;
    answered_ = round;
    answered_index_ = index;
    for (Waiting& each : waiting_) {
        if (each.round != 0 && each.round <= round && each.index == 0) each.index = index;
    }
}

bool Syncs::applied(std::uint64_t index) {
    const auto complete = [&](const Waiting& each) {
        if (each.index == 0 || each.index > index) return false;
        if (each.round > stale_round_) synced_ = true;
        if (each.request != 0) context_.requests.complete(RequestDone{each.request, {}, index, {}});
        if (each.on_synced) each.on_synced();
        return true;
    };
    return std::erase_if(waiting_, complete) > 0;
}

// ---- the leader's side ----

void Syncs::asked(MemberId member, std::uint64_t round, const raft::HeldEntry& confirmation) {
    const std::uint64_t read = ++last_read_;
    if (group_.raft->read(context_.time, read, member, confirmation).ok())
        reads_[read] = {member, round};
}

void Syncs::answer(const raft::Output& output) {
    for (const std::uint64_t read : output.reads_lost) reads_.erase(read);
    for (const raft::ReadReady& ready : output.reads_ready) {
        const auto read = reads_.extract(ready.read);
        if (read.empty()) continue;
        const auto& [member, round] = read.mapped();
        if (member == context_.self) {
            answered(round, ready.index);
        } else {
            sender_.send_to(member, wire::SyncReply{round, ready.index});
        }
    }
}

}  // namespace quorate::group
