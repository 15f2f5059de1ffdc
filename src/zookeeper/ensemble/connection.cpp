#include "zookeeper/ensemble/connection.h"

#include <zookeeper/zookeeper.h>

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

#include "io/spare.h"
#include "io/standard_descriptors.h"
#include "support/milliseconds.h"

namespace quorate::ensemble {

namespace {

/// The number of trial threads that are started and joined to check that the C library can start
/// its own. The library needs two. The third is a spare, because the kernel may not yet have
/// released a trial thread by the time the library is initialized.
constexpr std::size_t library_threads = 3;

/// Converts a return code of the C library to an ErrorCode. Returns nullopt for success.
std::optional<ErrorCode> error_of(int code) {
    if (code == ZOK) return std::nullopt;
    for (const auto& [error, same] : zookeeper::same_errors) {
        if (code == static_cast<int>(same)) return error;
    }
    if (code == ZRUNTIMEINCONSISTENCY) return ErrorCode::rolled_back;
    const bool is_cut_off = code == ZCONNECTIONLOSS || code == ZOPERATIONTIMEOUT ||
                            code == ZSESSIONEXPIRED || code == ZSESSIONMOVED ||
                            code == ZINVALIDSTATE || code == ZCLOSING;
    return is_cut_off ? ErrorCode::unknown_outcome : ErrorCode::bad_argument;
}

registry::Stat stat_of(const ::Stat& stat) {
    return {.created_at = static_cast<std::uint64_t>(stat.czxid),
            .changed_at = static_cast<std::uint64_t>(stat.mzxid),
            .children_at = static_cast<std::uint64_t>(stat.pzxid),
            .created_ms = stat.ctime,
            .changed_ms = stat.mtime,
            .version = static_cast<std::uint32_t>(stat.version),
            .children_version = static_cast<std::uint32_t>(stat.cversion),
            .access_version = static_cast<std::uint32_t>(stat.aversion),
            .session = static_cast<std::uint64_t>(stat.ephemeralOwner),
            .data_bytes = static_cast<std::uint32_t>(stat.dataLength),
            .children = static_cast<std::uint32_t>(stat.numChildren)};
}

int mode_of(const registry::Create& how) {
    using registry::Lifetime;
    const zookeeper::CreateMode mode{
        how.lifetime == Lifetime::lock ? Lifetime::ephemeral : how.lifetime,
        how.numbered && how.lifetime != Lifetime::container};
    return static_cast<int>(std::ranges::find(zookeeper::create_modes, mode) -
                            zookeeper::create_modes.begin());
}

/// Discards the C library's log output, which would otherwise go to the process's standard error.
void discard_log(const char*) {}

}  // namespace

/// The state of a request in flight.
struct Connection::Call {
    Connection* connection = nullptr;
    Then then;
    Answer answer;
    // Buffers in which the C library stores the results of a multi:
    std::vector<zoo_op_result_t> results;
    std::vector<std::string> paths;
    std::vector<::Stat> stats;

