#include "zookeeper/copying/sides.h"

#include <algorithm>
#include <array>

#include "registry/path.h"
#include "support/safe_text.h"
#include "zookeeper/server/lists.h"

namespace quorate::copying {

namespace {

constexpr std::size_t least_entry_bytes = 12;

void take_stat(RecordReader& reader, ZnodeState& into) {
    const auto count = [&] { return static_cast<std::uint32_t>(reader.number()); };
    into.created_at = reader.long_number();
    reader.long_number();
    into.created_ms = reader.long_number();
    into.changed_ms = reader.long_number();
    into.version = count();
    const std::uint32_t children_version = count();
    into.access_version = count();
    into.is_ephemeral = reader.long_number() != 0;
    into.data_bytes = count();
    into.child_count = count();
    into.children_at = reader.long_number();
    // cversion counts child creations plus deletions, and the child count is creations minus
    // deletions. Half their sum is therefore the number of creations.
    into.next_number = (children_version + into.child_count) / 2;
}

/// Parses and returns the Stat at the end of a follow-up response about `node`. Also records in
/// `node` whether the read failed or the znode was recreated since the first read.
ZnodeState take_later_stat(Code code, RecordReader& reader, ZnodeState& node) {
    ZnodeState later;
    take_stat(reader, later);
    if (code == Code::ok && reader.broken()) code = Code::unreadable;
    if (node.is_there()) node.code = code;
    node.is_torn |= code == Code::ok && later.created_at != node.created_at;
    return later;
}

std::string without_watch(std::string body) {
    RecordWriter(body).flag(false);
    return body;
}

}  // namespace

Result<Location> Location::parse(const std::string& servers, const std::string& path) {
    const std::size_t slash = std::min(servers.find('/'), servers.size());
    const auto parsed = zookeeper::parse_servers(
        servers.substr(0, slash), "the server",
        {ErrorCode::bad_argument, "invalid server list \"" + support::excerpt(servers) +
                                      "\": expected HOST:PORT,...[/CHROOT]"});
    if (!parsed) return parsed.error();
    Location place{*parsed, {}};
    for (const std::string& part : {servers.substr(slash), path}) {
        if (part.empty() || part == "/") continue;
        if (const auto problem = registry::find_problem_in_path(part)) {
            return Error{ErrorCode::bad_argument,
                         "\"" + support::excerpt(part) + "\": " + problem->message};
        }
        place.top += part;
    }
    if (is_reserved_path(place.top)) {
        return Error{ErrorCode::bad_argument,
                     "cannot copy /zookeeper or paths under it: they are reserved for the servers"};
    }
    return place;
}

bool is_reserved_path(std::string_view path) {
    return path == "/zookeeper" || path.starts_with("/zookeeper/");
}

std::string Side::whole(std::string_view path) const {
    return top.empty() && path.empty() ? "/" : top + std::string(path);
}

std::string body_at(std::string_view path) {
    std::string body;
    RecordWriter(body).bytes(path);
    return body;
}

void Side::read_list(std::string_view path, ZnodeState& into) {
    link.ask(Operation::get_access, body_for(path), [&into](Code code, RecordReader& reader) {
        into.code = code;
        if (code != Code::ok) return;
        into.list.resize(reader.count(least_entry_bytes));
        for (registry::Access& entry : into.list) {
            entry.rights = static_cast<std::uint8_t>(reader.number() & registry::may_do_all);
            entry.identity = reader.buffer();
            entry.identity.append(":").append(reader.buffer());
        }
        take_stat(reader, into);
        if (reader.broken()) into.code = Code::unreadable;
    });
}

void Side::read_data(std::string_view path, ZnodeState& into) {
    const auto take = [&into](Code code, RecordReader& reader) {
        if (const auto data = reader.buffer_if_any()) into.data = *data;
        const ZnodeState later = take_later_stat(code, reader, into);
        into.version = later.version;
        into.changed_ms = later.changed_ms;
    };
    link.ask(Operation::get_data, without_watch(body_for(path)), take);
}

void Side::read_children(std::string_view path, ZnodeState& into) {
    const bool is_root = top.empty() && path.empty();
    const auto take = [&into, is_root](Code code, RecordReader& reader) {
        into.children.resize(reader.count(4));
        for (std::string& name : into.children) name = reader.string();
        if (is_root) std::erase(into.children, "zookeeper");
        std::sort(into.children.begin(), into.children.end());
        into.next_number = take_later_stat(code, reader, into).next_number;
    };
    link.ask(Operation::get_children_and_stat, without_watch(body_for(path)), take);
}

void Side::read_numbers_at(std::string_view path, ZnodeState& into,
                           std::function<void(Code)> failed) {
    const auto take = [&into, failed = std::move(failed)](Code code, RecordReader& reader) {
        code == Code::ok ? take_stat(reader, into) : failed(code);
    };
    link.ask(Operation::exists, without_watch(body_at(path)), take);
}

Sides::Sides(const Location& source, const Location& target, const CopyOptions& options)
    : from("FROM", source, options.from), to("TO", target, options.to), options_(options) {
    from.link.on_notice =
        to.link.on_notice = [this](std::string text) { report({.text = std::move(text)}); };
}

bool Sides::await() {
    while (!failure && (from.link.is_busy() || to.link.is_busy())) turn();
    return !failure;
}

void Sides::turn() {
    if (failure) return;
    std::array wanted{from.link.prepare(), to.link.prepare()};
    (void)poll(wanted.data(), wanted.size(), wanted[0].fd < 0 || wanted[1].fd < 0 ? 10 : 100);
    from.link.go_on(wanted[0].revents);
    to.link.go_on(wanted[1].revents);
    const bool follows = from.link.connections() > 0 && to.link.connections() > 0 &&
                         options_.follow_while && options_.follow_while();
    for (Link* link : {&from.link, &to.link}) {
        if (follows) link->reset_outage_timer();
        if (!failure) failure = link->find_failure(options_.patience);
    }
}

void Sides::report(const CopyNews& news) const {
    if (options_.on_news) options_.on_news(news);
}

}  // namespace quorate::copying
