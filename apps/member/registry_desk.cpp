#include "apps/member/registry_desk.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace quorate::apps {

namespace {

/// The timeout of announce, withdraw and unlock. The library uses the same timeout for its
/// requests.
constexpr std::int64_t told_within_ms = 5000;

Json names_of(const Node& node) {
    Json names = Json::array();
    for (const Node& child : node.children()) names.push_back(std::string(child.name()));
    return names;
}

Json list_of(const std::vector<std::string_view>& names) {
    Json list = Json::array();
    for (const std::string_view name : names) list.push_back(std::string(name));
    return list;
}

Json describe(const Change& change, bool only_changes) {
    Json fields{{"event", "node"},
                {"path", std::string(change.path)},
                {"exists", change.node.exists()},
                {"data", describe_bytes(change.node.data())},
                {"version", change.node.version()}};
    if (!only_changes) fields["children"] = names_of(change.node);
    fields["joined"] = list_of(change.joined);
    fields["left"] = list_of(change.left);
    return fields;
}

/// A placeholder as long as the longest name of a node in a lock's queue (the contender's name plus
/// its sequence number). lock() uses it to check that the path leaves room for such a child.
const std::string longest_in_queue(51, 'x');

}  // namespace

void RegistryDesk::tell_session() {
    registry_.on_session([this](Session now) {
        tell_({{"event", "registry"}, {"session", std::string(to_string(now))}});
    });
}

Result<Json> RegistryDesk::get(const std::string& path) const {
    if (auto why = registry_.problem()) return *why;
    const Node node = registry_.find(path);
    if (!node) return Error{ErrorCode::no_node, path + ": there is no such node"};
    return Json{{"data", describe_bytes(node.data())},
                {"version", node.version()},
                {"children", names_of(node)},
                {"ephemeral", node.ephemeral()}};
}

Result<> RegistryDesk::view(const std::string& path, bool only_changes) {
    if (auto why = registry_.problem()) return *why;
    if (views_.contains(path)) {
        return Error{ErrorCode::bad_argument, path + " is already being viewed"};
    }
    // A `node` event does not include the children's data, so a change to only that data is
    // skipped.
    const auto tell = [this, only_changes,
                       seen = std::optional<std::uint64_t>()](const Change& now) mutable {
        tell_of_those_gone();  // a command's reply precedes the event for its change
        const std::uint64_t changed_at = now.node.changed_at();
        const bool same = std::exchange(seen, changed_at) == changed_at;
        if (same && now.node && now.joined.empty() && now.left.empty()) return;
        tell_(describe(now, only_changes));
    };
    views_.emplace(path, registry_.watch(path, tell));
    return Done{};
}

Result<> RegistryDesk::unview(const std::string& path) {
    if (views_.erase(path) == 1) return Done{};
    return Error{ErrorCode::bad_argument, path + " is not being viewed"};
}

void RegistryDesk::announce(const command::Announce& command, Told told) {
    const std::string& path = command.path;
    const auto [at, fresh] = presences_.try_emplace(path);
    if (!fresh)
        return told(Error{ErrorCode::bad_argument, path + " is already announced by this member"});
    const auto announced = std::make_shared<Announced>(
        Announced{.told = std::move(told), .deadline_ms = now_ms() + told_within_ms});
    at->second = announced;
    untold_.push_back(announced);
    announced->presence = registry_.announce(
        path, command.data, {},
        [this, path, known = std::weak_ptr(announced)](const PartDone& done) {
            const auto told_of = known.lock();
            if (!told_of) return;
            // node_exists is temporary while this member's previous node at the path is being
            // removed.
            const bool passing = done.error && done.error->code == ErrorCode::node_exists;
            if (passing && is_leaving(path)) return;
            tell(*told_of, done.error ? Result<>(*done.error) : Result<>(Done{}));
        });
}

void RegistryDesk::tell(Announced& announced, const Result<>& outcome) {
    const auto told = std::exchange(announced.told, {});
    if (!told) return;
    std::erase_if(untold_, [&](const auto& each) { return each.get() == &announced; });
    told(outcome);
    if (const auto then = std::exchange(announced.then, {})) then();
}

void RegistryDesk::withdraw(const std::string& path, const Told& told) {
    const auto known = presences_.extract(path);
    if (known.empty())
        return told(Error{ErrorCode::bad_argument, path + " is not announced by this member"});
    const std::shared_ptr<Announced> announced = known.mapped();
    const auto end = [this, presence = &announced->presence, told] { this->end(*presence, told); };
    // If the node is still being created, its removal has to wait until `announce` has completed.
    announced->told ? void(announced->then = end) : end();
}

