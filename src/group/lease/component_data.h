// Tracks whether the data that the component reads allows it to lead: its replicas and mirrors with
// `required_for_lease`, and the registry if it has read that. Owned by Leadership.
//
// The data passes two levels:
// - *Ready*: each replica and mirror has caught up at least once since its creation or last fault.
//   A member needs this to be offered leadership.
// - *Current*: the data includes everything that former leaders wrote. A leader needs this for the
//   lease.
//
// An election cannot require current data: after a loss of quorum, no member's data is known to be
// current until there is a leader to sync with.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "group/core/services.h"
#include "io/mirror_channel.h"

namespace quorate::group {

/// How long a component may be silent or behind before the lease stops waiting for it, provided
/// that it has not seen the lease and that another component can take it.
inline constexpr Nanos lapse_after = std::chrono::seconds(10);

class ComponentData : Services {
public:
    explicit ComponentData(const Services& services) : Services(services) {}

    /// Returns whether this member has applied all entries of former leaders in a term for which
    /// take_over() has not been called.
    bool needs_takeover() const;
    /// Offers the lease of this term, and records the data that the component must reach first. The
    /// registry and the state machines must have been published.
    void take_over();
    /// Reevaluates the data. `synced` is io::MachineView::synced, which changes whenever this
    /// member may have missed commands.
    void update(std::uint64_t synced, const io::MirrorsState& mirrors);

    /// Returns whether the component has reached all data that was published when this function
    /// last returned true.
    bool take_progress();
    /// Makes a waiting component dispatch, even if it watches none of the data that has changed.
    void probe();

    bool has_taken_over() const { return group_.leads() && taken_over_ == term(); }
    bool is_ready() const { return is_ready_; }
    bool is_current() const { return is_current_ && has_taken_over(); }
    /// Returns whether only new replicas and mirrors are not current. A running lease continues
    /// meanwhile, because ReplicationFeed::blocks_lease() hides it from the component.
    bool awaits_only_new_data() const { return awaits_only_new_data_ && has_taken_over(); }
    /// Returns whether this leader has waited `lapse_after` for its data.
    bool is_overdue() const { return awaited_since_ <= context_.now() - lapse_after; }
    /// Returns whether this member's data is unfit for leadership. After a fault, a leader waits
    /// for election_min, in which it learns whether the others have the same fault.
    bool declines() const;
    /// Returns why the data keeps this member from the lease, for GroupStatus::waiting_for. Returns
    /// an empty string if it does not, or only briefly.
    std::string obstacle() const;

private:
    using Term = std::pair<IncarnationId, raft::Term>;
    Term term() const { return {group_.incarnation(), group_.term()}; }
    /// A point in the data that the component reads.
    struct Position {
        std::uint64_t registry = 0;  ///< A value of io::LeaseSignals::registry_published.
        /// For each replica, an offset in its machine's commands. The pointer only identifies it.
        std::vector<std::pair<const io::ReplicaSignals*, std::uint64_t>> commands;
    };
    void set_to_latest(Position& position);
    /// Returns the offset at which the commands of the replica's machine end, or 0 if there is
    /// none.
    std::uint64_t commands_end(const io::LocalReplica& replica) const;
    bool is_behind(const io::LocalReplica& replica, const Position& position) const;
    /// Records data that is not current. `problem` is empty unless it has a fault.
    void note(bool is_ready, const char* kind, const std::string& name, const std::string& problem);

    Term taken_over_;
    /// The end of the former leaders' writes. It is cleared once the component has reached it, so
    /// that nothing interrupts the lease later.
    Position needed_;
    Position sampled_;         ///< What take_progress() waits for.
    bool is_probing_ = false;  ///< True from probe() until the component has reached `sampled_`.

    bool is_ready_ = true;
    bool is_current_ = true;
    bool awaits_only_new_data_ = true;
    bool has_fault_ = false;
    /// Since when this leader's lease has been waiting for the data, or never.
    Nanos awaited_since_ = base::never;
    /// The data that is not current, preferably a faulty one.
    struct Awaited {
        const char* kind = "";
        std::string name;
        std::string problem;
    } awaited_;
};

}  // namespace quorate::group
