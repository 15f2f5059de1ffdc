// Tracks whether the component runs and keeps up with its data (docs/internals/leases.md, Silent
// components). Owned by Leadership.
//
// A stated MemberOptions::component_timeout is a deadline for dispatch(). Without one, a busy
// component looks exactly like a hung one. Silence is then only reported, and only ranks the
// members that could take a lease which no component has seen (raft::Attention).
#pragma once

#include "group/lease/component_data.h"
#include "raft/types.h"

namespace quorate::group {

class ComponentWatch : Services {
public:
    ComponentWatch(const Services& services, ComponentData& data)
        : Services(services), data_(data) {}

    /// Samples the component's progress.
    void on_turn();
    Nanos next_sample_at() const;
    /// Returns when the stated component_timeout expires if the component does not dispatch, or
    /// never if no timeout above 0 is stated.
    Nanos timeout_at() const;
    /// Returns whether the component has made no call for `lapse_after`. Always false if
    /// component_timeout is stated.
    bool is_silent() const { return unexpected_silence() >= lapse_after; }
    /// Returns whether the component has been silent or behind for `lapse_after`, and has not yet
    /// made progress for as long again.
    bool has_lapsed() const { return has_lapsed_; }
    raft::Attention attention() const;

private:
    Nanos unexpected_silence() const;
    /// Returns the time since the component's last progress.
    Nanos stalled_for() const;
    /// Returns whether the component has made progress for `lapse_after` without a lapse.
    bool is_steady() const { return since_lapse_ - stalled_for() >= lapse_after; }

    ComponentData& data_;
    Nanos sampled_at_ = base::long_ago;
    Nanos silent_for_{};   ///< The time since the component's last call.
    Nanos behind_for_{};   ///< The time since ComponentData::take_progress() was last true.
    Nanos since_lapse_{};  ///< The time since the end of the last lapse, or since the start.
    bool has_lapsed_ = false;
};

}  // namespace quorate::group
