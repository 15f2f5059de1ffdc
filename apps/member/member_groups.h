// Keeps a member process in the groups that its configuration lists, both at startup and after the
// configuration is reloaded.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/member/group_session.h"
#include "quorate/metrics_server.h"

namespace quorate::apps {

class MemberGroups {
public:
    MemberGroups(MemberCommandOptions options, Coordinator& coordinator, MemberOutput& output);

    /// Joins all configured groups, and starts the metrics server if one is configured. Returns the
    /// first error, or nullopt.
    std::optional<Error> join_all();
    /// Applies a reloaded configuration. Stops the sessions whose group was removed or whose
    /// options changed, and queues the new and changed groups for join_waiting(). Other sessions
    /// are not disturbed. A new timing does not count as a change if the group already uses it.
    void change_to(const MemberCommandOptions& wanted);
    /// Joins the groups that change_to() queued, each as soon as its previous session has ended.
    void join_waiting();
    /// Resets the timer of --component-timeout. dispatch() runs no handlers here, because the
    /// sessions pull their events.
    void report_alive() { coordinator_.dispatch(); }
    /// Serves `metrics` in addition to those of the groups, if there is a metrics server.
    void show(std::vector<ServerMetric> metrics) {
        if (metrics_) metrics_->show(std::move(metrics));
    }
    /// Stops the sessions of all groups.
    void stop();
    void count_stop_signal() { ++stop_signals_; }
    /// Calls GroupSession::follow_stop(). After a second signal, ends the process if a stop waits
    /// for a successor.
    void follow_stops();

    const std::vector<std::unique_ptr<GroupSession>>& all() const { return sessions_; }
    /// Returns the session of the group called `name`, or nullptr if there is none.
    GroupSession* find(const std::string& name) const;
    /// Returns the session for commands without an @GROUP prefix. Returns nullptr if several groups
    /// are configured, or if the only group has no session.
    GroupSession* only_one() const;
    bool started() const;
    bool has_capacity() const;
    bool lines_wait() const { return std::ranges::any_of(sessions_, &GroupSession::lines_wait); }
    bool reads_wait() const { return std::ranges::any_of(sessions_, &GroupSession::reads_wait); }
    /// Returns true if the process is leaving or has left every group, and has none left to join.
    bool leaving() const {
        return waiting_.empty() && std::ranges::all_of(sessions_, &GroupSession::leaving);
    }
    /// Returns true if every session has ended, and no group is left to join.
    bool gone() const {
        return waiting_.empty() && std::ranges::all_of(sessions_, &GroupSession::gone);
    }
    int exit_code() const;

private:
    std::optional<Error> join(GroupOptions options);
    std::optional<Error> show_metrics();

    MemberCommandOptions options_;
    Coordinator& coordinator_;
    MemberOutput& output_;
    LogSink log_;  ///< the log sink that all groups share; opened when a group first needs it
    std::vector<std::unique_ptr<GroupSession>> sessions_;
    std::vector<GroupOptions> waiting_;  ///< groups to join once their old session has ended
    /// The exit status of the latest failed join since the last reload, or exit_ok
    int failure_ = exit_ok;
    int stop_signals_ = 0;
    std::unique_ptr<MetricsServer> metrics_;
};

}  // namespace quorate::apps
