#include "apps/member/registry_handler.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace quorate::apps {

namespace {

/// The timeout of announce, withdraw and unlock. The library uses the same timeout for its
/// requests.
constexpr std::int64_t command_timeout_ms = 5000;

Json names_of(const Node& node) {
    Json names = Json::array();
    for (const Node& child : node.children()) names.push_back(std::string(child.name()));
    return names;
}

Json describe(const Change& change, bool only_changes) {
    Json fields{{"event", "node"},
                {"path", std::string(change.path)},
                {"exists", change.node.exists()},
                {"data", describe_bytes(change.node.data())},
                {"version", change.node.version()}};
    if (!only_changes) fields["children"] = names_of(change.node);
    fields["joined"] = change.joined;
    fields["left"] = change.left;
    return fields;
}

/// A placeholder as long as the longest name that the library generates for a node in a lock's
/// queue, including the sequence number. lock() uses it to check that the lock's path leaves room
/// for such a child.
const std::string longest_in_queue(51, 'x');

}  // namespace

void RegistryHandler::report_session_changes() {
    registry_.on_session([this](Session now) {
        write_event_({{"event", "registry"}, {"session", std::string(to_string(now))}});
    });
}

Result<Json> RegistryHandler::get(const std::string& path) const {
    if (auto why = registry_.problem()) return *why;
    const Node node = registry_.find(path);
    const bool is_stale = registry_.session() != Session::connected;
    if (!node) {
        return Error{
            ErrorCode::no_node,
            path + ": there is no such node" +
                (is_stale ? " in this member's copy, which is stale without a quorum" : "")};
    }
    Json reply{{"data", describe_bytes(node.data())},
               {"version", node.version()},
               {"children", names_of(node)},
               {"ephemeral", node.ephemeral()}};
    if (is_stale) reply["stale"] = true;
    return reply;
}

Result<> RegistryHandler::view(const std::string& path, bool only_changes) {
    if (auto why = registry_.problem()) return *why;
    if (views_.contains(path)) {
        return Error{ErrorCode::bad_argument, path + " is already being viewed"};
    }
    // The watch also fires when only a child's data changes. A `node` event does not include that
    // data, so the callback prints nothing for such a change.
    const auto report = [this, only_changes,
                         seen = std::optional<std::uint64_t>()](const Change& now) mutable {
        complete_removals();  // a command's reply precedes the event for its change
        const std::uint64_t changed_at = now.node.changed_at();
        const bool same = std::exchange(seen, changed_at) == changed_at;
        if (same && now.node && now.joined.empty() && now.left.empty()) return;
        write_event_(describe(now, only_changes));
    };
    views_.emplace(path, registry_.watch(path, report));
    return Done{};
}

Result<> RegistryHandler::unview(const std::string& path) {
    if (views_.erase(path) == 1) return Done{};
    return Error{ErrorCode::bad_argument, path + " is not being viewed"};
}

void RegistryHandler::announce(const command::Announce& command, OnDone on_done) {
    const std::string& path = command.path;
    const auto [at, fresh] = presences_.try_emplace(path);
    if (!fresh)
        return on_done(
            Error{ErrorCode::bad_argument, path + " is already announced by this member"});
    const auto announced = std::make_shared<Announced>(
        Announced{.on_done = std::move(on_done), .deadline_ms = now_ms() + command_timeout_ms});
    at->second = announced;
    pending_announcements_.push_back(announced);
    announced->presence = registry_.announce(
        path, command.data, {},
        [this, path, known = std::weak_ptr(announced)](const PartDone& done) {
            const auto pending = known.lock();
            if (!pending) return;
            // If an earlier `withdraw` is still removing this member's previous node at the path,
            // node_exists is temporary. The library retries after the removal, so do not report the
            // error.
            const bool passing = done.error && done.error->code == ErrorCode::node_exists;
            if (passing && is_leaving(path)) return;
            report(*pending, done.error ? Result<>(*done.error) : Result<>(Done{}));
        });
}

void RegistryHandler::report(Announced& announced, const Result<>& outcome) {
    const auto on_done = std::exchange(announced.on_done, {});
    if (!on_done) return;
    std::erase_if(pending_announcements_,
                  [&](const auto& each) { return each.get() == &announced; });
    on_done(outcome);
    if (const auto then = std::exchange(announced.then, {})) then();
}

void RegistryHandler::withdraw(const std::string& path, const OnDone& on_done) {
    const auto known = presences_.extract(path);
    if (known.empty())
        return on_done(Error{ErrorCode::bad_argument, path + " is not announced by this member"});
    const std::shared_ptr<Announced> announced = known.mapped();
    const auto end = [this, presence = &announced->presence, on_done] {
        this->end(*presence, on_done);
    };
    // If the node is still being created, its removal has to wait until `announce` has completed.
    announced->on_done ? void(announced->then = end) : end();
}

