// StatusPublisher publishes the state that the component can query at any time: GroupStatus
// (quorate/events.h), the commit index and the registry's tree. write() fills in
// the status, which is published whenever it changes.
#pragma once

#include "group/core/services.h"
#include "group/lease/leadership.h"
#include "group/log/raft_driver.h"
#include "group/membership/quorum_watch.h"
#include "group/status/seat_watch.h"

namespace quorate::group {

/// Returns this member's current state in the group, such as leader, follower or standby.
State state_of(const Context& context, const GroupState& group);

class StatusPublisher : Services {
public:
    StatusPublisher(const Services& services, const QuorumWatch& watch, SeatWatch& seats,
                    const Leadership& leadership, const DiskWatch& disk,
                    std::function<void(GroupStatus&)> complete)
        : Services(services),
          watch_(watch),
          seats_(seats),
          leadership_(leadership),
          disk_(disk),
          complete_(std::move(complete)) {}

    GroupStatus status() const;
    /// Overwrites `status` in place, so that its vectors and strings reuse their memory.
    void write(GroupStatus& status) const;
    /// Returns the registry's tree as the component sees it after the next publish().
    const registry::Tree& current_registry() const;
    void publish();
    /// Records that a loop iteration began `late` after its deadline.
    void note_lateness(Nanos late) {
        lateness_ = {.last = late, .greatest = std::max(late, lateness_.greatest)};
    }
    /// Publishes only the registry.
    void show_registry() { show_registry(current_registry()); }
    /// Advances the io::RegistryState. Call it in an incarnation, after publish(). `has_session` is
    /// true if the component sees a session, and `applied` is the applied log index.
    void release_views(bool has_session, raft::Index applied);
    bool has_released_views() const { return registry_state_ == io::RegistryState::caught_up; }
    /// Returns to RegistryState::withheld. Call it before this member leaves its incarnation.
    void withhold_views();

private:
    void show();
    void show_registry(const registry::Tree& tree);
    void show_registry_state(io::RegistryState state);

    const QuorumWatch& watch_;
    SeatWatch& seats_;
    const Leadership& leadership_;
    const DiskWatch& disk_;
    std::function<void(GroupStatus&)> complete_;  ///< Writes the fields that other parts own.
    Lateness lateness_;
    GroupStatus shown_;  ///< The most recently computed status.
    /// The status before shown_, kept for comparison and to reuse its memory.
    GroupStatus former_;
    bool has_shown_ = false;
    std::uint64_t commit_ = 0;
    const registry::Tree empty_tree_;
    registry::Tree registry_;
    io::RegistryState registry_state_ = io::RegistryState::withheld;
    /// Since when this member has had stored data but no way to catch up; base::never otherwise.
    Nanos stranded_since_ = base::never;
};

}  // namespace quorate::group
