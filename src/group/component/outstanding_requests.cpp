#include "group/component/outstanding_requests.h"

#include <algorithm>
#include <bit>
#include <memory>
#include <utility>

#include "base/check.h"

namespace quorate::group {

namespace {

constexpr std::size_t short_copy_bytes = 320;
constexpr std::size_t entry_bytes = (sizeof(OutstandingRequests::Entry) + 63) / 64 * 64;

/// Returns the number of requests to reserve memory for: `capacity`, capped at the default mailbox
/// size, plus one for the leave request, which is accepted even when `capacity` is reached.
std::size_t reserved_for(std::size_t capacity) {
    return std::min(capacity, MemberOptions{}.mailbox_commands) + 1;
}

}  // namespace

OutstandingRequests::OutstandingRequests(std::size_t capacity)
    : buckets_(std::bit_ceil(capacity)),
      entries_(entry_bytes, 2 * reserved_for(capacity)),
      short_copies_(short_copy_bytes, reserved_for(capacity)),
      long_copies_(max_copied_bytes, reserved_for(capacity)) {}

std::size_t OutstandingRequests::bytes_per_request() {
    return 2 * entry_bytes + short_copy_bytes + max_copied_bytes;
}

OutstandingRequests::~OutstandingRequests() {
    for (Entry*& first : buckets_) {
        while (first != nullptr) erase(*first);
    }
}

base::BlockPool& OutstandingRequests::pool_for(std::size_t bytes) {
    return bytes <= short_copy_bytes ? short_copies_ : long_copies_;
}

OutstandingRequests::Entry& OutstandingRequests::add(RequestId request, std::string_view topic,
                                                     std::string_view data) {
    const std::size_t bytes = topic.size() + data.size();
    QUORATE_CHECK(bytes <= max_copied_bytes, "a copied topic and message must fit into one block");
    char* const block = bytes > 0 ? static_cast<char*>(pool_for(bytes).take()) : nullptr;
    Entry& entry = *new (entries_.take()) Entry;
    entry.request = request;
    entry.block_ = block;
    if (block != nullptr) {
        entry.data = {block, data.copy(block, data.size())};
        entry.topic = {block + data.size(), topic.copy(block + data.size(), topic.size())};
    }
    entry.next_ = std::exchange(bucket_of(request), &entry);
    ++size_;
    return entry;
}

OutstandingRequests::Entry* OutstandingRequests::find(RequestId request) {
    Entry* entry = bucket_of(request);
    while (entry != nullptr && entry->request != request) entry = entry->next_;
    return entry;
}

void OutstandingRequests::erase(Entry& entry) {
    Entry** link = &bucket_of(entry.request);
    while (*link != &entry) link = &(*link)->next_;
    *link = entry.next_;
    --size_;
    if (entry.answered) --answered_;
    release_copies(entry);
    std::destroy_at(&entry);
    entries_.give_back(&entry);
}

void OutstandingRequests::keep_for_result(Entry& entry, PollId poll) {
    entry.answered = true;
    entry.poll = poll;
    ++answered_;
    release_copies(entry);
}

void OutstandingRequests::release_copies(Entry& entry) {
    if (entry.block_ == nullptr) return;
    pool_for(entry.topic.size() + entry.data.size())
        .give_back(std::exchange(entry.block_, nullptr));
    entry.topic = entry.data = {};
}

std::vector<OutstandingRequests::Entry*> OutstandingRequests::all() {
    std::vector<Entry*> entries;
    for (Entry* entry : buckets_) {
        for (; entry != nullptr; entry = entry->next_) entries.push_back(entry);
    }
    std::sort(entries.begin(), entries.end(),
              [](const Entry* one, const Entry* other) { return one->request < other->request; });
    return entries;
}

}  // namespace quorate::group
