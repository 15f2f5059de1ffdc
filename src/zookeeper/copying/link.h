// A ZooKeeper client connection to one ensemble, with pipelined requests.
//
//   link.ask(Operation::exists, body, [](Code code, RecordReader& answer) { … });
//   while (link.is_busy()) {
//       pollfd wanted = link.prepare();
//       poll(&wanted, 1, 100);
//       link.go_on(wanted.revents);
//   }
//
// If the connection breaks, the link connects to the next server and resends unanswered requests,
// except those with Repeat::never. A write may therefore be applied twice unless it specifies an
// expected version. The link resumes its session if possible, which makes the servers drop late
// requests from the old connection.
#pragma once

#include <poll.h>

#include <chrono>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/endpoint.h"
#include "io/descriptor.h"
#include "zookeeper/server/protocol.h"
#include "zookeeper/server/records.h"

namespace quorate::copying {

using zookeeper::Code;
using zookeeper::Operation;
using zookeeper::RecordReader;
using zookeeper::RecordWriter;
using Clock = std::chrono::steady_clock;

/// The result of a request with Repeat::never whose connection broke before the response arrived.
inline constexpr auto unanswered = static_cast<Code>(-4);
/// The result of a request during which the connection broke three times, each time with no other
/// request in flight. Servers reject an oversized request by closing the connection.
inline constexpr auto hung_up = static_cast<Code>(-1000);

class Link {
public:
    using Callback = std::function<void(Code, RecordReader&)>;
    enum class Repeat : std::uint8_t {
        never,
        after_a_break,
        /// Resends the request like `after_a_break`, but expects that the server may reject it by
        /// closing the connection. If the connection breaks while only this request is in flight,
        /// `on_notice` is not called, and the reconnection does not count in connections().
        as_probe,
    };

    /// `name` identifies the ensemble in messages. Each of `logins` has the form USER:PASSWORD.
    Link(std::string name, std::vector<base::HostPort> servers, std::vector<std::string> logins);
    ~Link();

    /// Queues a request. `callback` must not call ask(). Callbacks run in request order, with one
    /// exception: when the connection breaks, a Repeat::never request in flight fails at once,
    /// ahead of earlier requests that will be resent.
    void ask(Operation operation, std::string_view body, Callback callback,
             Repeat repeat = Repeat::after_a_break);
    bool is_busy() const { return !asked_.empty(); }
    std::size_t bytes_asked() const { return bytes_asked_; }

    /// Connects if necessary, sends queued requests, and returns the descriptor and events to poll
    /// for. Blocks only to resolve a host name.
    pollfd prepare();
    void go_on(short happened);

    /// Returns an error if authentication was rejected, or if requests are pending and the ensemble
    /// has been unreachable for `timeout`. Otherwise returns nullopt.
    std::optional<Error> find_failure(Clock::duration timeout) const;
    /// Restarts the timer that find_failure() uses to measure how long the ensemble has been
    /// unreachable.
    void reset_outage_timer() { broken_at_ = Clock::now(); }
    /// Returns the number of connections established so far, except reconnections after a break
    /// caused by a Repeat::as_probe request. Watches are lost with their connection, so an increase
    /// means that the caller must set its watches again.
    std::uint64_t connections() const { return connections_; }
    /// Returns the highest zxid seen in a response. The link sends it when reconnecting, so that a
    /// server with an older tree rejects the connection.
    std::int64_t newest_change() const { return newest_change_; }

    std::function<void(std::string_view path)> on_event = [](std::string_view) {};
    std::function<void(std::string)> on_notice = [](const std::string&) {};

private:
    enum class State : std::uint8_t { rests, dials, greets, logs_in, is_open };
    struct QueuedRequest {
        std::string request;  ///< The encoded opcode and body, without the xid.
        Callback callback;
        Repeat repeat;
        int breaks = 0;  ///< How often the connection broke while only this request was in flight.
    };

    void dial();
    void greet();
    void log_in(RecordReader& greeting);
    void put(std::int32_t xid, std::string_view request);
    void put_requests();
    void send();
    void receive();
    void take(RecordReader frame);
    void answer_first(Code code, RecordReader& body);
    void break_off(const std::string& why);
    void disconnect();

    const std::string name_;
    const std::vector<base::HostPort> servers_;
    const std::vector<std::string> logins_;

    io::Descriptor socket_;
    State state_ = State::rests;
    std::string in_, out_;
    std::size_t written_ = 0;  ///< The number of bytes of `out_` already sent.

    std::deque<QueuedRequest> asked_;
    std::size_t bytes_asked_ = 0;
    std::size_t sent_ = 0;  ///< The number of requests at the front of `asked_` that are in flight.
    /// The limit on `sent_`. It drops to 1 when the connection breaks and grows by 1 per response.
    std::size_t window_ = 1;
    std::uint32_t answers_ = 0;

    std::size_t dialled_ = 0;
    /// Connection failures since the link was last open, except those caused by Repeat::as_probe
    /// requests.
    int failures_ = 0;
    std::string server_, trouble_ = "no server responded";
    std::optional<Error> refusal_;
    Clock::duration timeout_{};
    Clock::time_point due_{}, sent_at_{}, broken_at_ = Clock::now();
    std::int64_t session_ = 0;  ///< The session id, or 0 if there is no session.
    std::string password_;
    std::uint64_t connections_ = 0;
    bool is_broken_by_probe_ = false;
    std::int64_t newest_change_ = 0;
};

}  // namespace quorate::copying
