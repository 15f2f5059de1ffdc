// Collects a member's election history and metrics, and logs related messages. These diagnostics do
// not affect the member's behaviour. The member's status is published separately
// (status_publisher.h).
#pragma once

#include <array>
#include <string>
#include <vector>

#include "group/budget/status.h"
#include "group/core/services.h"
#include "group/membership/quorum_watch.h"
#include "group/status/election_recorder.h"

namespace quorate::group {

class DiagnosticsCollector : Services {
public:
    DiagnosticsCollector(const Services& services, const FailureDetector& failure_detector,
                         const QuorumWatch& watch);

    /// Records an incoming Raft message in the election history and the metrics. Call before Raft
    /// processes the message, so that it is recorded before the state change that it causes.
    void arrived(MemberId from, const raft::Message& message);
    void sent(MemberId to, const raft::Message& message);
    /// Records Raft's current state in the election history and the metrics. Call after every Raft
    /// step, so that even a role that lasts for a single step is recorded.
    void on_raft_step();

    ElectionRecorder& elections() { return elections_; }
    void publish_elections();
    /// Publishes the metrics, and logs dropped frames and beacon problems. Call periodically.
    void publish_metrics();
    /// Logs the lines that the component's thread has queued. publish_metrics() includes it.
    void log_for_component();

private:
    void note_round_trip(MemberId id, Nanos sent);
    void measure_proposals(const Raft& raft);
    void end_election(const ElectionRecord& record);
    void log_vote(const char* what, MemberId other, const raft::ElectionReply& vote) const;
    void list_newcomers(std::vector<std::string>& names) const;
    void log_trouble();
    void log_drops();

    const FailureDetector& failure_detector_;
    const QuorumWatch& watch_;
    ElectionRecorder elections_;
    budget::BudgetFinder budgets_;
    /// The last log index after the previous Raft step. measure_proposals() resumes after it.
    raft::Index measured_until_ = 0;
    std::array<std::uint64_t, drop_causes> logged_drops_{};
    Nanos drops_logged_at_ = base::long_ago;
    std::string logged_beacon_problem_;
};

}  // namespace quorate::group
