// The front class of polls, timed actions and their clocks. src/consensus/polls.cpp counts the
// votes.
//
// It needs:
// - log: to propose and append commands, to complete requests, and the age of an applied entry;
// - machines: to create the machine that a proposal addresses.
#pragma once

#include <optional>

#include "group/core/subsystem.h"
#include "group/voting/armed_actions.h"
#include "group/voting/own_votes.h"
#include "group/voting/poll_manager.h"
#include "group/voting/timekeeper.h"

namespace quorate::group {

class VotingSubsystem final : public Subsystem {
public:
    VotingSubsystem(const Services& services, io::Alarm& alarm, LogSubsystem& log,
                    MachineSubsystem& machines);

    // ---- offers ----
    ActionClocks& clocks() { return action_clocks_; }
    /// Adds the group time to Raft's frames, and reads it from them.
    Timekeeper& timekeeper() { return timekeeper_; }
    /// Collects the votes that reach the leader. Requires an incarnation.
    PollManager& polls() { return *polls_; }
    const RecentPolls& history() const { return poll_recorder_; }
    /// Reports the scheduled actions as missed for the reason `why`.
    void cancel_actions(const char* why);

    // ---- inputs ----
    void handle(const io::StartPoll& command, const Intake& intake);
    void handle(const io::SendVote& command, const Intake& intake);
    void handle(const io::RequestAction& command, const Intake& intake);
    void handle(const io::CallOffAction& command, const Intake& intake);
    void handle(const io::ActionWoke& command);
    void handle(const consensus::PollOpened& effect);
    void handle(const consensus::PollRejected& effect);
    void handle(const consensus::VoteCounted& effect);
    void handle(const consensus::VoteRejected& effect);
    void handle(const consensus::PollClosed& effect);
    void handle(const consensus::ActionAgreed& effect) { polls_->agreed(effect.poll); }
    void handle(const consensus::ActionArmed& effect);
    void handle(const consensus::ActionOff& effect);
    void handle(const consensus::CancelRejected& effect);
    void handle(const consensus::Repeated& effect);
    void handle(const consensus::RosterLeft& effect) { poll_recorder_.left_roster(effect.member); }
    void written(std::uint64_t number) { armed_actions_.written(number); }

    // ---- steps ----
    void begin_recovery(io::LogStore::Stored& stored);
    void end_recovery();
    /// Reports the results and the missed actions of the entries that `restored` will skip.
    void report_skipped(const consensus::StateMachine& restored);
    /// Asks the component to vote in the open polls, except in those that `former` had.
    void resume_polls(const consensus::StateMachine* former);
    void record_dispatches() { armed_actions_.record_dispatches(); }
    void member_ends() override;
    void incarnation_began() override;
    void incarnation_ends(LifeEvent ending) override;
    void leadership_began() override { polls_->begin_to_lead(group_.count_unapplied_polls()); }
    void leadership_ended() override { polls_->end_to_lead(); }
    void leader_elected(MemberId) override { own_votes_->send_all_again(); }
    void snapshot_installed(const consensus::StateMachine& former) override;
    void on_heartbeat() override;

private:
    bool has_shared_input() const override { return armed_actions_.has_work(); }
    void run() override;
    void conclude() override;
    template <class Asked>
    void open_poll(const Asked& asked, Nanos deadline, PollId id,
                   std::optional<consensus::ActionTerms> action = {},
                   std::optional<consensus::ProposalTerms> proposal = {});
    bool send_vote(const consensus::CastVote& vote);
    void persist_if_missed(const consensus::Action& action);

    LogSubsystem& log_;
    MachineSubsystem& machines_;
    // These outlast an incarnation, so that an action that has already fired is still reported.
    GroupClock group_clock_{context_.options.raw_drift_ppm};
    ActionClocks action_clocks_{context_, group_clock_};
    RecentPolls poll_recorder_{context_, group_};
    ArmedActions armed_actions_;
    Timekeeper timekeeper_{*this, group_clock_, action_clocks_.wall(),
                           [this] { armed_actions_.follow(group_clock_); }};
    // These exist only in an incarnation.
    std::optional<OwnVotes> own_votes_;
    std::optional<PollManager> polls_;
};

}  // namespace quorate::group
