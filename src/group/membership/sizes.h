// The size of the deployment that this member goes with, while another is being agreed on, and
// outside (rule 1; docs/internals/protocol.md, Resizing). The one that holds now is
// context.options.spec.size.
//
// One loop owns it.
#pragma once

#include <optional>
#include <string_view>

#include "group/core/context.h"
#include "group/core/group_state.h"
#include "wire/frame.h"

namespace quorate::group {

/// Or in nothing at all: a group may change its size.
inline bool differ_in_size_alone(GroupSpec a, const GroupSpec& b) {
    a.size = b.size;
    return a == b;
}

// A refusal is a sentence. Members of every version know these two by their words.
inline constexpr std::string_view group_full = "group_full: ";
inline constexpr std::string_view other_specification = " has agreed on another specification: ";

class Sizes {
public:
    Sizes(Context& context, const GroupState& group) : context_(context), group_(group) {}

    // ---- inside ----
    /// A durable member, with the size that it knew when it ended.
    void came_back(std::uint32_t size) {
        context_.configured_size = context_.options.spec.size;
        context_.set_size(size);
    }
    void entered();
    /// This member has been given the state.
    void restored();
    /// What it was let in with stands before its own Join.
    void joined() { inside_.came_with = 0; }
    void agreed(std::uint32_t size);
    /// The leader's: once the seats are those of the greater size, and everybody in the roster has
    /// the entry that asks for it, nobody can found by the old size any more. To be proposed.
    std::optional<consensus::FinishResize> finish();
    /// On giving up: keeps the greatest size that may have taken effect.
    void take_along();

    // ---- outside, by what others answer ----
    /// Another that is outside went with a greater size, and this member has the former one of it:
    /// so that they don't wait for each other for ever, it takes the greater one as well. It also
    /// takes a greater size that is its own configured one.
    void consider_greater(const wire::HelloReply& reply);
    /// Returns to a size that this member had before, if a leader under a lease requires it:
    /// the size before a growth that was never agreed, or the configured size that the data
    /// directory of an abandoned incarnation has overridden.
    void consider_former(MemberId from, const wire::HelloReply& reply);
    /// The one that may hold instead; 0: none.
    std::uint32_t other() const { return former_.value_or(0); }

private:
    /// One that may not hold.
    void go_with_greater(std::uint32_t size);
    std::uint32_t largest_known() const;
    std::uint32_t largest_behind_own_join() const;

    Context& context_;
    const GroupState& group_;
    /// Of the incarnation that this member is in.
    struct Inside {
        Nanos finish_again_at = base::long_ago;  ///< leader: FinishResize was proposed
        std::uint32_t came_with = 0;             ///< until its own Join is applied; else 0
    } inside_;
    std::optional<std::uint32_t> former_;  ///< outside, with a greater one that may not hold
};

}  // namespace quorate::group
