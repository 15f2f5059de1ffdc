// Tracks a component's requests from their acceptance until their outcome is dispatched. It holds
// their callbacks and a copy of each short topic and message. The constructor reserves memory, so
// that requests and their outcomes call the allocator only if that reservation runs out. The class
// is not thread-safe.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <vector>

#include "base/block_pool.h"
#include "quorate/group.h"

namespace quorate::group {

class MachineReplica;

class OutstandingRequests {
public:
    struct Entry {
        RequestId request = 0;
        Completion completion;
        /// The callback for the result of a vote. If it is set, the entry outlives the request's
        /// outcome and stays until that result is dispatched.
        VoteCallback on_result;
        /// The replica whose Replicated::sync() made the request, or null.
        std::shared_ptr<const MachineReplica> synced;
        bool answered = false;  ///< true once the outcome was dispatched or awaited
        PollId poll;            ///< the poll id from the outcome; set once `answered`
        /// Copies of the request's topic and message, valid until the request is answered. The
        /// worker reads them until it posts the outcome.
        std::string_view topic;
        std::string_view data;

    private:
        friend class OutstandingRequests;
        Entry* next_ = nullptr;  ///< the next entry in the same bucket
        char* block_ = nullptr;  ///< holds `topic` and `data`, unless both are empty
    };

    /// The maximum length of a topic passed to Group::publish().
    static constexpr std::size_t max_news_topic_bytes = 1024;
    static constexpr std::size_t max_copied_bytes =
        preallocated_message_bytes + max_news_topic_bytes;

    /// Reserves memory for `capacity` unanswered requests and as many answered ones. The
    /// reservation is capped at the default MemberOptions::mailbox_commands. If it runs out,
    /// another reservation of the same size is allocated.
    explicit OutstandingRequests(std::size_t capacity);
    ~OutstandingRequests();
    OutstandingRequests(const OutstandingRequests&) = delete;
    OutstandingRequests& operator=(const OutstandingRequests&) = delete;

    /// Returns how many bytes the constructor reserves for each request.
    static std::size_t bytes_per_request();

    /// Adds and returns an entry with copies of `topic` and `data`, which must total at most
    /// max_copied_bytes. `request` must not be outstanding already.
    Entry& add(RequestId request, std::string_view topic, std::string_view data);
    /// Returns the request's entry, or null if the request is not outstanding.
    Entry* find(RequestId request);
    /// Destroys the entry, and with it any callback that it still has.
    void erase(Entry& entry);

    /// Marks the entry as answered and releases its copies. The entry stays until its vote's result
    /// is dispatched.
    void keep_for_result(Entry& entry, PollId poll);

    std::size_t size() const { return size_; }
    std::size_t unanswered() const { return size_ - answered_; }
    /// Returns all entries, oldest first. Allocates.
    std::vector<Entry*> all();

private:
    /// Request ids are consecutive, so a bucket rarely has more than one entry.
    Entry*& bucket_of(RequestId request) { return buckets_[request & (buckets_.size() - 1)]; }
    base::BlockPool& pool_for(std::size_t bytes);
    void release_copies(Entry& entry);

    std::vector<Entry*> buckets_;  ///< hash buckets; the size is a power of two
    std::size_t size_ = 0;
    std::size_t answered_ = 0;
    base::BlockPool entries_;
    // The blocks for copies of topics and messages. Short copies get smaller blocks, so that
    // several of them share a memory page.
    base::BlockPool short_copies_;
    base::BlockPool long_copies_;
};

}  // namespace quorate::group
