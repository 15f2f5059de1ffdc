#include "net/transport/outgoing_stream.h"

#include <netinet/tcp.h>
#include <poll.h>
#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <limits>

#include "base/buffer.h"
#include "io/monotonic_clock.h"

namespace quorate::net {

namespace {

constexpr base::Nanos open_within = std::chrono::seconds(5);
constexpr std::size_t frames_at_once = 128;
constexpr std::size_t sealed_at_once = 64 * 1024;
/// The capacity that the encryption buffer keeps between writes. It fits one batch of short frames,
/// allowing for std::string's growth.
constexpr std::size_t most_kept = 2 * sealed_at_once + 16 * 1024;
constexpr std::size_t longest_sealed_whole = 256 * 1024;
/// An upper bound on the bytes that encryption adds to a frame: the ZMTP header, CURVE's own fields
/// (such as the nonce and the authentication tag) and the DeploymentProof.
constexpr std::size_t sealing_overhead = 256;

std::size_t length_of(const io::OutgoingFrame& frame) {
    std::array<char, zmtp::longest_header> header;
    return zmtp::write_header(header.data(), frame.size()) + frame.size();
}

}  // namespace

bool OutgoingStream::dial(const SocketAddress& to, std::unique_ptr<zmtp::Mechanism> mechanism,
                          base::Nanos now, base::Nanos timeout,
                          const std::optional<SocketAddress>& source, std::uint8_t dscp,
                          std::optional<std::size_t> segment_limit) {
    hang_up();
    Fd socket = open_socket(to.family(), SOCK_STREAM);
    if (!socket) return false;
    if (dscp != 0) set_dscp(socket.get(), dscp);
    if (segment_limit)
        set_socket_option(socket.get(), IPPROTO_TCP, TCP_MAXSEG, static_cast<int>(*segment_limit));
    if (source) bind_source(socket.get(), *source);
    take_over(std::move(socket), std::move(mechanism), now, timeout);
    // poll() reports the outcome, whether the connection succeeds or fails.
    (void)connect(socket_.get(), to.get(), to.length);
    return true;
}

void OutgoingStream::take_over(Fd socket, std::unique_ptr<zmtp::Mechanism> mechanism,
                               base::Nanos now, base::Nanos timeout) {
    hang_up();
    socket_ = std::move(socket);
    set_socket_option(socket_.get(), IPPROTO_TCP, TCP_NODELAY, 1);
    // Limit the unsent bytes in the kernel's buffer. They no longer appear in this stream's queue,
    // so they would delay heartbeats without the link counting as congested.
    set_socket_option(socket_.get(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, most_unsent);
    mechanism->socket = socket_.get();
    handshake_.emplace(std::move(mechanism), zmtp::Handshake::Part::dials);
    state_ = State::dialling;
    due_ = now + timeout;
}

Fd OutgoingStream::release_socket() {
    Fd socket = std::move(socket_);
    hang_up();
    return socket;
}

/// Closes the connection but keeps the queue. A partly sent frame is resent in full over the next
/// connection.
void OutgoingStream::hang_up() {
    watch_.reset();
    socket_ = Fd();
    state_ = State::disconnected;
    due_ = base::never;
    written_ = 0;
    paused_ = backlogged_ = false;
    sealed_of_long_ = 0;
    handshake_.reset();
    base::empty_buffer(sealed_, 0);
    ends_.clear();
}

short OutgoingStream::events() const {
    if (state_ == State::dialling) return POLLOUT;
    return static_cast<short>(paused_ ? POLLIN | POLLOUT : POLLIN);
}

void OutgoingStream::watch(Poller& poller, std::uint64_t id) {
    if (watch_) return watch_->set(events());
    if (socket_) watch_ = std::make_unique<Poller::Watch>(poller, socket_.get(), events(), id);
}

OutgoingStream::StreamEvent OutgoingStream::give_up(StreamEvent news) {
    if (state_ == State::opening) peer_filler_ = handshake_->peer_filler();
    hang_up();
    return news;
}

OutgoingStream::StreamEvent OutgoingStream::advance(short revents, base::Nanos now) {
    if (state_ == State::disconnected) return StreamEvent::none;
    if (state_ == State::dialling && revents != 0) return connected(now);
    if (now >= due_) return give_up(StreamEvent::unanswered);
    if (revents == 0) return StreamEvent::none;
    if (state_ == State::opening) return read_handshake();
    if ((revents & ~POLLOUT) != 0) {
        // The socket is readable or has failed. A member sends nothing after the handshake, so
        // either the connection has ended, or the peer is another program that sends keepalives.
        // Discard any such bytes.
        std::array<char, 256> received;
        const ssize_t got = recv(socket_.get(), received.data(), received.size(), MSG_DONTWAIT);
        const bool alive = got > 0 || (got < 0 && (errno == EAGAIN || errno == EINTR));
        if (!alive) return give_up(StreamEvent::lost);
    }
    if ((revents & POLLOUT) != 0) paused_ = false;
    return StreamEvent::none;
}

OutgoingStream::StreamEvent OutgoingStream::connected(base::Nanos now) {
    // If connect() found no route, the socket has no error, but no peer address either.
    if (connect_error(socket_.get()) != 0 || !remote_address(socket_.get()))
        return give_up(StreamEvent::unanswered);
    send_handshake(socket_, handshake_->initial_bytes());
    state_ = State::opening;
    due_ = now + open_within;
    return StreamEvent::none;
}

OutgoingStream::StreamEvent OutgoingStream::read_handshake() {
    std::array<char, 512> bytes;
    const ssize_t got = recv(socket_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return StreamEvent::none;
    if (got <= 0) return give_up(StreamEvent::hung_up);
    std::string_view heard(bytes.data(), static_cast<std::size_t>(got));
    std::string answer;
    const zmtp::Handshake::State state = handshake_->take(heard, answer);
    send_handshake(socket_, answer);
    switch (state) {
        case zmtp::Handshake::State::incomplete:
            return StreamEvent::none;
        case zmtp::Handshake::State::other_mechanism:
            return give_up(StreamEvent::other_mechanism);
        case zmtp::Handshake::State::refused:
            return give_up(StreamEvent::refused);
        case zmtp::Handshake::State::broken:
            return give_up(StreamEvent::hung_up);
        case zmtp::Handshake::State::whole:
            break;
    }
    state_ = State::open;
    due_ = base::never;
    return StreamEvent::open;
}

void OutgoingStream::write(std::size_t most) {
    if (state_ != State::open) return;
    handshake_->mechanism().seals() ? write_sealed(most) : write_plain(most);
    backlogged_ = paused_;
}

void OutgoingStream::write_before_close(std::size_t most) {
    const int unbounded = std::numeric_limits<int>::max();
    set_socket_option(socket_.get(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, unbounded);
    paused_ = false;
    write(most);
}

void OutgoingStream::pop() {
    waiting_bytes_ -= waiting_.front().size();
    waiting_.pop_front();
}

/// Records the result, `sent`, of an attempt to send `of` bytes, and deducts the bytes sent from
/// the budget `most`. An error does not close the stream, because poll() will report a broken
/// connection.
void OutgoingStream::record_send(ssize_t sent, std::size_t of, std::size_t& most) {
    if (sent < 0 && errno == EINTR) return;
    const auto written = static_cast<std::size_t>(std::max<ssize_t>(sent, 0));
    most -= written;
    paused_ = written < of || most == 0;
    written_ += written;
}

/// Half-closes the connection. The peer confirms that it has read the last frame by closing its
/// side.
void OutgoingStream::end() {
    shutdown(socket_.get(), SHUT_WR);
    state_ = State::ending;
    due_ = io::read_monotonic() + open_within;
}

void OutgoingStream::seal_short_frames() {
    for (const io::OutgoingFrame& frame : waiting_) {
        if (sealed_.size() >= sealed_at_once || frame.size() > longest_sealed_whole) return;
        handshake_->mechanism().seal(frame.parts(), sealed_);
        ends_.push_back(sealed_.size());
    }
}

/// Encrypts up to `most` more bytes of the first frame, and returns whether the frame is now fully
/// encrypted. No part can be sent before then, because the authentication tag precedes the
/// ciphertext.
bool OutgoingStream::seal_long_frame(std::size_t most) {
    const io::OutgoingFrame& frame = waiting_.front();
    zmtp::Mechanism& mechanism = handshake_->mechanism();
    if (sealed_.empty()) {
        sealed_.reserve(frame.size() + sealing_overhead);
        mechanism.begin_seal(frame.size(), sealed_);
    }
    std::size_t skipped = sealed_of_long_;
    for (const std::string_view part : frame.parts()) {
        const std::size_t done = std::min(skipped, part.size());
        const std::string_view piece = part.substr(done, most);
        sealed_ += piece;
        skipped -= done;
        most -= piece.size();
        sealed_of_long_ += piece.size();
    }
    if (sealed_of_long_ < frame.size()) {
        mechanism.seal_appended(sealed_);
        return false;
    }
    mechanism.end_seal(sealed_);
    ends_.push_back(sealed_.size());
    sealed_of_long_ = 0;
    return true;
}

void OutgoingStream::write_sealed(std::size_t most) {
    while (!paused_ && !waiting_.empty()) {
        if (ends_.empty()) {
            if (handshake_->mechanism().needs_new_key()) return end();
            written_ = 0;
            if (waiting_.front().size() <= longest_sealed_whole) {
                seal_short_frames();
            } else if (!seal_long_frame(most)) {
                paused_ = true;
                return;
            }
        }
        const std::size_t part = std::min(sealed_.size() - written_, most);
        record_send(
            ::send(socket_.get(), sealed_.data() + written_, part, MSG_NOSIGNAL | MSG_DONTWAIT),
            part, most);
        while (!ends_.empty() && written_ >= ends_.front()) {
            ends_.pop_front();
            pop();
        }
        if (ends_.empty()) base::empty_buffer(sealed_, most_kept);
    }
}

void OutgoingStream::write_plain(std::size_t most) {
    while (!paused_ && !waiting_.empty()) {
        std::array<std::array<char, zmtp::longest_header>, frames_at_once> headers;
        std::array<iovec, 4 * frames_at_once> parts;
        std::size_t count = 0;
        std::size_t total = 0;
        std::size_t skipped = written_;
        const auto add = [&](const char* bytes, std::size_t size) {
            const std::size_t gone = std::min(skipped, size);
            skipped -= gone;
            const std::size_t part = std::min(size - gone, most - total);
            if (part == 0) return;
            // The const_cast is safe: sendmsg() only reads the buffer.
            parts[count++] = {const_cast<char*>(bytes + gone), part};
            total += part;
        };
        for (std::size_t i = 0; i < std::min(waiting_.size(), frames_at_once); ++i) {
            const io::OutgoingFrame& frame = waiting_[i];
            add(headers[i].data(), zmtp::write_header(headers[i].data(), frame.size()));
            for (const std::string_view part : frame.parts()) add(part.data(), part.size());
        }
        msghdr message{};
        message.msg_iov = parts.data();
        message.msg_iovlen = count;
        record_send(sendmsg(socket_.get(), &message, MSG_NOSIGNAL | MSG_DONTWAIT), total, most);
        while (!waiting_.empty() && written_ >= length_of(waiting_.front())) {
            written_ -= length_of(waiting_.front());
            pop();
        }
    }
}

}  // namespace quorate::net
