#include "net/transport/zmtp.h"

#include <algorithm>

namespace quorate::net::zmtp {

namespace {

constexpr std::size_t greeting_bytes = 64;
constexpr std::size_t first_bytes = 11;  ///< the signature and the major version
constexpr std::size_t longest_command = 1024;
constexpr std::size_t mechanism_at = 12;
constexpr std::size_t mechanism_bytes = 20;
constexpr std::size_t filler_at = 33;

constexpr std::string_view kind_of_socket = "Socket-Type";
/// The handshake property by which a listener announces that it supports channels (ordered flows of
/// frames over both UDP and TCP). Its value is the version of the channel wire format.
constexpr std::string_view channels_property = "X-Channels";

constexpr unsigned char more_bit = 1;
constexpr unsigned char long_bit = 2;
constexpr unsigned char command_bit = 4;

using namespace std::string_literals;

std::string greeting_of(const Mechanism& mechanism) {
    std::string greeting = "\xff\0\0\0\0\0\0\0\1\x7f\3\0"s;
    greeting += mechanism.name();
    greeting.resize(filler_at, '\0');
    greeting += mechanism.filler();
    greeting.resize(greeting_bytes, '\0');
    return greeting;
}

std::string_view type_of(bool dials) {
    return dials ? "PUSH" : "PULL";
}

}  // namespace

std::uint64_t big_endian_in(std::string_view bytes) {
    std::uint64_t number = 0;
    for (const char byte : bytes) number = number << 8 | static_cast<unsigned char>(byte);
    return number;
}

std::optional<FrameHeader> read_header(std::string_view bytes) {
    if (bytes.empty()) return std::nullopt;
    const auto flags = static_cast<unsigned char>(bytes[0]);
    const std::size_t size_bytes = (flags & long_bit) != 0 ? 8 : 1;
    if (bytes.size() < 1 + size_bytes) return std::nullopt;
    return FrameHeader{big_endian_in(bytes.substr(1, size_bytes)), (flags & more_bit) != 0,
                       (flags & command_bit) != 0, 1 + size_bytes};
}

std::size_t write_header(char* into, std::size_t size) {
    if (size <= 255) {
        into[0] = 0;
        into[1] = static_cast<char>(size);
        return 2;
    }
    into[0] = static_cast<char>(long_bit);
    for (int i = 8; i > 0; --i, size >>= 8) into[i] = static_cast<char>(size & 0xff);
    return longest_header;
}

std::size_t size_of(FrameParts frame) {
    std::size_t size = 0;
    for (const std::string_view part : frame) size += part.size();
    return size;
}

void put_command(std::string& bytes, std::string_view command) {
    char header[longest_header];
    const std::size_t length = write_header(header, command.size());
    header[0] = static_cast<char>(header[0] | command_bit);
    bytes.append(header, length);
    bytes += command;
}

void put_property(std::string& properties, std::string_view name, std::string_view value) {
    properties += static_cast<char>(name.size());
    properties += name;
    for (int shift = 24; shift >= 0; shift -= 8) {
        properties += static_cast<char>(value.size() >> shift & 0xff);
    }
    properties += value;
}

std::optional<std::string_view> property(std::string_view properties, std::string_view name) {
    // Names are case-insensitive (RFC 23). std::tolower would depend on the locale.
    const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : int{c}; };
    while (!properties.empty()) {
        const std::size_t name_bytes = big_endian_in(properties.substr(0, 1));
        if (properties.size() < 1 + name_bytes + 4) return std::nullopt;
        const std::string_view found = properties.substr(1, name_bytes);
        const std::uint64_t value_bytes = big_endian_in(properties.substr(1 + name_bytes, 4));
        properties.remove_prefix(1 + name_bytes + 4);
        if (std::ranges::equal(found, name, {}, lower, lower))
            return properties.substr(0, value_bytes);
        properties.remove_prefix(std::min<std::uint64_t>(value_bytes, properties.size()));
    }
    return std::nullopt;
}

std::string properties_of(bool dials, bool has_channels) {
    std::string properties;
    put_property(properties, kind_of_socket, type_of(dials));
    if (has_channels) put_property(properties, channels_property, "1");
    return properties;
}

bool announces_channels(std::string_view properties) {
    return property(properties, channels_property) == "1";
}

/// Checks only the socket type, and ignores any other properties.
bool are_properties_of(std::string_view properties, bool dials) {
    return property(properties, kind_of_socket) == type_of(dials);
}

std::string Handshake::initial_bytes() const {
    const std::string greeting = greeting_of(*mechanism_);
    return part_ == Part::dials ? greeting.substr(0, first_bytes) : greeting;
}

/// Checks the greeting's signature and version as they arrive, so that a peer with another protocol
/// is rejected without waiting for all 64 bytes.
Handshake::State Handshake::take_greeting(std::string& answer) {
    const auto at = [this](std::size_t place) { return static_cast<unsigned char>(heard_[place]); };
    if (at(0) != 0xff) return State::broken;
    if (heard_.size() > 9 && at(9) != 0x7f) return State::broken;
    if (heard_.size() > 10 && at(10) < 3) return State::broken;
    if (heard_.size() < greeting_bytes) return State::incomplete;
    // Send the rest of the greeting even if the mechanisms differ, so that the peer can report the
    // mismatch.
    if (part_ == Part::dials) {
        answer += greeting_of(*mechanism_).substr(first_bytes);
        peer_filler_ = heard_.substr(filler_at);
    }
    const std::string_view field = std::string_view(heard_).substr(mechanism_at, mechanism_bytes);
    const std::string_view theirs = field.substr(0, field.find('\0'));
    if (theirs != mechanism_->name()) {
        return theirs == "NULL" || theirs == "CURVE" ? State::other_mechanism : State::broken;
    }
    if (const std::string first = mechanism_->begin(); !first.empty()) put_command(answer, first);
    greeted_ = true;
    heard_.clear();
    wanted_ = 1;
    return State::incomplete;
}

Handshake::State Handshake::take(std::string_view& bytes, std::string& answer) {
    while (!bytes.empty()) {
        const std::size_t taken = std::min(bytes.size(), wanted_ - heard_.size());
        heard_ += bytes.substr(0, taken);
        bytes.remove_prefix(taken);
        if (!greeted_) {
            const State state = take_greeting(answer);
            if (state != State::incomplete) return state;
            continue;
        }
        const auto header = read_header(heard_);
        wanted_ = header ? header->length + header->size : heard_.size() + 1;
        if (!header) continue;
        if (!header->command || header->size > longest_command) return State::broken;
        if (heard_.size() < wanted_) continue;
        std::string reply;
        const State state =
            mechanism_->take(std::string_view(heard_).substr(header->length), reply);
        if (!reply.empty()) put_command(answer, reply);
        if (state != State::incomplete) return state;
        heard_.clear();
        wanted_ = 1;
    }
    return State::incomplete;
}

}  // namespace quorate::net::zmtp
