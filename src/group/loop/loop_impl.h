// The implementation of GroupLoop: its parts, and the functions that coordinate them.
// docs/internals/protocol.md describes the protocol.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "group/log/raft_driver.h"
#include "group/log/replayed_log.h"
#include "group/loop/access.h"
#include "group/loop/frame_gate.h"
#include "group/loop/group_loop.h"
#include "group/loop/incarnation.h"
#include "group/loop/leaving.h"
#include "group/loop/links.h"
#include "group/loop/program.h"
#include "group/machines/machine_publisher.h"
#include "group/membership/auto_repair.h"
#include "group/membership/founding.h"
#include "group/membership/leaderless_group.h"
#include "group/membership/pair.h"
#include "group/membership/peer_discovery.h"
#include "group/membership/properties.h"
#include "group/membership/restart_guard.h"
#include "group/messages/hand_over_delay.h"
#include "group/messages/messages.h"
#include "group/messages/mirrors.h"
#include "group/messages/pub_sub.h"
#include "group/messages/request_response.h"
#include "group/reconfiguration/retiming_tracker.h"
#include "group/sessions/client_proxy.h"
#include "group/status/diagnostics_collector.h"
#include "group/status/inspections.h"
#include "group/status/key_comparison.h"
#include "group/status/missing_members.h"
#include "group/status/path_watch.h"
#include "group/status/status_publisher.h"
#include "group/status/waiting_for.h"
#include "group/voting/armed_actions.h"
#include "group/voting/group_clock.h"
#include "group/voting/timekeeper.h"

namespace quorate::group {

class GroupLoop::Impl {
public:
    Impl(LoopOptions options, io::Clock& clock, io::Transport& transport, io::Mailbox& mailbox,
         io::Alarm& alarm, io::LogStore* store, io::LogStore::Stored stored);

    // ---- group_loop.cpp: the loop iteration ----
    void turn(io::Inputs& inputs);
    Nanos next_deadline() const { return next_deadline_; }
    bool finished() const { return context_.life.has_stopped(); }
    Nanos promised_until() const;

private:
    friend class GroupLoop;

    // ---- group_loop.cpp ----
    void notice_lateness();
    /// Runs timers, processes Raft's output and publishes the results. Called after the loop
    /// iteration's inputs have been handled.
    void settle();
    void publish_machines();
    void check_component_data();
    void complete_status(GroupStatus& status);
    void on_heartbeat();  ///< Runs the periodic work that needs no exact deadline.
    void notice_leader();
    void on_other_timing();
    void look_for_group();
    void store_data_holders();
    void rejoin_if_needed();
    Nanos find_next_deadline() const;
    void read_clock() { context_.time = context_.clock.now(); }
    Nanos now() const { return context_.now(); }

    // ---- frames.cpp: incoming frames and Raft messages ----
    void take(const io::TransportEvent& event);
    void take_frame(const io::FrameArrived& arrived);
    void take_readers_frame(const io::FrameArrived& arrived, const wire::Frame& frame);
    void take_datagram(const Payload& bytes);
    void dispatch_frame(const wire::Header& from, const wire::Body& body);
    void take_hello_reply(const wire::Header& from, const wire::HelloReply& reply);
    void meet_rival(const wire::Header& from, const wire::HelloReply& reply, const Peer& peer);
    void yield_to_other_continuation(const wire::Header& from, const Peer& peer);
    void take_join_request(const wire::Header& from, const wire::JoinRequest& request);
    void take_sync_reply(const wire::Header& from, const wire::SyncReply& reply);
    void connection_closed(io::ConnectionId connection);

    // ---- commands.cpp: the component's requests ----
    void take_commands(std::span<io::Command> commands);
    bool try_command(io::Command& command);
    void stage_if_long(io::Command& command);
    void on_command(io::Command& command, std::unique_ptr<StagedCopy> staged);
    /// Applies RetainedSettings::readiness, unless that is empty or this member cannot hold the
    /// lease.
    void apply_readiness();
    bool may_hold_lease() const;
    struct Commands;
    bool is_joining_first_group() const;
    bool must_queue(const io::Command& command) const;
    void go_on_with_requests();
    void fail_early_requests(ErrorCode code, const char* why);

