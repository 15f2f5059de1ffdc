#include "bench/zookeeper/bare_session.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>

#include "bench/stopwatch.h"

namespace quorate::bench {

namespace {

constexpr std::uint32_t get_data = 4;
constexpr std::uint32_t set_data = 5;

[[noreturn]] void fail(const std::string& why) {
    std::fprintf(stderr, "quorate bench: ZooKeeper: %s\n", why.c_str());
    std::_Exit(EXIT_FAILURE);
}

std::string number(std::uint32_t value) {
    value = htonl(value);
    return {reinterpret_cast<const char*>(&value), sizeof value};
}

std::uint32_t number_in(std::string_view bytes, std::size_t place) {
    std::uint32_t value;
    std::memcpy(&value, bytes.substr(place).data(), sizeof value);
    return ntohl(value);
}

std::string with_length(std::string_view bytes) {
    return number(static_cast<std::uint32_t>(bytes.size())).append(bytes);
}

}  // namespace

BareSession::BareSession(const std::string& server)
    : connection_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)), buffer_(1 << 18) {
    const std::size_t colon = server.find(':');
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<std::uint16_t>(std::atoi(server.c_str() + colon + 1)));
    inet_pton(AF_INET, server.substr(0, colon).c_str(), &address.sin_addr);
    if (connect(connection_, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
        fail(std::strerror(errno));
    }
    const int on = 1;
    setsockopt(connection_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    // Request the longest session timeout that servers allow, because this client sends no pings.
    constexpr std::uint32_t timeout_ms = 40'000;
    send(with_length(number(0) + std::string(8, '\0') + number(timeout_ms) + std::string(8, '\0') +
                     with_length(std::string(16, '\0'))));
    while (take_answers() == 0) {
    }
}

BareSession::~BareSession() {
    close(connection_);
}

Samples BareSession::read(std::string_view node, Load load) {
    constexpr char unwatched = 0;
    return repeat(number(get_data) + with_length(node) + unwatched, load);
}

Samples BareSession::write(std::string_view node, std::string_view data, Load load) {
    const std::uint32_t any_version = ~std::uint32_t{0};
    return repeat(number(set_data) + with_length(node) + with_length(data) + number(any_version),
                  load);
}

Samples BareSession::repeat(const std::string& request, Load load) {
    // Responses arrive in request order, so all requests can use the same xid.
    const std::string framed = with_length(number(1) + request);
    Samples took;
    std::deque<std::int64_t> asked;
    std::string due;
    for (std::size_t more = load.outstanding;;) {
        due.clear();
        for (std::size_t i = 0; i < more; ++i) due += framed;
        asked.insert(asked.end(), more, monotonic_ns());
        send(due);
        if (asked.empty()) return took;
        const std::size_t answered = take_answers();
        const std::int64_t now = monotonic_ns();
        for (std::size_t i = 0; i < answered; ++i) {
            took.add(now - asked.front());
            asked.pop_front();
        }
        more = now < load.until ? answered : 0;
    }
}

void BareSession::send(std::string_view bytes) const {
    while (!bytes.empty()) {
        const ssize_t sent = ::send(connection_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
        if (sent < 0) fail(std::strerror(errno));
        bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
}

std::size_t BareSession::take_answers() {
    const ssize_t got = recv(connection_, buffer_.data() + held_, buffer_.size() - held_, 0);
    if (got <= 0) fail(got == 0 ? "the server closed the connection" : std::strerror(errno));
    std::string_view come(buffer_.data(), held_ + static_cast<std::size_t>(got));
    std::size_t answers = 0;
    constexpr std::size_t length = 4;
    // The error code follows the length, the xid and the zxid.
    constexpr std::size_t outcome = length + 4 + 8;
    while (come.size() >= length && come.size() - length >= number_in(come, 0)) {
        if (connected_ && number_in(come, outcome) != 0) fail("the server rejected a request");
        connected_ = true;
        come.remove_prefix(length + number_in(come, 0));
        ++answers;
    }
    std::memmove(buffer_.data(), come.data(), come.size());
    held_ = come.size();
    return answers;
}

}  // namespace quorate::bench
