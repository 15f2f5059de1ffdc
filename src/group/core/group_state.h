// The group as this member knows it now: by the log of the incarnation that it is in; in a
// leaderless group, whom it has met there; outside, nobody.
//
// The loop owns it and enters or leaves an incarnation; its parts look here.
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

/// What a member carries from one incarnation to the next (membership/inheritance.h).
struct Inheritance {
    /// The place of the next one's first state. Not 0: founders make that state by themselves.
    static constexpr raft::Index index = 1;
    registry::Registry registry;
    wire::LogEnd as_of;
};

struct GroupState {
    // Both inside an incarnation, none outside.
    std::unique_ptr<Raft> raft;
    std::unique_ptr<consensus::StateMachine> machine;
    /// In a leaderless group: this member first, then in the order of their coming.
    std::vector<MemberRecord> members_met;
    bool was_inside = false;                 ///< of any incarnation, ever
    std::optional<Inheritance> inheritance;  ///< until the next one has committed something

    void enter(std::unique_ptr<Raft> its_raft,
               std::unique_ptr<consensus::StateMachine> its_machine) {
        raft = std::move(its_raft);
        machine = std::move(its_machine);
        was_inside = true;
    }
    void leave() {
        raft.reset();
        machine.reset();
    }

    const std::vector<MemberRecord>& roster() const {
        return machine ? machine->roster() : members_met;
    }
    const MemberRecord* find(MemberId id) const {
        if (machine) return machine->find_member(id);
        const auto found = std::find_if(members_met.begin(), members_met.end(),
                                        [&](const auto& member) { return member.id == id; });
        return found == members_met.end() ? nullptr : &*found;
    }
    bool has(MemberId id) const { return find(id) != nullptr; }
    /// … and not as what it was before it started again.
    bool has(MemberId id, std::uint64_t run) const {
        const MemberRecord* member = find(id);
        return member != nullptr && member->run >= run;
    }
    /// In the roster, or in a seat or on the way to one.
    bool counts(MemberId id) const {
        return has(id) || (raft && raft->configuration().contains(id));
    }

    /// With which its nodes in the registry go; 0: it is in no roster.
    std::uint64_t session_of(MemberId id) const {
        if (!machine) return 0;
        const auto session = machine->sessions().find(id);
        return session == machine->sessions().end() ? 0 : session->second;
    }

    IncarnationId incarnation() const {
        return machine ? machine->founding().incarnation : IncarnationId{};
    }
    std::uint64_t epoch() const { return machine ? machine->founding().epoch : 0; }
    raft::Term term() const { return raft ? raft->term() : 0; }
    MemberId leader() const { return raft ? raft->leader() : MemberId{}; }
    /// Whether this member leads.
    bool leads() const { return raft && raft->role() == raft::Role::leader; }

    /// Inside only: the commands in the log that this member has not applied, in their order. What
    /// applications said is none of them.
    void for_each_unapplied(const std::function<void(const consensus::Command&)>& look) const;
};

/// How a member gets into an incarnation, as the parts that find one ask the loop for it.
/// The state that it begins with, twice: as Raft has it, and as it was read. The replica backs
/// nobody before `withhold_until` (Moment::raw).
using Enter = std::function<void(std::shared_ptr<const raft::Snapshot> snapshot,
                                 std::unique_ptr<consensus::StateMachine> machine,
                                 base::Nanos withhold_until)>;

}  // namespace quorate::group
