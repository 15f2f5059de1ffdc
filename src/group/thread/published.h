// What a group's worker shows of itself to any thread: the lease, the commit index, and a status
// that is replaced as a whole. Outlives the worker, so that queries never meet a thread that is
// gone.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "group/lock_free/multi_reader_value.h"
#include "group/lock_free/single_reader_value.h"
#include "group/machines/replication_feed.h"
#include "group/thread/action_time.h"
#include "group/thread/call_counter.h"
#include "group/thread/clients_feed.h"
#include "group/thread/event_queue.h"
#include "group/thread/log_relay.h"
#include "io/mutex.h"
#include "io/registry_state.h"
#include "quorate/elections.h"
#include "quorate/events.h"
#include "quorate/metrics.h"
#include "registry/path_index.h"
#include "registry/tree.h"

namespace quorate::group {

/// A member's session, with which its locks go, and until when the leader has confirmed it: from a
/// group's worker to any thread, without a lock.
class PublishedSession {
public:
    /// The worker's. `until`: Moment::elapsed.
    void show(std::uint64_t session, base::Nanos until, base::Nanos last_until = base::long_ago) {
        if (session != session_.load()) {
            until_.store(base::long_ago.count());
            last_until_.store(base::long_ago.count());
            session_.store(session);
        }
        last_until_.store(last_until.count());
        until_.store(until.count());
    }

    /// 0: there is none.
    std::uint64_t session() const { return session_.load(); }
    /// Of that session; long_ago: it is over, or not confirmed.
    base::Nanos until(std::uint64_t session) const {
        const base::Nanos until(until_.load());
        // Behind it: had another begun before, this would be seen here.
        return session_.load() == session ? until : base::long_ago;
    }

    /// Like until(), but also returns the end of a lease that has expired in this session. It omits
    /// a lease until this member has applied each earlier removal of the session's lock nodes.
    base::Nanos last_until(std::uint64_t session) const {
        const base::Nanos until(last_until_.load());
        return session_.load() == session ? until : base::long_ago;
    }

    /// Returns the highest lock token that is revoked (sessions/lock_revoker.h). Read it before
    /// until(), because it is reset between two sessions.
    std::uint64_t revoked() const { return revoked_.load(); }
    /// Returns whether the value has changed. Only the worker may call it.
    bool set_revoked(std::uint64_t up_to) { return revoked_.exchange(up_to) != up_to; }

    /// These two return what the group has last agreed on, even while the component hangs.
    std::uint32_t group_size() const { return group_size_.load(); }
    /// See budget::time_to_recover(). It is `never` at first.
    base::Nanos time_to_recover() const { return base::Nanos(time_to_recover_.load()); }
    /// Returns whether the size has changed. Only the worker may call it.
    bool set_group(std::uint32_t size, base::Nanos time_to_recover) {
        time_to_recover_.store(time_to_recover.count());
        return group_size_.exchange(size) != size;
    }

private:
    std::atomic<std::uint32_t> group_size_{0};
    std::atomic<std::int64_t> time_to_recover_{base::never.count()};
    std::atomic<std::uint64_t> session_{0};
    std::atomic<std::uint64_t> revoked_{0};
    std::atomic<std::int64_t> until_{base::long_ago.count()};
    std::atomic<std::int64_t> last_until_{base::long_ago.count()};
};

/// The part of a GroupStatus that is read without a lock, and the lease that belongs to it.
struct StatusSummary {
    MemberId id;
    MemberId leader;
    std::size_t members = 0;
    bool quorum = false;
    std::uint64_t epoch = 0;
    std::uint64_t term = 0;
    base::Nanos lease_until = base::long_ago;  ///< Moment::elapsed
};

/// Holds values that the worker has replaced until no reader refers to them. So the worker frees
/// them, and a reader never takes the lock of the worker's malloc arena.
class RetiredValues {
public:
    /// `value` must be unreachable for new readers.
    void add(std::shared_ptr<const void> value) {
        values_.push_back(std::move(value));
        std::erase_if(values_, [](const auto& each) { return each.use_count() == 1; });
    }

private:
    std::vector<std::shared_ptr<const void>> values_;
};

/// A registry node whose removal must take effect even while the component does not dispatch.
struct GuardedNode {
    std::string path;
    std::uint64_t created_at = 0;
    std::shared_ptr<std::atomic<std::uint64_t>> removed;  ///< receives `created_at`
};

class Published {
public:
    /// `calls` must outlive this object. It may be null if no worker watches the component.
    explicit Published(CallCounter* calls = nullptr) : calls_(calls) {}

    /// Records a sign of life of the component. Lock-free.
    void count_call() const {
        if (calls_ != nullptr) calls_->count();
    }
    std::uint32_t calls() const { return calls_ != nullptr ? calls_->value() : 0; }

