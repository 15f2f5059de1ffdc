// Manages one outgoing connection to another member: dials, performs the ZMTP handshake (zmtp.h),
// and writes frames as fast as the socket accepts them.
//
// The send queue outlives the connection: frames that the kernel has not accepted are sent over the
// next connection. When a session key reaches its byte limit, the stream half-closes the connection
// and waits up to 5 s for the peer to read everything and close it. The next connection opens only
// after that wait, so that rekeying does not lose or reorder frames.
//
//   stream.push(frame);
//   stream.dial(address, std::make_unique<NullMechanism>(true), now);
//   stream.write(most);                                      // before each wait
//   stream.watch(poller, id);                                // likewise, after write()
//   const auto news = stream.advance(stream.ready(), now);   // after the wait, and at due()
//
// Not thread-safe. No call blocks.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/recycling.h"
#include "base/time.h"
#include "io/transport.h"
#include "net/addresses/address.h"
#include "net/addresses/assigned_addresses.h"
#include "net/transport/poller.h"
#include "net/transport/zmtp.h"
#include "quorate/events.h"

namespace quorate::net {

class OutgoingStream {
public:
    enum class StreamEvent : std::uint8_t {
        none,
        open,        ///< the handshake has succeeded
        unanswered,  ///< the dial failed, or the peer did not respond in time
        lost,        ///< an established connection has closed
        /// The peer closed during the handshake, uses another protocol, or sent invalid data
        hung_up,
        other_mechanism,  ///< one side uses CURVE and the other plaintext
        refused,          ///< this side's key, or either side's account, is refused
    };

    void push(io::OutgoingFrame frame) {
        waiting_bytes_ += frame.size();
        waiting_.push_back(std::move(frame));
    }
    /// Empties the queue, and returns its frames. Call it only before a connection's first write(),
    /// because afterwards the first queued frame may be partly sent.
    base::RecyclingDeque<io::OutgoingFrame> take_queue() {
        waiting_bytes_ = 0;
        return std::exchange(waiting_, {});
    }
    /// Returns the number of queued frames that the kernel has not fully accepted.
    std::size_t waiting() const { return waiting_.size(); }
    std::size_t waiting_bytes() const { return waiting_bytes_; }
    /// Returns whether the last write() had to stop early. The result stays true even after poll()
    /// reports that the socket is writable, until a write() empties the queue or the connection
    /// closes.
    bool is_backlogged() const { return backlogged_; }

    static constexpr base::Nanos longest_dial = std::chrono::seconds(1);
    static constexpr int most_unsent = 128 * 1024;  ///< bytes in the kernel's buffer
    /// Closes any current connection and starts to connect to `to`, giving up after `timeout`.
    /// `segment_limit` lowers TCP's maximum segment size. Returns false if no socket could be
    /// created.
    bool dial(const SocketAddress& to, std::unique_ptr<zmtp::Mechanism> mechanism, base::Nanos now,
              base::Nanos timeout = longest_dial, const std::optional<SocketAddress>& source = {},
              std::uint8_t dscp = 0, std::optional<std::size_t> segment_limit = {});
    /// Works like dial(), but uses an existing socket, such as a reverse connection
    /// (reverse_connection.h).
    void take_over(Fd socket, std::unique_ptr<zmtp::Mechanism> mechanism, base::Nanos now,
                   base::Nanos timeout = longest_dial);
    /// Transfers the socket, still open, to the caller. The stream is then disconnected.
    Fd release_socket();
    /// Returns true if the TCP connection is established, even if the handshake is incomplete.
    bool is_connected() const { return !is_disconnected() && state_ != State::dialling; }
    bool is_disconnected() const { return state_ == State::disconnected; }
    bool is_open() const { return state_ == State::open; }
    bool peer_has_channels() { return is_open() && handshake_->mechanism().listener_has_channels; }
    /// Returns the filler of the peer's greeting in the last handshake that failed. It is empty if
    /// no greeting had arrived.
    const std::string& peer_filler() const { return peer_filler_; }
    void hang_up();

    int socket() const { return socket_.get(); }
    short events() const;
    /// Makes `poller` wait for events() on the current connection, if there is one.
    void watch(Poller& poller, std::uint64_t id);
    /// Returns the events that the last wait of that poller found.
    short ready() const { return watch_ ? watch_->ready() : short{0}; }
    /// Returns the deadline for the pending connect, handshake or close, or base::never if none is
    /// pending.
    base::Nanos due() const { return due_; }
    StreamEvent advance(short revents, base::Nanos now);
    /// Writes queued frames until the queue is empty, the socket is full, or `most` bytes are
    /// written. In the last two cases, writing pauses until poll() reports that the socket is
    /// writable. On an encrypted connection, writing also stops when the session key reaches its
    /// byte limit, and a long frame is encrypted over several calls, up to `most` bytes in each.
    /// Does nothing unless is_open().
    void write(std::size_t most);
    /// Works like write(), but lifts the limit on unsent bytes in the kernel, because this may be
    /// the last write before the link closes.
    void write_before_close(std::size_t most);

private:
    enum class State : std::uint8_t { disconnected, dialling, opening, open, ending };
    StreamEvent connected(base::Nanos now);
    StreamEvent read_handshake();
    void end();
    StreamEvent give_up(StreamEvent news);
    void write_plain(std::size_t most);
    void write_sealed(std::size_t most);
    void seal_short_frames();
    bool seal_long_frame(std::size_t most);
    void pop();
    void record_send(ssize_t sent, std::size_t of, std::size_t& most);

    Fd socket_;
    std::unique_ptr<Poller::Watch> watch_;  ///< on socket_, and therefore declared after it
    State state_ = State::disconnected;
    base::Nanos due_ = base::never;
    std::optional<zmtp::Handshake> handshake_;  ///< the handshake of the current connection
    std::string peer_filler_;
    base::RecyclingDeque<io::OutgoingFrame> waiting_;
    std::size_t waiting_bytes_ = 0;
    /// The number of bytes already sent: of sealed_ on an encrypted connection, and otherwise of
    /// the first queued frame, including its header.
    std::size_t written_ = 0;
    bool paused_ = false;  ///< writing is suspended until poll() reports POLLOUT
    bool backlogged_ = false;
    // On an encrypted connection, the ciphertext of the frames at the head of the queue.
    std::string sealed_;
    base::RecyclingDeque<std::size_t> ends_;  ///< the end offset of each frame in sealed_
    std::size_t sealed_of_long_ = 0;  ///< bytes of a long first frame that are encrypted so far
};

}  // namespace quorate::net
