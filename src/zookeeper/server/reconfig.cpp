#include "zookeeper/server/reconfig.h"

#include <algorithm>

#include "quorate/zookeeper_servers.h"
#include "registry/path.h"
#include "support/number.h"
#include "zookeeper/server/lists.h"

namespace quorate::zookeeper {

namespace {

struct Reconfig {
    std::string_view joining;
    std::string_view leaving;
    /// The complete new server list, as an alternative to `joining` and `leaving`.
    std::string_view all;
    std::int64_t from_version = -1;
};

/// Returns true if the server's peer port and client port are unchanged. The client port counts as
/// unchanged if `before` or `after` omits it. `reconfig` cannot change these ports, because a
/// server takes them from its own configuration file.
bool listens_alike(const EnsembleServer& before, const EnsembleServer& after) {
    const bool names_both = before.client_port != 0 && after.client_port != 0;
    return before.port == after.port && (!names_both || before.client_port == after.client_port);
}

/// Returns the configuration that results from the request, or nullopt if the request is invalid or
/// unsupported.
std::optional<EnsembleConfig> ensemble_after(const EnsembleConfig& before, Reconfig asked) {
    const bool is_whole = !asked.all.empty();
    if (is_whole != (asked.joining.empty() && asked.leaving.empty())) return std::nullopt;
    const auto named = parse_ensemble(is_whole ? asked.all : asked.joining);
    if (!named) return std::nullopt;
    EnsembleConfig after = is_whole ? EnsembleConfig{} : before;
    after.version = before.version + 1;
    while (!asked.leaving.empty()) {
        const auto id = support::parse_number<std::uint64_t>(take_item(asked.leaving, ","));
        if (!id) return std::nullopt;
        after.servers.erase(*id);
    }
    for (const auto& [id, server] : named->servers) {
        const auto known = before.servers.find(id);
        if (known != before.servers.end() && !listens_alike(known->second, server)) {
            return std::nullopt;
        }
        after.servers.insert_or_assign(id, server);
    }
    // Do not let an ensemble shrink below two participants. If one of the last two left, the other
    // would lack the quorum to remove the departed server's seat.
    if (after.participants() < std::min(before.participants(), 2U)) return std::nullopt;
    return after;
}

bool is_majority_of(const EnsembleConfig& ensemble, const std::set<std::uint64_t>& ids) {
    const auto participants =
        std::ranges::count_if(ids, [&](std::uint64_t id) { return ensemble.has_participant(id); });
    return static_cast<std::uint32_t>(participants) > ensemble.participants() / 2;
}

/// Returns the transaction that stores `text` in /zookeeper/config. `shown` is that znode as
/// clients see it. Before the first write it is only a built-in znode that the registry does not
/// store, so the transaction then creates it.
std::vector<registry::Part> parts_that_write(std::string text, const registry::Node& shown,
                                             const registry::Tree& tree) {
    const std::string path(VisibleTree::config_path);
    if (tree.find(path) != nullptr) {
        return {registry::Set{path, Payload(std::move(text)), shown.version}};
    }
    std::vector<registry::Part> parts;
    const std::string folder(registry::parent_of(path));
    if (tree.find(folder) == nullptr) parts.emplace_back(registry::Create{.path = folder});
    parts.emplace_back(registry::Create{
        .path = path, .data = Payload(std::move(text)), .access = shown.access->entries});
    return parts;
}

}  // namespace

Changes read_reconfig(RecordReader& reader, const ClientRights& rights, const VisibleTree& seen,
                      const registry::Tree& tree, const Settings& settings) {
    const auto refused = [](Code code) { return Changes{Operation::reconfigure, {}, {}, code}; };
    const Reconfig asked{reader.buffer(), reader.buffer(), reader.buffer(), reader.long_number()};
    if (reader.broken()) return refused(Code::unreadable);
    const registry::Node& node = *seen.find(tree, VisibleTree::config_path);
    const auto parsed = parse_ensemble(view(node.data));
    const EnsembleConfig before = parsed ? *parsed : EnsembleConfig{};
    const auto after = ensemble_after(before, asked);
    if (!after) return refused(Code::bad_arguments);
    // Accept either the config version or the znode's zxid. The two are equal in Apache ZooKeeper,
    // so clients use them interchangeably.
    const auto from = static_cast<std::uint64_t>(asked.from_version);
    if (asked.from_version != -1 && from != before.version && from != node.changed_at) {
        return refused(Code::bad_version);
    }
    if (!rights.may(registry::may_write, node.access)) return refused(Code::no_access);
    // Reject the request if `reconfig` is disabled, or if this server is standalone and so has no
    // port for other servers. Return Unimplemented, because some clients do not know the
    // ReconfigDisabled code.
    if (!settings.reconfigurable || before.servers.empty()) return refused(Code::unknown_operation);
    if (settings.connected_servers && !is_majority_of(*after, settings.connected_servers())) {
        return refused(Code::new_config_no_quorum);
    }
    return {Operation::reconfigure, {}, parts_that_write(to_string(*after), node, tree)};
}

Code write_reconfigured(const Changes& changes, const registry::Outcome& outcome,
                        RecordWriter& writer) {
    if (changes.refused != Code::ok) return changes.refused;
    if (outcome.error) {
        const Code code = code_of(outcome.error->code);
        const bool came_second = code == Code::bad_version || code == Code::node_exists;
        return came_second ? Code::reconfig_under_way : code;
    }
    const registry::Part& part = changes.parts.back();
    const auto* set = std::get_if<registry::Set>(&part);
    writer.bytes((set != nullptr ? set->data : std::get<registry::Create>(part).data).view());
    write_stat(outcome.parts.back().stat, 0, writer);
    return Code::ok;
}

}  // namespace quorate::zookeeper
