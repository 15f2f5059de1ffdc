// Rule: at every member the registry is what a plain list of nodes comes to by the same changes
// (plain_registry.h); so is what components are told of their own changes.
#pragma once

#include <map>
#include <string>

#include "consensus/state_machine.h"
#include "quorate/events.h"
#include "raft/log.h"
#include "testing/sim/names.h"
#include "tests/sim/world/plain_registry.h"

namespace quorate::sim {

class RegistryAsListed {
public:
    /// A member is about to apply an entry. `machine` is as the one before has left it.
    void applies(const std::string& label, const consensus::StateMachine& machine,
                 const raft::Entry& entry);
    /// A component asked for a change, and is told what became of it.
    /// `incarnation`: the one that its member is in.
    void asked(Life life, RequestId request, IncarnationId incarnation) {
        open_[life][request] = incarnation;
    }
    /// It may hear of it when its member has long been in another incarnation.
    void answered(Life life, const RequestDone& done);
    void died(Life life);

private:
    struct Group {
        PlainRegistry list;
        std::map<MemberId, std::uint64_t> sessions;
        std::uint64_t next = 0;  ///< index of the entry that is to be applied to the list
        std::map<std::uint64_t, PlainRegistry::Outcome> outcomes;  ///< by index
    };

    static void end_sessions(Group& group, const consensus::StateMachine& machine);
    static void change(Group& group, const consensus::StateMachine& machine, std::uint64_t index,
                       const consensus::ChangeRegistry& command);

    std::map<IncarnationId, Group> groups_;
    std::map<Life, std::map<RequestId, IncarnationId>> open_;
};

}  // namespace quorate::sim
