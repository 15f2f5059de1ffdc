// Detects a hung component (MemberOptions::component_timeout). Owned by Leadership.
//
// A stated timeout is a deadline for dispatch(). Without one, the library cannot know how often the
// component needs to run, so silence is only judged against the other members: a silent leader
// yields to a member whose component is attentive (raft::Attention).
#pragma once

#include <chrono>

#include "group/core/context.h"
#include "raft/types.h"

namespace quorate::group {

/// How long a leader's component may be silent, or may keep the lease waiting for its data.
inline constexpr Nanos hung_after = std::chrono::seconds(10);

class ComponentWatch {
public:
    ComponentWatch(const Context& context, io::Mailbox& mailbox)
        : context_(context), mailbox_(mailbox) {}

    /// Samples the component's signs of life. Call it in every loop iteration.
    void on_turn();
    /// Returns when the stated component_timeout expires if the component does not dispatch, or
    /// never if no timeout above 0 is stated.
    Nanos timeout_at() const;
    /// Returns whether the component has made no call for `hung_after`. Always false if
    /// component_timeout is stated.
    bool is_silent() const;
    raft::Attention attention() const;

private:
    const Context& context_;
    io::Mailbox& mailbox_;
    Nanos sampled_at_ = base::long_ago;
    Nanos silent_for_{};  ///< The time since the last sign of life.
    /// The time from the end of the last silence of `hung_after`, or from the start, to the
    /// last sign of life.
    Nanos alive_for_{};
    /// True from such a silence until `alive_for_` has reached `hung_after` again.
    bool has_lapsed_ = false;
};

}  // namespace quorate::group
