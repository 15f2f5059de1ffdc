// Checks the replicas of one user state machine (quorate/state_machine.h).
//
// A replica's state is a hash chain over its commands and their CommandInfo, so all states of a run
// form a tree. Invariant: the states of one incarnation lie on a single path of that tree, and the
// path contains each acknowledged command exactly once.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "quorate/state_machine.h"
#include "testing/sim/names.h"

namespace quorate::sim {

class ReplicasAgree {
public:
    /// The hash of a chain of commands. The initial state is 0.
    using Hash = std::uint64_t;

    /// If `durable` is true, acknowledged commands must also survive into later incarnations.
    explicit ReplicasAgree(bool durable) : durable_(durable) {}

    // `who` names the replica, and `in` is the incarnation that it follows.
    /// Records that a replica applies `command` to the state `before`, and returns the new state.
    Hash apply(const std::string& who, IncarnationId in, Hash before, std::string_view command,
               const CommandInfo& info);
    /// Checks that `state` is consistent with the command history of incarnation `in`, and extends
    /// that history if `state` is newer.
    void observe(const std::string& who, IncarnationId in, Hash state);
    /// Records that the submitter has learned that `command` is committed at `index`.
    void acknowledge(IncarnationId in, std::uint64_t index, MemberId sender, std::string command);
    std::size_t acknowledged() const { return acknowledged_.size(); }
    /// Checks that `reply` is the state that the command at `index` has produced.
    void check_reply(const std::string& who, IncarnationId in, std::uint64_t index, Hash reply);
    /// Checks that `state` includes the first `count` acknowledged commands, except those that a
    /// reset may have lost.
    void check_read(const std::string& who, IncarnationId in, Hash state, std::size_t count);

    struct Applied {
        std::string_view command;
        std::uint64_t index = 0;
        Hash result = 0;
    };
    /// Returns the commands with `prefix` that have led to `state`, the latest first.
    std::vector<Applied> commands_of(Hash state, std::string_view prefix) const;
    /// Returns the incarnation's state after all known commands up to `index`.
    Hash state_until(IncarnationId in, std::uint64_t index);

    /// Returns whether `state` equals `earlier` or was derived from it.
    bool includes(Hash state, Hash earlier) const;
    /// Returns the number of commands that have led to `state`.
    std::size_t length_of(Hash state) const { return steps_.at(state).depth; }
    /// Returns the largest difference between the timestamp of the command at `index` and that of a
    /// later command, or zero if there is no such command.
    Nanos age_of(IncarnationId in, std::uint64_t index);

private:
    struct Step {
        Hash before = 0;
        std::size_t depth = 0;  ///< the number of commands up to and including this one
        std::string command;
        CommandInfo info;
    };
    struct Acknowledged {
        IncarnationId in;
        std::uint64_t index = 0;
        MemberId sender;
        std::string command;
    };
    /// Returns the state after the incarnation's command at `index`, or 0 if there is none.
    Hash state_at(IncarnationId in, std::uint64_t index);

    const bool durable_;
    std::map<Hash, Step> steps_{{0, {}}};       ///< the step that produced each state
    std::multimap<std::string, Hash> results_;  ///< the states that each command has produced
    /// Each incarnation's sequence of states, one per command.
    std::map<IncarnationId, std::vector<Hash>> paths_;
    std::vector<Acknowledged> acknowledged_;
};

}  // namespace quorate::sim
