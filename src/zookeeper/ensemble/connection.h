// Wraps one session of the Apache ZooKeeper C library. Responses and watch events are queued in
// order in an Inbox, so their callbacks run on the thread that drains the inbox.
//
//   Connection connection(address, timeout, inbox, own, heard);
//   connection.read({Read::What::data, "/a"}, [](const Answer& answer) { … });
//
// Only that thread may create, use and destroy the Connection. The destructor closes the session
// and may take several seconds. Callbacks that are still pending at that point never run.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>

#include "base/time.h"
#include "io/mutex.h"
#include "zookeeper/ensemble/access_list.h"
#include "zookeeper/ensemble/address.h"
#include "zookeeper/ensemble/answer.h"
#include "zookeeper/ensemble/change.h"
#include "zookeeper/ensemble/inbox.h"
#include "zookeeper/ensemble/tree_copy.h"

namespace quorate::ensemble {

class Connection {
public:
    enum class State : std::uint8_t {
        connected,
        broken,  ///< The library is reconnecting. The session may still be alive.
        over,    ///< The session has expired or authentication failed. No more events follow.
    };
    struct Callbacks {
        std::function<void(State)> state;
        std::function<void(Event, const std::string& path)> event;
    };
    using Then = std::function<void(const Answer&)>;

    Connection(Address address, base::Nanos timeout, Inbox& inbox, const OwnUser& own,
               Callbacks heard);
    ~Connection();
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;
    /// Returns true if the C library was initialized. That fails, for example, if no server name
    /// can be resolved or the library's threads cannot be started.
    bool ready() const { return handle_ != nullptr; }

    /// Sends a read request. Every kind of read except an ACL read also requests a watch.
    void read(const Read& read, Then then);
    /// Sends a sync request. `then` runs once the server has all previously committed changes, or
    /// with an error if the request fails.
    void sync(Then then);
    /// Creates the chroot znode and its ancestors if they are missing.
    void make_root(Then then);
    void change(std::span<const Operation> operations, Then then);
    /// Adds the digest credentials "USER:PASSWORD" to the session's identities.
    void add_auth(const std::string& credentials);

    /// These return the session id and timeout granted by the ensemble. The id is 0 until a session
    /// is established.
    std::uint64_t session() const;
    base::Nanos timeout() const;

private:
    struct Call;
    static void watch(_zhandle* handle, int type, int state, const char* path, void* self);
    Call& begin(Then then);
    /// Completes `call` with an error if `code` shows that the library rejected the request.
    static void begun(Call& call, int code);
    /// Completes `call`. `stat` is null if the response has none.
    static void end(int code, const ::Stat* stat, const void* call);
    static void end_one(int code, const ::Stat* stat, const void* call);
    void change_one(const Operation& operation, Call& call);
    void change_several(std::span<const Operation> operations, Call& call);
    std::string add_chroot(const std::string& path) const;
    std::string strip_chroot(const std::string& path) const;

    const Address address_;
    Inbox& inbox_;
    const OwnUser& own_;
    const Callbacks heard_;
    /// A liveness token. Tasks in the inbox hold a weak pointer to it, and do nothing once the
    /// Connection is destroyed.
    const std::shared_ptr<const bool> lives_ = std::make_shared<const bool>(true);
    io::Mutex mutex_;
    /// Owns the requests in flight. Guarded by `mutex_`.
    std::map<const Call*, std::shared_ptr<Call>> calls_;
    _zhandle* handle_ = nullptr;
};

}  // namespace quorate::ensemble
