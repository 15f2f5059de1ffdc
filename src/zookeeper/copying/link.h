// A client's connection to one ensemble, with many requests under way at once.
//
//   link.ask(Operation::exists, body, [](Code code, RecordReader& answer) { … });
//   while (link.is_busy()) { pollfd wanted = link.prepare(); poll(&wanted, 1, 100);
//   link.go_on(wanted.revents); }
//
// After a break it goes on at the next server, and repeats what wasn't answered. So a change may be
// done twice, unless it names the version that it expects. It keeps its session if it can: that
// makes the servers drop what still comes by the former connection.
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

/// The connection broke under a request that isn't repeated.
inline constexpr auto unanswered = static_cast<Code>(-4);
/// The connection broke each time that the request was sent. Servers refuse a long one in this way.
inline constexpr auto hung_up = static_cast<Code>(-1000);

class Link {
public:
    using Told = std::function<void(Code, RecordReader&)>;
    enum class Repeat : std::uint8_t {
        never,
        after_a_break,
        /// Like `after_a_break`, for a request that the server may well reject by closing the
        /// connection. Such a break is not reported, and does not count in connections().
        as_probe,
    };

    /// `name`: as sentences call it. `logins`: USER:PASSWORD.
    Link(std::string name, std::vector<base::HostPort> servers, std::vector<std::string> logins);
    ~Link();

    /// Answers come in the order of the requests. `told` must not ask.
    void ask(Operation operation, std::string_view body, Told told,
             Repeat repeat = Repeat::after_a_break);
    bool is_busy() const { return !asked_.empty(); }
    std::size_t bytes_asked() const { return bytes_asked_; }

    /// Connects and sends. Blocks only to look a name up.
    pollfd prepare();
    void go_on(short happened);

    /// Why it can't go on: a login is refused, or it has been out of reach for `patience`.
    std::optional<Error> find_failure(Clock::duration patience) const;
    /// The time out of reach counts from now.
    void forgive() { broken_at_ = Clock::now(); }
    /// How often it was connected. Watches end with their connection.
    std::uint64_t connections() const { return connections_; }
    /// The newest change that a server has told of. No server with an older tree takes this client.
    std::int64_t newest_change() const { return newest_change_; }

    std::function<void(std::string_view path)> on_event = [](std::string_view) {};
    std::function<void(std::string)> on_notice = [](const std::string&) {};

private:
    enum class State : std::uint8_t { rests, dials, greets, logs_in, is_open };
    struct Asked {
        std::string request;  ///< from its operation on
        Told told;
        Repeat repeat;
        int breaks = 0;  ///< while it alone was under way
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
    std::size_t written_ = 0;  ///< of `out_`

    std::deque<Asked> asked_;
    std::size_t bytes_asked_ = 0;
    std::size_t sent_ = 0;  ///< the first so many of `asked_`
    std::size_t window_ =
        1;  ///< the bound on `sent_`: 1 after a break, and 1 more with each answer
    std::uint32_t answers_ = 0;

    std::size_t dialled_ = 0;
    int failures_ = 0;  ///< since it was open
    std::string server_, trouble_ = "no server answers";
    std::optional<Error> refusal_;
    Clock::duration timeout_{};
    Clock::time_point due_{}, sent_at_{}, broken_at_ = Clock::now();
    std::int64_t session_ = 0;  ///< 0: none
    std::string password_;
    std::uint64_t connections_ = 0;
    bool is_broken_by_probe_ = false;
    std::int64_t newest_change_ = 0;
};

}  // namespace quorate::copying
