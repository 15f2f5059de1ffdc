// One connection to another member: dials, comes to terms with who listens there (zmtp.h), and
// writes frames as fast as the socket takes them. Frames outlive the connection: those that the
// system has not taken go over the next one. Where a connection's key is worn out, the other side
// reads what was said to its end and hangs up, and only then is there a next one: no frame is lost
// by that, or overtaken.
//
//   stream.push(frame);
//   stream.dial(address, std::make_unique<NullMechanism>(true), now);
//   fds.push_back({stream.socket(), stream.events(), 0});
//   const auto became = stream.go_on(revents, now);       // once polled, and when it is due()
//   stream.write(most);                                   // before each poll()
//
// One thread; no call blocks.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/recycling.h"
#include "base/time.h"
#include "io/transport.h"
#include "net/addresses/address.h"
#include "net/addresses/assigned_addresses.h"
#include "net/transport/zmtp.h"
#include "quorate/events.h"

namespace quorate::net {

class OutgoingStream {
public:
    enum class News : std::uint8_t {
        none,
        open,             ///< a member answers
        unanswered,       ///< nobody listens there, or nobody answers in time
        lost,             ///< the connection that was open is gone
        hung_up,          ///< who listens there did so before, or speaks something else
        other_mechanism,  ///< it has keys and this side has none, or the other way round
        refused,          ///< it doesn't let this side in
    };

    void push(io::OutgoingFrame frame) {
        waiting_bytes_ += frame.size();
        waiting_.push_back(std::move(frame));
    }
    /// Frames that the system has not taken whole.
    std::size_t waiting() const { return waiting_.size(); }
    std::size_t waiting_bytes() const { return waiting_bytes_; }
    /// Returns whether the last write() had to stop early. That holds until a write() empties the
    /// queue, even if poll() has since reported room in the socket.
    bool is_backlogged() const { return backlogged_; }

    static constexpr base::Nanos longest_dial = std::chrono::seconds(1);
    /// False: the system had no socket to give.
    bool dial(const SocketAddress& to, std::unique_ptr<zmtp::Mechanism> mechanism, base::Nanos now,
              base::Nanos patience = longest_dial,
              const std::optional<AssignedAddress>& source = {});
    /// As dial(), on a connection that is there (way_back.h).
    void take_over(Fd socket, std::unique_ptr<zmtp::Mechanism> mechanism, base::Nanos now,
                   base::Nanos patience = longest_dial);
    /// Hangs up, and leaves the connection to the caller.
    Fd release_socket();
    /// Somebody has taken the call.
    bool is_connected() const { return !rests() && state_ != State::dialling; }
    bool rests() const { return state_ == State::resting; }
    bool is_open() const { return state_ == State::open; }
    void hang_up();

    int socket() const { return socket_.get(); }
    short events() const;
    /// When it gives up waiting for an answer, or for the end.
    base::Nanos due() const { return due_; }
    News go_on(short revents, base::Nanos now);
    /// What waits, as far as the socket takes it, but `most` bytes at most: then poll() says at
    /// once that it takes more. A long frame is encrypted over several calls, `most` bytes in each.
    void write(std::size_t most);
    /// The same, and more of it: nobody may come back for the rest.
    void write_last_words(std::size_t most);

private:
    enum class State : std::uint8_t { resting, dialling, opening, open, ending };
    News connected(base::Nanos now);
    News read_opening();
    void say(std::string_view words) const;
    void end();
    News give_up(News news);
    void write_plain(std::size_t most);
    void write_sealed(std::size_t most);
    void seal_short_frames();
    bool seal_long_frame(std::size_t most);
    void pop();
    void take_note(ssize_t sent, std::size_t of, std::size_t& most);

    Fd socket_;
    State state_ = State::resting;
    base::Nanos due_ = base::never;
    std::optional<zmtp::Opening> opening_;  ///< of this connection
    base::RecyclingDeque<io::OutgoingFrame> waiting_;
    std::size_t waiting_bytes_ = 0;
    std::size_t written_ = 0;  ///< bytes of the first one, with its header; or of what is sealed
    bool paused_ = false;      ///< until poll() says that the socket takes more
    bool backlogged_ = false;
    // Where frames are sealed: the first ones that wait.
    std::string sealed_;
    base::RecyclingDeque<std::size_t> ends_;  ///< of each, in there
    std::size_t sealed_of_long_ = 0;  ///< bytes of the first frame, while it is partly encrypted
};

}  // namespace quorate::net
