// Wraps the pair of libzmq inproc sockets that connects a component to its group's worker.
//
//   auto context = InprocContext::open("the group feeder.A");
//   if (!context) return context.error();
//   auto ends = (*context)->connect("the group feeder.A");
//   ends->component->send(Asked{&command});           // a few bytes, usually a pointer
//   const auto asked = ends->worker->receive<Asked>();
//
// Only one thread at a time may use a socket, but threads may share it under a mutex. Both sides
// count messages, so the receiver calls receive() only when a message is waiting. A message
// therefore rarely needs a system call: libzmq polls for its internal commands only once per
// millisecond and on every hundredth message. Waiting on libzmq's descriptor would cost five system
// calls per message.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <type_traits>

#include "quorate/result.h"

namespace zmq {
class context_t;
}  // namespace zmq

namespace quorate::group {

/// One end of the pair. InprocContext creates ends that use libzmq; the test kit has its own.
class InprocSocket {
public:
    virtual ~InprocSocket() = default;

    /// Sends `value`. Never blocks or fails, because the socket has no high-water mark. Callers
    /// limit the number of messages in flight.
    template <class Value>
    void send(const Value& value) {
        static_assert(std::is_trivially_copyable_v<Value> && sizeof(Value) <= most_bytes);
        send_bytes(&value, sizeof value);
    }
    /// Returns the next value, which must have been sent already. Never blocks.
    template <class Value>
    Value receive() {
        static_assert(std::is_trivially_copyable_v<Value> && sizeof(Value) <= most_bytes);
        Value value;
        receive_bytes(&value, sizeof value);
        return value;
    }

    /// The largest message that libzmq stores inline, without an allocation.
    static constexpr std::size_t most_bytes = 33;

private:
    virtual void send_bytes(const void* data, std::size_t size) = 0;
    virtual void receive_bytes(void* data, std::size_t size) = 0;
};

struct InprocEnds {
    std::unique_ptr<InprocSocket> component;
    std::unique_ptr<InprocSocket> worker;
};

/// The libzmq context that all groups of a Coordinator share. It has no I/O threads, only the
/// thread that closes sockets.
class InprocContext {
public:
    /// Creates a context. The call blocks for about a millisecond. `user` names the group in error
    /// messages. Fails with not_permitted if the process is out of descriptors or threads, or if
    /// sched_setscheduler(2) is denied. libzmq itself would abort the process in those cases.
    static Result<std::unique_ptr<InprocContext>> open(const std::string& user);
    /// All sockets of the context must be destroyed first.
    ~InprocContext();
    InprocContext(const InprocContext&) = delete;
    InprocContext& operator=(const InprocContext&) = delete;

    /// Returns a connected pair of sockets. Fails with not_permitted if the process is out of
    /// descriptors.
    Result<InprocEnds> connect(const std::string& user);

private:
    explicit InprocContext(std::unique_ptr<zmq::context_t> context);

    std::unique_ptr<zmq::context_t> context_;
    unsigned long connected_ = 0;
};

}  // namespace quorate::group
