// Records as ZooKeeper writes them: numbers with the highest byte first, and before strings,
// buffers and lists their length, which is -1 where there is none.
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

/// Trusts nothing: behind the first thing that isn't there, all is empty or 0.
class RecordReader {
public:
    explicit RecordReader(std::string_view bytes) : rest_(bytes) {}

    std::int32_t number() { return static_cast<std::int32_t>(take<std::uint32_t>()); }
    std::int64_t long_number() { return static_cast<std::int64_t>(take<std::uint64_t>()); }
    bool flag() { return take<std::uint8_t>() != 0; }
    /// None: it is broken.
    std::string_view string() { return bytes(false); }
    /// None: empty.
    std::string_view buffer() { return bytes(true); }
    /// Nothing: there is none, which isn't the same as an empty one.
    std::optional<std::string_view> buffer_if_any() {
        const bool none = rest_.starts_with("\xff\xff\xff\xff");
        const std::string_view bytes = buffer();
        return none ? std::nullopt : std::optional(bytes);
    }
    /// How many things follow, each of which takes `least` bytes or more.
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

/// Writes behind what is there.
class RecordWriter {
public:
    explicit RecordWriter(std::string& to) : to_(to) {}

    void number(std::int32_t value) { put(static_cast<std::uint32_t>(value)); }
    void long_number(std::int64_t value) { put(static_cast<std::uint64_t>(value)); }
    void flag(bool value) { to_ += static_cast<char>(value); }
    /// A string, or a buffer.
    void bytes(std::string_view value) {
        number(static_cast<std::int32_t>(value.size()));
        to_ += value;
    }
    /// In place of a buffer.
    void no_bytes() { number(-1); }
    /// What is written already.
    void append(std::string_view records) { to_ += records; }
    /// Where the length of what follows will stand.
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
