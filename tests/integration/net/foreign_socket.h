// Wrappers for libzmq sockets, used to check that members interoperate with ZeroMQ's protocol.
#pragma once

#include <zmq.h>

#include <string>
#include <utility>

namespace quorate::net::test {

class Context {
public:
    Context() : context_(zmq_ctx_new()) {}
    Context(const Context&) = delete;
    Context& operator=(const Context&) = delete;
    ~Context() { zmq_ctx_term(context_); }
    void* get() const { return context_; }

private:
    void* context_;
};

class ZmqSocket {
public:
    ZmqSocket() = default;
    /// If libzmq cannot create the socket, the object converts to false and errno holds the reason.
    ZmqSocket(void* context, int type) : socket_(zmq_socket(context, type)) { set(ZMQ_LINGER, 0); }
    ZmqSocket(ZmqSocket&& other) noexcept : socket_(std::exchange(other.socket_, nullptr)) {}
    ZmqSocket& operator=(ZmqSocket&& other) noexcept {
        std::swap(socket_, other.socket_);
        return *this;
    }
    ZmqSocket(const ZmqSocket&) = delete;
    ZmqSocket& operator=(const ZmqSocket&) = delete;
    ~ZmqSocket() { close(); }

    explicit operator bool() const { return socket_ != nullptr; }
    void* get() const { return socket_; }

    void close() {
        if (socket_ != nullptr) zmq_close(socket_);
        socket_ = nullptr;
    }
    bool set(int option, int value) {
        return socket_ != nullptr && zmq_setsockopt(socket_, option, &value, sizeof value) == 0;
    }
    bool set(int option, std::int64_t value) {
        return socket_ != nullptr && zmq_setsockopt(socket_, option, &value, sizeof value) == 0;
    }
    bool set(int option, const std::string& value) {
        return socket_ != nullptr &&
               zmq_setsockopt(socket_, option, value.data(), value.size()) == 0;
    }

private:
    void* socket_ = nullptr;
};

}  // namespace quorate::net::test