void RegistryDesk::end(Presence& presence, const Told& told) {
    const std::string path = presence.path();
    const bool there = presence.exists();
    const std::uint64_t made_at = registry_.find(path).created_at();
    if (there) {
        tell_when(
            path, [made_at](const Node& node) { return node.created_at() != made_at; }, told);
    }
    presence = Presence();
    if (!there) told(Done{});
}

void RegistryDesk::tell_when(const std::string& path, std::function<bool(const Node&)> is_gone,
                             Told told) {
    leaving_.push_back(
        {.path = path,
         .is_gone = std::move(is_gone),
         .told = std::move(told),
         .deadline_ms = now_ms() + told_within_ms,
         .view = registry_.watch(path, [this](const Change&) { tell_of_those_gone(); })});
}

void RegistryDesk::tell_of_those_gone() {
    const auto gone = [this](const Leaving& each) {
        return each.is_gone(registry_.find(each.path));
    };
    for (auto next = std::find_if(leaving_.begin(), leaving_.end(), gone); next != leaving_.end();
         next = std::find_if(leaving_.begin(), leaving_.end(), gone)) {
        tell(*next, Done{});
    }
}

void RegistryDesk::tell(const Leaving& leaving, const Result<>& outcome) {
    const Told told = leaving.told;
    leaving_.remove_if([&](const Leaving& each) { return &each == &leaving; });
    told(outcome);
}

bool RegistryDesk::is_leaving(const std::string& path) const {
    return std::any_of(leaving_.begin(), leaving_.end(),
                       [&](const Leaving& each) { return each.path == path; });
}

Result<> RegistryDesk::lock(const std::string& path, const std::string& name) {
    const std::string in_queue = path + "/" + longest_in_queue;
    if (auto why = Transaction{}.create(in_queue).problem()) return *why;
    const auto [at, fresh] = locks_.try_emplace(path, registry_, path, LockOptions{.name = name});
    if (!fresh)
        return Error{ErrorCode::bad_argument,
                     "this member already holds or is waiting for the lock " + path};
    at->second.on_granted([this, path](std::uint64_t token) {
        tokens_[path] = token;
        tell_({{"event", "lock_granted"}, {"path", path}, {"token", token}});
    });
    at->second.on_lost([this, path] { tell_({{"event", "lock_lost"}, {"path", path}}); });
    at->second.on_refused([this, path](const Error& why) {
        tell_({{"event", "lock_lost"}, {"path", path}, {"reason", why.message}});
    });
    at->second.acquire();
    return Done{};
}

void RegistryDesk::unlock(const std::string& path, const Told& told) {
    const auto known = locks_.find(path);
    if (known == locks_.end()) {
        return told(Error{ErrorCode::bad_argument,
                          "this member neither holds nor is waiting for the lock " + path});
    }
    locks_.erase(known);
    const auto granted = tokens_.extract(path);
    if (!granted) return told(Done{});
    // The lock's token is the sequence number of the change that created the holder's node.
    tell_when(
        path,
        [token = granted.mapped()](const Node& queue) {
            for (const Node& each : queue.children()) {
                if (each.created_at() == token) return false;
            }
            return true;
        },
        told);
}

void RegistryDesk::tell_overdue() {
    while (is_past(next_deadline_ms())) {
        const bool comes = !untold_.empty() && is_past(untold_.front()->deadline_ms);
        if (comes) {
            const std::shared_ptr<Announced> late = untold_.front();
            tell(*late, Error{ErrorCode::no_quorum,
                              "the node was not created within 5 s: it will be created as soon as "
                              "the group can commit changes"});
        } else {
            tell(leaving_.front(), Error{ErrorCode::no_quorum,
                                         "the node was not removed within 5 s: it will be removed "
                                         "as soon as the group can commit changes"});
        }
    }
}

std::int64_t RegistryDesk::next_deadline_ms() const {
    const std::int64_t comes = untold_.empty() ? never_ms : untold_.front()->deadline_ms;
    return leaving_.empty() ? comes : std::min(comes, leaving_.front().deadline_ms);
}

void RegistryDesk::tell_all_that_left() {
    while (!untold_.empty()) {
        const std::shared_ptr<Announced> late = untold_.front();
        tell(*late, Error{ErrorCode::no_quorum, "this member has left the group"});
    }
    while (!leaving_.empty()) tell(leaving_.front(), Done{});
}

Json describe_parts(const std::vector<PartDone>& parts) {
    Json results = Json::array();
    for (const PartDone& part : parts) {
        Json result{{"ok", part.ok()}};
        if (part.error) {
            result["error"] = error_word(part.error->code);
        } else if (!part.path.empty()) {
            result["path"] = part.path;
        }
        if (!part.error) result["version"] = part.version;
        results.push_back(std::move(result));
    }
    return results;
}

}  // namespace quorate::apps
