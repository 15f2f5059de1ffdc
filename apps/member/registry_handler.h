// Executes the registry commands of `quorate member`: reads, views, announcements and locks.
// Views and locks report their updates as events.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "apps/common/deadline.h"
#include "apps/common/event_output.h"
#include "apps/member/member_commands.h"

namespace quorate::apps {

class RegistryHandler {
public:
    /// `report` is called with each event that should be printed.
    RegistryHandler(Registry& registry, std::function<void(const Json&)> report)
        : registry_(registry), write_event_(std::move(report)) {}
    ~RegistryHandler() { registry_.on_session({}); }
    RegistryHandler(const RegistryHandler&) = delete;
    RegistryHandler& operator=(const RegistryHandler&) = delete;
    /// Starts to print a `registry` event whenever the state of this member's registry session
    /// changes.
    void report_session_changes();

    /// Returns the fields of the reply to `get`. Fails with no_node if the node does not exist, or
    /// with the registry's error if the registry is unavailable.
    Result<Json> get(const std::string& path) const;
    /// Starts to print `node` events for `path`. With `only_changes`, the events omit the full list
    /// of children, which may be long. Fails with bad_argument if `path` already has a view.
    Result<> view(const std::string& path, bool only_changes);
    Result<> unview(const std::string& path);

    /// A callback that receives the result of a command. It is called exactly once, within 5 s. For
    /// a `withdraw`, the 5 s begin only when the `announce` of its node has completed.
    using OnDone = std::function<void(const Result<>&)>;
    /// Keeps an ephemeral node at `command.path`. `on_done` reports success once the node exists,
    /// or else the first error or a timeout. After a temporary error or a timeout, the member keeps
    /// trying to create the node.
    void announce(const command::Announce& command, OnDone on_done);
    /// Removes the node that announce() created. Succeeds once the node is gone.
    void withdraw(const std::string& path, const OnDone& on_done);
    /// Queues for the lock at `path`. Other members see `name` as this contender's name. The events
    /// `lock_granted` and `lock_lost` report the outcome.
    Result<> lock(const std::string& path, const std::string& name);
    /// Releases the lock. `on_done` reports success once other members can take it. If the lock was
    /// never granted, leaves its queue and reports success at once. Fails with bad_argument if
    /// lock() was not called for `path`.
    void unlock(const std::string& path, const OnDone& on_done);

    /// Fails the commands whose timeout has expired, with no_quorum.
    void fail_overdue();
    std::int64_t next_deadline_ms() const;
    /// Completes all pending commands after the member has left the group. Announcements fail.
    /// Removals succeed, because the member's ephemeral nodes are gone.
    void complete_all_after_leaving();

private:
    struct Announced {
        OnDone on_done;  ///< empty once it has been called
        std::int64_t deadline_ms = never_ms;
        Presence presence = {};
        /// A `withdraw` to run once this announcement has completed; may be empty
        std::function<void()> then = {};
    };
    /// A `withdraw` or `unlock` command that waits for its node to be removed.
    struct PendingRemoval {
        std::string path;
        /// Given the node at `path`, returns true once the removal is complete
        std::function<bool(const Node&)> is_gone;
        OnDone on_done;
        std::int64_t deadline_ms = never_ms;
        View view = {};
    };

    void report(Announced& announced, const Result<>& outcome);
    void fail_oldest_announcement(const char* why);
    void end(Presence& presence, const OnDone& on_done);
    void complete_when_gone(const std::string& path, std::function<bool(const Node&)> is_gone,
                            OnDone on_done);
    void report(const PendingRemoval& leaving, const Result<>& outcome);
    void complete_removals();
    bool is_leaving(const std::string& path) const;

    Registry& registry_;
    const std::function<void(const Json&)> write_event_;
    std::map<std::string, View> views_;
    std::map<std::string, std::shared_ptr<Announced>> presences_;
    /// The announcements that have not completed yet, oldest first. An announcement that is
    /// withdrawn before it completes stays here, although it is no longer in `presences_`.
    std::vector<std::shared_ptr<Announced>> pending_announcements_;
    std::list<PendingRemoval> pending_removals_;
    std::map<std::string, Lock> locks_;
    std::map<std::string, std::uint64_t> tokens_;  ///< each lock's latest fencing token, by path
};

/// Returns the `results` array of a transaction's reply, with one object for each operation.
Json describe_parts(const std::vector<PartDone>& parts);

}  // namespace quorate::apps
