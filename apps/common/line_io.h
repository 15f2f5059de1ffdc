// Lines in and out over descriptors, for a thread that must not be held up by either.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "apps/common/descriptor.h"

namespace quorate::apps {

/// Takes bytes, gives lines, which end with a line feed or with a carriage return and a line feed.
/// What is longer than `longest` is cut there, and the rest of it skipped.
class LineSplitter {
public:
    explicit LineSplitter(std::size_t longest) : longest_(longest) {}

    struct Line {
        std::string text;  ///< without its end
        bool cut = false;
    };
    void add(const char* bytes, std::size_t size) { buffer_.append(bytes, size); }
    /// The next whole line; nothing until there is one.
    std::optional<Line> next();
    /// Marks the end of the input, so that next() also returns a last line without a line feed.
    void end();

private:
    /// From start_ on.
    Line take(std::size_t size) const;

    const std::size_t longest_;
    std::string buffer_;
    std::size_t start_ = 0;    ///< of the next line in buffer_
    std::size_t scanned_ = 0;  ///< no line feed before this
    std::optional<Line> cut_;  ///< a line that was cut, its line feed still to come
};

/// Writes to a descriptor only as much as it takes at once; keeps the rest. Where writing fails (a
/// full disk, a reader that is gone), lines are dropped and counted until resume(). A line that had
/// begun is not cut short by that: its end is written first.
class LineWriter {
public:
    explicit LineWriter(int fd);

    /// Queues `line`, escaped if the descriptor is a terminal.
    void add(const std::string& line);
    /// Writes what goes without waiting.
    void flush();
    /// Writes until all is written, nothing was taken for `milliseconds`, or half a minute is over.
    void flush_for(int milliseconds);
    /// The descriptor to wait for until more can be written; -1 if nothing is to be.
    int waits_for() const { return failure_ != 0 || buffer_.empty() ? -1 : fd_; }
    /// More had better wait until this went out.
    bool full() const { return buffer_.size() >= max_waiting; }
    /// Nothing more can be told: not even what was asked for.
    bool overfull() const { return buffer_.size() >= 8 * max_waiting; }

    bool empty() const { return buffer_.empty(); }
    /// Why nothing can be written, as errno has it; 0 while it can.
    int failure() const { return failure_; }
    /// Drops what waits, as if writing had failed with that errno.
    void give_up(int error);
    /// Takes lines again, whether they can be written or not.
    void resume() { failure_ = 0; }
    /// How many lines were dropped, in all.
    std::uint64_t dropped() const { return dropped_; }

    static constexpr std::size_t max_waiting = 256 * 1024;

private:
    bool wait_writable(int milliseconds) const;

    Descriptor own_;  ///< opened here
    int fd_;
    const bool is_terminal_;
    std::string buffer_;
    bool within_line_ = false;  ///< what was written last was no line's end
    int failure_ = 0;
    std::uint64_t dropped_ = 0;
};

}  // namespace quorate::apps
