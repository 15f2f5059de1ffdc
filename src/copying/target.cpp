#include "copying/target.h"

#include <algorithm>

#include "registry/limits.h"
#include "registry/path.h"
#include "zookeeper/digest.h"

namespace quorate::copying {

namespace {

/// Of one transaction: both kinds of server take that much.
constexpr std::uint32_t most_parts = 1000;
constexpr std::size_t most_transaction_bytes = 128 << 10;
constexpr std::size_t most_bytes_asked = 8 << 20;

List open_list() {
    return {{std::string(registry::anyone), registry::may_do_all}};
}

void write_count(std::uint32_t count, RecordWriter& writer) {
    writer.number(static_cast<std::int32_t>(count));
}

void write_list(const List& list, RecordWriter& writer) {
    writer.number(static_cast<std::int32_t>(list.size()));
    for (const registry::Access& entry : list) {
        const std::string_view who = entry.who;
        writer.number(entry.rights);
        writer.bytes(who.substr(0, who.find(':')));
        writer.bytes(who.substr(who.find(':') + 1));
    }
}

/// `body`: the path.
std::string creation(std::string body, const Target::Data& data, const List& list) {
    RecordWriter writer(body);
    data ? writer.bytes(*data) : writer.no_bytes();
    write_list(list, writer);
    writer.number(0);  // persistent
    return body;
}

std::string setting(std::string body, const Target::Data& data, std::uint32_t version) {
    RecordWriter writer(body);
    data ? writer.bytes(*data) : writer.no_bytes();
    write_count(version, writer);
    return body;
}

std::string removal(std::string body, std::uint32_t version) {
    RecordWriter writer(body);
    write_count(version, writer);
    return body;
}

/// Operation::failed ends the transaction.
void add_part(Operation operation, std::string_view body, std::string& parts) {
    RecordWriter writer(parts);
    writer.number(static_cast<std::int32_t>(operation));
    writer.flag(operation == Operation::failed);
    writer.number(-1);
    writer.append(body);
}

/// If one part has failed, all are told as failed, and those before it with the code `ok`.
Code outcome_of_parts(RecordReader& reader) {
    while (static_cast<Operation>(reader.number()) == Operation::failed && !reader.flag()) {
        reader.number();
        if (const auto code = static_cast<Code>(reader.number()); code != Code::ok) return code;
    }
    return Code::ok;
}

}  // namespace

/// One question at a time: a server hangs up behind one that it doesn't know.
void Target::get_to_know() {
    for (const std::string& login : options_.to.logins) {
        identities_.push_back("digest:" + zookeeper::user_digest(login));
    }
    sides_.to.link.ask(Operation::who_am_i, {}, [this](Code, RecordReader& reader) {
        for (std::size_t left = reader.count(8); left > 0; --left) {
            const std::string_view scheme = reader.buffer();
            const std::string_view id = reader.buffer();
            if (scheme == "ip") identities_.push_back("ip:" + std::string(id));
            is_super_user_ |= scheme == "super";
        }
    });
    if (!sides_.await()) return;
    std::string body;
    RecordWriter(body).bytes("/zookeeper/config/nothing");  // no node can be there
    body.append(32, '\0');
    sides_.to.link.ask(Operation::set_stat, body, [this](Code code, RecordReader&) {
        takes_numbers_ = code != Code::unknown_operation && code != hung_up;
    });
    sides_.await();
}

/// If one can't be made, that shows when the top is made.
void Target::make_parents() {
    const std::string& top = sides_.to.top;
    for (std::size_t end = 0; (end = top.find('/', end + 1)) != std::string::npos;) {
        const std::string path = top.substr(0, end);
        std::string body;
        RecordWriter(body).bytes(path);
        change(Operation::create, creation(body, "", open_list()), [this, path](Code code) {
            if (code != Code::ok || options_.dry_run) return;
            sides_.tell({.text = "TO lacked " + path + ": it is made empty, and open to anybody"});
        });
    }
    sides_.await();
}

List Target::translated(const List& list) const {
    List result;
    for (registry::Access entry : list) {
        const auto other = options_.identities.find(entry.who);
        if (other != options_.identities.end()) entry.who = other->second;
        // Servers drop an entry that is there twice.
        if (std::find(result.begin(), result.end(), entry) == result.end()) result.push_back(entry);
    }
    return result;
}

std::optional<std::string> Target::find_objection(std::string_view path, const List& list) const {
    const std::string whole = sides_.to.whole(path);
    if (is_the_servers_own(whole)) return "at TO it would be the servers' own /zookeeper";
    for (const registry::Access& entry : list) {
        if (entry.who.starts_with("digest:") && entry.who.ends_with(":x")) {
            return "FROM hides the digests in its access list: log in there as the super user";
        }
    }
    if (!takes_numbers_) return std::nullopt;
    if (const auto problem = registry::find_problem_in_path(whole)) {
        return "at TO " + problem->message;
    }
    if (list.size() > registry::max_access_entries) {
        return "at TO an access list has at most 64 entries";
    }
    for (const registry::Access& entry : list) {
        const std::string_view scheme = std::string_view(entry.who).substr(0, entry.who.find(':'));
        if (scheme != "world" && scheme != "digest" && scheme != "ip" && scheme != "x509") {
            return "TO doesn't know the scheme of " + entry.who +
                   " in its access list: CopyOptions::identities replaces an identity";
        }
        if (entry.who.size() > registry::max_identity_bytes) {
            return "at TO an identity has at most 1024 bytes";
        }
    }
    return std::nullopt;
}

bool Target::may(std::uint8_t rights, const List& list) const {
    int held = 0;
    for (const registry::Access& entry : list) {
        const bool is_own = std::count(identities_.begin(), identities_.end(), entry.who) > 0;
        if (is_own || entry.who == registry::anyone) held |= entry.rights;
    }
    return is_super_user_ || (held & rights) == rights;
}

/// The identity is the same in the next run, which so can finish what a killed one has begun.
List Target::working_list() {
    if (identities_.empty()) return {};
    const std::string& own = identities_.front();
    if (own.starts_with("ip:") && !options_.dry_run && !std::exchange(has_told_of_address_, true)) {
        sides_.tell({.text = "without a login at TO, nodes whose access lists would lock the copy "
                             "out are open to " +
                             own + " until they are complete"});
    }
    return {{own, registry::may_do_all}};
}

void Target::make(std::string_view path, const Data& data, const List& list, Told told) {
    change(Operation::create, creation(sides_.to.body_for(path), data, list), std::move(told));
}

void Target::remove(std::string_view path, std::uint32_t version, Told told) {
    change(Operation::remove, removal(sides_.to.body_for(path), version), std::move(told));
}

/// Only the last step carries the data. A run that ends before it leaves a version that is behind,
/// so the next run goes on from there.
void Target::set_data(std::string_view path, const Data& data, std::uint32_t version,
                      std::uint32_t steps, const Told& told) {
    const std::string named = sides_.to.body_for(path);
    while (steps > 1) {
        std::string parts;
        for (std::uint32_t i = 0;
             i < most_parts && steps > 1 && parts.size() < most_transaction_bytes; ++i, --steps) {
            add_part(Operation::set_data, setting(named, "", version++), parts);
        }
        add_part(Operation::failed, {}, parts);
        change(Operation::several, parts, told);
        if (sides_.to.link.bytes_asked() > most_bytes_asked && !sides_.await()) return;
    }
    change(Operation::set_data, setting(named, data, version), told);
}

void Target::set_list(std::string_view path, const List& list, std::uint32_t access_version,
                      Told told) {
    std::string body = sides_.to.body_for(path);
    RecordWriter writer(body);
    write_list(list, writer);
    write_count(access_version, writer);
    change(Operation::set_access, body, std::move(told));
}

void Target::set_numbers(std::string_view path, const Seen& numbers, Told told) {
    std::string body = sides_.to.body_for(path);
    RecordWriter writer(body);
    writer.long_number(numbers.next_number);
    write_count(numbers.version, writer);
    write_count(numbers.access_version, writer);
    writer.long_number(numbers.created_ms);
    writer.long_number(numbers.changed_ms);
    change(Operation::set_stat, body, std::move(told));
}

/// Nobody ever sees the child. No version guards the transaction, so it isn't repeated.
void Target::raise_next_number(std::string_view path, std::uint32_t steps, Told told) {
    const std::string child = sides_.to.body_for(std::string(path) + "/.quorate-copy");
    std::string step;
    add_part(Operation::create, creation(child, "", open_list()), step);
    add_part(Operation::remove, removal(child, 0), step);
    std::string parts;
    for (steps = std::min(steps, most_parts / 2);
         steps > 0 && parts.size() < most_transaction_bytes; --steps) {
        parts += step;
    }
    add_part(Operation::failed, {}, parts);
    change(Operation::several, parts, std::move(told), Link::Repeat::never);
}

void Target::change(Operation operation, std::string_view body, Told told, Link::Repeat repeat) {
    if (options_.dry_run) return told(Code::ok);
    const auto take = [operation, told = std::move(told)](Code code, RecordReader& reader) {
        told(code == Code::ok && operation == Operation::several ? outcome_of_parts(reader) : code);
    };
    sides_.to.link.ask(operation, body, take, repeat);
}

}  // namespace quorate::copying
