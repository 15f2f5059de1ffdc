#include "group/thread/inproc_socket.h"

#include <cerrno>
#include <future>
#include <system_error>
#include <utility>
#include <zmq.hpp>

#include "base/check.h"
#include "group/thread/scheduling_probe.h"
#include "io/blocked_signals.h"
#include "io/spare.h"
#include "io/standard_descriptors.h"
#include "io/thread.h"

namespace quorate::group {

namespace {

/// The socket limit of the context. Each socket uses a descriptor, so a process usually reaches its
/// descriptor limit first.
constexpr int most_sockets = 8192;
/// The number of descriptors that libzmq opens for a context and its first sockets. libzmq aborts
/// the process if it cannot open them, so their availability is checked first.
constexpr std::size_t own_descriptors = 8;
/// start_libzmq() tests whether libzmq can create its thread by starting and joining probe threads.
/// It starts this many more than libzmq needs, because a joined thread can briefly still count
/// towards the process's thread limit.
constexpr std::size_t spare_threads = 1;

/// Calls `attempt` and returns its result, retrying if a signal interrupts it (EINTR).
template <class Try>
auto undisturbed(Try attempt) {
    while (true) {
        try {
            return attempt();
        } catch (const zmq::error_t& error) {
            QUORATE_CHECK(error.num() == EINTR, error.what());
        }
    }
}

/// Starts the background thread of `context`. May change the calling thread's scheduling policy,
/// which libzmq's thread inherits.
Result<> start_libzmq(zmq::context_t& context, const std::string& user) {
    if (auto allowed = make_scheduling_reapplicable(user); !allowed) return allowed;
    if (auto tried = io::try_threads(1, user, spare_threads); !tried) return tried;
    try {
        const zmq::socket_t first(context, zmq::socket_type::pair);  // starts libzmq's thread
        return Done{};
    } catch (const zmq::error_t&) {
        return io::no_descriptors(user);
    }
}

/// Sends one chunk of messages from `from` to `to`, so that later sends need not allocate. libzmq's
/// pipe alternates between two chunks of 256 messages, and allocates the second one only when the
/// first is used up.
void warm_up(InprocSocket& from, InprocSocket& to) {
    constexpr int messages_per_chunk = 256;
    for (int i = 0; i < messages_per_chunk; ++i) {
        from.send(i);
        to.receive<int>();
    }
}

class ZmqSocket final : public InprocSocket {
public:
    explicit ZmqSocket(zmq::context_t& context) : socket(context, zmq::socket_type::pair) {
        socket.set(zmq::sockopt::sndhwm, 0);
        socket.set(zmq::sockopt::rcvhwm, 0);
        socket.set(zmq::sockopt::linger, 0);
    }

    zmq::socket_t socket;

private:
    void send_bytes(const void* data, std::size_t size) override {
        const auto sent = undisturbed(
            [&] { return socket.send(zmq::const_buffer(data, size), zmq::send_flags::dontwait); });
        QUORATE_CHECK(sent == size,
                      "an inproc socket without a high-water mark must accept every message");
    }
    void receive_bytes(void* data, std::size_t size) override {
        const auto received = undisturbed([&] {
            return socket.recv(zmq::mutable_buffer(data, size), zmq::recv_flags::dontwait);
        });
        QUORATE_CHECK(
            received && received->size == size,
            "a message of the expected size must be waiting when the inproc socket is read");
    }
};

}  // namespace

InprocContext::InprocContext(std::unique_ptr<zmq::context_t> context)
    : context_(std::move(context)) {}

Result<std::unique_ptr<InprocContext>> InprocContext::open(const std::string& user) {
    if (auto tried = io::try_descriptors(own_descriptors, user); !tried) return tried.error();
    io::hold_standard_descriptors();
    try {
        // Create the context on the calling thread, not on the temporary thread below. If built
        // with OpenPGM, libzmq may load a shared library here, which needs the dynamic loader's
        // lock. A caller inside dlopen(), such as a plugin's static constructor, holds that lock
        // and would deadlock waiting for the temporary thread.
        auto context = std::make_unique<zmq::context_t>(0, most_sockets);
        // start_libzmq() may change its thread's scheduling policy, so run it on a temporary thread
        // instead of the caller's. libzmq's thread also inherits the temporary thread's signal
        // mask, which blocks signals.
        std::packaged_task<Result<>()> start([&] { return start_libzmq(*context, user); });
        io::Thread(io::Stack::small, [&] { start(); }).join();
        if (auto started = start.get_future().get(); !started) return started.error();
        return std::unique_ptr<InprocContext>(new InprocContext(std::move(context)));
    } catch (const zmq::error_t&) {
        return io::no_descriptors(user);
    } catch (const std::system_error& error) {
        return io::no_threads(user, error.code().message());
    }
}

InprocContext::~InprocContext() {
    const io::BlockedSignals undisturbed;
    context_.reset();
}

Result<InprocEnds> InprocContext::connect(const std::string& user) {
    // Block signals, because the catch below would misreport EINTR as a lack of descriptors.
    const io::BlockedSignals undisturbed;
    const std::string name = "inproc://" + std::to_string(++connected_);
    io::hold_standard_descriptors();
    try {
        auto component = std::make_unique<ZmqSocket>(*context_);
        auto worker = std::make_unique<ZmqSocket>(*context_);
        component->socket.bind(name);
        worker->socket.connect(name);
        // Querying the events makes the bound socket process the pending connection.
        (void)component->socket.get(zmq::sockopt::events);
        InprocEnds ends{std::move(component), std::move(worker)};
        warm_up(*ends.component, *ends.worker);
        warm_up(*ends.worker, *ends.component);
        return ends;
    } catch (const zmq::error_t&) {
        return io::no_descriptors(user);
    }
}

}  // namespace quorate::group
