// The life of one member, from join_group() to its stop (docs/internals/members.md, Lifecycle).
// Other classes query this object, and keep no copy of its state.
//
//   life.apply(LifeEvent::join);
//   if (life.is_joined()) …
#pragma once

#include <cstdint>

namespace quorate::group {

enum class Phase : std::uint8_t {
    created,      ///< Waits for the first loop iteration.
    seeking,      ///< Tries to found or join an incarnation.
    repairing,    ///< Waits until auto_repair may discard its data.
    catching_up,  ///< Is in an incarnation whose roster does not list it yet.
    joined,       ///< Is in the roster, and has posted Joined.
    evicted,      ///< Is in an incarnation whose roster has dropped it.
    leaving,      ///< Takes the steps of a stop (membership/leaving.h), and is still in the roster.
    detaching,    ///< Takes those steps, and is not in the roster.
    left,         ///< Has stopped after the component requested it.
    failed,       ///< Has stopped by itself, after a refusal or a disk fault.
};

/// The events that end a phase. The table in lifecycle.cpp lists the phases in which each occurs.
enum class LifeEvent : std::uint8_t {
    start,
    distrust_data,
    discard_data,
    enter,
    join,
    exit_roster,
    abandon,
    leave,
    stop,
};

class Lifecycle {
public:
    /// Moves to the next phase. Aborts if `event` cannot occur in the current phase.
    void apply(LifeEvent event);

    Phase phase() const { return phase_; }
    bool is_joined() const { return phase_ == Phase::joined || phase_ == Phase::leaving; }
    /// Returns whether the component has requested to leave. That stays true after the stop.
    bool is_leaving() const {
        return phase_ == Phase::leaving || phase_ == Phase::detaching || phase_ == Phase::left;
    }
    /// Returns whether a leaving member only stops, and keeps its roster entry and its seat.
    bool stays_member() const { return stays_member_; }
    void keep_membership() { stays_member_ = true; }
    bool has_stopped() const { return phase_ == Phase::left || phase_ == Phase::failed; }

    bool was_joined() const { return has_been(Phase::joined) || has_been(Phase::leaving); }
    bool was_in_incarnation() const { return has_been(Phase::catching_up); }
    /// Returns whether this member has ever been joined while the group had a quorum and a leader.
    bool was_led() const { return was_led_; }
    void mark_as_led() { was_led_ = true; }
    /// Returns whether this member must not take part in a founding: it has join_only, or a repair
    /// has discarded its data, which it must get back from an existing incarnation.
    bool only_joins() const { return only_joins_ || has_been(Phase::repairing); }
    void forbid_founding() { only_joins_ = true; }

    // ---- the group's view of the current id ----
    /// Returns whether the roster has listed this id together with this process's start.
    bool is_admitted() const { return is_admitted_; }
    /// Like is_admitted(), for any id of this process.
    bool was_admitted() const { return was_admitted_; }
    void admit() { is_admitted_ = was_admitted_ = true; }
    /// Returns whether the data directory is proven to be a copy. Another process may then use this
    /// id, so this member must send no Farewell.
    bool is_copy() const { return is_copy_; }
    void mark_as_copy() { is_copy_ = true; }
    void on_new_id() { is_admitted_ = is_copy_ = false; }

private:
    bool has_been(Phase phase) const { return (visited_ >> static_cast<int>(phase) & 1U) != 0; }

    Phase phase_ = Phase::created;
    std::uint32_t visited_ = 0;  ///< One bit for each phase that apply() has entered.
    bool was_led_ = false;
    bool stays_member_ = false;
    bool only_joins_ = false;
    bool is_admitted_ = false;
    bool was_admitted_ = false;
    bool is_copy_ = false;
};

}  // namespace quorate::group
