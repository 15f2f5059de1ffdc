// The base of the front classes (docs/internals/architecture.md, Subsystems). Only the
// loop's thread uses them and their parts.
//
// A front class receives a request, a frame, an effect of an applied entry or a network event by
// declaring a public handle() for its type. The loop finds that function at compile time:
//
//   void handle(const io::Sync& command, const Intake& intake);   // `intake` is optional
//   void handle(const wire::Header& from, const wire::Sync& frame);
//   void handle(const consensus::Resized& effect);
//
// A frame's handler may take the io::FrameArrived as a third parameter.
#pragma once

#include "group/core/services.h"
#include "group/core/staged_copy.h"

namespace quorate::group {

class LeaseSubsystem;
class LogSubsystem;
class MachineSubsystem;
class MembershipSubsystem;
class MessageSubsystem;
class SessionSubsystem;
class StatusSubsystem;
class VotingSubsystem;

/// The data that the loop passes to a request's handler together with the request.
struct Intake {
    StagedCopy* staged = nullptr;  ///< The copy of a large request's data, or null.
    Nanos deadline = base::never;  ///< The request's deadline if it was queued; otherwise never.
};

class Subsystem : protected Services {
public:
    Subsystem(const Services& services, TimerTable::Range timers)
        : Services(services), timers_(timers) {}
    Subsystem(const Subsystem&) = delete;  // The parts hold references to each other.
    Subsystem& operator=(const Subsystem&) = delete;
    virtual ~Subsystem() = default;

    // ---- the lifecycle; loop/transitions.cpp has the order of the subsystems ----
    virtual void member_began() {}
    /// The component has asked to leave or stop, which takes several steps (membership/leaving.h).
    virtual void member_leaves() {}
    /// The member stops. incarnation_ends() follows if it is in an incarnation.
    virtual void member_ends() {}
    /// GroupState has the new replica.
    virtual void incarnation_began() {}
    /// GroupState still has the replica. `ending` is `abandon` or `stop`. Afterwards, RequestLedger
    /// fails the open requests.
    virtual void incarnation_ends(LifeEvent /*ending*/) {}
    virtual void leadership_began() {}
    virtual void leadership_ended() {}
    /// LeaderElected has been posted.
    virtual void leader_elected(MemberId /*leader*/) {}
    /// The leader's snapshot has replaced the state machine, which was `former`.
    virtual void snapshot_installed(const consensus::StateMachine& /*former*/) {}
    /// This loop iteration is `late`, by a heartbeat or more.
    virtual void stalled(Nanos /*late*/) {}

    // ---- a loop iteration; loop/group_loop.cpp has the order of the steps ----
    /// Does the periodic work that needs no exact deadline.
    virtual void on_heartbeat() {}
    /// Records that the subsystem has had input. The loop does so for each call of handle().
    void wake() { is_woken_ = true; }
    bool is_woken() const { return is_woken_; }
    bool is_due() const {
        return is_woken_ || context_.timers.earliest(timers_) <= now() || has_shared_input();
    }
    /// Calls run() if the subsystem has input or an expired timer. Call it once per iteration.
    void run_if_due() {
        has_run_ = is_due();
        if (!has_run_) return;
        is_woken_ = false;
        context_.timers.stop(timers_);
        run();
    }
    /// Returns whether the subsystem has run in this iteration, or has become due since.
    bool is_active() const { return has_run_ || is_due(); }
    void conclude_if_active() {
        if (is_active()) conclude();
    }

    /// Runs an inactive subsystem nevertheless. Defined in tests/invariants.
    void run_for_check();

private:
    /// Returns whether there may be input that no handle() announces, because it arrives through
    /// memory that another thread or subsystem writes. It must be cheap.
    virtual bool has_shared_input() const { return false; }
    /// Does the work that inputs and timers have caused, and arms the timers. It may propose
    /// commands.
    virtual void run() = 0;
    /// Publishes or persists results, after the iteration's last entry has been applied.
    virtual void conclude() {}

    const TimerTable::Range timers_;
    bool is_woken_ = false;
    bool has_run_ = false;
};

}  // namespace quorate::group
