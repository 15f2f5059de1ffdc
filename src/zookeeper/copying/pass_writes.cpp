// The part of Pass that writes znodes to the target.
#include <algorithm>
#include <tuple>

#include "zookeeper/copying/pass.h"

namespace quorate::copying {

namespace {

using ChangeKind = CopyNews::Kind;

constexpr auto every_version = static_cast<std::uint32_t>(-1);

std::string why_refused(Code code, const ZnodeState& source) {
    if (code == Code::no_access) {
        return "an ACL on TO forbids the change: log in to TO as the super user";
    }
    if (code == Code::unusable_access_list) return "TO rejected the znode's ACL as invalid";
    if (code == hung_up || code == Code::bad_arguments) {
        return "TO rejected the znode: its data (" + std::to_string(source.data_bytes) +
               " bytes) or its path may be too long (jute.maxbuffer)";
    }
    return "TO rejected the change with ZooKeeper error " + std::to_string(static_cast<int>(code));
}

std::string why_not_raised(const char* what) {
    return std::string(what) +
           " remains lower on TO than on FROM: raising it would take more steps than "
           "CopyOptions::most_steps "
           "allows";
}

}  // namespace

void Pass::make(Node& node) {
    if (node.to.is_there()) return;
    Node* const parent = node.wanted->parent;
    open(parent, registry::may_create);
    if (would_be_denied(node, parent, registry::may_create, node.path)) return;
    // Create the znode with the temporary ACL only if its real ACL would deny the copier ADMIN.
    // With ADMIN, open() can switch to the temporary ACL later if necessary.
    if (!target_.may(registry::may_administer, node.list)) node.to.list = target_.working_list();
    if (node.to.list.empty()) node.to.list = node.list;
    // If the data does not fit, create the znode empty. set_data() runs next and writes the data.
    node.to.data = node.needs_two_writes ? Target::Data("") : node.from.data;
    if (node.needs_two_writes && node.from.version == 0 && !target_.supports_set_stat()) {
        sides_.report({.text = shown(node) + " gets version 1 on TO instead of 0: its data is too "
                                             "long to be sent with the request that creates it"});
    }
    target_.make(node.path, node.to.data, node.to.list, [this, &node, parent](Code code) {
        // If the parent of the copied subtree is missing on the target, assume that
        // Target::make_parents() was denied permission to create it, and report that error instead.
        if (code == Code::no_node && node.path.empty()) code = Code::no_access;
        // A resent create fails with node_exists if its first attempt was applied. Treat the znode
        // as present so that its children are copied in this pass.
        if (code == Code::ok || code == Code::node_exists) node.to.code = Code::ok;
        if (!is_done(node, code, ChangeKind::would_make)) return;
        node.is_simulated = options_.dry_run;
        node.is_opened = node.to.list != node.list;
        node.to.created_ms = -1;  // unknown, so use a value that matches no real time
        if (parent) ++parent->to.next_number;
    });
}

void Pass::set_data(Node& node) {
    const bool is_behind = !target_.supports_set_stat() && node.from.version > node.to.version;
    std::uint32_t steps = is_behind ? node.from.version - node.to.version : 0;
    if (steps > options_.most_steps) {
        name(node, why_not_raised("the znode's version"));
        steps = 0;
    }
    if (steps == 0 && node.to.data == node.from.data) return;
    steps = std::max(steps, 1U);
    open(&node, registry::may_write);
    if (would_be_denied(node, &node, registry::may_write, node.path)) return;
    target_.set_data(node.path, node.from.data, node.to.version, steps, noting(node));
    node.to.version += steps;
}

/// Advances the target's sequence counters to match the source's. Each round first reads the
/// counters again, because responses to earlier writes may have been lost.
void Pass::raise_next_numbers(std::span<Node> nodes) {
    constexpr std::size_t most_bytes_a_round = 8 << 20;
    const auto is_behind = [](const Node& node) {
        return node.plan == Plan::bring && node.is_deep &&
               node.to.next_number < node.from.next_number;
    };
    for (bool has_asked = true; has_asked;) {
        for (Node& node : nodes) {
            if (!is_behind(node)) continue;
            open(&node, registry::may_read | registry::may_create | registry::may_remove);
            if (options_.dry_run) continue;
            sides_.to.read_numbers(node.path, node.to,
                                   [this, &node](Code code) { is_done(node, code); });
        }
        if (!sides_.await()) return;
        has_asked = false;
        for (Node& node : nodes) {
            if (!is_behind(node) || sides_.to.link.bytes_asked() > most_bytes_a_round) continue;
            const std::uint32_t steps = node.from.next_number - node.to.next_number;
            if (steps > options_.most_steps) {
                name(node, why_not_raised("the znode's counter for sequential children"));
                node.is_deep = false;  // excludes the znode from further rounds
                continue;
            }
            const std::string child = node.path + Target::scratch_child;
            if (would_be_denied(node, &node, registry::may_create, child) ||
                would_be_denied(node, &node, registry::may_remove, child)) {
                continue;
            }
            target_.raise_next_number(node.path, steps, [this, &node](Code code) {
                if (code != unanswered) is_done(node, code);
            });
            has_asked = !options_.dry_run;
        }
    }
}

void Pass::finish(Node& node) {
    if (node.plan == Plan::remove) {
        open(node.wanted->parent, registry::may_remove);
        if (would_be_denied(node, node.wanted->parent, registry::may_remove, node.path)) return;
        return target_.remove(node.path, node.to.version, [this, &node](Code code) {
            if (code == Code::no_node || is_done(node, code, ChangeKind::would_remove)) return;
            if (node.is_opened) target_.set_list(node.path, node.list, every_version, noting(node));
        });
    }
    const bool has_other_list = !std::is_permutation(node.list.begin(), node.list.end(),
                                                     node.to.list.begin(), node.to.list.end());
    const bool sets_list = has_other_list && (node.plan == Plan::bring || node.is_opened);
    if (node.plan == Plan::bring && target_.supports_set_stat()) {
        ZnodeState& from = node.from;
        // Keep the target's sequence counter if the source's is lower, since it cannot decrease.
        // Also keep it if the children were not visited, since copying them later advances it.
        if (!node.is_deep || from.next_number < node.to.next_number) {
            from.next_number = node.to.next_number;
        }
        // The ACL is set after the Stat, because the new ACL may revoke the copier's permissions.
        // Setting the ACL increments the ACL version, so subtract 1 here to compensate.
        if (sets_list) --from.access_version;
        const auto numbers = [](const ZnodeState& of) {
            return std::tie(of.next_number, of.version, of.access_version, of.created_ms,
                            of.changed_ms);
        };
        if (numbers(from) != numbers(node.to)) {
            if (would_be_denied(node, &node, registry::may_administer, node.path)) return;
            target_.set_numbers(node.path, from, noting(node));
        }
    }
    if (sets_list && !would_be_denied(node, &node, registry::may_administer, node.path)) {
        target_.set_list(node.path, node.list, every_version, noting(node));
    }
}

/// If the copier lacks `rights` on the target znode but has ADMIN, gives the znode the temporary
/// ACL from Target::working_list(). Does nothing if `node` is null or the copier has no identity.
/// finish() sets the real ACL.
void Pass::open(Node* node, std::uint8_t rights) {
    if (node == nullptr || target_.may(rights, node->to.list) ||
        !target_.may(registry::may_administer, node->to.list)) {
        return;
    }
    Acl list = target_.working_list();
    if (list.empty()) return;
    // Ignore the result: if this fails, the write that needs the permissions fails too.
    target_.set_list(node->path, list, node->to.access_version++, [](Code) {});
    node->to.list = std::move(list);
    node->is_opened = true;
    // Wait, because Apache ZooKeeper checks pipelined requests against the previous ACL.
    sides_.await();
}

/// Returns true, and reports `node` as differing, if this is a dry run and the target would deny a
/// write to `path` that needs `right`. `guard` is the znode whose ACL governs the write, or null
/// for a parent that was not read.
///
/// If the ACL does not grant `right`, this confirms the denial with Target::denies(), unless the
/// creation of `guard` was only simulated. The servers might still allow the write: they may skip
/// ACL checks, or match the copier's address to a network in the ACL.
bool Pass::would_be_denied(Node& node, Node* guard, std::uint8_t right, const std::string& path) {
    if (!options_.dry_run || (guard && target_.may(right, guard->to.list))) return false;
    Node unread;
    Node& known = guard ? *guard : unread;
    if ((known.tried_rights & right) == 0) {
        known.tried_rights |= right;
        if (known.is_simulated || target_.denies(right, path, node.to))
            known.denied_rights |= right;
    }
    return (known.denied_rights & right) != 0 && !is_done(node, Code::no_access);
}

/// Records the result of a write and returns true if it succeeded. After a failure the pass stops
/// copying the znode, because copying its version would make it wrongly look up to date.
bool Pass::is_done(Node& node, Code code, ChangeKind kind) {
    if (code != Code::ok) {
        const bool is_overtaken = code == Code::node_exists || code == Code::no_node ||
                                  code == Code::bad_version || code == Code::not_empty;
        was_overtaken_ |= is_overtaken;
        if (!is_overtaken) name(node, why_refused(code, node.from));
        node.plan = Plan::children_only;
        return false;
    }
    ++tally_.writes;
    if (std::exchange(node.is_counted, true)) return true;
    CopyReport& report = tally_.report;
    ++(kind == ChangeKind::would_make     ? report.made
       : kind == ChangeKind::would_remove ? report.removed
                                          : report.changed);
    if (options_.dry_run) sides_.report({kind, shown(node)});
    return true;
}

Target::Callback Pass::noting(Node& node) {
    return [this, &node](Code code) { is_done(node, code); };
}

}  // namespace quorate::copying
