#include "zookeeper/copying/target.h"

#include <algorithm>

#include "registry/limits.h"
#include "registry/path.h"
#include "zookeeper/server/changes.h"
#include "zookeeper/server/digest.h"

namespace quorate::copying {

namespace {

/// Limits for one multi. Both Apache ZooKeeper and Quorate accept this much unless jute.maxbuffer
/// was lowered.
constexpr std::uint32_t most_parts = 1000;
constexpr std::size_t most_transaction_bytes = 128 << 10;
constexpr std::size_t most_bytes_asked = 8 << 20;
constexpr std::string_view impossible_path = "/zookeeper/config/nothing";

Acl open_list() {
    return {{std::string(registry::anyone), registry::may_do_all}};
}

void write_list(const Acl& list, RecordWriter& writer) {
    writer.number(static_cast<std::int32_t>(list.size()));
    for (const registry::Access& entry : list) {
        const std::string_view identity = entry.identity;
        writer.number(entry.rights);
        writer.bytes(identity.substr(0, identity.find(':')));
        writer.bytes(identity.substr(identity.find(':') + 1));
    }
}

/// Returns the body of a create request. `body` must hold the encoded path.
std::string creation(std::string body, const Target::Data& data, const Acl& list) {
    RecordWriter writer(body);
    data ? writer.bytes(*data) : writer.no_bytes();
    write_list(list, writer);
    writer.number(0);  // create mode PERSISTENT
    return body;
}

std::string setting(std::string body, const Target::Data& data, std::uint32_t version) {
    RecordWriter writer(body);
    data ? writer.bytes(*data) : writer.no_bytes();
    writer.unsigned_number(version);
    return body;
}

std::string list_setting(std::string body, const Acl& list, std::uint32_t access_version) {
    RecordWriter writer(body);
    write_list(list, writer);
    writer.unsigned_number(access_version);
    return body;
}

std::string removal(std::string body, std::uint32_t version) {
    RecordWriter(body).unsigned_number(version);
    return body;
}

/// Appends an operation to the multi in `parts`. Operation::failed appends the end marker.
void add_part(Operation operation, std::string_view body, std::string& parts) {
    RecordWriter writer(parts);
    zookeeper::write_head(operation, operation == Operation::failed, static_cast<Code>(-1), writer);
    writer.append(body);
}

/// Returns `code`, or the first error in a multi response. If an operation of a multi fails, every
/// result has the type Operation::failed, but the results before that operation carry the code
/// `ok`.
Code outcome_of(Operation operation, Code code, RecordReader& reader) {
    if (code != Code::ok || operation != Operation::several) return code;
    while (static_cast<Operation>(reader.number()) == Operation::failed && !reader.flag()) {
        reader.number();
        code = static_cast<Code>(reader.number());
        if (code != Code::ok) return code;
    }
    return Code::ok;
}

std::optional<std::string> find_excess_for_quorate(const std::string& path, const Acl& list) {
    if (const auto problem = registry::find_problem_in_path(path)) {
        return "TO cannot store this path: " + problem->message;
    }
    if (list.size() > registry::max_access_entries) {
        return "the ACL has " + std::to_string(list.size()) + " entries, but TO allows at most 64";
    }
    for (const registry::Access& entry : list) {
        const std::string_view scheme =
            std::string_view(entry.identity).substr(0, entry.identity.find(':'));
        if (scheme != "world" && scheme != "digest" && scheme != "ip" && scheme != "x509") {
            return "TO does not support the scheme of the ACL identity " + entry.identity +
                   ": use CopyOptions::identities to replace it";
        }
        if (entry.identity.size() > registry::max_identity_bytes) {
            return "an identity in the ACL has " + std::to_string(entry.identity.size()) +
                   " bytes, but TO allows at most 1024";
        }
    }
    return std::nullopt;
}

std::optional<std::string> find_excess_for_apache(const std::string& path) {
    const auto begins_four_bytes = [](unsigned char byte) { return byte >= 0xF0; };
    if (std::ranges::none_of(path, begins_four_bytes)) return std::nullopt;
    return "TO does not allow characters above U+FFFF, such as emoji, in a path: rename the znode";
}

}  // namespace

/// Waits for the whoAmI response before probing set_stat. A server may support neither opcode, and
/// it closes the connection after an unknown one.
void Target::probe_capabilities() {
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
    std::string body = body_at(impossible_path);
    body.append(32, '\0');
    sides_.to.link.ask(Operation::set_stat, body, [this](Code code, RecordReader&) {
        supports_set_stat_ = code != Code::unknown_operation && code != hung_up;
    });
    sides_.await();
}

/// Errors are ignored here. They surface when the root of the copied subtree is created.
void Target::make_parents() {
    const std::string& top = sides_.to.top;
    for (std::size_t end = 0; (end = top.find('/', end + 1)) != std::string::npos;) {
        const std::string path = top.substr(0, end);
        change(Operation::create, creation(body_at(path), "", open_list()),
               [this, path](Code code) {
                   if (code != Code::ok || options_.dry_run) return;
                   sides_.report({.text = "created the missing parent " + path +
                                          " on TO, with empty data and an open ACL"});
               });
    }
    sides_.await();
}

Acl Target::translated(const Acl& list) const {
    Acl result;
    for (registry::Access entry : list) {
        const auto other = options_.identities.find(entry.identity);
        if (other != options_.identities.end()) entry.identity = other->second;
        // Servers drop duplicate ACL entries, so drop them here too.
        if (std::find(result.begin(), result.end(), entry) == result.end()) result.push_back(entry);
    }
    return result;
}

std::optional<std::string> Target::find_objection(std::string_view path, const Acl& list) {
    const std::string whole = sides_.to.whole(path);
    if (is_reserved_path(whole))
        return "on TO the znode would be in /zookeeper, which is reserved for the servers";
    for (const registry::Access& entry : list) {
        if (entry.identity.starts_with("digest:") && entry.identity.ends_with(":x")) {
            return "FROM masks the password digests in the znode's ACL: log in to FROM as the "
                   "super user";
        }
    }
    if (auto excess = supports_set_stat_ ? find_excess_for_quorate(whole, list)
                                         : find_excess_for_apache(whole)) {
        return excess;
    }
    for (const registry::Access& entry : list) {
        if (accepts_identity(entry.identity)) continue;
        return "TO does not accept the ACL identity " + entry.identity +
               ": use CopyOptions::identities to replace it";
    }
    return std::nullopt;
}

/// Returns true if the target accepts `identity` in an ACL. Servers validate an ACL before they
/// look up the znode, so a setACL on a nonexistent path tests this without side effects.
bool Target::accepts_identity(const std::string& identity) {
    const bool is_digest = identity.starts_with("digest:") && !identity.ends_with(':') &&
                           std::ranges::count(identity, ':') == 2;
    if (is_digest || identity == registry::anyone) return true;
    const auto [known, is_new] = accepted_identities_.emplace(identity, true);
    if (is_new) {
        const std::string body =
            list_setting(body_at(impossible_path), {{identity, registry::may_read}}, 1U << 30);
        known->second = call(Operation::set_access, body) != Code::unusable_access_list;
    }
    return known->second;
}

/// The znode may be created with the temporary ACL from working_list() instead of `list`. In that
/// case the request must fit with the larger of the two ACLs.
bool Target::fits_create(std::string_view path, std::size_t data_bytes, const Acl& list) {
    const std::string named = sides_.to.body_for(path);
    std::size_t bytes = creation(named, "", list).size();
    if (!may(registry::may_administer, list) && !identities_.empty()) {
        const Acl working = {{identities_.front(), registry::may_do_all}};
        bytes = std::max(bytes, creation(named, "", working).size());
    }
    return limit_.accepts(bytes + data_bytes);
}

bool Target::fits_set(std::string_view path, std::size_t data_bytes) {
    return limit_.accepts(setting(sides_.to.body_for(path), "", 0).size() + data_bytes);
}

/// Sends a probe that cannot succeed, and checks whether it fails with no_access. Most probes are a
/// multi whose last operation, deleting the root, always fails. A setACL cannot be part of a multi,
/// so that probe uses a wrong version instead, which servers check after the ACL.
bool Target::denies(std::uint8_t right, std::string_view path, const ZnodeState& node) {
    std::string whole = sides_.to.whole(path);
    if (right == registry::may_administer) {
        const std::uint32_t wrong_version = (node.access_version ^ (1U << 30)) & 0x7FFF'FFFFU;
        const Acl nobody = {{std::string(registry::anyone), 0}};
        return call(Operation::set_access, list_setting(body_at(whole), nobody, wrong_version)) ==
               Code::no_access;
    }
    constexpr auto any_version = static_cast<std::uint32_t>(-1);
    while (true) {
        std::string parts;
        if (right == registry::may_create) {
            add_part(Operation::create, creation(body_at(whole), "", open_list()), parts);
        } else if (right == registry::may_remove) {
            add_part(Operation::remove, removal(body_at(whole), any_version), parts);
        } else {
            add_part(Operation::set_data, setting(body_at(whole), "", any_version), parts);
        }
        add_part(Operation::remove, removal(body_at("/"), any_version), parts);
        add_part(Operation::failed, {}, parts);
        const Code code = call(Operation::several, parts);
        if (code != Code::no_node || right != registry::may_create || whole == "/") {
            return code == Code::no_access;
        }
        // A real run would have created the missing parents first, so test creating the parent.
        whole = std::string(registry::parent_of(whole));
    }
}

void Target::forget_rejections() {
    limit_.forget_rejections();
    std::erase_if(accepted_identities_, [](const auto& each) { return !each.second; });
}

/// Returns the size in bytes after which no more operations are added to a multi. The last
/// operation may overshoot that size, so this returns at most half of a size that the target
/// accepts, but never less than 64.
std::size_t Target::transaction_bytes() {
    constexpr std::size_t least = 64;
    std::size_t bytes = most_transaction_bytes;
    while (bytes > least && !limit_.accepts(2 * bytes)) bytes /= 2;
    return bytes;
}

bool Target::may(std::uint8_t rights, const Acl& list) const {
    int held = 0;
    for (const registry::Access& entry : list) {
        const bool is_own = std::count(identities_.begin(), identities_.end(), entry.identity) > 0;
        if (is_own || entry.identity == registry::anyone) held |= entry.rights;
    }
    return is_super_user_ || (held & rights) == rights;
}

/// The ACL names an identity that the copier has again after a restart: its first login, or its IP
/// address. A restarted copy can therefore finish the znodes of a copy that was killed.
Acl Target::working_list() {
    if (identities_.empty()) return {};
    const std::string& own = identities_.front();
    if (own.starts_with("ip:") && !options_.dry_run &&
        !std::exchange(has_warned_of_address_, true)) {
        sides_.report(
            {.text = "no login was given for TO: if a znode's ACL would block the copy, the copy "
                     "will grant all permissions to " +
                     own + " on that znode until the znode is fully copied"});
    }
    return {{own, registry::may_do_all}};
}

void Target::make(std::string_view path, const Data& data, const Acl& list, Callback callback) {
    change(Operation::create, creation(sides_.to.body_for(path), data, list), std::move(callback));
}

void Target::remove(std::string_view path, std::uint32_t version, Callback callback) {
    change(Operation::remove, removal(sides_.to.body_for(path), version), std::move(callback));
}

/// Only the last write carries the data; the earlier ones merely raise the version. If the copy is
/// interrupted before the last write, the target's version is still behind, so a restarted copy
/// continues from there.
void Target::set_data(std::string_view path, const Data& data, std::uint32_t version,
                      std::uint32_t steps, const Callback& callback) {
    const std::string named = sides_.to.body_for(path);
    while (steps > 1) {
        const std::size_t most_bytes = transaction_bytes();
        std::string parts;
        for (std::uint32_t i = 0; i < most_parts && steps > 1 && parts.size() < most_bytes;
             ++i, --steps) {
            add_part(Operation::set_data, setting(named, "", version++), parts);
        }
        add_part(Operation::failed, {}, parts);
        change(Operation::several, parts, callback);
        if (sides_.to.link.bytes_asked() > most_bytes_asked && !sides_.await()) return;
    }
    change(Operation::set_data, setting(named, data, version), callback);
}

void Target::set_list(std::string_view path, const Acl& list, std::uint32_t access_version,
                      Callback callback) {
    change(Operation::set_access, list_setting(sides_.to.body_for(path), list, access_version),
           std::move(callback));
}

void Target::set_numbers(std::string_view path, const ZnodeState& numbers, Callback callback) {
    std::string body = sides_.to.body_for(path);
    RecordWriter writer(body);
    writer.long_number(numbers.next_number);
    writer.unsigned_number(numbers.version);
    writer.unsigned_number(numbers.access_version);
    writer.long_number(numbers.created_ms);
    writer.long_number(numbers.changed_ms);
    change(Operation::set_stat, body, std::move(callback));
}

/// `scratch_child` is created and deleted in one multi, so reads never see it. No version check
/// guards the multi, so it is not resent after a broken connection.
void Target::raise_next_number(std::string_view path, std::uint32_t steps, Callback callback) {
    const std::string child = sides_.to.body_for(std::string(path) + scratch_child);
    std::string step;
    add_part(Operation::create, creation(child, "", open_list()), step);
    add_part(Operation::remove, removal(child, 0), step);
    const std::size_t most_bytes = transaction_bytes();
    std::string parts;
    for (steps = std::min(steps, most_parts / 2); steps > 0 && parts.size() < most_bytes; --steps) {
        parts += step;
    }
    add_part(Operation::failed, {}, parts);
    change(Operation::several, parts, std::move(callback), Link::Repeat::never);
}

Code Target::call(Operation operation, std::string_view body) {
    Code outcome = unanswered;
    if (sides_.failure) return outcome;
    sides_.to.link.ask(operation, body, [&](Code code, RecordReader& reader) {
        outcome = outcome_of(operation, code, reader);
    });
    sides_.await();
    return outcome;
}

void Target::change(Operation operation, std::string_view body, Callback callback,
                    Link::Repeat repeat) {
    if (options_.dry_run) return callback(Code::ok);
    const auto take = [operation, callback = std::move(callback)](Code code, RecordReader& reader) {
        callback(outcome_of(operation, code, reader));
    };
    sides_.to.link.ask(operation, body, take, repeat);
}

}  // namespace quorate::copying
