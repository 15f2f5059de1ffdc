#include "zookeeper/copying/link.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <memory>
#include <system_error>
#include <utility>

#include "support/address_lookup.h"

namespace quorate::copying {

namespace {

using namespace std::chrono_literals;

constexpr std::int32_t requested_timeout_ms = 30'000;
constexpr std::size_t most_under_way = 1000;
/// The maximum size of a pipelined request. A larger request is sent alone, so that a closed
/// connection can be attributed to it.
constexpr std::size_t longest_among_others = 256 << 10;
constexpr int most_breaks = 3;
/// The maximum plausible response size. A larger length means that the peer is not a ZooKeeper
/// server.
constexpr std::int32_t longest_answer = 1 << 30;
constexpr std::int32_t first_sync_xid = 1;

std::int32_t xid_of(std::size_t request) {
    return first_sync_xid + 1 + static_cast<std::int32_t>(request % (1U << 30));
}

std::string request_of(Operation operation, std::string_view body = {}) {
    std::string request;
    RecordWriter(request).number(static_cast<std::int32_t>(operation));
    return request += body;
}

std::string last_error() {
    return std::generic_category().message(errno);
}

}  // namespace

Link::Link(std::string name, std::vector<base::HostPort> servers, std::vector<std::string> logins)
    : name_(std::move(name)), servers_(std::move(servers)), logins_(std::move(logins)) {}

/// Sends closeSession if the link is idle, without waiting for the response. A session that is not
/// closed expires on its own.
Link::~Link() {
    if (state_ != State::is_open || is_busy() || !out_.empty()) return;
    put(xid_of(answers_), request_of(Operation::close_session));
    (void)::send(socket_.get(), out_.data(), out_.size(), MSG_NOSIGNAL);
}

void Link::ask(Operation operation, std::string_view body, Callback callback, Repeat repeat) {
    asked_.push_back({request_of(operation, body), std::move(callback), repeat});
    bytes_asked_ += asked_.back().request.size();
}

pollfd Link::prepare() {
    if (state_ == State::rests && !refusal_ && Clock::now() >= due_) dial();
    if (state_ == State::is_open) {
        put_requests();
        if (out_.empty() && Clock::now() - sent_at_ > timeout_ / 5) {
            put(zookeeper::ping_xid, request_of(Operation::ping));
        }
    }
    send();
    const bool writes = state_ == State::dials || !out_.empty();
    return {socket_.get(), static_cast<short>(writes ? POLLIN | POLLOUT : POLLIN), 0};
}

void Link::go_on(short happened) {
    if (state_ == State::dials && happened != 0) return greet();
    if ((happened & ~POLLOUT) != 0) receive();
    if (state_ != State::rests && Clock::now() > due_)
        break_off("timed out waiting for a response");
}

std::optional<Error> Link::find_failure(Clock::duration timeout) const {
    if (refusal_) return refusal_;
    if (state_ == State::is_open || !is_busy() || Clock::now() - broken_at_ < timeout) return {};
    return Error{ErrorCode::no_answer, name_ + " is unreachable: " + trouble_};
}

/// Starts connecting. Successive calls rotate through the servers and through each server's
/// addresses.
void Link::dial() {
    const base::HostPort& server = servers_[dialled_ % servers_.size()];
    const std::size_t round = dialled_++ / servers_.size();
    server_ = server.text();
    const support::AddressLookup lookup(server.host.c_str(), std::to_string(server.port).c_str());
    if (!lookup) return break_off(lookup.error());
    const auto all = lookup.all();
    const addrinfo& address = *all[round % all.size()];
    socket_ = io::Descriptor(
        [&] { return ::socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0); });
    if (!socket_ || (connect(socket_.get(), address.ai_addr, address.ai_addrlen) != 0 &&
                     errno != EINPROGRESS)) {
        return break_off(last_error());
    }
    const int on = 1;
    setsockopt(socket_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    state_ = State::dials;
    due_ = Clock::now() + 4s;
}

/// Sends the connect request. If the TCP connection failed, send() reports the error.
void Link::greet() {
    RecordWriter writer(out_);
    const std::size_t frame = writer.begin_frame();
    writer.number(0);  // protocol version
    writer.long_number(newest_change_);
    writer.number(requested_timeout_ms);
    writer.long_number(session_);
    writer.bytes(session_ != 0 ? password_ : std::string(zookeeper::password_bytes, '\0'));
    writer.flag(false);  // do not accept a read-only server
    writer.end_frame(frame);
    state_ = State::greets;
    timeout_ = 10s;
    due_ = Clock::now() + timeout_;
    send();
}

/// Parses the connect response, then sends the credentials and a sync. The sync ensures that this
/// server has every write that was made through the previous server.
void Link::log_in(RecordReader& greeting) {
    greeting.number();
    const std::int32_t timeout_ms = greeting.number();
    session_ = timeout_ms > 0 ? greeting.long_number() : 0;
    password_ = greeting.buffer();
    if (session_ == 0) return break_off("the session has expired");
    timeout_ = std::chrono::milliseconds(timeout_ms);
    for (const std::string& login : logins_) {
        std::string request = request_of(Operation::authenticate);
        RecordWriter writer(request);
        writer.number(0);
        writer.bytes("digest");
        writer.bytes(login);
        put(zookeeper::authentication_xid, request);
    }
    std::string sync = request_of(Operation::sync);
    RecordWriter(sync).bytes("/");
    put(first_sync_xid, sync);
    state_ = State::logs_in;
}

void Link::put(std::int32_t xid, std::string_view request) {
    RecordWriter writer(out_);
    const std::size_t frame = writer.begin_frame();
    writer.number(xid);
    writer.append(request);
    writer.end_frame(frame);
    sent_at_ = Clock::now();
}

void Link::put_requests() {
    const auto is_long = [](const QueuedRequest& one) {
        return one.request.size() > longest_among_others;
    };
    for (; sent_ < std::min(asked_.size(), window_); ++sent_) {
        if (sent_ > 0 && (is_long(asked_.front()) || is_long(asked_[sent_]))) return;
        put(xid_of(answers_ + sent_), asked_[sent_].request);
    }
}

void Link::send() {
    while (written_ < out_.size()) {
        const ssize_t sent =
            ::send(socket_.get(), out_.data() + written_, out_.size() - written_, MSG_NOSIGNAL);
        if (sent < 0 && (errno == EAGAIN || errno == EINTR)) return;
        if (sent < 0) return break_off(last_error());
        written_ += static_cast<std::size_t>(sent);
    }
    out_.clear();
    written_ = 0;
}

void Link::receive() {
    std::array<char, 64 << 10> piece;
    const ssize_t got = recv(socket_.get(), piece.data(), piece.size(), 0);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (got <= 0) return break_off(got < 0 ? last_error() : "the server closed the connection");
    // Parse from a local buffer, because a disconnect during parsing clears `in_`.
    std::string bytes = std::move(in_.append(piece.data(), static_cast<std::size_t>(got)));
    in_.clear();
    std::string_view rest = bytes;
    while (rest.size() >= 4) {
        const std::int32_t length = RecordReader(rest).number();
        if (length < 0 || length > longest_answer)
            return break_off("the response is not a valid ZooKeeper message");
        const auto size = static_cast<std::size_t>(length);
        if (rest.size() - 4 < size) break;
        take(RecordReader(rest.substr(4, size)));
        if (state_ == State::rests) return;
        rest.remove_prefix(4 + size);
    }
    bytes.erase(0, bytes.size() - rest.size());
    in_ = std::move(bytes);
    if (state_ != State::greets) due_ = Clock::now() + timeout_;
}

void Link::take(RecordReader frame) {
    if (state_ == State::greets) return log_in(frame);
    const std::int32_t xid = frame.number();
    const std::int64_t change = frame.long_number();
    const auto code = static_cast<Code>(frame.number());
    if (frame.broken()) return break_off("the response is not a valid ZooKeeper message");
    if (code == Code::not_authenticated || code == Code::login_needed) {
        const char* why = code == Code::login_needed
                              ? " requires authentication with a scheme that this client has not "
                                "used (enforce.auth.schemes)"
                              : " rejected the login credentials";
        refusal_ = Error{ErrorCode::no_access, name_ + why};
        return disconnect();
    }
    if (xid == zookeeper::event_xid) {
        frame.long_number();  // skip the event type and the session state
        return on_event(frame.buffer());
    }
    if (xid < 0) return;
    if (code == Code::session_over || code == Code::session_moved || code == Code::throttled ||
        code == unanswered) {
        return break_off("the server dropped the session or throttled the request");
    }
    newest_change_ = std::max(newest_change_, change);
    if (state_ == State::logs_in && xid == first_sync_xid) {
        state_ = State::is_open;
        failures_ = 0;
        if (!std::exchange(is_broken_by_probe_, false)) ++connections_;
        return;
    }
    if (sent_ == 0 || xid != xid_of(answers_))
        return break_off("the server sent a response with an unexpected xid");
    answer_first(code, frame);
    // A server closes the connection after an unknown opcode, so disconnect now.
    if (code == Code::unknown_operation) disconnect();
}

void Link::answer_first(Code code, RecordReader& body) {
    const QueuedRequest first = std::move(asked_.front());
    asked_.pop_front();
    bytes_asked_ -= first.request.size();
    --sent_;
    answers_ = (answers_ + 1) % (1U << 30);
    window_ = std::min(window_ + 1, most_under_way);
    first.callback(code, body);
}

void Link::break_off(const std::string& why) {
    trouble_ = server_ + ": " + why;
    is_broken_by_probe_ = sent_ == 1 && asked_.front().repeat == Repeat::as_probe;
    if (!is_broken_by_probe_ && failures_++ == 0) {
        on_notice(name_ + ": " + trouble_ + "; reconnecting");
    }
    RecordReader nothing({});
    if (sent_ == 1 && ++asked_.front().breaks == most_breaks) answer_first(hung_up, nothing);
    disconnect();
}

void Link::disconnect() {
    RecordReader nothing({});
    const auto sent = asked_.begin() + static_cast<std::ptrdiff_t>(sent_);
    const auto given_up = std::stable_partition(
        asked_.begin(), sent, [](const QueuedRequest& one) { return one.repeat != Repeat::never; });
    std::for_each(given_up, sent, [&](const QueuedRequest& one) {
        bytes_asked_ -= one.request.size();
        one.callback(unanswered, nothing);
    });
    asked_.erase(given_up, sent);
    if (state_ == State::is_open) broken_at_ = Clock::now();
    state_ = State::rests;
    socket_ = {};
    in_.clear();
    out_.clear();
    written_ = sent_ = 0;
    window_ = 1;
    due_ = Clock::now() + std::min(failures_, 50) * 20ms;
}

}  // namespace quorate::copying
