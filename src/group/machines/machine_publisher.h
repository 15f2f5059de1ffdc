// Publishes the group's user state machines to the component, and determines whether this member's
// copy of them is up to date (io::MachineView::synced).
#pragma once

#include <cstdint>
#include <span>

#include "group/core/services.h"
#include "group/log/syncs.h"
#include "group/membership/quorum_watch.h"
#include "io/machine_exchange.h"

namespace quorate::group {

class MachinePublisher : Services {
public:
    MachinePublisher(const Services& services, const QuorumWatch& watch)
        : Services(services), watch_(watch) {}

    /// Invalidates the last sync if this member may have missed commits since. If the component has
    /// replicas, starts a new sync when one is needed.
    void on_turn(Syncs& syncs, std::span<const io::LocalReplica> replicas);
    /// Publishes a view if it has changed. Call it before the iteration's outcomes reach the
    /// component, and before the state machine is destroyed. `applied` is the applied log index.
    /// This member must be in an incarnation.
    void publish(std::uint64_t applied, bool synced);
    /// Returns MachineView::synced of the last published view: nonzero if that view is up to date.
    std::uint64_t synced() const { return view_.synced; }
    /// Call it when this member's command with the number `request` is stored at log index `index`.
    /// Remembers the index of the first command that this process submitted, for restarted_at().
    void on_own_command(std::uint64_t request, std::uint64_t index);
    /// Returns the log index up to which this member's commands may predate its last restart, or 0
    /// if it has not restarted. Until a command of the current process is stored, the result is
    /// `applied`, the last applied log index, and older commands may still follow it in the log.
    std::uint64_t restarted_at(std::uint64_t applied) const;

private:
    bool is_connected() const { return context_.life.is_joined() && watch_.has_usable_quorum(); }

    const QuorumWatch& watch_;
    io::MachineView view_;  ///< the last view that was published
    MemberId submitter_;
    /// The log index of the first command that this run submitted under the member id `submitter_`.
    std::uint64_t first_command_at_ = 0;
    std::uint64_t synced_periods_ = 0;
    std::uint64_t outcomes_ = 0;  ///< EventOutbox::indexed_outcomes() at the last publish()
    Nanos stall_ended_at_ = base::long_ago;
    Nanos check_at_ = base::long_ago;  ///< the time of the next check without a change
    bool has_replicas_ = false;
    bool wakes_replicas_ = false;  ///< true if that check must publish a view in any case
};

}  // namespace quorate::group
