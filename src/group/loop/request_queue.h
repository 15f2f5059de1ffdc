// Accepts the component's requests in their order, and holds back those that must wait: for the
// copy budget, or until this member can act on them. It passes the others on to their subsystems.
#pragma once

#include <deque>
#include <span>

#include "group/core/subsystem.h"
#include "group/log/proposer.h"

namespace quorate::group {

class RequestQueue : Services {
public:
    using Route = std::function<void(io::Command& command, const Intake& intake)>;

    RequestQueue(const Services& services, const QuorumWatch& watch, ActionClocks& clocks,
                 Proposer& proposer, Route route)
        : Services(services),
          watch_(watch),
          clocks_(clocks),
          proposer_(proposer),
          route_(std::move(route)) {}

    void take_commands(std::span<io::Command> commands);
    void go_on_with_requests();
    void forget_queued() { early_requests_.clear(); }
    /// Returns whether the next queued request waits for the start of its source.
    bool awaits_source_start() const;
    bool has_queued() const { return !early_requests_.empty(); }
    bool has_backlog() const { return !backlog_.empty(); }

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    bool try_command(io::Command& command);
    void stage_if_long(io::Command& command);
    void on_command(io::Command& command, std::unique_ptr<StagedCopy> staged);
    bool is_joining_first_group() const;
    bool must_queue(const io::Command& command) const;

    const QuorumWatch& watch_;
    ActionClocks& clocks_;
    Proposer& proposer_;
    const Route route_;
    /// Commands that were postponed to a later loop iteration because the copy budget
    /// (core/copy_budget.h) was spent, in order of arrival.
    std::deque<io::Command> backlog_;
    /// The unfinished copy of the first backlog command's data, which the next loop iteration
    /// continues; null if no copy is in progress.
    std::unique_ptr<StagedCopy> staged_;
    /// A request that needs a leader and was made while this member was still joining the group for
    /// the first time.
    struct EarlyRequest {
        io::Command command;
        Nanos deadline{};
        std::unique_ptr<StagedCopy> staged;  ///< The copy of a large command's data, or null.
    };
    std::deque<EarlyRequest> early_requests_;
};

}  // namespace quorate::group
