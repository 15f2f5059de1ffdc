#include "group/machines/replicas.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/text.h"

namespace quorate::group {

namespace {

/// How long the report of a failed command waits for its waiver.
constexpr base::Nanos waiver_timeout = std::chrono::seconds(5);

std::optional<Error> check_replicated_options(const ReplicatedOptions& options) {
    if (options.snapshot_after_bytes < 1 || options.snapshot_after_bytes > 16 << 20) {
        return Error{ErrorCode::bad_argument, "invalid snapshot_after_bytes " +
                                                  std::to_string(options.snapshot_after_bytes) +
                                                  ": expected 1 byte to 16 MiB"};
    }
    if (options.snapshot_interval < Duration::zero() ||
        options.snapshot_interval > std::chrono::hours(24)) {
        return Error{ErrorCode::bad_argument, "invalid snapshot_interval " +
                                                  base::in_milliseconds(options.snapshot_interval) +
                                                  " ms: expected 0 to 24 h"};
    }
    if (options.rollback_version > options.version) {
        return Error{ErrorCode::bad_argument,
                     "invalid rollback_version " + std::to_string(options.rollback_version) +
                         ": expected at most the version, " + std::to_string(options.version)};
    }
    return std::nullopt;
}

}  // namespace

/// A handler may own its Replicated, whose destructor then calls remove().
void Replicas::stop_all() {
    for (const auto& replica : std::exchange(replicas_, {})) replica->stop();
}

std::shared_ptr<MachineReplica> Replicas::add(std::string name, StateMachine& machine,
                                              const ReplicatedOptions& options) {
    std::optional<Error> problem = consensus::UserMachines{}.check_name(name);
    if (!problem) problem = check_replicated_options(options);
    if (!problem && find(name) != nullptr) {
        problem = Error{ErrorCode::bad_argument,
                        "this member already has a replica of the state machine \"" + name +
                            "\": destroy that Replicated first, or use another name"};
    }
    // A rejected replica has no name, so that neither find() nor the worker sees it.
    auto replica = std::make_shared<MachineReplica>(backend_, problem ? "" : std::move(name),
                                                    machine, options);
    if (problem) replica->reject(std::move(*problem));
    if (auto previous = closed_.extract(replica->name())) {
        take_rest(previous.mapped());
        replica->succeed(std::move(previous.mapped()));
    }
    replicas_.push_back(replica);
    was_used_ = true;
    publish();
    due_ = true;
    backend_.wake();
    return replica;
}

void Replicas::remove(MachineReplica& replica) {
    std::erase_if(replicas_, [&](const auto& each) { return each.get() == &replica; });
    if (!replica.name().empty() && !replica.signals().removed) {
        closed_[replica.name()] = replica.closed_status();
    }
    publish();
    replica.stop();
}

void Replicas::remove_all() {
    while (!empty()) {
        const std::shared_ptr<MachineReplica> replica = replicas_.back();
        remove(*replica);
    }
}

MachineReplica* Replicas::find(std::string_view name) const {
    const auto found = std::ranges::find(replicas_, name, &MachineReplica::name);
    return found == replicas_.end() ? nullptr : found->get();
}

void Replicas::publish() {
    std::vector<io::LocalReplica> statuses;
    for (const auto& replica : replicas_) {
        replica->take_status_change();
        if (!replica->name().empty()) statuses.push_back(replica->status());
    }
    for (const auto& [name, closed] : closed_) statuses.push_back(closed);
    backend_.feed.publish_replicas(statuses);
    backend_.wake_worker();
}

void Replicas::prune_closed() {
    const io::MachineView& view = backend_.feed.view();
    const auto is_obsolete = [&](const auto& entry) {
        if (view.machines.find(entry.first) != nullptr) return false;
        take_rest(entry.second);
        return true;
    };
    if (std::erase_if(closed_, is_obsolete) > 0) publish();
}

void Replicas::take_rest(const io::LocalReplica& closed) {
    if (closed.signals->rest_taken.exchange(true)) waived_on_leave_.insert(closed.name);
}

void Replicas::waive(const RequestDone& tagged) {
    const io::MachineView& view = backend_.feed.view();
    const auto found = closed_.find(std::string(io::tag_of(tagged).machine));
    if (found == closed_.end() || io::tagged_member(tagged) != view.member) return;
    io::LocalReplica& closed = found->second;
    const std::uint64_t index = view.machines.index_base() + tagged.index;
    if (closed.member != view.member || index <= closed.last_own) return;
    closed.waived.push_back(closed.last_own = index);
    publish();
}

std::size_t Replicas::run(std::size_t& budget) {
    if (advancing_ || !was_used_) return 0;
    // Do this even after the last replica is gone, so that its view and snapshot are freed.
    backend_.feed.follow();
    backend_.feed.release_replicas();
    prune_closed();
    if (empty()) return 0;
    due_ = true;  // in case a handler throws
    std::size_t handled = 0;
    // The user's functions may add and remove replicas, and a handler may cause a nested call.
    const base::RecyclingVector<std::shared_ptr<MachineReplica>> all(replicas_.begin(),
                                                                     replicas_.end());
    const std::size_t first = first_;
    for (std::size_t i = 0; i < all.size(); ++i) {
        MachineReplica* const replica = all[(first + i) % all.size()].get();
        // Handlers run first, so that they see the state that a restore is about to replace.
        replica->inspect_view();
        // Publish the status now, because the advance() below may spend a long time in restore().
        if (replica->take_status_change()) publish();
        handled += replica->notify();
        const bool had_budget = budget > 0;
        {
            struct ClearAtEnd {
                bool& flag;
                ~ClearAtEnd() { flag = false; }
            } const clear_at_end{advancing_ = true};
            handled += replica->advance(budget);
        }
        if (had_budget && budget == 0) first_ = first + i + 1;
        if (replica->take_status_change()) publish();
        handled += replica->notify();
    }
    due_ = std::ranges::any_of(replicas_, &MachineReplica::has_backlog);
    if (handled > 0 && backend_.feed.lease_signals().awaits_component) backend_.wake_worker();
    return handled;
}

bool Replicas::holds_back(std::uint64_t index) const {
    if (advancing_) return true;
    if (index == 0) return false;
    if (index > backend_.feed.view().applied && backend_.feed.has_newer_view()) return true;
    return std::ranges::any_of(replicas_,
                               [&](const auto& replica) { return replica->is_behind(index); });
}

RequestDone Replicas::with_reply(const RequestDone& tagged) {
    RequestDone done{tagged.request, {}, tagged.index, tagged.poll};
    const io::OutcomeTag tag = io::tag_of(tagged);
    MachineReplica* const replica = find(tag.machine);
    if (replica != nullptr && !waived_on_leave_.contains(tag.machine)) {
        replica->fill_reply(done, tag.is_numbered);
        if (replica->take_status_change()) publish();
    } else {
        waive(tagged);
        done.error =
            tag.is_numbered
                ? unknown_numbered_outcome()
                : Error{ErrorCode::reply_lost,
                        "the command was committed, but its Replicated was destroyed before it "
                        "could produce the reply: do not submit the command again"};
    }
    if (done.ok() && !tag.failure.empty()) {
        done.error = Error{ErrorCode::machine_failed, std::string(tag.failure)};
        done.data = {};
    }
    done.poll = tag.poll;
    return done;
}

bool Replicas::has_waiver(std::string_view machine, std::uint64_t index) const {
    const consensus::UserMachine* const stored = backend_.feed.view().machines.find(machine);
    return stored == nullptr || stored->control->is_waived_or_replaced(index);
}

bool Replicas::defers(const RequestDone& done) {
    const auto has_waived = [](const auto& each) { return !each->status().waived.empty(); };
    if (done.error || !io::is_tagged(done) || std::ranges::none_of(replicas_, has_waived))
        return false;
    const io::OutcomeTag tag = io::tag_of(done);
    const MachineReplica* const replica = find(tag.machine);
    if (replica == nullptr) return false;
    const io::MachineView& view = backend_.feed.view();
    const std::uint64_t index = view.machines.index_base() + done.index;
    if (io::tagged_member(done) != view.member || has_waiver(tag.machine, index) ||
        !std::ranges::binary_search(replica->status().waived, index))
        return false;
    deferred_.push_back({with_reply(done), std::string(tag.machine), view.member, tag.is_numbered,
                         backend_.monotonic() + waiver_timeout});
    return true;
}

bool Replicas::is_due(const Deferred& deferred) const {
    // Without a replica, nothing would wake the component when the waiver arrives.
    return has_waiver(deferred.machine, deferred.done.index) || find(deferred.machine) == nullptr ||
           backend_.feed.view().member != deferred.member ||
           backend_.monotonic() >= deferred.deadline;
}

base::RecyclingVector<Event> Replicas::take_deferred() {
    base::RecyclingVector<Event> outcomes;
    std::erase_if(deferred_, [&](const Deferred& deferred) {
        if (!is_due(deferred)) return false;
        RequestDone done = deferred.done;
        const bool may_go_on = backend_.feed.view().member == deferred.member &&
                               has_waiver(deferred.machine, done.index);
        if (!may_go_on && done.error && done.error->code == ErrorCode::machine_failed) {
            done.error =
                Error{deferred.is_numbered ? ErrorCode::unknown_outcome : ErrorCode::reply_lost,
                      done.error->message + "; the group has not recorded this failure yet: " +
                          (deferred.is_numbered ? "call submit_once() again with the same number"
                                                : "do not submit the command again") +
                          ", and keep this member running, so that the other replicas can go on"};
        }
        outcomes.emplace_back(std::move(done));
        return true;
    });
    return outcomes;
}

void Replicas::member_left() {
    backend_.feed.reset();
    prune_closed();
    waived_on_leave_.clear();
    deferred_.clear();
    if (empty()) return;
    for (const auto& replica : replicas_) replica->member_left();
    due_ = true;
}

}  // namespace quorate::group
