// GroupLoop's inside: its parts, and what they do together.
// docs/internals/protocol.md tells the story that they follow.
//
// Two states: outside, looking for an incarnation to found or join; and inside, from enter() to
// give_up() or the end.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "group/log/replayed_log.h"
#include "group/log/replica.h"
#include "group/loop/access.h"
#include "group/loop/frame_gate.h"
#include "group/loop/group_loop.h"
#include "group/loop/incarnation.h"
#include "group/loop/links.h"
#include "group/membership/founding.h"
#include "group/membership/introductions.h"
#include "group/membership/leaderless_group.h"
#include "group/membership/leaving.h"
#include "group/membership/properties.h"
#include "group/membership/timings.h"
#include "group/messages/messages.h"
#include "group/messages/news.h"
#include "group/messages/questions.h"
#include "group/sessions/client_desk.h"
#include "group/status/inspections.h"
#include "group/status/observation.h"
#include "group/status/status_board.h"
#include "group/voting/armed_actions.h"
#include "group/voting/group_clock.h"

namespace quorate::group {

class GroupLoop::Impl {
public:
    Impl(LoopOptions options, io::Clock& clock, io::Transport& transport, io::Mailbox& mailbox,
         io::Alarm& alarm, io::LogStore* store, io::LogStore::Stored stored);

    // ---- group_loop.cpp: the turn ----
    void turn(io::Inputs& inputs);
    Nanos next_deadline() const { return next_deadline_; }
    bool finished() const { return finished_; }
    Nanos promised_until() const;

private:
    friend class GroupLoop;

    // ---- group_loop.cpp ----
    void notice_lateness();
    void settle();        ///< after the inputs: what is due, what follows from it, and what to tell
    void on_heartbeat();  ///< every heartbeat: what need not be exact
    void notice_leader();
    void on_other_timing();
    void look_for_group();
    void look_after_membership();
    Nanos find_next_deadline() const;
    void read_clock() { context_.time = context_.clock.now(); }
    Nanos now() const { return context_.now(); }

    // ---- frames.cpp: what comes from the network, and what replicas say to each other ----
    void take(const io::TransportEvent& event);
    void take_frame(const io::FrameArrived& arrived);
    bool is_outdated_copy(const wire::Header& from) const;
    void take_reply_of_copy(const wire::Header& from, const wire::HelloReply& reply);
    void ask_for_proof(MemberId id);
    void take_datagram(const Payload& bytes);
    void hand_out(const wire::Header& from, const wire::Body& body);
    void take_hello_reply(const wire::Header& from, const wire::HelloReply& reply);
    void take_join_request(const wire::Header& from, const wire::JoinRequest& request);
    void take_sync_reply(const wire::Header& from, const wire::SyncReply& reply);
    void connection_closed(io::ConnectionId connection);

    // ---- commands.cpp: what the component asks for ----
    void take_commands(std::span<io::Command> commands);
    bool try_command(io::Command& command);
    void stage_if_long(io::Command& command);
    void on_command(io::Command& command, std::unique_ptr<StagedCopy> staged);
    struct Commands;
    bool is_on_its_way_in() const;
    void go_on_with_requests();
    void fail_early_requests(ErrorCode code, const char* why);

    void take_raft(const wire::Header& from, const raft::Message& message);
    void send_raft(const std::vector<raft::Outgoing>& messages);

    // ---- effects.cpp: what an applied entry means to this member and its component ----
    void take_effect(consensus::Effect& effect);
    struct Effects;
    /// As the component is told it. `term`: of its entry.
    Message message_of(consensus::Ordered&& effect, raft::Term term) const;
    /// Instead of the entries before it.
    void take_state(const raft::Snapshot& snapshot);

