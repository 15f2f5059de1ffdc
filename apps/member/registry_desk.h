// Executes the registry commands of `quorate member`: reads, changes, views, announcements and
// locks. Views and locks report their updates as events.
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

class RegistryDesk {
public:
    /// `tell` is called with each event that should be printed.
    RegistryDesk(Registry& registry, std::function<void(const Json&)> tell)
        : registry_(registry), tell_(std::move(tell)) {}
    ~RegistryDesk() { registry_.on_session({}); }
    RegistryDesk(const RegistryDesk&) = delete;
    RegistryDesk& operator=(const RegistryDesk&) = delete;
    /// Starts to print a `registry` event whenever the state of this member's registry session
    /// changes.
    void tell_session();

    Request ask(const command::Create& command) {
        return registry_.create(command.path, command.data, command.options);
    }
    Request ask(const command::Set& command) {
        return registry_.set(command.path, command.data, command.version);
    }
    Request ask(const command::Remove& command) {
        return registry_.remove(command.path, command.version);
    }
    Request ask(const command::Transaction& command) { return registry_.commit(command.parts); }

    /// Returns the fields of the reply to `get`. Fails with no_node if the node does not exist, or
    /// with the registry's error if the registry is unavailable.
    Result<Json> get(const std::string& path) const;
    /// Starts to print `node` events for `path`. With `only_changes`, the events omit the full list
    /// of children, which may be long. Fails with bad_argument if `path` already has a view.
    Result<> view(const std::string& path, bool only_changes);
    Result<> unview(const std::string& path);

    /// Receives the result of a command. It is called exactly once, within 5 s like any request's
    /// result.
    using Told = std::function<void(const Result<>&)>;
    /// Keeps an ephemeral node at `command.path`. Succeeds once the node exists. After a
    /// temporary error, the node is still created as soon as possible.
    void announce(const command::Announce& command, Told told);
    /// Removes the node that announce() created. Succeeds once the node is gone.
    void withdraw(const std::string& path, const Told& told);
    /// Queues for the lock at `path`, under `name`, which other members can read. The events
    /// `lock_granted` and `lock_lost` report the outcome.
    Result<> lock(const std::string& path, const std::string& name);
    /// Releases the lock and succeeds once other members can take it. If the lock was never
    /// granted, leaves its queue and succeeds at once.
    void unlock(const std::string& path, const Told& told);

    /// Fails the commands whose timeout has expired, with no_quorum.
    void tell_overdue();
    std::int64_t next_deadline_ms() const;
    /// Completes all pending commands after the member has left the group. Announcements fail.
    /// Removals succeed, because the member's ephemeral nodes are gone.
    void tell_all_that_left();

private:
    struct Announced {
        Told told;  ///< empty once it has been called
        std::int64_t deadline_ms = never_ms;
        Presence presence = {};
        std::function<void()> then = {};  ///< runs a `withdraw` that had to wait
    };
    /// A `withdraw` or `unlock` command that waits for its node to be removed.
    struct Leaving {
        std::string path;
        std::function<bool(const Node&)> is_gone;  ///< called with the node at `path`
        Told told;
        std::int64_t deadline_ms = never_ms;
        View view = {};
    };

    void tell(Announced& announced, const Result<>& outcome);
    void end(Presence& presence, const Told& told);
    void tell_when(const std::string& path, std::function<bool(const Node&)> is_gone, Told told);
    void tell(const Leaving& leaving, const Result<>& outcome);
    void tell_of_those_gone();
    bool is_leaving(const std::string& path) const;

    Registry& registry_;
    const std::function<void(const Json&)> tell_;
    std::map<std::string, View> views_;
    std::map<std::string, std::shared_ptr<Announced>> presences_;
    /// Announcements that have not completed yet, oldest first, including withdrawn ones. They are
    /// not necessarily in `presences_`.
    std::vector<std::shared_ptr<Announced>> untold_;
    std::list<Leaving> leaving_;
    std::map<std::string, Lock> locks_;
    std::map<std::string, std::uint64_t> tokens_;  ///< tokens of granted locks, by path
};

/// Returns the `results` array of a transaction's reply, with one object for each operation.
Json describe_parts(const std::vector<PartDone>& parts);

}  // namespace quorate::apps
