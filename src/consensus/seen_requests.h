// Deduplicates the members' ordered messages and registry transactions, like the client sessions in
// section 6.3 of the Raft thesis. A request is applied only once, even if the network duplicates it
// or a member retries it after an unknown outcome.
//
// A member gives its requests increasing serial numbers. Each request also carries settled_below:
// the member no longer waits for any request with a lower number, so only the requests from that
// number on (the member's window) are remembered. The window survives an eviction, because an
// evicted member rejoins with the same id. This class is deterministic and part of the replicated
// state.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "base/recycling.h"
#include "quorate/id.h"

namespace quorate::consensus {

class SeenRequests {
public:
    /// The maximum range of serial numbers that one member may have outstanding.
    static constexpr std::uint64_t window = 65536;
    /// A serial number holds its member's run from this bit on, so it is unique across restarts.
    static constexpr int run_shift = 40;
    /// A flag in Range::index that marks a rejected request. No log index has this bit set.
    static constexpr std::uint64_t refused = std::uint64_t{1} << 63;

    struct Request {
        std::uint64_t serial = 0;
        std::uint64_t settled_below = 0;
        bool again = false;
    };
    /// Requests with consecutive serial numbers that were applied at consecutive log indexes.
    struct Range {
        /// The serial number of the first request.
        std::uint64_t serial = 0;
        /// The log index of the first request. A request that was rejected and changed nothing gets
        /// a Range of its own, with the `refused` bit set in this field.
        std::uint64_t index = 0;
        std::uint64_t count = 1;
    };
    struct OfMember {
        /// Returns the length of the interval [base, highest applied serial number], or 0 if
        /// `applied` is empty.
        std::uint64_t span() const {
            return applied.empty() ? 0 : applied.back().serial - base + applied.back().count;
        }

        std::uint64_t base = 0;               ///< Requests with lower serial numbers are ignored.
        base::RecyclingDeque<Range> applied;  ///< sorted, disjoint, and not below `base`
        std::uint64_t last_index = 0;
    };

    /// Deduplicates `request` of `member`, which is at log index `index`. Returns nullopt if the
    /// request is new: it is then recorded, and the caller must apply it. Otherwise the caller must
    /// skip the request, and the result is:
    /// - the original's log index for a duplicate, with the `refused` bit set if it was rejected;
    /// - 0 if the serial number is too old to check (below OfMember::base);
    /// - 0 if a request with a higher serial number has overtaken it. The sender then reports an
    ///   unknown outcome. A retry (`request.again`) is exempt: it may be applied out of order.
    std::optional<std::uint64_t> apply(MemberId member, const Request& request,
                                       std::uint64_t index);
    /// Records all requests of `range` as apply() would, and returns true. Returns false and
    /// changes nothing if:
    /// - `member` is unknown,
    /// - `range` starts below the member's OfMember::base, or
    /// - `range` does not start above the member's highest recorded serial number.
    ///
    /// `settled_below` must not exceed the last serial number in `range`.
    bool apply_range(MemberId member, const Range& range, std::uint64_t settled_below);
    /// Returns the log index of the request as apply() would for a duplicate, 0 if `serial` is too
    /// old to check, or nullopt if the request has not been applied.
    std::optional<std::uint64_t> find(MemberId member, std::uint64_t serial) const;
    /// Marks a recorded request as rejected, so that a duplicate is reported as rejected too.
    void was_refused(MemberId member, std::uint64_t serial);
    /// Discards members' windows until at most `most` remain. Members that are not in the group
    /// (`is_in` returns false) lose theirs first, then the other members. In both cases the least
    /// recently active member goes first.
    void bound(std::size_t most, const std::function<bool(MemberId)>& is_in);

    const std::map<MemberId, OfMember>& all() const { return members_; }
    /// Restores a member's window from a snapshot. Returns false if the id is empty or already
    /// present, or if the window is too large.
    bool add(MemberId member, OfMember session);

private:
    /// Forgets the requests whose serial numbers are less than `below`, or are `window` or more
    /// behind `serial`.
    static void settle(OfMember& session, std::uint64_t below, std::uint64_t serial);

    std::map<MemberId, OfMember> members_;
};

}  // namespace quorate::consensus
