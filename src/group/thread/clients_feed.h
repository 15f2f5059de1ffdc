// Passes updates from a group's worker to the ZooKeeper server on the component's thread. The
// updates (io::ClientNews) travel through the mailbox, and the resulting tree is published
// separately. This class keeps the two in step.
//
//   feed.publish(std::move(news), tree, send);                     // worker
//
//   feed.add(std::move(news));                                     // component, on arrival
//   feed.follow(collect, [&](const io::ClientNews& news) { … });   // updates up to feed.tree()
//
// There is one thread on each side, and neither blocks the other.
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <utility>

#include "group/lock_free/single_reader_value.h"
#include "io/clients.h"
#include "registry/tree.h"

namespace quorate::group {

class ClientsFeed {
public:
    // ---- the worker ----
    /// Passes `news` to `send`, and then publishes `tree`. If the component has a backlog of more
    /// than 128 MiB of registry changes, first drops the changes from `news`, and clears
    /// `news.lists_all` to show that changes are missing.
    template <class Send>
    void publish(io::ClientNews news, const registry::Tree& tree, Send&& send) {
        constexpr std::size_t max_bytes = 128 << 20;
        if (bytes_.load(std::memory_order_relaxed) > max_bytes) {
            news.changes.clear();
            news.lists_all = false;
        }
        bytes_.fetch_add(bytes_of(news), std::memory_order_relaxed);
        const std::uint64_t changed_at = news.changed_at;
        send(std::move(news));
        shown_.show({tree, changed_at});
    }
    /// Frees the older trees that the component no longer reads.
    void release_older_trees() { shown_.share_newest(); }

    // ---- the component ----
    void add(io::ClientNews news) {
        if (!news_) news_ = std::make_unique<std::deque<io::ClientNews>>();
        news_->push_back(std::move(news));
    }
    /// Returns true if the worker has published a tree that follow() has not switched to yet.
    bool has_newer_tree() const { return shown_.has_newer(); }
    /// Switches to the latest tree, and calls `take` for each update that led to it. `collect` must
    /// add() the updates that are waiting in the mailbox.
    template <class Collect, class Take>
    void follow(Collect&& collect, Take&& take) {
        shown_.follow();
        // Updates are sent before their tree is published, so this collects all updates for the
        // current tree. Later updates stay queued for the next call.
        collect();
        while (news_ && !news_->empty() && news_->front().changed_at <= changed_at()) {
            const io::ClientNews next = std::move(news_->front());
            news_->pop_front();
            bytes_.fetch_sub(bytes_of(next), std::memory_order_relaxed);
            take(next);
        }
    }
    const registry::Tree& tree() const { return shown_.now().tree; }
    std::uint64_t changed_at() const { return shown_.now().changed_at; }

private:
    static std::size_t bytes_of(const io::ClientNews& news) {
        std::size_t bytes = 0;
        for (const registry::Recorded& change : news.changes) {
            bytes += sizeof change + change.path.size();
            for (const auto& access : change.access)
                bytes += sizeof access + access.identity.size();
        }
        return bytes;
    }

    struct PublishedTree {
        registry::Tree tree;
        std::uint64_t changed_at = 0;
    };
    SingleReaderValue<PublishedTree> shown_;
    /// The backlog in bytes: the size of the tree changes that the worker has sent with publish(),
    /// and that the application's thread has not yet consumed with follow().
    std::atomic<std::size_t> bytes_{0};
    /// The updates that add() has queued and follow() has not yet consumed. Only the application's
    /// thread uses this queue. It is null until the first update, because an empty deque allocates.
    std::unique_ptr<std::deque<io::ClientNews>> news_;
};

}  // namespace quorate::group
