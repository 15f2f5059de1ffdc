// The front class of discovery, founding, joining, failure detection, reconfiguration and leaving.
// It screens every frame, and decides when this member enters an incarnation, abandons it or stops.
// Leader election is in src/raft.
//
// It needs:
// - the loop: Transitions, which carries out those decisions;
// - log: to propose commands, to complete requests, and the state of the disk;
// - lease: to end the lease of a member that leaves;
// - messages: the counts of messages when a peer comes or goes, or this member takes a new id;
// - voting: the wall clocks, and to cancel actions when a majority has crashed;
// - status: the cause of an election, and the clients whose links stay open.
#pragma once

#include <optional>

#include "group/core/subsystem.h"
#include "group/membership/admission.h"
#include "group/membership/adoption.h"
#include "group/membership/auto_repair.h"
#include "group/membership/frame_gate.h"
#include "group/membership/leaving.h"
#include "group/membership/links.h"
#include "group/membership/lone_founding.h"
#include "group/membership/older_peers.h"
#include "group/membership/properties.h"
#include "group/membership/restart_guard.h"
#include "group/membership/rivals.h"
#include "group/reconfiguration/retiming_tracker.h"

namespace quorate::group {

struct ReplayedLog;

/// The loop implements these by the lifecycle calls of core/subsystem.h.
class Transitions {
public:
    virtual ~Transitions() = default;
    /// See Enter.
    virtual void enter(std::shared_ptr<const raft::Snapshot> snapshot,
                       std::unique_ptr<consensus::StateMachine> machine, Nanos withhold_until) = 0;
    virtual void begin_to_leave() = 0;
    /// Withdraws the component's leader lease and session lease. abandon() and stop() do so first.
    virtual void withdraw_leases() = 0;
    virtual void abandon() = 0;
    /// Does nothing if this member has stopped.
    virtual void stop() = 0;
};

class MembershipSubsystem final : public Subsystem {
public:
    MembershipSubsystem(const Services& services, Transitions& transitions, LogSubsystem& log,
                        LeaseSubsystem& lease, MessageSubsystem& messages, VotingSubsystem& voting,
                        StatusSubsystem& status);

    // ---- offers ----
    const QuorumWatch& watch() const { return watch_; }
    const FailureDetector& failure_detector() const { return failure_detector_; }
    const Joining& joining() const { return joining_; }
    const Links& links() const { return links_; }
    Properties& properties() { return properties_; }
    LoneFounding& lone_founding() { return lone_founding_; }
    void challenge_behind_messages(MemberId id, std::uint64_t nonce);
    /// Returns whether Raft's messages may go to `id` now. The other arguments are the results of
    /// LogSubsystem's functions with these names.
    bool may_send_to(MemberId id, std::uint16_t log_level, bool is_stuck);
    /// Returns whether this member leaves, and its receivers have read its messages.
    bool has_drained() { return context_.life.is_leaving() && leaving_.drain().is_complete(); }
    /// Returns when the leases that this member has granted end, in any incarnation.
    Nanos promised_until() const {
        return group_.raft ? std::max(hold_off_.until(), group_.raft->promised_until())
                           : hold_off_.until();
    }
    /// Writes the status fields that membership owns.
    void describe(GroupStatus& status) const;

