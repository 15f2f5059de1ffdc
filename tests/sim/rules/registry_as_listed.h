// Invariant: each member's registry, and the outcomes that components receive, match a reference
// model (plain_registry.h) that applies the same changes.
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
    /// Updates the model before a member applies `entry`. `machine` is the state before that entry.
    void applies(const std::string& label, const consensus::StateMachine& machine,
                 const raft::Entry& entry);
    /// Records a component's request, made while its member is in `incarnation`.
    void asked(Life life, RequestId request, IncarnationId incarnation) {
        open_[life][request] = incarnation;
    }
    /// Checks the request's outcome, which may arrive after the member has entered another
    /// incarnation.
    void answered(Life life, const RequestDone& done);
    void died(Life life);

private:
    struct Group {
        PlainRegistry list;
        std::map<MemberId, std::uint64_t> sessions;
        std::uint64_t next = 0;  ///< the index of the next entry to apply to the model
        /// The expected outcome of each transaction, by log index.
        std::map<std::uint64_t, PlainRegistry::Outcome> outcomes;
    };

    static void end_sessions(Group& group, const consensus::StateMachine& machine);
    static void change(Group& group, const consensus::StateMachine& machine, std::uint64_t index,
                       const consensus::ChangeRegistry& command);

    std::map<IncarnationId, Group> groups_;
    std::map<Life, std::map<RequestId, IncarnationId>> open_;
};

}  // namespace quorate::sim
