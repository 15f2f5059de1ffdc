// Reads and writes ZooKeeper's wire format (Jute). Integers are big-endian. Strings, buffers and
// lists are prefixed with their length, which is -1 for null.
//
//   RecordReader reader(bytes);                  RecordWriter writer(frames);
//   const auto path = reader.string();           const std::size_t frame = writer.begin_frame();
//   const bool watch = reader.flag();            writer.number(xid);
//   if (reader.broken()) …                       writer.end_frame(frame);
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::zookeeper {

/// Parses untrusted input. After the first truncated or invalid field, broken() returns true and
/// every read returns 0 or an empty value.
class RecordReader {
public:
    explicit RecordReader(std::string_view bytes) : rest_(bytes) {}

    std::int32_t number() { return static_cast<std::int32_t>(take<std::uint32_t>()); }
    std::int64_t long_number() { return static_cast<std::int64_t>(take<std::uint64_t>()); }
    bool flag() { return take<std::uint8_t>() != 0; }
    /// Reads a string. A null string marks the reader as broken.
    std::string_view string() { return bytes(false); }
    /// Reads a buffer. Returns an empty view for a null buffer.
    std::string_view buffer() { return bytes(true); }
    /// Reads a buffer. Returns nullopt for a null buffer, to distinguish it from an empty buffer.
    std::optional<std::string_view> buffer_if_any() {
        const bool none = rest_.starts_with("\xff\xff\xff\xff");
        const std::string_view bytes = buffer();
        return none ? std::nullopt : std::optional(bytes);
    }
    /// Reads the length of a list whose elements take at least `least` bytes each. Returns 0 for a
    /// null list. If the remaining input is too short, marks the reader as broken and returns 0.
    std::size_t count(std::size_t least) {
        const std::int32_t many = number();
        if (many < 0) return 0;
        if (static_cast<std::size_t>(many) > rest_.size() / least) return fail(), 0;
        return static_cast<std::size_t>(many);
    }
    bool broken() const { return broken_; }
    std::string_view rest() const { return rest_; }

private:
    void fail() {
        broken_ = true;
        rest_ = {};
    }
    template <class Unsigned>
    Unsigned take() {
        if (rest_.size() < sizeof(Unsigned)) return fail(), Unsigned{0};
        std::uint64_t value = 0;
        for (std::size_t i = 0; i < sizeof(Unsigned); ++i) {
            value = value << 8 | static_cast<unsigned char>(rest_[i]);
        }
        rest_.remove_prefix(sizeof(Unsigned));
        return static_cast<Unsigned>(value);
    }
    std::string_view bytes(bool may_be_none) {
        const std::int32_t size = number();
        if (size == -1 && may_be_none) return {};
        if (size < 0 || static_cast<std::size_t>(size) > rest_.size()) return fail(), rest_;
        const std::string_view taken = rest_.substr(0, static_cast<std::size_t>(size));
        rest_.remove_prefix(taken.size());
        return taken;
    }

    std::string_view rest_;
    bool broken_ = false;
};

/// Appends encoded fields to a string.
class RecordWriter {
public:
    explicit RecordWriter(std::string& to) : to_(to) {}

    void number(std::int32_t value) { put(static_cast<std::uint32_t>(value)); }
    void long_number(std::int64_t value) { put(static_cast<std::uint64_t>(value)); }
    /// The protocol has no unsigned types, so large values appear as negative numbers.
    void unsigned_number(std::uint32_t value) { put(value); }
    void unsigned_long(std::uint64_t value) { put(value); }
    void flag(bool value) { to_ += static_cast<char>(value); }
    /// Writes a string or a buffer, prefixed with its length.
    void bytes(std::string_view value) {
        number(static_cast<std::int32_t>(value.size()));
        to_ += value;
    }
    /// Writes a null buffer.
    void no_bytes() { number(-1); }
    /// Appends bytes that are already encoded.
    void append(std::string_view records) { to_ += records; }
    /// Reserves space for a frame's length prefix, and returns its offset for end_frame().
    std::size_t begin_frame() {
        const std::size_t at = to_.size();
        number(0);
        return at;
    }
    void end_frame(std::size_t at) { overwrite(at, to_.size() - at - sizeof(std::uint32_t)); }
    void overwrite(std::size_t at, std::size_t value) {
        for (std::size_t i = 0; i < 4; ++i) to_[at + i] = static_cast<char>(value >> (24 - 8 * i));
    }

private:
    template <class Unsigned>
    void put(Unsigned value) {
        char bytes[sizeof value];
        for (std::size_t i = sizeof value; i > 0; --i) {
            bytes[i - 1] = static_cast<char>(value);
            value = static_cast<Unsigned>(value >> 8);
        }
        to_.append(bytes, sizeof bytes);
    }

    std::string& to_;
};

}  // namespace quorate::zookeeper
