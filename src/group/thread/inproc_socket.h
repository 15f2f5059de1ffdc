// What a component and its group's worker talk over: a pair of inproc sockets of libzmq's.
//
//   auto context = InprocContext::open("the group feeder.A");
//   if (!context) return context.error();
//   auto ends = (*context)->connect("the group feeder.A");
//   ends->component.send(Asked{&command});            // a few bytes, mostly a pointer
//   const auto asked = ends->worker.receive<Asked>();
//
// An end belongs to one thread at a time: a lock between two of them is enough. Whoever receives
// knows that something is there: both sides count. So a message takes no system call but now and
// then (libzmq looks for its own news once a millisecond, and with every hundredth), where waiting
// by libzmq's descriptor would take five for each.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <type_traits>

#include "quorate/result.h"

namespace zmq {
class context_t;
class socket_t;
}  // namespace zmq

namespace quorate::group {

class InprocSocket {
public:
    explicit InprocSocket(std::unique_ptr<zmq::socket_t> socket);
    InprocSocket(InprocSocket&&) noexcept;
    InprocSocket& operator=(InprocSocket&&) = delete;
    ~InprocSocket();

    /// Never blocks, and never refuses: its users keep to a bound.
    template <class Value>
    void send(const Value& value) {
        static_assert(std::is_trivially_copyable_v<Value> && sizeof(Value) <= most_bytes);
        send_bytes(&value, sizeof value);
    }
    /// The next one, which must have been sent.
    template <class Value>
    Value receive() {
        static_assert(std::is_trivially_copyable_v<Value> && sizeof(Value) <= most_bytes);
        Value value;
        receive_bytes(&value, sizeof value);
        return value;
    }

private:
    /// So much stands in libzmq's message itself: it allocates nothing.
    static constexpr std::size_t most_bytes = 33;
    void send_bytes(const void* data, std::size_t size);
    void receive_bytes(void* data, std::size_t size);

    std::unique_ptr<zmq::socket_t> socket_;
};

struct InprocEnds {
    InprocSocket component;
    InprocSocket worker;
};

/// One for all groups of a Coordinator. It has no I/O thread, and one that closes sockets.
class InprocContext {
public:
    /// `user` names the group in an error message. Blocks for about a millisecond. Error:
    /// not_permitted: no descriptors or threads are left, or sched_setscheduler(2) is denied.
    /// libzmq itself would end the process.
    static Result<std::unique_ptr<InprocContext>> open(const std::string& user);
    /// After all sockets.
    ~InprocContext();
    InprocContext(const InprocContext&) = delete;
    InprocContext& operator=(const InprocContext&) = delete;

    /// Error: not_permitted: no descriptors are left.
    Result<InprocEnds> connect(const std::string& user);

private:
    explicit InprocContext(std::unique_ptr<zmq::context_t> context);

    std::unique_ptr<zmq::context_t> context_;
    unsigned long connected_ = 0;
};

}  // namespace quorate::group