    void note_leaderless(const wire::Header& from);
    void take_raft(const wire::Header& from, const raft::Message& message);
    void send_raft(const std::vector<raft::Outgoing>& messages);
    bool overtakes_bulk(MemberId follower, const raft::Append& append);

    // ---- effects.cpp: the effects of applied entries and snapshots ----
    void take_effect(consensus::Effect& effect);
    void take_run(consensus::OrderedRun& run);
    bool delivers_messages() const;
    struct Effects;
    /// Returns the Message event for an ordered message. `term` is the term of its log entry.
    Message message_of(consensus::OrderedMessage&& message, raft::Index index,
                       raft::Term term) const;
    /// Installs a snapshot from the leader in place of the entries that it covers.
    void take_state(const raft::Snapshot& snapshot);

    // ---- lifecycle.cpp: entering and leaving incarnations and the group ----
    void enter(std::shared_ptr<const raft::Snapshot> snapshot,
               std::unique_ptr<consensus::StateMachine> machine, Nanos withhold_until);
    void enter(std::unique_ptr<Raft> raft, std::unique_ptr<consensus::StateMachine> machine);
    /// Recovers a durable member's incarnation from its data directory after a restart.
    void recover(io::LogStore::Stored stored);
    void replay(ReplayedLog again);
    /// Persists `action` as missed if it was scheduled on the monotonic clock before the host
    /// rebooted, so that it does not run after a later restart either.
    void persist_if_missed(const consensus::Action& action);
    void persist_actions();
    void stop_actions();
    raft::Options raft_options(Nanos withhold_until);
    void meet(const MemberRecord& member);
    void report_joined();
    /// Abandons the incarnation, in this order: withdraws the leases, sends Farewell if that is
    /// safe, reports the loss of the leader, fails all pending requests, destroys the replica,
    /// takes a new id, restarts discovery, and posts GroupReset.
    void give_up(const std::string& why);
    void refuse(const std::string& why, MemberId by = {});
    void continue_leaving();
    void finish();
    void withdraw_leases();
    void send_farewell();
    wire::Farewell farewell_to(MemberId id, bool clean) const;
    void leave_incarnation(LifeEvent event);
    void reset_identity();

    // ---- restarts.cpp: restarts of durable members, and copies of their data directories ----
    /// Returns whether the frame comes from the sender's *accepted start*: the one process that
    /// this member recognizes under that id. Any other frame is dropped, or held by RestartGuard.
    bool is_of_accepted_start(const io::FrameArrived& arrived, const wire::Frame& frame);
    /// Calls accept_start(), unless this member already knows a later restart of member `id` (one
    /// with a higher run number than `start`).
    void notice_start(MemberId id, base::Start start);
    /// Records that member `id` now runs as the process identified by `start`, so that only that
    /// process's frames are handled (restarts.cpp). If `start` replaces another start, resets the
    /// state that is kept about the member.
    void accept_start(MemberId id, base::Start start);
    bool is_outdated_copy(const wire::Header& from) const;
    void handle_outdated_reply(const wire::Header& from, const wire::HelloReply& reply);
    /// Handles a fresh HelloReply, in which the peer may object that this member's data directory
    /// is a copy. Returns false if this member has stopped using the directory as a result.
    bool withstands_objection(const wire::Header& from, const wire::HelloReply& reply);
    void retire_copied_directory(MemberId detected_by);
    bool is_sole_durable_voter() const;
    void await_objection(const wire::Header& from, const wire::Hello& hello);
    void take_frame_with_own_id(const io::FrameArrived& arrived, const wire::Frame& frame);
    void store_refusal(io::Refusal refusal);
    bool is_overruled();
    void give_way_to(MemberId leader);

    io::Transport& transport_;
    io::LogStore* store_;  ///< Null for a volatile member.
    std::uint64_t last_write_ = 0;
    std::uint64_t holders_write_ = 0;  ///< The pending write of store_data_holders(), or 0.
    /// The state read from disk at startup. Empty once the first loop iteration has recovered it.
    std::optional<io::LogStore::Stored> stored_;
    io::Mailbox& mailbox_;
    Context context_;
    DiskWatch disk_{context_};
    GroupState group_;
    Peers peers_{context_.options.member.peers};
    FrameSender sender_{context_, group_, peers_, transport_};
    ElectionHoldOff hold_off_;

