#include "consensus/seen_requests.h"

#include <algorithm>

namespace quorate::consensus {

namespace {

/// Returns the first range that begins above `serial`.
auto range_after(auto& session, std::uint64_t serial) {
    return std::ranges::upper_bound(session.applied, serial, {}, &SeenRequests::Range::serial);
}

/// Adds `range`, which begins above all recorded serial numbers. The `refused` bit keeps a rejected
/// request from being merged.
void append_range(SeenRequests::OfMember& session, const SeenRequests::Range& range) {
    if (!session.applied.empty()) {
        SeenRequests::Range& last = session.applied.back();
        if (last.serial + last.count == range.serial && last.index + last.count == range.index) {
            last.count += range.count;
            return;
        }
    }
    session.applied.push_back(range);
}

}  // namespace

void SeenRequests::settle(OfMember& session, std::uint64_t below, std::uint64_t serial) {
    session.base = std::max({session.base, below, serial < window ? 0 : serial - window + 1});
    while (!session.applied.empty() && session.applied.front().serial < session.base) {
        Range& first = session.applied.front();
        const std::uint64_t gone = std::min(session.base - first.serial, first.count);
        first = {session.base, first.index + gone, first.count - gone};
        if (first.count == 0) session.applied.pop_front();
    }
}

bool SeenRequests::apply_range(MemberId member, const Range& range, std::uint64_t settled_below) {
    const auto found = members_.find(member);
    if (found == members_.end()) return false;
    OfMember& session = found->second;
    if (range.serial < session.base || range.serial - session.base < session.span()) return false;
    append_range(session, range);
    session.last_index = range.index + range.count - 1;
    settle(session, settled_below, range.serial + range.count - 1);
    return true;
}

std::optional<std::uint64_t> SeenRequests::apply(MemberId member, const Request& request,
                                                 std::uint64_t index) {
    const auto [serial, settled_below, again] = request;
    const auto [at, fresh] = members_.try_emplace(member);
    OfMember& session = at->second;
    if (fresh) session.base = std::min(settled_below, serial);
    if (serial < session.base) return 0;
    settle(session, std::min(settled_below, serial), serial);
    if (serial - session.base >= session.span()) {
        append_range(session, {serial, index});
    } else {
        if (const auto original = find(member, serial)) return original;
        if (!again) return 0;
        session.applied.insert(range_after(session, serial), {serial, index});
    }
    session.last_index = index;
    return std::nullopt;
}

std::optional<std::uint64_t> SeenRequests::find(MemberId member, std::uint64_t serial) const {
    const auto found = members_.find(member);
    if (found == members_.end()) return std::nullopt;
    const OfMember& session = found->second;
    if (serial < session.base) return 0;
    const auto after = range_after(session, serial);
    if (after == session.applied.begin()) return std::nullopt;
    const Range& range = *std::prev(after);
    if (serial - range.serial >= range.count) return std::nullopt;
    return range.index + (serial - range.serial);
}

void SeenRequests::was_refused(MemberId member, std::uint64_t serial) {
    OfMember& session = members_.at(member);
    if (serial < session.base) return;
    auto range = std::prev(range_after(session, serial));
    const Range before{range->serial, range->index, serial - range->serial};
    const Range after{serial + 1, before.index + before.count + 1, range->count - before.count - 1};
    *range = {serial, (before.index + before.count) | refused};
    if (after.count > 0) range = std::prev(session.applied.insert(std::next(range), after));
    if (before.count > 0) session.applied.insert(range, before);
}

void SeenRequests::bound(std::size_t most, const std::function<bool(MemberId)>& is_in) {
    const auto worth = [&](const auto& entry) {
        return std::pair(is_in(entry.first), entry.second.last_index);
    };
    while (members_.size() > most) members_.erase(std::ranges::min_element(members_, {}, worth));
}

bool SeenRequests::add(MemberId member, OfMember session) {
    return member && session.span() <= window &&
           members_.emplace(member, std::move(session)).second;
}

}  // namespace quorate::consensus
