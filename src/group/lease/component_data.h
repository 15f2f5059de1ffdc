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

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "group/core/context.h"
#include "group/core/group_state.h"
#include "io/mirror_channel.h"

namespace quorate::group {

class ComponentData {
public:
    ComponentData(const Context& context, const GroupState& group, io::Mailbox& mailbox)
        : context_(context), group_(group), mailbox_(mailbox) {}

    /// Returns whether this member has applied all entries of former leaders in a term for which
    /// take_over() has not been called.
    bool needs_takeover() const;
    /// Records the data that the component must reach before its first lease of this term. The
    /// registry and the state machines must have been published.
    void take_over();
    /// Reevaluates the data. `synced` is io::MachineView::synced, which changes whenever this
    /// member may have missed commands.
    void update(std::uint64_t synced, const io::MirrorsState& mirrors);

    bool is_ready() const { return is_ready_; }
    bool is_current() const { return is_current_ && taken_over_ == term(); }
    /// Returns whether another member should lead because of this member's data. A leader whose
    /// data is merely behind keeps its role for `hung_after`, so that creating a replica or
    /// a mirror moves no leadership. After a fault it waits for election_min, in which it learns
    /// whether the others have the same fault.
    bool declines() const;
    /// Returns why the data keeps this member from the lease, for GroupStatus::waiting_for. Returns
    /// an empty string if it does not, or only briefly.
    std::string obstacle() const;

private:
    using Term = std::pair<IncarnationId, raft::Term>;
    Term term() const { return {group_.incarnation(), group_.term()}; }
    bool lacks_takeover(const io::LocalReplica& replica) const;
    /// Records data that is not current. `problem` is empty unless it has a fault.
    void note(bool is_ready, const char* kind, const std::string& name, const std::string& problem);

    const Context& context_;
    const GroupState& group_;
    io::Mailbox& mailbox_;

    // What take_over() has recorded. It is cleared once the component has reached it, so later
    // writes never interrupt the lease. Otherwise it also outlasts the term, so that a component
    // that does not dispatch is not given leadership again.
    Term taken_over_;
    std::uint64_t registry_needed_ = 0;  ///< A value of io::LeaseSignals::registry_published.
    /// For each machine, the offset at which the commands of former leaders end.
    std::vector<std::pair<std::string, std::uint64_t>> commands_needed_;

    bool is_ready_ = true;
    bool is_current_ = true;
    bool has_fault_ = false;
    /// Since when the lease has been waiting for the data, or never.
    Nanos awaited_since_ = base::never;
    /// The data that is not current, preferably a faulty one.
    struct Awaited {
        const char* kind = "";
        std::string name;
        std::string problem;
    } awaited_;
};

}  // namespace quorate::group
