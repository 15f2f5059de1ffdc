// The publisher's side of topic filtering (docs/internals/members.md, Topic filters). Caches each
// peer's *topic filter*, the hashes of its subscribed prefixes, for the time of a lease.
//
// A peer without a valid filter gets every message, so forgetting a filter is always safe. Used
// only by the loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

#include "base/recycling.h"
#include "group/core/services.h"

namespace quorate::group {

/// How long a publisher may use a filter, counted from its query. Both sides rely on this value, so
/// it is part of the protocol.
inline constexpr Nanos topic_filter_lease = std::chrono::seconds(2);

/// Returns the hash that stands for `prefix` in a wire::TopicFilter.
std::uint32_t hash_of_prefix(std::string_view prefix);

class TopicFilters : Services {
public:
    /// Sends the query with the given number to the given member. Returns false if that fails.
    using Query = std::function<bool(MemberId, std::uint32_t)>;
    using Frames = base::RecyclingVector<wire::AppMessages>;

    TopicFilters(const Services& services, Query query)
        : Services(services), query_(std::move(query)) {}

    /// Returns whether `message` is a published one that a filter may exclude.
    static bool is_filterable(const wire::AppMessage& message);
    /// Call before sending filterable `messages` to `to`. Queries that peer once the traffic
    /// justifies it. Returns false if the peer gets all of `messages` at once. Otherwise the caller
    /// must use hold() and select().
    bool prepare(MemberId to, const wire::AppMessageList& messages);
    /// Returns a copy of `frame` without the messages that the valid filter of `to` excludes.
    wire::AppMessages select(MemberId to, const wire::AppMessages& frame) const;

    // ---- frames that wait for the response to a query ----
    /// Returns whether frames to `to` must be passed to hold() instead of being sent.
    bool is_holding(MemberId to) const { return held_.contains(to); }
    /// Queues `frame` behind the earlier ones. Returns false instead if too many are queued.
    bool hold(MemberId to, const wire::AppMessages& frame);
    /// Ends the wait for `to`, and returns its queued frames in order.
    Frames release(MemberId to);
    /// Returns a member whose wait ends by `time`, or an empty id if there is none.
    MemberId find_due(Nanos time) const;

    /// Handles a grant or a revocation. Returns true if that ends the wait for `from`.
    bool update(MemberId from, const wire::TopicFilter& frame);
    /// Forgets the filters of members that are not in the roster.
    void forget_departed();
    void forget(MemberId id);
    void clear();

private:
    struct Filter {
        /// Sorted. After `valid_until` they only predict whether a wait would save traffic.
        base::RecyclingVector<std::uint32_t> hashes;
        Nanos valid_until = base::long_ago;  ///< Moment::elapsed
        Nanos asked_at = base::long_ago;     ///< Moment::elapsed
        Nanos awaited_until = base::long_ago;
        std::uint32_t query = 0;            ///< the query that awaits its response, or 0
        std::uint64_t published_bytes = 0;  ///< since `asked_at`
    };
    struct Held {
        Frames frames;
        std::size_t bytes = 0;
        Nanos until{};
    };

    static bool matches(const Filter& filter, const wire::AppMessage& message);
    void ask(MemberId to, Filter& filter);

    const Query query_;
    base::RecyclingMap<MemberId, Filter> filters_;
    base::RecyclingMap<MemberId, Held> held_;
};

}  // namespace quorate::group
