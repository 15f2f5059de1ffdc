#include "net/transport/incoming_stream.h"

#include <sys/ioctl.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "base/recycling.h"
#include "base/shared_array.h"

namespace quorate::net {

namespace {

/// A frame's buffer grows to at most this multiple of the bytes received so far.
constexpr std::size_t growth = 4;
/// The size in bytes above which a frame counts as long. A long frame is decrypted as it arrives.
/// Once complete, it uses up the read budget of the current loop iteration.
constexpr std::size_t longest_short_frame = 256 * 1024;
/// The minimum rate, in bytes per second, at which an incomplete frame must arrive. A slower
/// connection may be closed when memory is scarce.
constexpr std::size_t least_a_second = 16 * 1024;
constexpr int most_silent_seconds = 30;

}  // namespace

IncomingStream::IncomingStream(Fd socket, std::unique_ptr<zmtp::Mechanism> mechanism,
                               io::ConnectionId id, base::Nanos now, bool way_back)
    : socket_(std::move(socket)),
      id_(id),
      since_(now),
      handshake_(std::move(mechanism), zmtp::Handshake::Part::listens),
      greeted_(!way_back) {
    handshake_.mechanism().socket = socket_.get();
    if (greeted_) send_handshake(socket_, handshake_.initial_bytes());
}

/// Feeds `bytes` to the handshake and sends the reply. Returns false if the handshake has failed.
bool IncomingStream::open(std::string_view& bytes) {
    std::string answer = std::exchange(greeted_, true) ? std::string() : handshake_.initial_bytes();
    state_ = handshake_.take(bytes, answer);
    send_handshake(socket_, answer);
    return state_ == zmtp::Handshake::State::incomplete || opened();
}

bool IncomingStream::read(std::span<char> scratch, ReadBudget& budget,
                          std::vector<io::TransportEvent>& out) {
    if (has_more()) {
        const std::string rest = std::exchange(rest_, {});
        if (!take(rest, budget, out)) return false;
    }
    while (!budget.used_up() && !has_more()) {
        // If the current frame's buffer has enough free space, read directly into it to avoid a
        // copy.
        const bool straight = in_frame_ && frame_.room - frame_.filled >= scratch.size() / 2;
        char* const into = straight ? frame_.bytes.get() + frame_.filled : scratch.data();
        const std::size_t room =
            straight ? std::min(frame_.room - frame_.filled, std::max(budget.bytes, scratch.size()))
                     : scratch.size();
        const ssize_t got = recv(socket_.get(), into, room, MSG_DONTWAIT);
        if (got == 0) return false;
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) return errno == EAGAIN || errno == EWOULDBLOCK;
        acks_.note_read(socket_.get());
        const auto bytes = static_cast<std::size_t>(got);
        budget.bytes -= std::min(budget.bytes, bytes);
        if (straight) {
            frame_.filled += bytes;
            if (frame_.missing() == 0 && !end_frame(budget, out)) return false;
        } else if (!take({into, bytes}, budget, out)) {
            return false;
        }
        if (frame_.size > longest_short_frame) {
            handshake_.mechanism().unseal_arrived({frame_.bytes.get(), frame_.filled});
        }
        if (bytes < room) return true;  // a short read: the socket is drained
    }
    return true;
}

bool IncomingStream::take(std::string_view bytes, ReadBudget& budget,
                          std::vector<io::TransportEvent>& out) {
    while (!bytes.empty()) {
        if (!opened()) {
            if (!open(bytes)) return false;
            continue;
        }
        if (!in_frame_) {
            if (budget.frames == 0) {
                rest_ = bytes;
                return true;
            }
            if (!begin_frame(bytes, budget)) return false;
        }
        if (!in_frame_) continue;
        const std::size_t part = std::min(frame_.missing(), bytes.size());
        frame_.make_room(part);
        if (part > 0) std::memcpy(frame_.bytes.get() + frame_.filled, bytes.data(), part);
        frame_.filled += part;
        bytes.remove_prefix(part);
        if (frame_.missing() == 0 && !end_frame(budget, out)) return false;
    }
    return true;
}

/// Grows the buffer to fit `coming` more bytes. Memory is allocated in proportion to the bytes
/// received, because the length in the header may be forged.
void IncomingStream::Frame::make_room(std::size_t coming) {
    if (filled + coming <= room) return;
    room = std::min(size, growth * (filled + coming));
    // Cap the intermediate sizes, so that the last reallocation copies at most a quarter of the
    // frame.
    if (room < size) room = std::min(room, size / growth);
    const auto former = std::exchange(bytes, base::shared_array_for_overwrite<char>(room));
    if (filled > 0) std::memcpy(bytes.get(), former.get(), filled);
}

std::size_t IncomingStream::held() const {
    return frame_.room == 0 ? 0 : base::block_length(frame_.room);
}

bool IncomingStream::keeps_up() {
    if (!in_frame_) return true;
    const auto before = std::exchange(frame_.filled_before, frame_.filled);
    if (!before) return true;
    // Count unread bytes in the socket too: the sender is not to blame if this side reads slowly.
    int unread = 0;
    if (ioctl(socket_.get(), FIONREAD, &unread) != 0) unread = 0;
    const std::size_t came = frame_.filled - *before + static_cast<std::size_t>(unread);
    frame_.lags = came < least_a_second;
    // Tolerate any rate above zero, because closing the connection would force the sender to resend
    // the whole frame.
    frame_.silent_seconds = came == 0 ? frame_.silent_seconds + 1 : 0;
    return frame_.silent_seconds < most_silent_seconds;
}

/// Parses the next frame's header, buffering it if it is incomplete. Returns false if the frame
/// exceeds the size limit.
bool IncomingStream::begin_frame(std::string_view& bytes, const ReadBudget& budget) {
    auto header = header_.empty() ? zmtp::read_header(bytes) : std::nullopt;
    if (header) {
        bytes.remove_prefix(header->length);
    } else {
        while (!header && !bytes.empty()) {
            header_ += bytes.front();
            bytes.remove_prefix(1);
            header = zmtp::read_header(header_);
        }
        if (!header) return true;
        header_.clear();
    }
    if (header->size > budget.frame_bytes) return false;
    frame_ = {};
    frame_.size = header->size;
    frame_.more = header->more;
    frame_.command = header->command;
    in_frame_ = true;
    return true;
}

bool IncomingStream::end_frame(ReadBudget& budget, std::vector<io::TransportEvent>& out) {
    in_frame_ = false;
    --budget.frames;
    Frame frame = std::exchange(frame_, {});
    // Handling the frame may copy it, so complete at most one long frame per loop iteration.
    if (frame.size > longest_short_frame) budget.bytes = 0;
    // On an encrypted connection the command and multipart flags belong inside the ciphertext, so a
    // header that sets them violates the protocol.
    if (handshake_.mechanism().seals() && (frame.command || frame.more)) return false;
    if (frame.command) return true;
    if (frame.more || inside_parts_) {
        if (!frame.more) ++budget.dropped.several_parts;
        inside_parts_ = frame.more;
        return true;
    }
    const auto bytes = handshake_.mechanism().unseal({frame.bytes.get(), frame.size});
    if (!bytes) return false;
    const std::string_view view(bytes->data(), bytes->size());
    out.emplace_back(io::FrameArrived{.bytes = Payload(view, std::move(frame.bytes)),
                                      .connection = id_,
                                      .client_only = handshake_.mechanism().peer_is_client});
    return true;
}

}  // namespace quorate::net
