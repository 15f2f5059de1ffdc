// One incoming connection: both sides come to terms (zmtp.h), then the other one's frames come,
// each in a block of its own.
//
//   IncomingStream stream(std::move(accepted), std::make_unique<NullMechanism>(false), id, now);
//   if (!stream.read(scratch, allowance, events)) …      // it is over
//
// One thread; no call blocks.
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
    /// What may still be taken in this turn; and what is dropped is counted.
    struct Allowance {
        std::size_t frames = 0;
        std::size_t bytes = 0;
        std::size_t frame_bytes = 0;  ///< who sends a longer one, as it comes, is disconnected
        io::UnseenDrops& dropped;
        bool used_up() const { return frames == 0 || bytes == 0; }
    };

    /// Greets at once; on a way back (way_back.h) only when the other side has.
    IncomingStream(Fd socket, std::unique_ptr<zmtp::Mechanism> mechanism, io::ConnectionId id,
                   base::Nanos now, bool way_back = false);

    /// False: it has closed, or broken the protocol. `scratch`: room to read into.
    bool read(std::span<char> scratch, Allowance& allowance, std::vector<io::TransportEvent>& out);
    /// Frames that were read wait, though the socket may have nothing.
    bool has_more() const { return !rest_.empty(); }
    /// Memory that is taken for a frame that isn't whole yet.
    std::size_t held() const;
    /// More memory that this frame will take.
    std::size_t needs() const { return frame_.size - frame_.room; }
    /// Bytes that are still to come.
    std::size_t missing() const { return frame_.missing(); }
    /// So much more of it can come before it takes more memory.
    std::size_t has_room_for() const { return frame_.room - frame_.filled; }
    /// To be called once a second. False: nothing has come of a frame's rest for long.
    bool keeps_up();
    /// Hardly anything of that frame came in the last second, or waits to be read.
    bool lags() const { return frame_.lags; }
    bool opened() const { return state_ == zmtp::Opening::State::whole; }
    /// How far both have come; where that is the end, why.
    zmtp::Opening::State state() const { return state_; }
    int socket() const { return socket_.get(); }
    /// It is over for this stream then.
    Fd release_socket() { return std::move(socket_); }
    io::ConnectionId id() const { return id_; }
    /// For another inbox, which numbers its connections itself.
    void set_id(io::ConnectionId id) { id_ = id; }
    base::Nanos since() const { return since_; }

private:
    struct Frame {
        std::shared_ptr<char[]> bytes;
        std::size_t size = 0;
        std::size_t room = 0;  ///< in `bytes`
        std::size_t filled = 0;
        bool more = false;
        bool command = false;
        std::optional<std::size_t> filled_before;  ///< a second ago
        bool lags = false;
        int silent_seconds = 0;  ///< in a row
        std::size_t missing() const { return size - filled; }
        void make_room(std::size_t coming);
    };
    bool take(std::string_view bytes, Allowance& allowance, std::vector<io::TransportEvent>& out);
    bool begin_frame(std::string_view& bytes, const Allowance& allowance);
    bool open(std::string_view& bytes);
    /// False: it is forged.
    bool end_frame(Allowance& allowance, std::vector<io::TransportEvent>& out);

    Fd socket_;
    io::ConnectionId id_;
    base::Nanos since_;
    zmtp::Opening opening_;
    zmtp::Opening::State state_ = zmtp::Opening::State::incomplete;
    bool greeted_;
    DelayedAcks acks_;
    std::string header_;  ///< what is there of the next frame's
    Frame frame_;         ///< being read, if it has bytes
    bool in_frame_ = false;
    bool inside_parts_ = false;  ///< the next one belongs to a frame that is being dropped
    std::string rest_;           ///< read, and not yet taken
};

}  // namespace quorate::net
