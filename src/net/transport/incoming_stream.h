// Reads one incoming connection: performs the ZMTP handshake (zmtp.h), then receives the peer's
// frames, each into its own buffer.
//
//   IncomingStream stream(std::move(accepted), std::make_unique<NullMechanism>(false), id, now);
//   if (!stream.read(scratch, budget, events)) …      // close the connection
//
// Not thread-safe. No call blocks.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/time.h"
#include "io/transport.h"
#include "net/addresses/address.h"
#include "net/transport/delayed_acks.h"
#include "net/transport/zmtp.h"

namespace quorate::net {

class IncomingStream {
public:
    /// The remaining read budget of the current loop iteration, and the counters for dropped
    /// frames.
    struct ReadBudget {
        std::size_t frames = 0;
        std::size_t bytes = 0;
        /// The maximum frame size on the wire; a longer frame ends the connection
        std::size_t frame_bytes = 0;
        io::UnseenDrops& dropped;
        bool used_up() const { return frames == 0 || bytes == 0; }
    };

    /// Sends the ZMTP greeting at once, unless `way_back` is true: on a reverse connection
    /// (reverse_connection.h), waits for the peer to send its greeting first.
    IncomingStream(Fd socket, std::unique_ptr<zmtp::Mechanism> mechanism, io::ConnectionId id,
                   base::Nanos now, bool way_back = false);

    /// Reads within `budget`, using `scratch` as the receive buffer, and appends complete frames
    /// to `out`. Returns false if the connection has closed or the peer has violated the protocol.
    bool read(std::span<char> scratch, ReadBudget& budget, std::vector<io::TransportEvent>& out);
    /// Returns true if received bytes still await parsing, even though the socket may not be
    /// readable.
    bool has_more() const { return !rest_.empty(); }
    /// Returns the number of bytes allocated for the partly received frame.
    std::size_t held() const;
    /// Returns the number of bytes that must still be allocated to complete the partly received
    /// frame.
    std::size_t needs() const { return frame_.size - frame_.room; }
    /// Returns the number of bytes of the current frame that have not arrived yet.
    std::size_t missing() const { return frame_.missing(); }
    /// Returns how many more bytes of the current frame fit into its buffer without reallocation.
    std::size_t has_room_for() const { return frame_.room - frame_.filled; }
    /// Measures the current frame's progress; must be called once a second. Returns false if the
    /// frame is incomplete and no byte of it has arrived for 30 s.
    bool keeps_up();
    /// Returns true if less than 16 KiB arrived in the last second while a frame was incomplete.
    bool lags() const { return frame_.lags; }
    bool opened() const { return state_ == zmtp::Handshake::State::whole; }
    /// Returns the state of the handshake, including the reason if it has failed.
    zmtp::Handshake::State state() const { return state_; }
    int socket() const { return socket_.get(); }
    /// Transfers the socket to the caller. The stream must not be read afterwards.
    Fd release_socket() { return std::move(socket_); }
    io::ConnectionId id() const { return id_; }
    /// Changes the id when the stream moves to another inbox, since each inbox assigns its own ids.
    void set_id(io::ConnectionId id) { id_ = id; }
    base::Nanos since() const { return since_; }

private:
    struct Frame {
        std::shared_ptr<char[]> bytes;
        std::size_t size = 0;
        std::size_t room = 0;  ///< the capacity of `bytes`
        std::size_t filled = 0;
        bool more = false;
        bool command = false;
        std::optional<std::size_t> filled_before;  ///< `filled` at the previous keeps_up() call
        bool lags = false;
        int silent_seconds = 0;  ///< consecutive seconds in which no bytes arrived
        std::size_t missing() const { return size - filled; }
        void make_room(std::size_t coming);
    };
    bool take(std::string_view bytes, ReadBudget& budget, std::vector<io::TransportEvent>& out);
    bool begin_frame(std::string_view& bytes, const ReadBudget& budget);
    bool open(std::string_view& bytes);
    /// Decrypts the completed frame and appends it to `out`. On a plaintext connection, drops ZMTP
    /// commands and multipart messages. On an encrypted connection, returns false for those, and
    /// for a frame that fails authentication.
    bool end_frame(ReadBudget& budget, std::vector<io::TransportEvent>& out);

    Fd socket_;
    io::ConnectionId id_;
    base::Nanos since_;
    zmtp::Handshake handshake_;
    zmtp::Handshake::State state_ = zmtp::Handshake::State::incomplete;
    bool greeted_;
    DelayedAcks acks_;
    std::string header_;  ///< the bytes received so far of the next frame's header
    Frame frame_;         ///< the frame being received, if in_frame_ is true
    bool in_frame_ = false;
    /// The next frame continues a multipart message that is being dropped
    bool inside_parts_ = false;
    std::string rest_;  ///< bytes received but not yet parsed, because the budget ran out
};

}  // namespace quorate::net