    /// Lock-free.
    StatusSummary summary() const { return summary_.load(); }
    /// Moment::elapsed until which this member's lease holds. Lock-free.
    base::Nanos lease_until() const { return summary().lease_until; }
    /// The lease belongs to the epoch and term of the last set_status(). The caller withdraws it
    /// before it sets a status of another term.
    void set_lease(base::Nanos until) {
        StatusSummary next = summary();
        next.lease_until = until;
        summary_.store(next);
    }

    /// The component's word to the worker (io::Mailbox::component_silent_since()).
    base::Nanos silent_since() const {
        return base::Nanos(silent_since_.load(std::memory_order_relaxed));
    }
    void set_silent_since(base::Nanos since) {
        silent_since_.store(since.count(), std::memory_order_relaxed);
    }

    /// Passes io::Mailbox::ignores_votes() from the component to the worker.
    std::optional<bool> ignores_votes() const {
        const int value = ignores_votes_.load();
        return value < 0 ? std::nullopt : std::optional(value > 0);
    }
    void set_ignores_votes(bool ignores) {
        if (ignores_votes() != ignores) ignores_votes_.store(ignores ? 1 : 0);
    }

    std::uint64_t commit_index() const { return commit_index_.load(std::memory_order_relaxed); }
    void set_commit(std::uint64_t index) { commit_index_.store(index, std::memory_order_relaxed); }

    SharedGroupTime& group_time() { return group_time_; }
    const SharedGroupTime& group_time() const { return group_time_; }
    SingleReaderValue<registry::Tree>& registry() { return registry_; }
    io::RegistryState registry_state() const { return registry_state_.load(); }
    void set_registry_state(io::RegistryState state) { registry_state_.store(state); }
    /// For whoever serves clients from the registry.
    ClientsFeed& clients() { return clients_; }
    ReplicationFeed& replication() { return replication_; }
    const ReplicationFeed& replication() const { return replication_; }
    ReturnedBatches& returned_batches() { return returned_batches_; }
    PublishedSession& session() { return session_; }
    const PublishedSession& session() const { return session_; }
    /// The worker's. Whether something has changed at a path that the component watches, or below
    /// it: then it is to be woken.
    bool show_registry(const registry::Tree& tree) {
        const registry::Tree& former = registry_.newest();
        registry_.show(tree);
        // Behind the showing: of a component that says something else meanwhile, this sees the new
        // paths, or the component finds the new tree when it has said them.
        watched_paths_.follow();
        check_guarded(former, tree);
        const std::vector<std::string>& paths = watched_paths_.now();
        return std::any_of(paths.begin(), paths.end(),
                           [&](const std::string& path) { return former.differs_at(path, tree); });
    }
    /// Frees the older versions of the registry. The worker must have ended.
    void release_older_trees() {
        registry_.share_newest();
        clients_.release_older_trees();
    }
    /// The component's.
    void watch(const std::vector<std::string>& paths) { watched_paths_.show(paths); }
    /// Makes the worker report the removal of `node`, in place of the last node with the same
    /// `removed`. A `created_at` of 0 ends the reports. Only the component may call it.
    void guard(GuardedNode node) {
        std::vector<GuardedNode> all = guarded_.newest();
        std::erase_if(all, [&](const GuardedNode& each) { return each.removed == node.removed; });
        if (node.created_at != 0) all.push_back(std::move(node));
        guarded_.show(all);
    }
    /// Whether the component wants to be woken when the session changes.
    bool is_watched() const { return watched_.load(std::memory_order_relaxed); }
    void set_watched(bool watched) { watched_.store(watched, std::memory_order_relaxed); }
    /// Something that it watches has changed since the component looked.
    bool has_news() const { return news_.load(); }
    void set_news() { news_.store(true); }
    void take_news() {
        if (has_news()) news_.store(false);
    }
    /// The component wants to look again in a moment, whatever happens.
    void look_later() { look_later_.store(true); }
    bool take_look_later() { return look_later_.exchange(false); }

    /// Makes the worker log `text` within a heartbeat. Allocates.
    void log(LogLevel level, std::string text) { log_relay_.add({level, std::move(text)}); }
    std::vector<io::ComponentLogLine> take_log_lines() { return log_relay_.take(); }

    Lateness lateness() const {
        return {.last = Duration(last_lateness_.load(std::memory_order_relaxed)),
                .greatest = Duration(greatest_lateness_.load(std::memory_order_relaxed))};
    }
    void set_lateness(const Lateness& lateness) {
        last_lateness_.store(lateness.last.count(), std::memory_order_relaxed);
        greatest_lateness_.store(lateness.greatest.count(), std::memory_order_relaxed);
    }