void RegistryHandler::end(Presence& presence, const OnDone& on_done) {
    const std::string path = presence.path();
    const bool there = presence.exists();
    const std::uint64_t made_at = registry_.find(path).created_at();
    if (there) {
        complete_when_gone(
            path, [made_at](const Node& node) { return node.created_at() != made_at; }, on_done);
    }
    presence = Presence();
    if (!there) on_done(Done{});
}

void RegistryHandler::complete_when_gone(const std::string& path,
                                         std::function<bool(const Node&)> is_gone, OnDone on_done) {
    pending_removals_.push_back(
        {.path = path,
         .is_gone = std::move(is_gone),
         .on_done = std::move(on_done),
         .deadline_ms = now_ms() + command_timeout_ms,
         .view = registry_.watch(path, [this](const Change&) { complete_removals(); })});
}

void RegistryHandler::complete_removals() {
    const auto gone = [this](const PendingRemoval& each) {
        return each.is_gone(registry_.find(each.path));
    };
    for (auto next = std::find_if(pending_removals_.begin(), pending_removals_.end(), gone);
         next != pending_removals_.end();
         next = std::find_if(pending_removals_.begin(), pending_removals_.end(), gone)) {
        report(*next, Done{});
    }
}

void RegistryHandler::report(const PendingRemoval& leaving, const Result<>& outcome) {
    const OnDone on_done = leaving.on_done;
    pending_removals_.remove_if([&](const PendingRemoval& each) { return &each == &leaving; });
    on_done(outcome);
}

bool RegistryHandler::is_leaving(const std::string& path) const {
    return std::any_of(pending_removals_.begin(), pending_removals_.end(),
                       [&](const PendingRemoval& each) { return each.path == path; });
}

Result<> RegistryHandler::lock(const std::string& path, const std::string& name) {
    const std::string in_queue = path + "/" + longest_in_queue;
    if (auto why = Transaction{}.create(in_queue).problem()) return *why;
    const auto [at, fresh] = locks_.try_emplace(path, registry_, path, LockOptions{.name = name});
    if (!fresh)
        return Error{ErrorCode::bad_argument,
                     "this member already holds or is waiting for the lock " + path};
    at->second.on_granted([this, path](std::uint64_t token) {
        tokens_[path] = token;
        write_event_({{"event", "lock_granted"}, {"path", path}, {"token", token}});
    });
    at->second.on_lost([this, path] { write_event_({{"event", "lock_lost"}, {"path", path}}); });
    at->second.on_refused([this, path](const Error& why) {
        write_event_({{"event", "lock_lost"}, {"path", path}, {"reason", why.message}});
    });
    at->second.acquire();
    return Done{};
}

void RegistryHandler::unlock(const std::string& path, const OnDone& on_done) {
    const auto known = locks_.find(path);
    if (known == locks_.end()) {
        return on_done(Error{ErrorCode::bad_argument,
                             "this member neither holds nor is waiting for the lock " + path});
    }
    locks_.erase(known);
    const auto granted = tokens_.extract(path);
    if (!granted) return on_done(Done{});
    // Reply once this member's node has left the lock's queue. That node is the child whose
    // created_at() equals the lock's token.
    complete_when_gone(
        path,
        [token = granted.mapped()](const Node& queue) {
            for (const Node& each : queue.children()) {
                if (each.created_at() == token) return false;
            }
            return true;
        },
        on_done);
}

void RegistryHandler::fail_oldest_announcement(const char* why) {
    const std::shared_ptr<Announced> oldest = pending_announcements_.front();
    report(*oldest, Error{ErrorCode::no_quorum, why});
}

void RegistryHandler::fail_overdue() {
    while (is_past(next_deadline_ms())) {
        if (!pending_announcements_.empty() &&
            is_past(pending_announcements_.front()->deadline_ms)) {
            fail_oldest_announcement(
                "the node was not created within 5 s: this member keeps trying to create it");
        } else {
            report(pending_removals_.front(),
                   Error{ErrorCode::no_quorum,
                         "the node was not removed within 5 s: it will be removed "
                         "as soon as the group can commit changes"});
        }
    }
}

std::int64_t RegistryHandler::next_deadline_ms() const {
    const std::int64_t comes =
        pending_announcements_.empty() ? never_ms : pending_announcements_.front()->deadline_ms;
    return pending_removals_.empty() ? comes
                                     : std::min(comes, pending_removals_.front().deadline_ms);
}

void RegistryHandler::complete_all_after_leaving() {
    while (!pending_announcements_.empty())
        fail_oldest_announcement("this member has left the group");
    while (!pending_removals_.empty()) report(pending_removals_.front(), Done{});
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
