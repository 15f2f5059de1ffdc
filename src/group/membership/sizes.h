// Tracks the group size that this member uses, both during a resize and between incarnations
// (docs/internals/protocol.md, Resizing). The current value is context.options.spec.size.
//
// A founding needs a majority of the size. So a member must not found with the old size once a
// larger size may have taken effect, or two incarnations could be active at once. Owned by a single
// GroupLoop.
#pragma once

#include <optional>
#include <string_view>

#include "group/core/context.h"
#include "group/core/group_state.h"
#include "wire/frame.h"

namespace quorate::group {

/// Returns whether the specs are equal apart from their size, which a group can change.
inline bool differ_in_size_alone(GroupSpec a, const GroupSpec& b) {
    a.size = b.size;
    return a == b;
}

// Members of every version recognize these two refusals by their text. Do not change them.
inline constexpr std::string_view group_full = "group_full: ";
inline constexpr std::string_view other_specification = " has agreed on another specification: ";

class Sizes {
public:
    Sizes(Context& context, const GroupState& group) : context_(context), group_(group) {}

    // ---- in an incarnation ----
    /// Adopts the size that a restarted durable member has read from its data directory.
    void came_back(std::uint32_t size) {
        context_.configured_size = context_.options.spec.size;
        context_.set_size(size);
    }
    void entered();
    /// Adopts the size from a snapshot that was just installed.
    void restored();
    /// Forgets the size that this member was admitted with: the log up to its Join now contains it.
    void joined() { inside_.came_with = 0; }
    void agreed(std::uint32_t size);
    /// Returns the FinishResize for the leader to propose, or nullopt if none is due. It is due
    /// once the configuration has the new number of seats and every roster member has acknowledged
    /// both that and the Resize. From then on no member can found with the old size.
    std::optional<consensus::FinishResize> finish();
    /// Keeps the largest size that may have taken effect. Called when the incarnation is abandoned.
    void keep_largest_size();

    // ---- outside an incarnation, based on HelloReplies ----
    /// Adopts the larger size of a peer that is also in no incarnation, so that the two do not wait
    /// for each other forever. Applies if the peer grew from this member's size, or if the larger
    /// size is this member's configured size.
    void consider_greater(const wire::HelloReply& reply);
    /// Reverts to a size that this member had before, if a leader under a lease requires it:
    /// the size before a growth that was never agreed, or the configured size that the data
    /// directory of an abandoned incarnation has overridden.
    void consider_former(MemberId from, const wire::HelloReply& reply);
    /// Returns the size from before an unconfirmed growth, or 0 if there is none.
    std::uint32_t other() const { return former_.value_or(0); }

private:
    /// Adopts a larger size that may never have taken effect, and remembers the former size.
    void adopt_greater(std::uint32_t size);
    std::uint32_t largest_known() const;
    std::uint32_t largest_behind_own_join() const;

    Context& context_;
    const GroupState& group_;
    /// State that is reset when this member abandons its incarnation.
    struct Inside {
        /// The earliest time for the leader to propose FinishResize again.
        Nanos finish_again_at = base::long_ago;
        /// The size that this member was admitted with; 0 once its Join is applied.
        std::uint32_t came_with = 0;
    } inside_;
    /// Outside an incarnation: the size from before an unconfirmed growth.
    std::optional<std::uint32_t> former_;
};

}  // namespace quorate::group
