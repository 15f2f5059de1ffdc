#include "apps/common/line_io.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>

#include "apps/common/terminal.h"

namespace quorate::apps {

LineSplitter::Line LineSplitter::take(std::size_t size) const {
    Line line{buffer_.substr(start_, std::min(size, longest_)), size > longest_};
    if (!line.cut && line.text.ends_with('\r')) line.text.pop_back();
    return line;
}

std::optional<LineSplitter::Line> LineSplitter::next() {
    const std::size_t end = buffer_.find('\n', std::max(start_, scanned_));
    if (end == std::string::npos) {
        if (!cut_ && buffer_.size() - start_ > longest_) {
            cut_ = Line{buffer_.substr(start_, longest_), true};
        }
        if (cut_) {
            buffer_.clear();
        } else {
            buffer_.erase(0, start_);
        }
        start_ = 0;
        scanned_ = buffer_.size();
        return std::nullopt;
    }
    Line line = cut_ ? std::move(*cut_) : take(end - start_);
    cut_.reset();
    start_ = scanned_ = end + 1;
    return line;
}

void LineSplitter::end() {
    if (start_ < buffer_.size() ? buffer_.back() != '\n' : cut_.has_value()) buffer_ += '\n';
}

LineWriter::LineWriter(int fd) : fd_(fd), is_terminal_(isatty(fd) != 0) {
    // Of a terminal that has stopped, poll(2) may say that it takes something, and write(2) then
    // waits for room for the rest. Opened once more it needn't, and is no different for whoever
    // else writes to it. Where that is not permitted (after su(1)), it is used as it is.
    if (!is_terminal_) return;
    const std::string path = "/proc/self/fd/" + std::to_string(fd);
    own_ = Descriptor(open(path.c_str(), O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
    if (own_) fd_ = own_.get();
}

void LineWriter::add(const std::string& line) {
    if (failure_ == 0) {
        buffer_ += is_terminal_ ? for_terminal(line) : line;
    } else {
        ++dropped_;
    }
}

bool LineWriter::wait_writable(int milliseconds) const {
    pollfd out{fd_, POLLOUT, 0};
    return poll(&out, 1, milliseconds) > 0;
}

void LineWriter::flush() {
    std::size_t written = 0;
    int error = 0;
    // A pipe that polls writable takes PIPE_BUF bytes without blocking; more it may not. (The
    // descriptor is shared with other processes, so it can't be made non-blocking.)
    while (failure_ == 0 && written < buffer_.size() && wait_writable(0)) {
        const std::size_t piece = std::min<std::size_t>(buffer_.size() - written, PIPE_BUF);
        const ssize_t taken = write(fd_, buffer_.data() + written, piece);
        if (taken > 0) {
            written += static_cast<std::size_t>(taken);
            within_line_ = buffer_[written - 1] != '\n';
        } else if (taken < 0 && errno != EINTR) {
            if (errno != EAGAIN) error = errno;
            break;
        }
    }
    buffer_.erase(0, written);
    if (error != 0) give_up(error);
}

void LineWriter::give_up(int error) {
    failure_ = error;
    // Whoever reads a pipe from now on has not seen the beginning either.
    if (error == EPIPE) within_line_ = false;
    const std::size_t rest = within_line_ ? buffer_.find('\n') + 1 : 0;
    const auto dropped = buffer_.begin() + static_cast<std::ptrdiff_t>(rest);
    dropped_ += static_cast<std::uint64_t>(std::count(dropped, buffer_.end(), '\n'));
    buffer_.resize(rest);
}

void LineWriter::flush_for(int milliseconds) {
    using Clock = std::chrono::steady_clock;
    const auto patience = std::chrono::milliseconds(milliseconds);
    const auto end = Clock::now() + std::chrono::seconds(30);
    flush();
    for (auto deadline = Clock::now() + patience; waits_for() >= 0 && Clock::now() < deadline;) {
        const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - Clock::now());
        const std::size_t waiting = buffer_.size();
        wait_writable(static_cast<int>(left.count()));
        flush();
        if (buffer_.size() < waiting) deadline = std::min(Clock::now() + patience, end);
    }
}

}  // namespace quorate::apps