    // ---- inputs ----
    /// Returns the decoded frame, or nullopt if it was dropped, held back or fully handled.
    std::optional<wire::Frame> screen(const io::FrameArrived& arrived);
    std::vector<io::FrameArrived> take_held_frames() { return guard_.on_turn(); }
    /// Returns whether Raft may receive `message`. A newcomer enters its incarnation here.
    bool screen_raft(const wire::Header& from, const raft::Message& message);
    /// Call it after Raft has received `message`.
    void verify_claim_of_death(const raft::Message& message);
    void handle(const io::TransferLeadership& command, const Intake& intake);
    void handle(const io::AskForSize& command, const Intake& intake);
    void handle(const io::AskForTiming& command, const Intake& intake);
    void handle(const io::SetProperty& command) { properties_.set(command); }
    void handle(const io::ContinueAlone& command);
    void handle(const io::LeaveGroup& command);
    void handle(const wire::Header& from, const wire::Hello& frame);
    void handle(const wire::Header& from, const wire::HelloReply& reply);
    void handle(const wire::Header& from, const wire::FoundingProposal& frame);
    void handle(const wire::Header& from, const wire::FoundingAck& frame) {
        founding_.answered(from, frame);
    }
    void handle(const wire::Header&, const wire::FoundingDone& frame) { founding_.founded(frame); }
    void handle(const wire::Header& from, const wire::StateRequest& frame) {
        state_fetch_.serve(from.sender, frame);
    }
    void handle(const wire::Header& from, const wire::StatePiece& frame);
    void handle(const wire::Header& from, const wire::JoinRequest& request);
    void handle(const wire::Header& from, const wire::JoinReply& frame);
    void handle(const wire::Header& from, const wire::Properties& frame);
    void handle(const wire::Header& from, const wire::Farewell& frame);
    void handle(const io::ConnectionClosed& event);
    void handle(const io::BeaconHeard& event);
    void handle(const io::ProbeAnswered& event) { failure_detector_.probe_answered(event); }
    void handle(const io::RefusedByPeer& event) { access_.refused(event.reason); }
    void handle(const io::SecurityNotice& event) { access_.post_notice(event.sentence); }
    void handle(const io::KeyChanged& event) { context_.log_info(event.line); }
    void handle(const io::SeveralAddresses& event) { discovery_.found_several(event); }
    void handle(const consensus::RosterJoined& effect);
    void handle(const consensus::RosterMoved& effect);
    void handle(const consensus::RosterChanged& effect);
    void handle(const consensus::RosterLeft& effect);
    void handle(const consensus::Resized& effect);
    void handle(const consensus::ResizeRejected& effect);
    void handle(const consensus::TimingChanged&) { timings_.follow(group_.machine->applied()); }
    void handle(const consensus::Retimed& effect);

    // ---- steps ----
    /// Takes this member's id and start from the data directory, and begins the startup wait.
    void prepare(const io::LogStore::Stored& stored);
    /// Returns the stored incarnation, or nullopt after refusing or distrusting the directory.
    std::optional<ReplayedLog> begin_recovery(io::LogStore::Stored& stored);
    void end_recovery(const io::LogStore::Stored& stored);
    void store_age() { ages_->store_age(); }
    /// Adopts the roster of a new state, and posts Joined, StateRestored or Evicted. `former` is
    /// the state that a snapshot at `index` has replaced.
    void report_snapshot(raft::Index index, const consensus::StateMachine& former);
    void report_joined();
    /// See QuorumWatch.
    bool begins_to_lead() { return watch_.begins_to_lead(); }
    MemberId report_leader() { return watch_.report_leader(); }
    void look_for_group();
    /// `has_requests` is true while queued requests still wait to precede the Leave.
    void continue_leaving(bool has_requests);
    /// Completes the request to leave, if there is one. Call it once the member has stopped.
    void complete_stop() {
        group_.members_met.clear();
        if (context_.life.is_leaving()) leaving_.complete_request();
    }
    /// Stops using a data directory that an applied entry has proven to be a copy.
    void retire_if_copy() {
        if (context_.life.is_copy() && group_.raft) retire_copied_directory({});
    }
    void member_began() override;
    void member_ends() override;
    void incarnation_began() override;
    void incarnation_ends(LifeEvent ending) override;
    void leadership_began() override { timings_.begins_to_lead(); }
    void leader_elected(MemberId leader) override;
    void snapshot_installed(const consensus::StateMachine& former) override;
    void stalled(Nanos late) override;
    void on_heartbeat() override;

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    bool has_shared_input() const override {
        return context_.seat_check_due() || discovery_.has_moved();
    }
    void run() override;
    void conclude() override { pair_.complete_requests(); }
    // ---- membership_endings.cpp ----
    void give_up(const std::string& why, const wire::Standing* successor = nullptr,
                 bool may_inherit = false);
    void dissolve(const std::string& why);
    void refuse(const std::string& why, MemberId by = {});
    void store_refusal(io::Refusal refusal);
    void drop_former_state();
    void send_farewell();
    wire::Farewell farewell_to(MemberId id, bool clean) const;
    void meet_rival(const wire::Header& from, const wire::HelloReply& reply, const Peer& peer);
    void yield_to_other_continuation(const wire::Header& from, const Peer& peer);

