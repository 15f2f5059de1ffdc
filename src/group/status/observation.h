// What the loop shows of itself beside its status: elections recorded, numbers measured, lines for
// a log. Changes nothing of what it does.
//
// One loop owns it.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "group/membership/quorum_watch.h"
#include "group/status/election_recorder.h"
#include "io/mailbox.h"

namespace quorate::group {

class Observation {
public:
    Observation(Context& context, const GroupState& group, Peers& peers, const Post& post,
                const io::Transport& transport, const Detection& detection,
                const QuorumWatch& watch, io::Mailbox& mailbox);

    /// Before Raft takes it: what it is about to change belongs to the record.
    void arrived(MemberId from, const raft::Message& message);
    void sent(MemberId to, const raft::Message& message);
    /// After every step of Raft: a role that lasts no longer than one step is part of the story.
    void on_raft_step();

    ElectionRecorder& elections() { return elections_; }
    const ElectionRecorder& elections() const { return elections_; }
    void publish_elections();
    /// Now and then: numbers, and lines for what was dropped.
    void publish_metrics();

private:
    void note_round_trip(MemberId id, Nanos sent);
    void measure_proposals(const Raft& raft);
    void end_election(const ElectionRecord& record);
    void log_vote(const char* what, MemberId other, const raft::ElectionReply& vote) const;
    void list_newcomers(std::vector<std::string>& names) const;
    void log_trouble();
    void log_drops();

    Context& context_;
    const GroupState& group_;
    Peers& peers_;
    const Post& post_;
    const io::Transport& transport_;
    const Detection& detection_;
    const QuorumWatch& watch_;
    io::Mailbox& mailbox_;
    ElectionRecorder elections_;
    raft::Index measured_until_ = 0;  ///< the log's end after the last step
    std::array<std::uint64_t, drop_causes> logged_drops_{};
    Nanos drops_logged_at_ = base::long_ago;
    std::string logged_beacon_problem_;
};

}  // namespace quorate::group