    static Call& of(const void* call) { return *static_cast<Call*>(const_cast<void*>(call)); }
};

Connection::Connection(Address address, base::Nanos timeout, Inbox& inbox, const OwnUser& own,
                       Callbacks heard)
    : address_(std::move(address)), inbox_(inbox), own_(own), heard_(std::move(heard)) {
    const auto timeout_ms = static_cast<int>(support::whole_ms(timeout));
    // The C library aborts if it cannot start its threads, so check first. On failure ready()
    // returns false, and the Client retries later.
    if (!io::try_threads(library_threads, "the ZooKeeper client")) return;
    io::hold_standard_descriptors();
    handle_ = zookeeper_init2(address_.servers.c_str(), &Connection::watch, timeout_ms, nullptr,
                              this, ZOO_NO_LOG_CLIENTENV, &discard_log);
    if (handle_ != nullptr) add_auth(own_.credentials());
}

Connection::~Connection() {
    if (handle_ != nullptr) zookeeper_close(handle_);
}

std::uint64_t Connection::session() const {
    return static_cast<std::uint64_t>(zoo_client_id(handle_)->client_id);
}

base::Nanos Connection::timeout() const {
    return std::chrono::milliseconds(zoo_recv_timeout(handle_));
}

std::string Connection::add_chroot(const std::string& path) const {
    if (path != "/") return address_.below + path;
    return address_.below.empty() ? path : address_.below;
}

std::string Connection::strip_chroot(const std::string& path) const {
    return path == address_.below ? "/" : path.substr(address_.below.size());
}

/// Queues a session or watch event in the inbox. Runs on a thread of the C library.
void Connection::watch(_zhandle*, int type, int state, const char* path, void* self) {
    Connection& connection = *static_cast<Connection*>(self);
    const std::weak_ptr<const bool> lives = connection.lives_;
    const Callbacks& heard = connection.heard_;
    const auto leave = [&](auto callback) {
        connection.inbox_.leave([lives, callback] {
            if (!lives.expired()) callback();
        });
    };
    if (type == ZOO_SESSION_EVENT) {
        const bool is_over = state == ZOO_EXPIRED_SESSION_STATE || state == ZOO_AUTH_FAILED_STATE;
        const State now = state == ZOO_CONNECTED_STATE ? State::connected
                          : is_over                    ? State::over
                                                       : State::broken;
        return leave([&heard, now] { heard.state(now); });
    }
    const auto event = static_cast<Event>(type);
    leave([&heard, event, where = connection.strip_chroot(path)] { heard.event(event, where); });
}

Connection::Call& Connection::begin(Then then) {
    auto call = std::make_shared<Call>();
    call->connection = this;
    call->then = std::move(then);
    const std::scoped_lock lock(mutex_);
    return *(calls_[call.get()] = call);
}

void Connection::begun(Call& call, int code) {
    if (code != ZOK) end(code, nullptr, &call);
}

void Connection::end(int code, const ::Stat* stat, const void* call) {
    Connection& connection = *Call::of(call).connection;
    std::shared_ptr<Call> ended;
    {
        const std::scoped_lock lock(connection.mutex_);
        ended = std::move(connection.calls_.extract(&Call::of(call)).mapped());
    }
    ended->answer.error = error_of(code);
    if (stat != nullptr) ended->answer.stat = stat_of(*stat);
    connection.inbox_.leave([lives = std::weak_ptr(connection.lives_), ended] {
        if (!lives.expired()) ended->then(ended->answer);
    });
}

void Connection::read(const Read& read, Then then) {
    const auto on_data = [](int code, const char* data, int size, const ::Stat* stat,
                            const void* call) {
        Answer& answer = Call::of(call).answer;
        answer.lacks_data = size < 0;
        if (size > 0) answer.data.assign(data, size);
        end(code, stat, call);
    };
    const auto on_children = [](int code, const String_vector* names, const ::Stat* stat,
                                const void* call) {
        if (names != nullptr)
            Call::of(call).answer.names.assign(names->data, names->data + names->count);
        end(code, stat, call);
    };
    const auto on_access = [](int code, ACL_vector* list, ::Stat* stat, const void* call) {
        Call& asked = Call::of(call);
        if (list != nullptr) asked.answer.access = read_access(*list, asked.connection->own_);
        end(code, stat, call);
    };
    const std::string path = add_chroot(read.path);
    Call& call = begin(std::move(then));
    switch (read.what) {
        case Read::What::data:
            return begun(call, zoo_aget(handle_, path.c_str(), 1, on_data, &call));
        case Read::What::children:
            return begun(call, zoo_aget_children2(handle_, path.c_str(), 1, on_children, &call));
        case Read::What::access:
            return begun(call, zoo_aget_acl(handle_, path.c_str(), on_access, &call));
        case Read::What::stat:
            return begun(call, zoo_aexists(handle_, path.c_str(), 1, &Connection::end, &call));
    }
}

void Connection::sync(Then then) {
    Call& call = begin(std::move(then));
    begun(call,
          zoo_async(
              handle_, add_chroot("/").c_str(),
              [](int code, const char*, const void* asked) { end(code, nullptr, asked); }, &call));
}

void Connection::make_root(Then then) {
    const std::string& path = address_.below;
    if (path.empty()) return then({});
    const AccessVector anyone({}, own_);
    // Create each ancestor, then the chroot znode. Errors for ancestors are ignored, because an
    // ancestor may already exist or be read-only.
    const auto make = [&](const std::string& node, Then on_done) {
        Call& call = begin(std::move(on_done));
        begun(call, zoo_acreate(
                        handle_, node.c_str(), nullptr, -1, anyone.get(), ZOO_PERSISTENT,
                        [](int code, const char*, const void* asked) { end(code, nullptr, asked); },
                        &call));
    };
    for (std::size_t end_of_part = path.find('/', 1); end_of_part != path.npos;
         end_of_part = path.find('/', end_of_part + 1)) {
        make(path.substr(0, end_of_part), [](const Answer&) {});
    }
    make(path, std::move(then));
}

void Connection::add_auth(const std::string& credentials) {
    zoo_add_auth(handle_, "digest", credentials.data(), static_cast<int>(credentials.size()),
                 nullptr, nullptr);
}

void Connection::change(std::span<const Operation> operations, Then then) {
    Call& call = begin(std::move(then));
    call.answer.operations.resize(operations.size());
    const bool is_check = std::holds_alternative<registry::Check>(operations.front().part);
    operations.size() == 1 && !is_check ? change_one(operations.front(), call)
                                        : change_several(operations, call);
}

/// Completes a write that consists of a single operation.
void Connection::end_one(int code, const ::Stat* stat, const void* call) {
    DoneOperation& done = Call::of(call).answer.operations.front();
    done.error = error_of(code);
    if (stat != nullptr) done.stat = stat_of(*stat);
    end(code, nullptr, call);
}

void Connection::change_one(const Operation& operation, Call& call) {
    if (const auto* create = std::get_if<registry::Create>(&operation.part)) {
        const AccessVector access(create->access, own_);
        const int size = create->lacks_data ? -1 : static_cast<int>(create->data.size());
        const auto made = [](int code, const char* path, const ::Stat* stat, const void* asked) {
            Call& asked_for = Call::of(asked);
            if (path != nullptr) {
                asked_for.answer.operations.front().path = asked_for.connection->strip_chroot(path);
            }
            end_one(code, stat, asked);
        };
        const bool expires = create->lifetime == registry::Lifetime::expiring;
        const std::string path = add_chroot(create->path);
        return begun(call,
                     expires ? zoo_acreate2_ttl(handle_, path.c_str(), create->data.view().data(),
                                                size, access.get(), mode_of(*create),
                                                static_cast<std::int64_t>(create->expires_after_ms),
                                                made, &call)
                             : zoo_acreate2(handle_, path.c_str(), create->data.view().data(), size,
                                            access.get(), mode_of(*create), made, &call));
    }
    const auto done = [](int code, const void* asked) { end_one(code, nullptr, asked); };
    if (const auto* set = std::get_if<registry::Set>(&operation.part)) {
        return begun(call, zoo_aset(handle_, add_chroot(set->path).c_str(), set->data.view().data(),
                                    set->lacks_data ? -1 : static_cast<int>(set->data.size()),
                                    static_cast<int>(set->version), &Connection::end_one, &call));
    }
    if (const auto* set = std::get_if<registry::SetAccess>(&operation.part)) {
        const AccessVector access(set->access, own_);
        return begun(call, zoo_aset_acl(handle_, add_chroot(set->path).c_str(),
                                        static_cast<int>(set->version),
                                        const_cast<ACL_vector*>(access.get()), done, &call));
    }
    const auto& remove = std::get<registry::Remove>(operation.part);
    begun(call, zoo_adelete(handle_, add_chroot(remove.path).c_str(),
                            static_cast<int>(remove.version), done, &call));
}

void Connection::change_several(std::span<const Operation> operations, Call& call) {
    const std::size_t count = operations.size();
    call.results.resize(count);
    call.stats.resize(count);
    call.paths.resize(count);
    std::vector<zoo_op_t> all(count);
    std::vector<std::string> paths(count);
    std::deque<AccessVector> access;  // a deque, so that elements keep their addresses
    for (std::size_t i = 0; i < count; ++i) {
        const registry::Part& part = operations[i].part;
        paths[i] = add_chroot(path_of(part));
        const char* path = paths[i].c_str();
        if (const auto* create = std::get_if<registry::Create>(&part)) {
            // Leave room for a sequence suffix and the terminating null byte.
            call.paths[i].resize(paths[i].size() + 24);
            const int size = create->lacks_data ? -1 : static_cast<int>(create->data.size());
            access.emplace_back(create->access, own_);
            zoo_create_op_init(&all[i], path, create->data.view().data(), size, access.back().get(),
                               mode_of(*create), call.paths[i].data(),
                               static_cast<int>(call.paths[i].size()));
        } else if (const auto* set = std::get_if<registry::Set>(&part)) {
            zoo_set_op_init(&all[i], path, set->data.view().data(),
                            set->lacks_data ? -1 : static_cast<int>(set->data.size()),
                            static_cast<int>(set->version), &call.stats[i]);
        } else if (const auto* check = std::get_if<registry::Check>(&part)) {
            zoo_check_op_init(&all[i], path, static_cast<int>(check->version));
        } else {
            const auto& remove = std::get<registry::Remove>(part);
            zoo_delete_op_init(&all[i], path, static_cast<int>(remove.version));
        }
    }
    const auto done = [](int code, const void* asked) {
        Call& asked_for = Call::of(asked);
        for (std::size_t i = 0; i < asked_for.results.size(); ++i) {
            DoneOperation& one = asked_for.answer.operations[i];
            one.error = error_of(asked_for.results[i].err);
            if (code != ZOK) continue;
            const std::string path = asked_for.paths[i].c_str();
            if (!path.empty()) one.path = asked_for.connection->strip_chroot(path);
            one.stat = stat_of(asked_for.stats[i]);
        }
        end(code, nullptr, asked);
    };
    begun(call, zoo_amulti(handle_, static_cast<int>(count), all.data(), call.results.data(), done,
                           &call));
}

}  // namespace quorate::ensemble
