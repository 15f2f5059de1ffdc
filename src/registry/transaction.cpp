#include "registry/transaction.h"

#include <algorithm>
#include <utility>

#include "registry/image.h"
#include "registry/limits.h"

namespace quorate::registry {

namespace {

/// Marks a sequential Create whose parent has run out of sequence numbers.
/// refuse_exhausted_sequences() replaces the path's leading slash with this byte, so that every
/// member rejects the Create.
constexpr char exhausted_mark = '\x01';

Error problem(ErrorCode code, std::string_view path, std::string_view message) {
    return {code, std::string(path) + ": " + std::string(message)};
}

bool is_other(std::int64_t wanted, std::uint32_t version) {
    return wanted != any_version && wanted != static_cast<std::int64_t>(version);
}

Error other_version(std::string_view path, std::uint32_t version) {
    return problem(ErrorCode::bad_version, path,
                   "version mismatch: the current version is " + std::to_string(version));
}

bool goes_with_session(Lifetime lifetime) {
    return lifetime == Lifetime::ephemeral || lifetime == Lifetime::lock;
}

Shared<AccessList> list_of(const std::vector<Access>& access) {
    if (access.empty()) return {};
    return Shared<AccessList>::make(access);
}

std::optional<Error> find_problem_in(const std::vector<Access>& access) {
    if (access.size() > max_access_entries) {
        return Error{
            ErrorCode::too_large,
            "access list too long: " + std::to_string(access.size()) + " entries, the limit is 64"};
    }
    for (const Access& entry : access) {
        if (entry.identity.size() > max_identity_bytes ||
            entry.identity.find(':') == std::string::npos || (entry.rights & ~may_do_all) != 0) {
            return Error{
                ErrorCode::bad_argument,
                "invalid access list entry: expected an identity SCHEME:ID of at most 1024 bytes, "
                "and no rights other than read, write, create, remove and administer"};
        }
    }
    return std::nullopt;
}

/// Appends `number`, zero-padded to ten digits so that names sort numerically up to 9,999,999,999.
void append_number(std::uint64_t number, std::string& path) {
    const std::string digits = std::to_string(number);
    path.append(sequence_number_width - std::min(digits.size(), sequence_number_width), '0');
    path += digits;
}

std::string with_number(std::string_view name, std::uint64_t number) {
    std::string numbered(name);
    append_number(number, numbered);
    return numbered;
}

/// Returns the first sequence number, starting at `number`, that gives an unused child name when
/// appended to `name`. A run of used numbers may be a million long, so it is skipped by binary
/// search.
std::uint64_t find_free_number(const Children& children, std::string_view name,
                               std::uint64_t number) {
    while (children.find(with_number(name, number)) != nullptr) {
        const std::size_t first = children.count_before(with_number(name, number));
        // Search for the end of the run of used numbers. Within the run, the child at position
        // first + k has the suffix number + k.
        std::size_t taken = 0;
        std::size_t beyond = children.size() - first;
        while (beyond - taken > 1) {
            const std::size_t middle = taken + (beyond - taken) / 2;
            const bool follows =
                view(children.at(first + middle).name) == with_number(name, number + middle);
            (follows ? taken : beyond) = middle;
        }
        number += taken + 1;
    }
    return number;
}

}  // namespace

void refuse_exhausted_sequences(std::span<Part> parts, const Tree& tree, std::uint64_t pending) {
    // A SetStat can raise children_ever, the counter that numbers sequential nodes. `tree` does not
    // yet reflect the SetStats in `parts`, so `raised_to` tracks their highest value so far.
    std::uint64_t raised_to = 0;
    for (Part& part : parts) {
        if (const auto* stat = std::get_if<SetStat>(&part); stat && stat->children_ever > 0)
            raised_to = std::max(raised_to, static_cast<std::uint64_t>(stat->children_ever));
        auto* const create = std::get_if<Create>(&part);
        if (create == nullptr) continue;
        const std::uint64_t earlier = pending++;
        if (!create->numbered || !create->path.starts_with('/')) continue;
        const Node* const parent = tree.find(parent_of(create->path));
        std::uint64_t number = std::max(raised_to, parent ? parent->children_ever : 0) + earlier;
        if (parent != nullptr && number + parent->children.size() > max_sequence_number)
            number = find_free_number(parent->children, name_in(create->path), number);
        if (number > max_sequence_number) create->path.front() = exhausted_mark;
    }
}

std::size_t bytes_of(const Part& part) {
    return std::visit(
        [](const auto& one) {
            std::size_t bytes = one.path.size();
            if constexpr (requires { one.data; }) bytes += one.data.size();
            if constexpr (requires { one.access; }) {
                for (const Access& entry : one.access) bytes += entry.identity.size() + 1;
            }
            return bytes;
        },
        part);
}

std::optional<Error> find_problem_in(std::span<const Part> parts) {
    if (parts.empty() || parts.size() > max_parts) {
        return Error{ErrorCode::bad_argument,
                     "invalid transaction: expected 1 to 1024 operations, got " +
                         std::to_string(parts.size())};
    }
    const auto find = [](const auto& one) -> std::optional<Error> {
        if (auto excess = find_excess_in_path(one.path)) return excess;
        if constexpr (requires { one.expires_after_ms; }) {
            if (one.expires_after_ms > 0 && one.lifetime != Lifetime::expiring) {
                return problem(ErrorCode::bad_argument, one.path,
                               "cannot set expires_after on an ephemeral or container node");
            }
        }
        if constexpr (requires { one.access; }) {
            return find_problem_in(one.access);
        } else {
            return std::nullopt;
        }
    };
    for (const Part& part : parts) {
        if (auto problem = std::visit(find, part)) return problem;
    }
    return std::nullopt;
}

std::optional<Error> Transaction::look_up(std::string_view path, Right right,
                                          const Node*& node) const {
    if (auto wrong = find_problem_in_path(path)) return wrong;
    node = tree_.find(path);
    if (node == nullptr) return problem(ErrorCode::no_node, path, "there is no such node");
    const bool owns = node->session != 0 && node->session == request_.session;
    if (permits(node->access, right, request_.identities, owns)) return std::nullopt;
    return problem(ErrorCode::no_access, path, "permission denied by the node's access list");
}

std::optional<Error> Transaction::take(const Check& part, PartDone& done) {
    const Node* node = nullptr;
    if (auto wrong = look_up(part.path, may_read, node)) return wrong;
    if (is_other(part.version, node->version)) return other_version(part.path, node->version);
    done = {.path = {}, .version = node->version, .created_at = node->created_at};
    return std::nullopt;
}

std::optional<Error> Transaction::take(const Set& part, PartDone& done) {
    const Node* node = nullptr;
    if (auto wrong = look_up(part.path, may_write, node)) return wrong;
    if (is_other(part.version, node->version)) return other_version(part.path, node->version);
    if (auto excess = find_excess_in_data(part.path, part.data)) return excess;
    if (!has_room(part.data.size(), view(node->data).size())) {
        return problem(ErrorCode::too_large, part.path,
                       "cannot store the data: the registry would exceed its size limit of " +
                           std::to_string(max_bytes_) + " bytes");
    }
    done = {.path = {}, .version = node->version + 1, .created_at = node->created_at};
    tree_.change(part.path, [&](Node& changed) {
        changed.data = make_text(part.data.view());
        changed.lacks_data = part.lacks_data && !changed.data;
        ++changed.version;
        changed.changed_at = request_.at;
        changed.changed_ms = request_.now_ms;
        done.stat = stat_of(changed);
        record(Recorded::What::data_changed, part.path, changed);
    });
    return std::nullopt;
}

std::optional<Error> Transaction::take(const SetAccess& part, PartDone& done) {
    const Node* node = nullptr;
    if (auto wrong = look_up(part.path, may_administer, node)) return wrong;
    if (is_other(part.version, node->access_version)) {
        return other_version(part.path, node->access_version);
    }
    if (auto wrong = find_problem_in(part.access)) return wrong;
    Shared<AccessList> list = list_of(part.access);
    if (!has_room(access_bytes(list), access_bytes(node->access))) {
        return problem(
            ErrorCode::too_large, part.path,
            "cannot store the access list: the registry would exceed its size limit of " +
                std::to_string(max_bytes_) + " bytes");
    }
    done = {.path = {}, .version = node->version, .created_at = node->created_at};
    tree_.change(part.path, [&](Node& changed) {
        changed.access = std::move(list);
        ++changed.access_version;
        done.stat = stat_of(changed);
    });
    return std::nullopt;
}

std::optional<Error> Transaction::take(const SetStat& part, PartDone& done) {
    const Node* node = nullptr;
    if (auto wrong = look_up(part.path, may_administer, node)) return wrong;
    if (part.children_ever < 0) {
        return problem(ErrorCode::bad_argument, part.path,
                       "invalid child sequence counter " + std::to_string(part.children_ever) +
                           ": expected 0 or more");
    }
    done = {.path = {}, .version = part.data_version, .created_at = node->created_at};
    tree_.change(part.path, [&](Node& changed) {
        changed.children_ever =
            std::max(changed.children_ever, static_cast<std::uint64_t>(part.children_ever));
        changed.version = part.data_version;
        changed.access_version = part.access_version;
        changed.created_ms = part.created_ms;
        changed.changed_ms = part.changed_ms;
        done.stat = stat_of(changed);
    });
    return std::nullopt;
}

std::optional<Error> Transaction::take(const Remove& part, PartDone&) {
    if (auto wrong = find_problem_in_path(part.path)) return wrong;
    if (part.path == "/") return Error{ErrorCode::bad_argument, "cannot remove the root node"};
    const Node* node = tree_.find(part.path);
    if (node == nullptr) return problem(ErrorCode::no_node, part.path, "there is no such node");
    if (!permits(tree_.find(parent_of(part.path))->access, may_remove, request_.identities)) {
        return problem(ErrorCode::no_access, part.path,
                       "permission denied by the parent node's access list");
    }
    if (is_other(part.version, node->version)) return other_version(part.path, node->version);
    if (!node->children.empty()) {
        return problem(ErrorCode::not_empty, part.path, "cannot remove a node that has children");
    }
    if (node->lifetime != Lifetime::persistent) {
        lifetime_changes_.push_back({node->session, part.path, node->lifetime, false});
    }
    record(Recorded::What::removed, part.path, *node);
    remove_node(tree_, part.path, request_.at);
    return std::nullopt;
}

std::optional<Error> Transaction::take(const Create& part, PartDone& done) {
    if (part.numbered && part.path.starts_with(exhausted_mark)) {
        return problem(ErrorCode::bad_argument, parent_of("/" + part.path.substr(1)),
                       "cannot create a sequential child, because the node's sequence numbers "
                       "end at 9999999999: remove the node and create it again");
    }
    const bool owned = goes_with_session(part.lifetime);
    if (owned && request_.session == 0) {
        return problem(ErrorCode::session_lost, part.path,
                       "cannot create an ephemeral or lock node without a session");
    }
    if (auto excess = find_excess_in_data(part.path, part.data)) return excess;
    if (auto wrong = find_problem_in(part.access)) return wrong;
    Node node;
    node.data = make_text(part.data.view());
    node.lacks_data = part.lacks_data && !node.data;
    node.access = list_of(part.access);
    node.session = owned ? request_.session : 0;
    node.lifetime = part.lifetime;
    if (part.lifetime == Lifetime::expiring) node.expires_after_ms = part.expires_after_ms;
    return make(part.path, part, std::move(node), done);
}

std::optional<Error> Transaction::find_excess_in_data(std::string_view path,
                                                      const Payload& data) const {
    if (data.size() <= request_.most_data_bytes) return std::nullopt;
    return problem(
        ErrorCode::too_large, path,
        "data too large: " + std::to_string(data.size()) +
            (data.size() > max_data_bytes
                 ? " bytes, the limit is 16 MiB"
                 : " bytes, the limit is 1,000,000 bytes until every member runs a version of "
                   "quorate that supports 16 MiB"));
}

bool Transaction::has_room(std::size_t bytes, std::size_t former) const {
    return bytes <= former || image_bytes(tree_.root()) + bytes - former <= max_bytes_;
}

std::optional<Error> Transaction::make(std::string_view path, const Create& how, Node node,
                                       PartDone& done) {
    // Append the sequence number before validating the path, because a path such as "/queue/" is
    // valid only with the number, which then is the node's whole name.
    std::string numbered(how.numbered ? path : "");
    if (how.numbered && path.starts_with('/')) {
        const Node* parent = tree_.find(parent_of(path));
        append_number(parent == nullptr ? 0
                                        : find_free_number(parent->children, name_in(path),
                                                           parent->children_ever),
                      numbered);
        path = numbered;
    }
    if (auto wrong = find_problem_in_path(path)) return wrong;
    if (path == "/") return Error{ErrorCode::node_exists, "the root node already exists"};
    const std::string_view above = parent_of(path);
    if (how.make_parents && tree_.find(above) == nullptr) {
        if (auto wrong = make_parents(above, how)) return wrong;
    }
    const Node* parent = tree_.find(above);
    if (parent == nullptr) return problem(ErrorCode::no_node, above, "there is no such node");
    if (!permits(parent->access, may_create, request_.identities)) {
        return problem(ErrorCode::no_access, path,
                       "permission denied by the parent node's access list");
    }
    if (goes_with_session(parent->lifetime)) {
        return problem(ErrorCode::ephemeral_parent, above,
                       "an ephemeral or lock node cannot have children");
    }
    const std::string_view name = name_in(path);
    if (parent->children.find(name) != nullptr) {
        return problem(ErrorCode::node_exists, path, "the node already exists");
    }
    if (parent->children.size() >= max_children ||
        tree_.root().children.totals().nodes >= max_nodes || !has_room(record_bytes(name, node))) {
        return problem(ErrorCode::too_large, path,
                       "cannot create the node: the registry is limited to " +
                           std::to_string(max_children) + " children per node, " +
                           std::to_string(max_nodes) + " nodes and " + std::to_string(max_bytes_) +
                           " bytes");
    }
    node.created_at = node.changed_at = node.children_at = request_.at;
    node.created_ms = node.changed_ms = request_.now_ms;
    if (node.lifetime != Lifetime::persistent) {
        lifetime_changes_.push_back({node.session, std::string(path), node.lifetime, true});
    }
    done.path.assign(path);
    done.version = 0;
    done.created_at = request_.at;
    done.stat = stat_of(node);
    record(Recorded::What::created, path, node);
    const Shared<Node> made = Shared<Node>::make(std::move(node));
    tree_.change(above, [&](Node& changed) {
        changed.children = changed.children.with(make_text(name), made);
        ++changed.children_ever;
        changed.children_at = request_.at;
    });
    return std::nullopt;
}

/// Creates `path` and its missing ancestors as empty persistent nodes with the ACL of `how`.
std::optional<Error> Transaction::make_parents(std::string_view path, const Create& how) {
    if (tree_.find(path) != nullptr) return std::nullopt;
    if (auto wrong = make_parents(parent_of(path), how)) return wrong;
    Node node;
    node.access = list_of(how.access);
    PartDone unsaid;
    return make(path, Create{}, std::move(node), unsaid);
}

void remove_node(Tree& tree, std::string_view path, std::uint64_t at) {
    tree.change(parent_of(path), [&](Node& parent) {
        parent.children = parent.children.without(name_in(path));
        parent.children_at = at;
    });
}

}  // namespace quorate::registry
