// What a member's session does with the group's registry: reads, changes, and views that are told
// as events.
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
    /// `tell` writes a line.
    RegistryDesk(Registry& registry, std::function<void(const Json&)> tell)
        : registry_(registry), tell_(std::move(tell)) {}
    ~RegistryDesk() { registry_.on_session({}); }
    RegistryDesk(const RegistryDesk&) = delete;
    RegistryDesk& operator=(const RegistryDesk&) = delete;
    /// From now on events tell how this member stands to the registry.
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

    /// The fields of a reply to `get`. Error: no_node.
    Result<Json> get(const std::string& path) const;
    /// From now on events tell of that node. `only_changes`: they don't name all of its children,
    /// who may be many. Errors: bad_argument (there is such a view).
    Result<> view(const std::string& path, bool only_changes);
    Result<> unview(const std::string& path);

    /// Is told once what became of a command: within 5 s, as that of any request.
    using Told = std::function<void(const Result<>&)>;
    /// Done: the node is there. After an error that time can mend it comes later.
    void announce(const command::Announce& command, Told told);
    /// Done: the node is gone.
    void withdraw(const std::string& path, const Told& told);
    /// Events tell when it is granted, and when it is lost. `name`: what others read of who queues.
    Result<> lock(const std::string& path, const std::string& name);
    /// Done: the lock is free for others; of a place in the queue: it is given up.
    void unlock(const std::string& path, const Told& told);

    /// Tells who has waited too long.
    void tell_overdue();
    std::int64_t next_deadline_ms() const;
    /// This member is out of the group, and what went with it is gone.
    void tell_all_that_left();

private:
    struct Announced {
        Told told;  ///< none: it was
        std::int64_t deadline_ms = never_ms;
        Presence presence = {};
        std::function<void()> then = {};  ///< it was withdrawn before it was told
    };
    /// A node that is on its way out.
    struct Leaving {
        std::string path;
        std::function<bool(const Node&)> is_gone;  ///< by the node at that path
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
    std::vector<std::shared_ptr<Announced>> untold_;  ///< of those, and of such as were withdrawn
    std::list<Leaving> leaving_;
    std::map<std::string, Lock> locks_;
    std::map<std::string, std::uint64_t> tokens_;  ///< of those that were granted, by path
};

/// What became of each part of a transaction.
Json describe_parts(const std::vector<PartDone>& parts);

}  // namespace quorate::apps
