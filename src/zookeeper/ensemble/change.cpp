#include "zookeeper/ensemble/change.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <variant>

#include "registry/limits.h"
#include "registry/path.h"

namespace quorate::ensemble {

namespace {

/// The maximum number of retries when other clients concurrently create or delete parent znodes.
constexpr std::size_t most_tries = 20;

std::int64_t version_in(const registry::Part& part) {
    return std::visit(
        [](const auto& one) {
            if constexpr (requires { one.version; }) return one.version;
            return registry::any_version;
        },
        part);
}

/// Returns true if `part` creates a container or TTL znode. Such a part is never sent in a multi.
bool stands_alone(const registry::Part& part) {
    const auto* create = std::get_if<registry::Create>(&part);
    return create != nullptr && (create->lifetime == registry::Lifetime::container ||
                                 create->lifetime == registry::Lifetime::expiring);
}

std::string message_for(ErrorCode code) {
    switch (code) {
        case ErrorCode::no_node:
            return "the node or its parent does not exist";
        case ErrorCode::node_exists:
            return "the node already exists";
        case ErrorCode::not_empty:
            return "cannot remove a node that has children";
        case ErrorCode::bad_version:
            return "the node's version does not match the expected version";
        case ErrorCode::no_access:
            return "permission denied by an access list";
        case ErrorCode::ephemeral_parent:
            return "the parent is ephemeral and cannot have children";
        case ErrorCode::session_lost:
            return "the session has ended";
        case ErrorCode::unknown_outcome:
            return "the connection was lost before the ensemble responded: the request may or may "
                   "not have been applied";
        default:
            return "the ensemble rejected the request";
    }
}

std::optional<Error> find_problem_in_part(const registry::Part& part) {
    const auto* create = std::get_if<registry::Create>(&part);
    const std::string& path = path_of(part);
    // Append a sequence suffix before validating a sequential path. Without it, a path such as
    // "/queue/" would be rejected for its empty name.
    const bool numbered = create != nullptr && create->numbered;
    if (auto wrong = registry::find_problem_in_path(numbered ? path + "0000000000" : path)) {
        return wrong;
    }
    if (create != nullptr && path == "/" && !numbered) {
        return Error{ErrorCode::node_exists, "the root node already exists"};
    }
    if (std::holds_alternative<registry::Remove>(part) && path == "/") {
        return Error{ErrorCode::bad_argument, "cannot remove the root node"};
    }
    const std::int64_t version = version_in(part);
    if (version < registry::any_version || version > std::numeric_limits<std::int32_t>::max()) {
        return Error{ErrorCode::bad_version,
                     path + ": invalid version " + std::to_string(version) +
                         ": expected 0 to 2147483647, or -1 for any version"};
    }
    const auto* set = std::get_if<registry::Set>(&part);
    const std::size_t bytes = create ? create->data.size() : set ? set->data.size() : 0;
    // Use a limit that is accepted both by Apache ZooKeeper with default settings and by Quorate at
    // any protocol level.
    if (bytes > registry::max_data_bytes_of_level_1) {
        return Error{ErrorCode::too_large,
                     path + ": data of " + std::to_string(bytes) +
                         " bytes exceeds the limit of 1,000,000 bytes per node"};
    }
    return std::nullopt;
}

}  // namespace

std::optional<RequestDone> Change::find_refusal() const {
    for (std::size_t i = 0; i < parts_.size(); ++i) {
        if (auto wrong = find_problem_in_part(parts_[i])) return refused(i, std::move(*wrong));
        if (parts_.size() > 1 && stands_alone(parts_[i])) {
            return refused(i,
                           {ErrorCode::bad_argument,
                            path_of(parts_[i]) +
                                ": on an ensemble, a container or expiring (TTL) node cannot be "
                                "created together with other operations: create it in a separate "
                                "request"});
        }
    }
    return std::nullopt;
}

bool Change::is_there(const registry::Tree& tree, const std::string& path) const {
    if (there_.contains(path)) return true;
    return !missing_.contains(path) && tree.find(path) != nullptr;
}

std::vector<Operation> Change::operations(const registry::Tree& tree) const {
    std::vector<Operation> all;
    std::set<std::string> made;
    for (std::size_t i = 0; i < parts_.size(); ++i) {
        const auto* create = std::get_if<registry::Create>(&parts_[i]);
        if (create != nullptr && create->make_parents) {
            const std::string& path = create->path;
            for (std::size_t end = path.find('/', 1); end != path.npos;
                 end = path.find('/', end + 1)) {
                const std::string parent = path.substr(0, end);
                if (is_there(tree, parent) || !made.insert(parent).second) continue;
                all.push_back(
                    {registry::Create{.path = parent, .access = create->access}, i, true});
            }
        }
        if (create != nullptr && !create->numbered) made.insert(create->path);
        all.push_back({parts_[i], i});
    }
    if (all.size() > 1 && stands_alone(all.back().part)) all.pop_back();
    return all;
}

bool Change::is_decided(std::span<const Operation> operations, const Answer& answer) {
    if (!answer.error) {
        if (!operations.back().is_parent) return true;
        for (const Operation& each : operations) there_.insert(path_of(each.part));
        return false;
    }
    const auto failed = std::find_if(answer.operations.begin(), answer.operations.end(),
                                     [](const DoneOperation& each) {
                                         return each.error && each.error != ErrorCode::rolled_back;
                                     });
    if (failed == answer.operations.end() || ++tries_ > most_tries) return true;
    const Operation& operation =
        operations[static_cast<std::size_t>(failed - answer.operations.begin())];
    const std::string& path = path_of(operation.part);
    const auto* create = std::get_if<registry::Create>(&operation.part);
    if (operation.is_parent && failed->error == ErrorCode::node_exists) {
        there_.insert(path);
        missing_.erase(path);
        return false;
    }
    const bool needs_parents = operation.is_parent || (create != nullptr && create->make_parents);
    const std::string parent(registry::parent_of(path));
    if (!needs_parents || failed->error != ErrorCode::no_node || parent == "/") return true;
    missing_.insert(parent);
    there_.erase(parent);
    return false;
}

RequestDone Change::refused(std::size_t part, Error why) const {
    RequestDone done{request_, why, 0, {}};
    done.parts.assign(parts_.size(),
                      {Error{ErrorCode::rolled_back,
                             "rolled back because another operation in the transaction failed"}});
    done.parts[part].error = std::move(why);
    return done;
}

RequestDone Change::outcome(std::span<const Operation> operations, const Answer& answer,
                            const registry::Tree& tree) const {
    if (answer.error && answer.error != ErrorCode::unknown_outcome) {
        for (std::size_t i = 0; i < answer.operations.size(); ++i) {
            const auto& error = answer.operations[i].error;
            if (!error || error == ErrorCode::rolled_back) continue;
            return refused(operations[i].of,
                           {*error, path_of(operations[i].part) + ": " + message_for(*error)});
        }
    }
    if (answer.error) {
        return {request_, Error{*answer.error, message_for(*answer.error)}, 0, {}};
    }
    RequestDone done{request_, {}, 0, {}};
    for (std::size_t i = 0; i < operations.size(); ++i) {
        if (operations[i].is_parent) continue;
        const DoneOperation& result = answer.operations[i];
        PartDone& part = done.parts.emplace_back();
        part.path = result.path;
        part.version = result.stat.version;
        part.created_at = result.stat.created_at;
        const registry::Node* node =
            tree.find(result.path.empty() ? path_of(operations[i].part) : result.path);
        if (part.created_at != 0 || node == nullptr) continue;
        part.version = node->version;
        part.created_at = node->created_at;
    }
    return done;
}

}  // namespace quorate::ensemble
