// One session with an ensemble, by Apache's C library: what it answers and tells arrives in an
// inbox, in its order, on the thread that works there.
//
//   Connection connection(address, timeout, inbox, own, heard);
//   connection.read({Read::What::data, "/a"}, [](const Answer& answer) { … });
//
// The thread that works in the inbox makes it, asks, and ends it. That ends the session, and may
// take some seconds; what was not answered by then never is.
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
        broken,  ///< the library looks for another server; the session may live
        over,    ///< the session: nothing comes any more
    };
    struct Heard {
        std::function<void(State)> state;
        std::function<void(Event, const std::string& path)> event;
    };
    using Then = std::function<void(const Answer&)>;

    Connection(Address address, base::Nanos timeout, Inbox& inbox, const OwnUser& own, Heard heard);
    ~Connection();
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;
    /// False: no server's name stands for an address now, or the machine has no thread to give.
    bool ready() const { return handle_ != nullptr; }

    /// With watches.
    void read(const Read& read, Then then);
    /// Answered when the server has all that was decided before.
    void sync(Then then);
    /// Makes the registry's root, and what is above it, where it is missing.
    void make_root(Then then);
    void change(std::span<const Operation> operations, Then then);
    /// "USER:PASSWORD", as whom this session may do things from now on.
    void be(const std::string& credentials);

    /// What the servers have granted. 0: there is none yet.
    std::uint64_t session() const;
    base::Nanos timeout() const;

private:
    struct Call;
    static void watch(_zhandle* handle, int type, int state, const char* path, void* self);
    Call& begin(Then then);
    /// `code`: whether the library took it.
    void begun(Call& call, int code);
    static void end(const void* call, int code);
    void end(Call& call, int code);
    static void end_one(int code, const ::Stat* stat, const void* call);
    void change_one(const Operation& operation, Call& call);
    void change_several(std::span<const Operation> operations, Call& call);
    std::string outside(const std::string& path) const;
    std::string inside(const std::string& path) const;

    const Address address_;
    Inbox& inbox_;
    const OwnUser& own_;
    const Heard heard_;
    /// While it lives, what is in the inbox is of use.
    const std::shared_ptr<const bool> lives_ = std::make_shared<const bool>(true);
    io::Mutex mutex_;
    std::map<std::uint64_t, std::shared_ptr<Call>> calls_;  ///< guarded by mutex_
    std::uint64_t last_call_ = 0;
    _zhandle* handle_ = nullptr;
};

}  // namespace quorate::ensemble