    // ---- membership_frames.cpp ----
    bool admits(const io::FrameArrived& arrived, const wire::Frame& frame);
    bool admits_peer(const io::FrameArrived& arrived, const wire::Frame& frame);
    void take_older_frame(const io::FrameArrived& arrived, const wire::Frame& frame);

    // ---- membership_roster.cpp ----
    void meet(const MemberRecord& member);
    std::vector<MemberInfo> members() const;
    void notice_start(MemberId id, base::Start start);
    void accept_start(MemberId id, base::Start start);

    // ---- membership_restarts.cpp ----
    bool is_sole_durable_voter() const;
    bool is_of_accepted_start(const io::FrameArrived& arrived, const wire::Frame& frame);
    void handle_outdated_reply(const wire::Header& from, const wire::HelloReply& reply);
    bool is_outdated_copy(const wire::Header& from) const;
    void await_objection(const wire::Header& from, const wire::Hello& hello);
    bool withstands_objection(const wire::Header& from, const wire::HelloReply& reply);
    void take_frame_with_own_id(const io::FrameArrived& arrived, const wire::Frame& frame);
    void retire_copied_directory(MemberId detected_by);
    bool is_overruled();
    void give_way_to(MemberId leader);

    // ---- membership_subsystem.cpp ----
    wire::Seniority seniority_for(IncarnationId receiver);
    void check_quorum();
    void rejoin_if_needed();
    void check_access();

    Transitions& transitions_;
    LogSubsystem& log_;
    LeaseSubsystem& lease_;
    Messages& messages_;
    MessageSubsystem& message_subsystem_;
    VotingSubsystem& voting_;
    StatusSubsystem& status_;
    const Propose propose_;

    Access access_{*this};
    FailureDetector failure_detector_{*this, [this](MemberId id) {
                                          if (context_.is_leaderless())
                                              leaderless_.remove_member(id, Departure::lost);
                                      }};
    ResizeTracker sizes_{context_, group_};
    RetimingTracker timings_{*this};
    QuorumWatch watch_;
    StateFetch state_fetch_{*this, watch_};
    Adoption adoption_{*this, watch_};
    Founding founding_;
    Joining joining_{*this, std::bind_front(&Transitions::enter, &transitions_)};
    PeerDiscovery discovery_{
        *this,    failure_detector_,
        watch_,   sizes_,
        joining_, [this](IncarnationId receiver) { return seniority_for(receiver); }};
    OlderPeers older_peers_{*this, discovery_, founding_, access_};
    AutoRepair auto_repair_{context_};
    FrameGate gate_{*this, joining_, access_};
    RestartGuard guard_{*this, discovery_.hellos(),
                        std::bind_front(&MembershipSubsystem::accept_start, this)};
    LeaderlessGroup leaderless_{*this, failure_detector_};
    Properties properties_{*this, leaderless_, propose_};
    Pair pair_{*this, failure_detector_, watch_, propose_};
    LoneFounding lone_founding_{*this, founding_, pair_};
    SuccessorWatch successors_{*this, watch_};
    Leaving leaving_{*this,
                     watch_,
                     successors_,
                     messages_,
                     std::bind_front(&MembershipSubsystem::challenge_behind_messages, this),
                     propose_};
    Links links_{*this, discovery_.hellos(), messages_, joining_};
    LeadershipTransfer leadership_transfer_{context_};
    // These exist only in an incarnation.
    std::optional<Admission> admission_;
    std::optional<AgeTracker> ages_;
    std::optional<Rivals> rivals_;

    /// A state that this member has abandoned because the incarnation `into` had carried it over.
    /// That incarnation may end before this member has joined it. Unlike GroupState::inheritance,
    /// the state is never offered to a founding, and serves only to report its loss.
    struct Superseded {
        CarriedState state;
        IncarnationId into;
    };
    std::optional<Superseded> superseded_;
    bool state_survives_ = false;  ///< Set by give_up(), and sent in the Farewells.
    /// The time from which is_overruled() measures how long a lease-holding leader's log has
    /// conflicted with this member's committed entries. Each call that cannot confirm such a
    /// conflict sets it to the current time.
    Nanos not_overruled_at_{};
    /// Set while the log of the most recently known leader conflicts with this member's committed
    /// entries: that leader, and the time when the conflict began. Otherwise `leader` is empty.
    struct {
        MemberId leader;
        Nanos since = base::never;
    } conflict_;
};

}  // namespace quorate::group
