// This member's current view of the group. In an incarnation, the view consists of the Raft replica
// and the state machine. In a leaderless group, it is the list of discovered members. Otherwise it
// is empty.
//
// The loop owns GroupState and calls enter() and leave(). LeaderlessGroup maintains `members_met`.
// The loop's other parts use it to look up the group's state.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/time.h"
#include "consensus/commands.h"
#include "consensus/state_machine.h"
#include "raft/raft.h"
#include "raft/types.h"
#include "wire/frame.h"

namespace quorate::group {

using consensus::MemberRecord;
using raft::Raft;

/// The registry and user state machines that a member carries over to the next incarnation
/// (membership/carried_state.h).
struct CarriedState {
    /// The log index of the snapshot that brings the registry into the next incarnation. Index 0
    /// cannot be used: it denotes the initial snapshot that each founder builds locally, which has
    /// an empty registry.
    static constexpr raft::Index index = 1;
    registry::Registry registry;
    wire::LogEnd as_of;
    consensus::UserMachines machines = {};
    std::uint16_t level = 0;  ///< The protocol level that `machines` need.
    std::string donor = {};   ///< The name of the member that it was fetched from, if any.
};

struct GroupState {
    // Both pointers are set while this member is in an incarnation, and null otherwise.
    std::unique_ptr<Raft> raft;
    std::unique_ptr<consensus::StateMachine> machine;
    /// The members of a leaderless group: this member first, then the others in order of discovery.
    std::vector<MemberRecord> members_met;
    /// The registry that this member saved when it abandoned its incarnation, or nullopt if it
    /// saved none. It is discarded once the next incarnation commits an entry.
    std::optional<CarriedState> inheritance;
    /// The version that this member is fetching from a donor. It counts as an heir of that version.
    std::optional<wire::LogEnd> awaited_inheritance;
    /// True if this member has left an incarnation and expects the next one to inherit the
    /// registry. In the meantime, the application keeps seeing the last registry tree. An empty
    /// tree would make its watches report deletions that never happened.
    bool shows_last_registry = false;

    void enter(std::unique_ptr<Raft> its_raft,
               std::unique_ptr<consensus::StateMachine> its_machine) {
        raft = std::move(its_raft);
        machine = std::move(its_machine);
    }
    void leave() {
        raft.reset();
        machine.reset();
        shows_last_registry = false;
    }

    const std::vector<MemberRecord>& roster() const {
        return machine ? machine->roster() : members_met;
    }
    const MemberRecord* find(MemberId id) const {
        if (machine) return machine->find_member(id);
        const auto found = std::ranges::find(members_met, id, &MemberRecord::id);
        return found == members_met.end() ? nullptr : &*found;
    }
    bool has(MemberId id) const { return find(id) != nullptr; }
    /// Returns whether the roster lists `id` with this run (start number) or a later run.
    bool has(MemberId id, std::uint64_t run) const {
        const MemberRecord* member = find(id);
        return member != nullptr && member->run >= run;
    }
    /// Returns whether `id` is in the roster or in the Raft configuration, as a voter or learner.
    bool counts(MemberId id) const {
        return has(id) || (raft && raft->configuration().contains(id));
    }

    /// Returns the session that owns the ephemeral nodes of `id`. Returns 0 if `id` is not in the
    /// roster, or if this member is in no incarnation.
    std::uint64_t session_of(MemberId id) const {
        if (!machine) return 0;
        const auto session = machine->sessions().find(id);
        return session == machine->sessions().end() ? 0 : session->second;
    }

    IncarnationId incarnation() const {
        return machine ? machine->founding().incarnation : IncarnationId{};
    }
    std::uint64_t epoch() const { return machine ? machine->epoch() : 0; }
    /// Returns the epoch that applies once the whole log is applied. This member must be in an
    /// incarnation.
    std::uint64_t latest_epoch() const;
    /// Returns the protocol level that a peer must support in order to use this member's state.
    std::uint16_t level() const {
        if (machine) return machine->level();
        return inheritance ? inheritance->level : std::uint16_t{0};
    }
    raft::Term term() const { return raft ? raft->term() : 0; }
    MemberId leader() const { return raft ? raft->leader() : MemberId{}; }
    /// Returns whether this member is the Raft leader.
    bool leads() const { return raft && raft->role() == raft::Role::leader; }

    // ---- the entries that are not yet applied, in log order; these require an incarnation ----
    /// Calls `visit` for each entry of `kind` whose index is from `first` to `last`.
    void scan_unapplied(raft::EntryKind kind,
                        const std::function<void(raft::Index, const consensus::Command&)>& visit,
                        raft::Index first = 0, raft::Index last = ~raft::Index{0}) const;
    /// Calls `visit` for each command. Skips application entries.
    void for_each_unapplied(const std::function<void(const consensus::Command&)>& visit) const {
        scan_unapplied(raft::EntryKind::command,
                       [&](raft::Index, const auto& each) { visit(each); });
    }
    /// Returns the number of OpenPoll entries, including proposals.
    std::size_t count_unapplied_polls() const;
};

/// Makes one attempt to get a command into the log. The command may be rejected or lost without
/// notice, so the caller repeats it until it takes effect.
using Propose = std::function<void(const consensus::Command&)>;

/// The callback by which Founding and Joining make the loop enter an incarnation. `snapshot` and
/// `machine` are the same initial state, as a Raft snapshot and as a state machine. The new replica
/// grants no vote and no lease before `withhold_until` (Moment::raw).
using Enter = std::function<void(std::shared_ptr<const raft::Snapshot> snapshot,
                                 std::unique_ptr<consensus::StateMachine> machine,
                                 base::Nanos withhold_until)>;

}  // namespace quorate::group