    std::shared_ptr<const GroupStatus> status() const {
        std::lock_guard lock(mutex_);
        return status_;
    }
    /// Returns the status, and the end of the lease that belongs to it.
    std::pair<std::shared_ptr<const GroupStatus>, base::Nanos> status_and_lease() const {
        std::lock_guard lock(mutex_);
        return {status_, lease_until()};
    }
    void set_status(const GroupStatus& status) {
        // Built and freed outside of the lock: a reader that is preempted in it must not hold up
        // the worker for longer than a pointer takes.
        std::shared_ptr<const GroupStatus> fresh = copy_of(status);
        {
            // Both under the lock, so that no query returns an older state than a previous one.
            std::lock_guard lock(mutex_);
            summary_.store({fresh->id, fresh->leader, fresh->members.size(), fresh->quorum,
                            fresh->epoch, fresh->term, lease_until()});
            status_.swap(fresh);
        }
        // A member that is outside its group keeps no spare.
        if (!status.members.empty()) spare_status_.swap(fresh);
        if (status.members.empty() && spare_status_) retired_.add(std::move(spare_status_));
        if (fresh) retired_.add(std::move(fresh));
    }

    /// How full the mailbox is.
    struct MailboxDepth {
        std::size_t commands_waiting = 0;
        std::size_t events_waiting = 0;
    };
    GroupMetrics metrics() const {
        std::lock_guard lock(metrics_mutex_);
        return metrics_;
    }
    /// Left for the next time while somebody reads: the worker waits for nobody. Once the roster is
    /// known it costs no allocation.
    void set_metrics(const GroupMetrics& fresh, const MailboxDepth& depth) {
        std::unique_lock lock(metrics_mutex_, std::try_to_lock);
        if (!lock.owns_lock()) return;
        metrics_ = fresh;
        metrics_.commands_waiting = depth.commands_waiting;
        metrics_.events_waiting = depth.events_waiting;
    }

    std::shared_ptr<const std::vector<ElectionRecord>> elections() const {
        std::lock_guard lock(mutex_);
        return elections_;
    }
    void set_elections(const std::deque<ElectionRecord>& elections) {
        auto fresh =
            std::make_shared<const std::vector<ElectionRecord>>(elections.begin(), elections.end());
        {
            std::lock_guard lock(mutex_);
            elections_.swap(fresh);
        }
        retired_.add(std::move(fresh));
    }

private:
    /// Overwrites `spare_status_` if no reader holds it, which saves an allocation for each name
    /// and property of each member.
    std::shared_ptr<const GroupStatus> copy_of(const GroupStatus& status) {
        if (spare_status_.use_count() != 1) return std::make_shared<GroupStatus>(status);
        // Releasing the first reference synchronizes with the last reader, unlike use_count().
        auto spare = std::const_pointer_cast<GroupStatus>(spare_status_);
        spare_status_.reset();
        *spare = status;
        return spare;
    }
    /// Reports the guarded nodes that `tree` lacks. Checks them all only if their list is new.
    void check_guarded(const registry::Tree& former, const registry::Tree& tree) {
        const auto check = [this, &tree](std::uint64_t position) {
            const GuardedNode& each = guarded_.now()[static_cast<std::size_t>(position)];
            const registry::Node* node = tree.find(each.path);
            if (node == nullptr || node->created_at != each.created_at)
                *each.removed = each.created_at;
        };
        if (!guarded_.follow()) return guarded_paths_.for_each_changed(former, tree, check);
        guarded_paths_ = {};
        for (std::size_t position = 0; position < guarded_.now().size(); ++position) {
            guarded_paths_.add(guarded_.now()[position].path, position);
            check(position);
        }
    }

    static_assert(std::atomic<std::int64_t>::is_always_lock_free);
    CallCounter* const calls_;
    MultiReaderValue<StatusSummary> summary_;
    RetiredValues retired_;
    std::atomic<std::uint64_t> commit_index_{0};
    std::atomic<std::int64_t> last_lateness_{0};
    std::atomic<std::int64_t> greatest_lateness_{0};
    SharedGroupTime group_time_;
    SingleReaderValue<registry::Tree> registry_;
    std::atomic<io::RegistryState> registry_state_{io::RegistryState::caught_up};
    ClientsFeed clients_;
    ReplicationFeed replication_;
    ReturnedBatches returned_batches_;
    PublishedSession session_;
    LogRelay log_relay_;
    SingleReaderValue<std::vector<std::string>> watched_paths_;
    SingleReaderValue<std::vector<GuardedNode>> guarded_;
    registry::PathIndex guarded_paths_;  ///< positions in guarded_.now(); only the worker uses it
    std::atomic<std::int64_t> silent_since_{0};
    std::atomic<int> ignores_votes_{-1};
    std::atomic<bool> watched_{false};
    std::atomic<bool> news_{false};
    std::atomic<bool> look_later_{false};
    mutable io::Mutex mutex_;
    std::shared_ptr<const GroupStatus> status_ = std::make_shared<GroupStatus>();
    std::shared_ptr<const GroupStatus> spare_status_;  ///< the previous status, for copy_of()
    std::shared_ptr<const std::vector<ElectionRecord>> elections_ =
        std::make_shared<const std::vector<ElectionRecord>>();
    mutable io::Mutex metrics_mutex_;
    GroupMetrics metrics_;
};

}  // namespace quorate::group