    // ---- lifecycle.cpp: into an incarnation, into the group, and out of them ----
    void enter(std::shared_ptr<const raft::Snapshot> snapshot,
               std::unique_ptr<consensus::StateMachine> machine, Nanos withhold_until);
    void enter(std::unique_ptr<Raft> raft, std::unique_ptr<consensus::StateMachine> machine);
    /// A durable member is where it was before it ended.
    void come_back(io::LogStore::Stored stored);
    void replay(ReplayedLog again);
    /// Should its moment be by a clock that has ended: not at a later start either.
    void miss_for_good(const consensus::Action& action);
    raft::Options raft_options(Nanos withhold_until);
    void meet(const MemberRecord& member);
    /// Another process may go by that id, of a durable member.
    void notice_run(MemberId id, std::uint64_t run);
    void tell_joined();
    /// In this order: the lease is withdrawn; the others are told farewell, and the component that
    /// its leader is lost; whatever is open fails; the incarnation is gone, and with it the id;
    /// everybody is greeted anew.
    void give_up(const std::string& why);
    bool is_overruled();
    void give_way_to(MemberId leader);
    void refuse(const std::string& why, MemberId by = {});
    void finish();
    void withdraw_leases();
    void say_farewell();
    void leave_incarnation();
    void become_another();

    io::Transport& transport_;
    io::LogStore* store_;  ///< null: volatile
    std::uint64_t last_write_ = 0;
    std::optional<io::LogStore::Stored> stored_;  ///< until the first turn
    io::Mailbox& mailbox_;
    Context context_;
    DiskWatch disk_{context_};
    GroupState group_;
    Peers peers_{context_.options.member.peers};
    Post post_{context_, group_, peers_, transport_};
    Promises promises_;

    // ---- who is there, who lives, who leads ----
    Access access_{context_, peers_, post_, transport_};
    Detection detection_;
    QuorumWatch watch_;
    Leadership leadership_{context_, group_, mailbox_};
    Sizes sizes_{context_, group_};
    Timings timings_{context_, group_, promises_, [this] { on_other_timing(); }};
    Founding founding_;
    Joining joining_;
    FrameGate gate_{context_, group_, peers_, joining_, promises_, access_};
    Introductions introductions_{context_,  group_,     peers_, post_,  transport_,
                                 promises_, detection_, watch_, sizes_, joining_};
    LeaderlessGroup leaderless_{context_, group_, peers_, post_, detection_};
    Leaving leaving_;

    // ---- what the component does with the others ----
    Messages messages_;
    Questions questions_{context_, group_, messages_};
    NewsDesk news_{context_, messages_};
    GroupClock group_clock_{context_.options.raw_drift_ppm};
    ActionClocks action_clocks_{context_, group_clock_};
    PollRecorder poll_recorder_{context_, group_};
    ArmedActions armed_actions_;
    Timekeeper timekeeper_;
    Proposer proposer_{context_, group_, watch_};
    Properties properties_{
        context_, group_, post_, leaderless_,
        [this](const consensus::Command& command) { proposer_.propose(command); }};
    ClientDesk client_desk_;
    std::optional<Incarnation> inside_;
    /// Commands that exceeded their turn's copy budget, in order. Empty unless the budget is spent.
    std::deque<io::Command> backlog_;
    std::unique_ptr<StagedCopy> staged_;  ///< the data of the first of them, if that is long
    /// Asked for on the way into a first group, where only a leader can help.
    struct EarlyRequest {
        io::Command command;
        Nanos deadline{};
        std::unique_ptr<StagedCopy> staged;  ///< the data of a long one
    };
    std::deque<EarlyRequest> early_requests_;
    bool came_in_ = false;      ///< the group could decide something for this member, once
    Nanos not_overruled_at_{};  ///< when no leader was last known to go on without what it holds

    // ---- what is shown ----
    Observation observation_{context_,   group_,     peers_, post_,
                             transport_, detection_, watch_, mailbox_};
    SeatWatch seats_{context_, group_, peers_, detection_, watch_};
    StatusBoard board_{context_, group_, transport_, watch_, seats_, leadership_, disk_, mailbox_};
    Inspections inspections_;
    Links links_{context_,       group_,    peers_,   post_,       transport_,
                 introductions_, messages_, joining_, inspections_};

    Moment last_turn_{};
    Nanos next_deadline_{};
    bool started_ = false;
    bool finished_ = false;
};

}  // namespace quorate::group
