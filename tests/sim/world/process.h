// One process of the simulated world: a GroupLoop with all it stands on, and its component's ends.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "group/loop/group_loop.h"
#include "testing/sim/packet_transport.h"
#include "testing/sim/sim_alarm.h"
#include "testing/sim/sim_clock.h"
#include "testing/sim/sim_disk.h"
#include "tests/sim/world/sim_mailbox.h"

namespace quorate::sim {

struct Process {
    Process(Life number, Node machine, const std::string& address, SimClock& its_clock,
            Network& network, std::size_t mailbox_bound, SimMailbox::Watch watch,
            Scheduler& scheduler, SimAlarm::Hooks alarm_hooks)
        : life(number),
          node(machine),
          endpoint(address),
          clock(its_clock),
          transport(make_transport(network, number, address, alarm_hooks.stopped)),
          mailbox(mailbox_bound, std::move(watch)),
          alarm(scheduler, its_clock, std::move(alarm_hooks)) {}

    const Life life;
    const Node node;
    std::string endpoint;
    SimClock& clock;
    std::unique_ptr<SimTransport> transport;
    SimMailbox mailbox;
    SimAlarm alarm;
    std::unique_ptr<SimDisk> disk;       ///< a durable one's
    raft::Index applied_before = 0;      ///< in a former run
    bool power_was_cut = false;          ///< since that
    bool disk_was_full = false;          ///< when the former run ended
    std::vector<PollId> settled_before;  ///< io::LogStore::Stored::settled_actions
    std::unique_ptr<group::GroupLoop> loop;

    io::Inputs inputs;  ///< for the next turn
    RequestId last_request = 0;
    Nanos wake_at = base::never;           ///< simulated time of the next turn
    Nanos refused_until = base::long_ago;  ///< simulated time: its host refused connections
    Nanos awake_since{};                   ///< CLOCK_MONOTONIC at the end of the last stop
    bool reading = true;                   ///< the component takes its events
    bool leaving = false;
    bool is_tie_breaker = false;
    std::uint16_t base_level = 0;             ///< group::LoopOptions::base_level()
    std::optional<Nanos> stated_clock_error;  ///< MemberOptions::clock_error

    // The run of log entries that the member has applied last, or is about to apply.
    raft::Index run_ends_at = 0;
    std::size_t run_length = 0;

    // A loop that wakes up for nothing again and again.
    Nanos idle_since{};
    std::uint32_t idle_turns = 0;

    bool holds_lease() const { return mailbox.lease_until() > clock.now().elapsed; }
    /// Returns what Group::am_leader() would.
    bool am_leader() const { return holds_lease() && !mailbox.blocks_lease(); }
    bool leads() const { return loop->raft() && loop->raft()->role() == raft::Role::leader; }
    /// Returns whether the member's latest configuration has no other voter.
    bool is_sole_voter() const {
        return loop->raft() &&
               loop->raft()->configuration().distinct_voters() == std::vector{loop->id()};
    }
    /// Returns an empty id if the member is in no incarnation.
    IncarnationId incarnation() const {
        return loop->machine() ? loop->machine()->founding().incarnation : IncarnationId{};
    }
    /// The last entry that it has begun to apply; 0 outside.
    raft::Index applied() const { return loop->raft() ? loop->raft()->handed_out() : 0; }

    /// The clock that actions are timed by, and the bound on its error for one that was agreed on.
    Nanos action_time(ActionClock which) const {
        if (which != ActionClock::group) return clock.realtime();
        return mailbox.group_time().read(clock.now().raw);
    }
    group::ActionTime clock_of(const io::AlarmSetting& setting) const {
        return {setting.clock, {stated_clock_error, mailbox.group_time(), clock}};
    }

    /// "n2.5": machine 2, life 5.
    std::string label() const { return "n" + std::to_string(node) + "." + std::to_string(life); }
};

}  // namespace quorate::sim
