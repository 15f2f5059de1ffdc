// The room `loop` has the turn in which all parts of a member act, and nothing that a part could do
// by itself.
//
// GroupLoop: one member of one group, without a thread. Joins the Raft core, the agreed state, the
// clock, the network, the disk and the component into the behaviour that the rules promise
// (docs/internals/protocol.md).
//
// GroupThread drives it with real sockets; the simulator drives thousands of them in one thread:
//
//   GroupLoop loop(options, clock, transport, mailbox, alarm);
//   while (!loop.finished()) {
//       wait_until(loop.next_deadline());           // or until something arrives
//       loop.turn(inputs);                          // handles everything that waits, sends once
//   }
//
// Single-threaded, never blocks.
#pragma once

#include <cstdint>
#include <memory>

#include "group/core/options.h"
#include "io/alarm.h"
#include "io/clock.h"
#include "io/inputs.h"
#include "io/log_store.h"
#include "io/transport.h"

namespace quorate::group {

class GroupLoop {
public:
    /// `store`: a durable member's, and what was `stored` there; null: this one is volatile. A
    /// stored state is one that a codec::StoredImageReader has read.
    GroupLoop(LoopOptions options, io::Clock& clock, io::Transport& transport, io::Mailbox& mailbox,
              io::Alarm& alarm, io::LogStore* store = nullptr, io::LogStore::Stored stored = {});
    ~GroupLoop();
    GroupLoop(const GroupLoop&) = delete;
    GroupLoop& operator=(const GroupLoop&) = delete;

    /// Handles the inputs, then what is due. Call it at next_deadline() at the latest, and whenever
    /// there are some. What is in the commands may be moved out of them.
    void turn(io::Inputs& inputs);
    /// CLOCK_MONOTONIC of the next thing to do; base::never when finished.
    base::Nanos next_deadline() const;
    /// The Left event was posted (or the bound on leaving passed, or the group refused us).
    bool finished() const;
    /// Returns whether commands of an earlier turn are still waiting. New ones would queue up.
    bool has_backlog() const;
    /// Makes the next turn begin a sync for a backup (storage/write_progress.h). Does nothing while
    /// this member is outside the group.
    void sync_for_backup(std::uint64_t ticket);
    /// Returns the ticket of such a sync that has completed since the last call, or 0.
    std::uint64_t take_synced_ticket();

    // ---- observations, for status and for the simulator's checkers ----
    MemberId id() const;
    const Timing& timing() const;                    ///< that it goes by now
    const raft::Raft* raft() const;                  ///< null while outside
    const consensus::StateMachine* machine() const;  ///< null while outside
    GroupStatus status() const;
    const DropCounters& drops() const;
    std::uint64_t untold_losses() const;  ///< events dropped that EventsLost has not told of yet
    base::Nanos promised_until() const;   ///< in any incarnation (rule 5)

    void check_invariants() const;  ///< Defined in tests/invariants.
    /// Runs each subsystem that the last turn has skipped, and aborts if it does anything.
    /// `outputs` counts the calls of the mailbox. Defined in tests/invariants.
    void check_skipped_subsystems(const std::function<std::uint64_t()>& outputs);
    /// Returns the names of the subsystems that the last turn has run. Defined in tests/invariants.
    std::vector<std::string> active_subsystems() const;

private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::group
