// Keeps the watchers of a component's registry, such as its views or its locks, and queues those
// that must run. Only schedule_all() costs in proportion to their number.
//
//   watchers.watch(lock, paths);
//   watchers.schedule_changed(before, after);
//   for (std::size_t left = watchers.begin_round(); left > 0; --left) {
//       if (const auto due = watchers.take_due<TreeListener>()) due->recheck();
//   }
//
// Watchers are referenced weakly, and destroyed ones are erased lazily. No function here calls a
// watcher. The classes are used only on the component's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/recycling.h"
#include "base/time.h"
#include "registry/path_index.h"

namespace quorate::group {

/// The base class of a watcher. It belongs to at most one Watchers object.
class Watcher {
public:
    /// Returns whether the tree has changed at or below a watched path since the last call. The
    /// first call returns true.
    bool take_change() { return std::exchange(has_change_, false); }

private:
    friend class Watchers;

    std::uint64_t key_ = 0;  ///< ascending in the order of Watchers::add(); 0 before that
    bool is_due_ = false;    ///< true while it is in the queue
    bool has_change_ = true;
    base::Nanos timer_ = base::never;
};

class Watchers {
public:
    /// Adds `watcher` without a path, unless it was added before.
    void add(const std::shared_ptr<Watcher>& watcher);
    /// Adds `watcher`, and replaces its paths.
    void watch(const std::shared_ptr<Watcher>& watcher, std::span<const std::string> paths);
    bool empty();
    /// Appends watched paths to `paths` until it has more than `most`. They stay valid until the
    /// next call of another function.
    void list_paths(std::vector<std::string_view>& paths, std::size_t most);

    /// Queues `watcher`. Returns false if it is queued already.
    bool schedule(const std::shared_ptr<Watcher>& watcher);
    void schedule_all();
    /// Queues the watchers of the paths at or below which the two trees differ.
    void schedule_changed(const registry::Tree& before, const registry::Tree& after);
    /// Sets the watcher's timer to `at`, unless it is set to an earlier time. take_due() cancels
    /// it.
    void set_timer(const std::shared_ptr<Watcher>& watcher, base::Nanos at);
    /// Queues the watchers whose timers have expired by `now`.
    void schedule_timed(base::Nanos now);
    bool has_timers();

    bool has_due() const { return next_ < due_.size(); }
    /// Returns the length of the queue, and frees the space of the watchers that have left it.
    std::size_t begin_round();
    /// Sorts the queue into the order in which its watchers were added.
    void sort_due();
    /// Removes the first watcher from the queue. Returns null if it has been destroyed, or if the
    /// queue is empty.
    template <class Derived>
    std::shared_ptr<Derived> take_due() {
        return std::static_pointer_cast<Derived>(take_first());
    }

private:
    using Key = registry::PathIndex::Key;
    struct Watched {
        std::weak_ptr<Watcher> watcher;
        std::vector<std::string> paths;
    };
    struct Due {
        Key key = 0;
        std::weak_ptr<Watcher> watcher;
    };

    std::shared_ptr<Watcher> take_first();
    void cancel_timer(Watcher& watcher);
    void unwatch(Key key);
    void erase_destroyed();

    Key last_key_ = 0;
    std::map<Key, std::weak_ptr<Watcher>> all_;
    std::size_t erase_at_ = 0;        ///< the size of `all_` at which add() erases destroyed ones
    std::map<Key, Watched> watched_;  ///< the watchers that have a path, as in `index_`
    registry::PathIndex index_;
    base::RecyclingMap<std::pair<base::Nanos, Key>, std::weak_ptr<Watcher>> timers_;
    std::vector<Due> due_;  ///< the queue, which begins at `next_`
    std::size_t next_ = 0;
};

}  // namespace quorate::group