    // ---- discovery, membership and leadership ----
    Access access_{context_, peers_, sender_, transport_};
    FailureDetector failure_detector_;
    ResizeTracker sizes_{context_, group_};
    QuorumWatch watch_;
    Leadership leadership_{context_, group_, mailbox_};
    RetimingTracker timings_{context_, group_, hold_off_, [this] { on_other_timing(); }};
    Founding founding_;
    Joining joining_;
    FrameGate gate_{context_, group_, peers_, joining_, hold_off_, access_};
    PeerDiscovery discovery_{context_,
                             group_,
                             peers_,
                             sender_,
                             transport_,
                             hold_off_,
                             failure_detector_,
                             watch_,
                             sizes_,
                             joining_,
                             [this](IncarnationId receiver) {
                                 return inside_ ? inside_->rivals.seniority_for(receiver)
                                                : wire::Seniority{};
                             }};
    LeaderlessGroup leaderless_{context_, group_, peers_, sender_, failure_detector_};
    Pair pair_{context_, group_,
               peers_,   failure_detector_,
               watch_,   [this](const consensus::Command& command) { proposer_.propose(command); }};
    RestartGuard restart_guard_{
        context_,
        group_,
        peers_,
        sender_,
        discovery_.hellos(),
        [this](MemberId id, base::Start start) { accept_start(id, start); }};
    AutoRepair auto_repair_{context_};

    // ---- services for the component ----
    Messages messages_;
    const MessageDrain::Challenge challenge_behind_messages_ = [this](MemberId id,
                                                                      std::uint64_t nonce) {
        discovery_.hellos().challenge(sender_.endpoint_of(id), nonce,
                                      HelloScheduler::Order::behind_messages);
    };
    Leaving leaving_{context_,
                     group_,
                     peers_,
                     watch_,
                     messages_,
                     challenge_behind_messages_,
                     [this](consensus::Leave leave) { proposer_.propose(std::move(leave)); }};
    HandOverDelay hand_over_{context_, group_, peers_, messages_, challenge_behind_messages_};
    RequestResponse questions_{context_, group_, messages_};
    PubSub news_{context_, messages_};
    Mirrors mirrors_{context_, group_, peers_, sender_, mailbox_};
    GroupClock group_clock_{context_.options.raw_drift_ppm};
    ActionClocks action_clocks_{context_, group_clock_};
    RecentPolls poll_recorder_{context_, group_};
    ArmedActions armed_actions_;
    Timekeeper timekeeper_;
    Proposer proposer_{context_, group_, watch_};
    Properties properties_{
        context_, group_, sender_, leaderless_,
        [this](const consensus::Command& command) { proposer_.propose(command); }};
    ClientProxy client_proxy_;
    std::optional<Incarnation> inside_;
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
    /// True from the first time that this member is in the group with a quorum and a leader.
    bool came_in_ = false;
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

    // ---- status and diagnostics ----
    DiagnosticsCollector diagnostics_{context_,          group_, peers_,  sender_, transport_,
                                      failure_detector_, watch_, mailbox_};
    MissingMembers missing_{context_, group_, peers_, watch_};
    SeatWatch seats_{context_, group_, peers_, failure_detector_, watch_};
    StatusPublisher publisher_{
        context_, group_,   transport_,
        watch_,   seats_,   leadership_,
        disk_,    mailbox_, [this](GroupStatus& status) { complete_status(status); }};
    MachinePublisher machine_publisher_{context_, group_, peers_, watch_, mailbox_};
    Inspections inspections_;
    Links links_{context_,  group_,   peers_,      sender_, transport_, discovery_.hellos(),
                 messages_, joining_, inspections_};
    PathWatch path_watch_{context_, group_, sender_, transport_,
                          [this](MemberId id) { return links_.measures(id); }};
    KeyComparison key_comparison_{context_,   group_,
                                  peers_,     sender_,
                                  transport_, [this](MemberId id) { return links_.measures(id); }};
    std::optional<Program> program_;  ///< Empty until the component reports its readiness.

    Moment last_turn_{};
    Nanos next_deadline_{};
};

}  // namespace quorate::group
