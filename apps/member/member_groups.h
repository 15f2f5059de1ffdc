// The groups that a member's process is in: those of its configuration, at the start and whenever
// that is read again.
#pragma once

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

    /// Joins all of them. Error: the first that can't be joined, and what for.
    std::optional<Error> join_all();
    /// From now on these are the groups: who is in another one, or in one by other options, stops
    /// there; the rest goes on undisturbed.
    void change_to(const MemberCommandOptions& wanted);
    /// Joins those of them that it was stopped in before.
    void join_waiting();
    /// The sign of life that --component-timeout waits for. No handler runs: events are pulled.
    void show_life() { coordinator_.dispatch(); }
    /// Stops in all of them.
    void stop();

    const std::vector<std::unique_ptr<GroupSession>>& all() const { return sessions_; }
    /// The one of that name; nullptr: there is none.
    GroupSession* find(const std::string& name) const;
    /// The one that a command is for which names none; nullptr: it could be for several.
    GroupSession* only_one() const;
    bool started() const;
    bool has_room() const;
    bool lines_wait() const;
    bool reads_wait() const;
    /// Stays in none of them.
    bool leaving() const;
    /// Is in none of them any more.
    bool gone() const;
    int exit_code() const;

private:
    std::optional<Error> join(GroupOptions options);
    std::optional<Error> show_metrics();

    MemberCommandOptions options_;
    Coordinator& coordinator_;
    MemberOutput& output_;
    LogSink log_;  ///< opened when the first of them wants it
    std::vector<std::unique_ptr<GroupSession>> sessions_;
    std::vector<GroupOptions> waiting_;  ///< to be joined when the former part in them has ended
    int failure_ = exit_ok;              ///< of joining one of them later
    std::unique_ptr<MetricsServer> metrics_;
};

}  // namespace quorate::apps
