// ZeroMQ's protocol on TCP (ZMTP 3, https://rfc.zeromq.org/spec/23/), as far as members use it:
// both sides greet, and come to terms by commands of a mechanism (null_mechanism.h,
// curve_mechanism.h); then the one that dialled sends frames.
//
//   Opening opening(std::move(mechanism), Opening::Part::dials);
//   say(opening.first_words());
//   if (opening.take(bytes, answer) == Opening::State::whole) …      // frames may follow
//
// Plain values; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace quorate::net::zmtp {

struct FrameHeader {
    std::uint64_t size = 0;  ///< of what follows
    bool more = false;       ///< another part follows
    bool command = false;    ///< it is no frame
    std::size_t length = 0;  ///< of the header itself
};
inline constexpr std::size_t longest_header = 9;
/// Nothing: it takes more bytes.
std::optional<FrameHeader> read_header(std::string_view bytes);
/// Of a frame of `size` bytes. Returns the header's length: longest_header at most.
std::size_t write_header(char* into, std::size_t size);
void put_command(std::string& bytes, std::string_view command);

/// The properties that one side tells the other: here its kind of socket, as libzmq names it.
std::string properties_of(bool dials);
/// Whether they are those of the side that dials, or of the other.
bool are_properties_of(std::string_view properties, bool dials);
void put_property(std::string& properties, std::string_view name, std::string_view value);
/// Nothing: the other side doesn't tell it.
std::optional<std::string_view> property(std::string_view properties, std::string_view name);

/// How both sides come to terms, and what becomes of frames then. Of one connection.
class Mechanism {
public:
    enum class Step : std::uint8_t {
        incomplete,
        whole,
        refused,  ///< one side doesn't let the other in
        broken,
    };
    virtual ~Mechanism() = default;
    /// As greetings have it.
    virtual std::string_view name() const = 0;
    /// The command that this side begins with; empty: it answers.
    virtual std::string begin() = 0;
    /// Takes one of the other side's, and puts its answer into `answer`, if there is one.
    virtual Step take(std::string_view command, std::string& answer) = 0;

    /// Whether frames are other bytes on their way.
    virtual bool seals() const { return false; }
    /// Appends the frame as it is sent, with its header.
    virtual void seal(std::string_view /*frame*/, std::string& /*into*/) {}
    /// The same in steps, for a long frame: after begin_seal() the caller appends the frame's bytes
    /// to `into`, and may call seal_appended() at any point to encrypt those that are there.
    virtual void begin_seal(std::size_t /*frame_bytes*/, std::string& /*into*/) {}
    virtual void seal_appended(std::string& /*into*/) {}
    virtual void end_seal(std::string& /*into*/) {}
    /// Its key has sealed as much as it may: the next frame is for another connection.
    virtual bool is_worn_out() const { return false; }
    /// Makes a frame that came what it was: a part of `bytes`. Nothing: it is forged.
    virtual std::optional<std::span<char>> unseal(std::span<char> bytes) { return bytes; }
    /// Decrypts in place the part of a long frame that has arrived, so that unseal() has little
    /// left to do. The bytes are unauthenticated, and must not be used, until unseal() accepts
    /// them. The caller may move them to another buffer between calls.
    virtual void unseal_arrived(std::span<char> /*arrived*/) {}
};

/// Reads the other side's greeting and commands, in however many pieces they come.
class Opening {
public:
    enum class State : std::uint8_t {
        incomplete,
        whole,
        other_mechanism,  ///< one side has keys and the other has none
        refused,          ///< as Mechanism::Step has it
        broken,           ///< the other side speaks another protocol, or an old version
    };
    enum class Part : std::uint8_t { dials, listens };
    Opening(std::unique_ptr<Mechanism> mechanism, Part part)
        : mechanism_(std::move(mechanism)), part_(part) {}

    /// Whoever dials says little at first: with more, libzmq could hang up before it has said which
    /// mechanism it speaks.
    std::string first_words() const;
    /// Takes what belongs to it off the front of `bytes`, and appends what to answer.
    State take(std::string_view& bytes, std::string& answer);
    Mechanism& mechanism() { return *mechanism_; }

private:
    State take_greeting(std::string& answer);
    State take_command(std::string_view command, std::string& answer);

    std::unique_ptr<Mechanism> mechanism_;
    Part part_;
    std::string heard_;        ///< of the greeting, and then of the next command
    std::size_t wanted_ = 64;  ///< so many bytes, before more can be said
    bool greeted_ = false;
};

}  // namespace quorate::net::zmtp
