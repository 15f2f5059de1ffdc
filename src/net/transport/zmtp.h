// Implements the subset of ZeroMQ's TCP protocol (ZMTP 3, https://rfc.zeromq.org/spec/23/) that
// members use. Both sides send a greeting, and then perform the handshake of a security mechanism
// (null_mechanism.h, curve_mechanism.h). After that, only the dialler sends frames.
//
//   Handshake opening(std::move(mechanism), Handshake::Part::dials);
//   send(opening.initial_bytes());
//   if (opening.take(bytes, answer) == Handshake::State::whole) …      // frames may follow
//
// This code does no I/O and has no shared state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace quorate::net::zmtp {

/// Returns the number that `bytes`, of which there are at most eight, hold in network byte order.
std::uint64_t big_endian_in(std::string_view bytes);

struct FrameHeader {
    std::uint64_t size = 0;  ///< the size of the body, in bytes
    bool more = false;       ///< another part of a multipart message follows
    bool command = false;    ///< the body is a ZMTP command, not data
    std::size_t length = 0;  ///< the size of the header itself, in bytes
};
inline constexpr std::size_t longest_header = 9;
/// Parses the header at the start of `bytes`. Returns nullopt if the header is incomplete.
std::optional<FrameHeader> read_header(std::string_view bytes);
/// Writes the header for a frame of `size` bytes. Returns its length, which is at most
/// longest_header.
std::size_t write_header(char* into, std::size_t size);
void put_command(std::string& bytes, std::string_view command);

/// Returns the encoded ZMTP handshake properties: the socket type PUSH if `dials`, or else PULL.
/// `has_channels` adds a property by which a listener announces that it supports channels (ordered
/// flows of frames over both UDP and TCP).
std::string properties_of(bool dials, bool has_channels = false);
/// Returns whether a listener's handshake `properties` announce support for channels.
bool announces_channels(std::string_view properties);
/// Returns whether `properties` has the socket type of a dialler (if `dials`) or of a listener.
bool are_properties_of(std::string_view properties, bool dials);
void put_property(std::string& properties, std::string_view name, std::string_view value);
/// Returns the value of the property `name`, or nullopt if it is absent.
std::optional<std::string_view> property(std::string_view properties, std::string_view name);

/// The consecutive parts of a frame's body.
using FrameParts = std::span<const std::string_view>;
std::size_t size_of(FrameParts frame);

/// The security mechanism of one connection. It performs the handshake and may then encrypt frames.
class Mechanism {
public:
    /// The state of a handshake.
    enum class State : std::uint8_t {
        incomplete,
        whole,
        other_mechanism,  ///< one side uses CURVE and the other plaintext
        refused,          ///< one side does not admit the other
        broken,           ///< the peer uses another protocol or ZMTP version, or sent invalid data
    };
    virtual ~Mechanism() = default;
    /// Returns the mechanism's name as it appears in the greeting.
    virtual std::string_view name() const = 0;
    /// Returns up to 31 bytes for the filler of this side's greeting. ZMTP peers ignore that field.
    virtual std::string filler() const { return {}; }
    /// Returns this side's first command, or an empty string if the peer sends the first command.
    virtual std::string begin() = 0;
    /// Handles a command from the peer, and stores the reply, if any, in `answer`.
    virtual State take(std::string_view command, std::string& answer) = 0;

    /// Returns whether the mechanism encrypts frames.
    virtual bool seals() const { return false; }
    /// Encrypts `frame` and appends it, with its header, to `into`.
    virtual void seal(FrameParts /*frame*/, std::string& /*into*/) {}
    /// Incremental version of seal(), for a long frame. The caller calls begin_seal(), appends the
    /// frame's bytes to `into`, and finishes with end_seal(). In between, it may call
    /// seal_appended() to encrypt the bytes appended so far.
    virtual void begin_seal(std::size_t /*frame_bytes*/, std::string& /*into*/) {}
    virtual void seal_appended(std::string& /*into*/) {}
    virtual void end_seal(std::string& /*into*/) {}
    /// Returns true if the session key has reached its byte limit, so the next frame needs a new
    /// connection.
    virtual bool needs_new_key() const { return false; }
    /// Decrypts a received frame in place. Returns the plaintext, which is a part of `bytes`, or
    /// nullopt if the frame fails authentication.
    virtual std::optional<std::span<char>> unseal(std::span<char> bytes) { return bytes; }
    /// Decrypts in place the part of a long frame that has arrived, so that unseal() has little
    /// left to do. The bytes are unauthenticated, and must not be used, until unseal() accepts
    /// them. The caller may move them to another buffer between calls.
    virtual void unseal_arrived(std::span<char> /*arrived*/) {}

    /// True if the listener accepts control frames (net/datagram/control_frames.h). On the
    /// listening side, the caller sets it before the handshake. On the dialling side, the handshake
    /// sets it.
    bool listener_has_channels = false;
    /// The connection's socket. The stream sets it before the handshake.
    int socket = -1;
    /// True if the handshake has admitted the peer only as a client.
    bool peer_is_client = false;
};

/// Runs the ZMTP handshake: parses the peer's greeting and commands, however the bytes are split
/// up.
class Handshake {
public:
    using State = Mechanism::State;
    enum class Part : std::uint8_t { dials, listens };
    Handshake(std::unique_ptr<Mechanism> mechanism, Part part)
        : mechanism_(std::move(mechanism)), part_(part) {}

    /// Returns the bytes to send first. The dialler sends only the start of its greeting. Given the
    /// whole greeting, a libzmq listener with a different mechanism could close the connection
    /// before revealing which mechanism it uses.
    std::string initial_bytes() const;
    /// Consumes handshake bytes from the front of `bytes`, appends the reply to `answer`, and
    /// returns the state of the handshake.
    State take(std::string_view& bytes, std::string& answer);
    Mechanism& mechanism() { return *mechanism_; }
    /// Returns the filler of the listener's greeting. It is empty on the listening side, and before
    /// the greeting has arrived.
    const std::string& peer_filler() const { return peer_filler_; }

private:
    State take_greeting(std::string& answer);

    std::unique_ptr<Mechanism> mechanism_;
    Part part_;
    std::string heard_;        ///< the bytes received so far of the greeting or the next command
    std::size_t wanted_ = 64;  ///< the size that heard_ must reach for the next parsing step
    std::string peer_filler_;
    bool greeted_ = false;
};

}  // namespace quorate::net::zmtp
