// The implementation of GroupLoop. It owns the subsystems and has no protocol logic of its own:
// - group_loop.cpp has the order of the steps of an iteration;
// - transitions.cpp has the order of the lifecycle calls;
// - routing.cpp passes each input to the subsystems that handle it;
// - raft_messages.cpp has the steps of a Raft message, which several subsystems inspect.
#pragma once

#include <tuple>

#include "group/lease/lease_subsystem.h"
#include "group/log/log_subsystem.h"
#include "group/loop/group_loop.h"
#include "group/loop/request_queue.h"
#include "group/machines/machine_subsystem.h"
#include "group/membership/membership_subsystem.h"
#include "group/messages/message_subsystem.h"
#include "group/sessions/session_subsystem.h"
#include "group/status/status_subsystem.h"
#include "group/voting/voting_subsystem.h"

namespace quorate::group {

class GroupLoop::Impl final : public Transitions {
public:
    Impl(LoopOptions options, io::Clock& clock, io::Transport& transport, io::Mailbox& mailbox,
         io::Alarm& alarm, io::LogStore* store, io::LogStore::Stored stored);

private:
    friend class GroupLoop;

    // ---- group_loop.cpp ----
    void turn(io::Inputs& inputs);
    void take_inputs(io::Inputs& inputs);
    void notice_lateness();
    void settle();
    void on_heartbeat();
    void publish();
    void notice_changes();
    void arm_timers();
    bool finished() const { return context_.life.has_stopped(); }
    void read_clock() { context_.time = context_.clock.now(); }
    Nanos now() const { return context_.now(); }

    // ---- transitions.cpp ----
    void start();
    void recover(io::LogStore::Stored stored);
    void enter(std::shared_ptr<const raft::Snapshot> snapshot,
               std::unique_ptr<consensus::StateMachine> machine, Nanos withhold_until) override;
    void enter(std::unique_ptr<Raft> raft, std::unique_ptr<consensus::StateMachine> machine);
    void install(const raft::Snapshot& snapshot);
    void notice_leader();
    void begin_to_leave() override;
    void withdraw_leases() override;
    void abandon() override { end_incarnation(LifeEvent::abandon); }
    void stop() override;
    void end_incarnation(LifeEvent ending);

    // ---- routing.cpp ----
    template <class Extra, class... Input>
    void offer(const Extra& extra, Input&... input);
    void route(const io::TransportEvent& event);
    void route(const io::FrameArrived& arrived);
    void route(io::Command& command, const Intake& intake);
    void route(io::ClientRequests& requests);
    void route(consensus::Effect& effect);

    // ---- raft_messages.cpp ----
    RaftDriver::Steps raft_steps();
    void receive_raft(const wire::Header& from, const wire::RaftFrame& frame);
    void send_raft(const std::vector<raft::Outgoing>& messages);

    Context context_;
    GroupState group_;
    io::Transport& transport_;
    Peers peers_{context_.options.member.peers, context_.timers};
    FrameSender sender_{context_, group_, peers_, transport_};
    ElectionHoldOff hold_off_;
    const Services services_;

    // A constructor may use the subsystems above it, and only stores references to the others.
    MessageSubsystem messages_{services_, log_, membership_, lease_};
    VotingSubsystem voting_;
    MembershipSubsystem membership_{services_, *this, log_, lease_, messages_, voting_, status_};
    LogSubsystem log_{services_, membership_.watch(), voting_, machines_, sessions_, raft_steps()};
    MachineSubsystem machines_{services_, membership_.watch(), log_};
    SessionSubsystem sessions_{services_, log_, lease_};
    LeaseSubsystem lease_{
        services_, membership_.properties(), log_.proposer(), messages_, machines_, status_};
    StatusSubsystem status_{services_, membership_, log_, lease_.leadership(), voting_, machines_};
    RequestQueue requests_{
        services_, membership_.watch(), voting_.clocks(), log_.proposer(),
        [this](io::Command& command, const Intake& intake) { route(command, intake); }};

    /// The order of the calls that begin something. Membership is first, because it adopts the
    /// timing and notices this member's admission. The log's Appender needs voting's parts.
    const std::array<Subsystem*, 8> in_opening_order_{
        &membership_, &lease_, &voting_, &log_, &machines_, &sessions_, &messages_, &status_};
    /// The order of the calls that end something. Both leases are withdrawn, and the last messages
    /// counted, before membership sends a Farewell. Machines reads the quorum that membership then
    /// forgets, and all of them use the log.
    const std::array<Subsystem*, 8> in_closing_order_{
        &lease_, &sessions_, &messages_, &machines_, &membership_, &voting_, &status_, &log_};

    /// The subsystems that run between the two passes over Raft's output, in order. Machines asks
    /// the log for syncs. The lease runs earlier.
    /// The tuple keeps their types, so that the checks for input are inlined.
    auto in_running_order() {
        return std::tie(messages_, membership_, voting_, machines_, log_, sessions_, status_);
    }

    /// The facts about Raft and the member that any subsystem may depend on. They stay the same
    /// while a group only commits entries.
    struct View {
        Phase phase{};
        raft::Role role{};
        MemberId leader;
        raft::Term term = 0;
        raft::Term applied_term = 0;
        std::uint64_t epoch = 0;
        raft::Index configuration = 0;
        std::uint64_t stops_reported = 0;
        bool has_committed = false;
        bool is_up_to_date = false;
        bool is_handing_on = false;
        bool operator==(const View&) const = default;
    } view_;
    std::uint64_t registry_changed_at_ = 0;
    /// The state read from disk at startup. Empty once the first loop iteration has recovered it.
    std::optional<io::LogStore::Stored> stored_;
    Moment last_turn_{};
    Nanos next_deadline_{};
};

}  // namespace quorate::group
