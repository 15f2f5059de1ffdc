// Tracks the group size that this member uses, both during a resize and between incarnations
// (docs/internals/members.md, Resizing). The current value is context.options.spec.size.
//
// Once a larger size may have taken effect, a member must not found an incarnation with the old
// size. A founding needs a majority of the size, and a majority of the old size need not overlap a
// majority of the larger size. Two incarnations could thus be active at once.
#pragma once

#include <optional>
#include <string_view>
#include <utility>

#include "group/core/context.h"
#include "group/core/group_state.h"
#include "wire/frame.h"

namespace quorate::group {

/// Returns whether the specs are equal apart from their size, which a group can change.
inline bool differ_in_size_alone(GroupSpec a, const GroupSpec& b) {
    a.size = b.size;
    return a == b;
}

class ResizeTracker {
public:
    ResizeTracker(Context& context, const GroupState& group) : context_(context), group_(group) {}

    // ---- in an incarnation ----
    /// Adopts the size that a restarted durable member has read from its data directory.
    void came_back(std::uint32_t size) {
        configured_ = std::exchange(context_.options.spec.size, size);
    }
    /// Returns the size from the options that came_back() has replaced, or 0 before that call.
    std::uint32_t configured() const { return configured_; }
    void entered();
    /// Adopts the size from a snapshot that was just installed.
    void restored();
    /// Discards the saved size that this member was admitted with. Called once the roster lists
    /// this member, because the state machine's size is then at least as recent.
    void joined() { inside_.came_with = 0; }
    void agreed(std::uint32_t size);
    /// Returns the FinishResize that the leader must propose to finish growing the group, at most
    /// once per election_max. Returns nullopt until every roster member has acknowledged both the
    /// Resize entry and the new Raft configuration. Before that, a member could still found an
    /// incarnation with the old size.
    ///
    /// Set `may_seat_all` if the number of seats follows the group's size instead of max_voters.
    std::optional<consensus::FinishResize> finish(bool may_seat_all = false);
    /// Sets this member's size to the largest size that may have taken effect. Called when the
    /// member abandons its incarnation.
    void keep_largest_size();

    // ---- outside an incarnation, based on HelloReplies ----
    /// Adopts the peer's size if it is larger and neither member is in an incarnation, because
    /// members with different sizes cannot found a group together. The peer must have grown from
    /// this member's current size, or have the size in configured(). Does nothing if
    /// other() is already nonzero.
    void consider_greater(const wire::HelloReply& reply);
    /// Switches to the size that the sender's group requires of newcomers, so that this member can
    /// join it. The sender must be a leader that holds a lease, and the size must be one that this
    /// member had earlier:
    /// - other(), the size before a growth that may never have taken effect, or
    /// - configured(), which recovery replaced with the size in the data directory.
    void consider_former(MemberId from, const wire::HelloReply& reply);
    /// Returns this member's previous size if it has adopted a larger size that the group may never
    /// have agreed on. Returns 0 otherwise, and always in an incarnation.
    std::uint32_t other() const { return former_.value_or(0); }

private:
    /// Adopts a larger size that may never have taken effect, and remembers the former size.
    void adopt_greater(std::uint32_t size);
    std::uint32_t largest_known(bool is_newcomer) const;
    std::uint32_t seats_before_growth(bool may_seat_all) const;

    Context& context_;
    const GroupState& group_;
    /// State that is reset when this member abandons its incarnation.
    struct Inside {
        /// The earliest time for the leader to propose FinishResize again.
        Nanos finish_again_at = base::long_ago;
        /// The size that this member was admitted with; 0 once the roster lists this member.
        std::uint32_t came_with = 0;
    } inside_;
    /// This member's size before adopt_greater() raised it. Cleared when the member enters an
    /// incarnation, or adopts the size that a leader requires.
    std::optional<std::uint32_t> former_;
    std::uint32_t configured_ = 0;
};

}  // namespace quorate::group
