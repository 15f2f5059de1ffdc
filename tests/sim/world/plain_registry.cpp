#include "tests/sim/world/plain_registry.h"

#include <algorithm>

namespace quorate::sim {

using registry::any_version;
using registry::Lifetime;

namespace {

using Nodes = PlainRegistry::Nodes;

void write_down(const registry::Node& node, const std::string& path, Nodes& nodes) {
    nodes[path] = {std::string(registry::view(node.data)),
                   node.created_at,
                   node.changed_at,
                   node.children_at,
                   node.session,
                   node.children_ever,
                   node.version,
                   node.lifetime,
                   node.expires_after_ms,
                   node.access ? node.access->entries : std::vector<registry::Access>(),
                   node.access_version};
    for (const registry::ChildEntry& child : node.children) {
        write_down(*child.node, path + "/" + std::string(registry::view(child.name)), nodes);
    }
}

std::string above(const std::string& path) {
    return path.substr(0, path.rfind('/'));
}

bool has_children(const Nodes& nodes, const std::string& path) {
    const auto next = nodes.lower_bound(path + "/");
    return next != nodes.end() && next->first.starts_with(path + "/");
}

/// Applies one operation of a transaction. Returns false if the operation fails.
struct OnList {
    bool operator()(const registry::Check& part) {
        const PlainNode* node = find(part.path, registry::may_read);
        if (node == nullptr || is_other(part.version, node->version)) return false;
        done.version = node->version;
        return true;
    }
    bool operator()(const registry::Set& part) {
        PlainNode* node = find(part.path, registry::may_write);
        if (node == nullptr || is_other(part.version, node->version)) return false;
        node->data = part.data.str();
        node->changed_at = asker.at;
        done.version = ++node->version;
        return true;
    }
    bool operator()(const registry::SetAccess& part) {
        PlainNode* node = find(part.path, registry::may_administer);
        if (node == nullptr || is_other(part.version, node->access_version)) return false;
        node->access = part.access;
        ++node->access_version;
        done.version = node->version;
        return true;
    }
    bool operator()(const registry::SetStat& part) {
        PlainNode* node = find(part.path == "/" ? "" : part.path, registry::may_administer);
        if (node == nullptr || part.children_ever < 0) return false;
        const auto children_ever = static_cast<std::uint64_t>(part.children_ever);
        if (node->children_ever < children_ever) node->children_ever = children_ever;
        node->access_version = part.access_version;
        done.version = node->version = part.data_version;
        return true;
    }
    bool operator()(const registry::Remove& part) {
        const auto node = nodes.find(part.path);
        if (node == nodes.end() || is_other(part.version, node->second.version)) return false;
        PlainNode* parent = find(above(part.path), registry::may_remove);
        if (parent == nullptr || has_children(nodes, part.path)) return false;
        nodes.erase(node);
        parent->children_at = asker.at;
        return true;
    }
    bool operator()(const registry::Create& part) {
        if (part.make_parents && !make_parents(above(part.path), part.access)) return false;
        const auto parent = nodes.find(above(part.path));
        if (parent == nodes.end()) return false;
        done.path = part.path;
        if (part.numbered) {
            const std::string digits = std::to_string(parent->second.children_ever);
            done.path += std::string(10 - digits.size(), '0') + digits;
        }
        const bool owned = part.lifetime == Lifetime::ephemeral || part.lifetime == Lifetime::lock;
        return make(done.path, {.data = part.data.str(),
                                .session = owned ? asker.session : 0,
                                .lifetime = part.lifetime,
                                .expires_after_ms =
                                    part.lifetime == Lifetime::expiring ? part.expires_after_ms : 0,
                                .access = part.access});
    }

    static bool is_other(std::int64_t wanted, std::uint32_t version) {
        return wanted != any_version && wanted != version;
    }
    /// Returns the node at `path`, or null if it is missing or the client lacks the permission
    /// `right`.
    PlainNode* find(const std::string& path, registry::Right right) {
        const auto found = nodes.find(path);
        if (found == nodes.end()) return nullptr;
        const std::vector<registry::Access>& access = found->second.access;
        const bool may =
            access.empty() || std::any_of(access.begin(), access.end(), [&](const auto& entry) {
                return (entry.rights & right) != 0 && is_asker(entry.identity);
            });
        return may ? &found->second : nullptr;
    }
    bool is_asker(const std::string& who) const {
        return who == "world:anyone" || std::find(asker.identities.begin(), asker.identities.end(),
                                                  who) != asker.identities.end();
    }
    bool make(const std::string& path, PlainNode node) {
        PlainNode* parent = find(above(path), registry::may_create);
        if (parent == nullptr || parent->session != 0 || nodes.contains(path)) return false;
        ++parent->children_ever;
        parent->children_at = asker.at;
        node.created_at = node.changed_at = node.children_at = asker.at;
        nodes[path] = std::move(node);
        return true;
    }
    bool make_parents(const std::string& path, const std::vector<registry::Access>& access) {
        if (nodes.contains(path)) return true;
        return make_parents(above(path), access) && make(path, {.access = access});
    }
    Nodes& nodes;
    const PlainRegistry::Asker& asker;
    PlainRegistry::Part done = {};
};

}  // namespace

Nodes PlainRegistry::written_down(const registry::Tree& tree) {
    Nodes nodes;
    write_down(tree.root(), "", nodes);
    return nodes;
}

PlainRegistry::Outcome PlainRegistry::apply(std::span<const registry::Part> parts,
                                            const Asker& asker) {
    Outcome outcome;
    Nodes changed = nodes_;
    for (const registry::Part& part : parts) {
        OnList on_list{changed, asker};
        if (!std::visit(on_list, part)) {
            outcome.failed = outcome.parts.size();
            outcome.parts.clear();
            return outcome;
        }
        outcome.parts.push_back(on_list.done);
    }
    nodes_ = std::move(changed);
    return outcome;
}

void PlainRegistry::end(std::uint64_t session, Lifetime lifetime, std::uint64_t at) {
    for (auto node = nodes_.begin(); node != nodes_.end();) {
        if (node->second.session != session || node->second.lifetime != lifetime) {
            ++node;
            continue;
        }
        nodes_[above(node->first)].children_at = at;
        node = nodes_.erase(node);
    }
}

void PlainRegistry::expire(const std::string& path, std::uint64_t changed_at,
                           std::uint64_t children_at, std::uint64_t at) {
    const auto node = nodes_.find(path);
    if (node == nodes_.end() || has_children(nodes_, path)) return;
    if (node->second.changed_at != changed_at || node->second.children_at != children_at) return;
    nodes_.erase(node);
    nodes_[above(path)].children_at = at;
}

}  // namespace quorate::sim
