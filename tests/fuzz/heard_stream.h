// A member's end of a connection. It records the frames that it parses from a peer's bytes.
#pragma once

#include <poll.h>
#include <sys/socket.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/transport/incoming_stream.h"
#include "tests/fuzz/fuzz.h"

namespace quorate::fuzz {

class HeardStream {
public:
    /// The peer writes `piece` bytes at a time, and each read takes at most `at_once` frames.
    HeardStream(std::unique_ptr<net::zmtp::Mechanism> mechanism, std::size_t piece,
                std::size_t at_once)
        : piece_(piece), at_once_(at_once) {
        int ends[2] = {-1, -1};
        require(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) == 0,
                "the system gives sockets");
        stranger_ = net::Fd(ends[0]);
        stream_.emplace(net::Fd(ends[1]), std::move(mechanism), 1, base::Nanos());
    }
    void hear(std::string_view bytes) {
        std::vector<char> scratch(256);
        std::vector<io::TransportEvent> events;
        io::UnseenDrops dropped;
        while (!ended && !bytes.empty()) {
            const std::string_view part = bytes.substr(0, piece_);
            require(send(stranger_.get(), part.data(), part.size(), MSG_NOSIGNAL) ==
                        static_cast<ssize_t>(part.size()),
                    "a socket takes what is read at once");
            bytes.remove_prefix(part.size());
            do {
                net::IncomingStream::ReadBudget allowance{at_once_, 1 << 20, longest, dropped};
                ended = !stream_->read(scratch, allowance, events);
            } while (!ended && (stream_->has_more() || socket_is_readable()));
        }
        for (const io::TransportEvent& event : events) {
            frames.push_back(std::get<io::FrameArrived>(event).bytes.str());
            require(frames.back().size() <= longest, "no frame is too long");
        }
    }
    bool opened() const { return stream_->opened(); }
    /// Returns the peer's socket, from which the member's responses can be read.
    int stranger() const { return stranger_.get(); }

    std::vector<std::string> frames;
    bool ended = false;

private:
    /// Returns true if unread bytes remain in the socket. has_more() misses them if a read reaches
    /// its frame limit exactly at the end of the scratch buffer, so a real member polls too.
    bool socket_is_readable() const {
        pollfd socket{stream_->socket(), POLLIN, 0};
        return poll(&socket, 1, 0) > 0;
    }

    static constexpr std::size_t longest = 1000;

    const std::size_t piece_;
    const std::size_t at_once_;
    net::Fd stranger_;
    std::optional<net::IncomingStream> stream_;
};

}  // namespace quorate::fuzz
