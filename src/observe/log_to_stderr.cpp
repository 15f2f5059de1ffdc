#include "quorate/log_to_stderr.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <climits>
#include <cstdio>
#include <ctime>
#include <memory>
#include <mutex>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "io/fork_watch.h"
#include "io/machine_refusals.h"
#include "io/mutex.h"
#include "io/thread.h"

namespace quorate {

namespace {

constexpr std::size_t waiting_lines = 8192;
/// How long a reader of standard error may hold up one line, and all that are left at the end.
constexpr std::chrono::milliseconds patience{1000};

/// Standard error, whose reader may have stopped: what it does not take in time is dropped, and
/// told of when it reads again.
class PatientStderr {
public:
    /// `overrun`: how many lines before this one were dropped from the queue.
    void print(std::string_view line, std::uint64_t overrun) {
        if (lost_ + overrun > 0) {
            const std::string told = "level=warning msg=\"" + std::to_string(lost_ + overrun) +
                                     " log lines were lost\"\n";
            lost_ = write_all(told) ? 0 : lost_ + overrun;
        }
        if (lost_ > 0 || !write_all(line)) ++lost_;
    }

private:
    /// Once a line was lost, the next ones don't wait: a stopped reader costs `patience` once.
    bool write_all(std::string_view bytes) {
        while (!bytes.empty()) {
            pollfd ready{STDERR_FILENO, POLLOUT, 0};
            const int wait = lost_ > 0 ? 0 : static_cast<int>(patience.count());
            const int found = poll(&ready, 1, wait);
            if (found <= 0) return false;  // no signal interrupts this thread
            // A pipe that can be written takes this much without blocking.
            const ssize_t written =
                write(STDERR_FILENO, bytes.data(), std::min<std::size_t>(bytes.size(), PIPE_BUF));
            if (written < 0) return false;
            bytes.remove_prefix(static_cast<std::size_t>(written));
        }
        return true;
    }
    std::uint64_t lost_ = 0;
};

/// Returns `time` in the format of RFC 3339, in UTC and with microseconds.
std::string timestamp_of(std::chrono::system_clock::time_point time) {
    const auto second = std::chrono::floor<std::chrono::seconds>(time);
    const std::time_t since_epoch = std::chrono::system_clock::to_time_t(second);
    std::tm utc{};
    gmtime_r(&since_epoch, &utc);
    char text[48];
    const std::size_t length = std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &utc);
    std::snprintf(text + length, sizeof text - length, ".%06dZ",
                  static_cast<int>((time - second) / std::chrono::microseconds{1}));
    return text;
}

/// A value as logfmt has it: in quotes, on one line, whatever it holds.
std::string quoted(const std::string& text) {
    std::string result = "\"";
    for (const char c : text) {
        if (c == '"' || c == '\\') result += '\\';
        result += c == '\n' || c == '\r' ? ' ' : c;
    }
    return result + '"';
}

/// Queues lines for one thread, which writes them to standard error.
class StderrLog {
public:
    StderrLog() {
        thread_ = io::Thread(io::Stack::small, [this] { run(); });
        thread_.set_name(io::log_thread_name);
    }
    /// Waits until the queue is empty.
    ~StderrLog() {
        {
            const std::lock_guard lock(mutex_);
            ends_ = true;
        }
        changed_.notify();
        thread_.join();
    }
    StderrLog(const StderrLog&) = delete;
    StderrLog& operator=(const StderrLog&) = delete;

    bool in_child() const { return fork_.in_child(); }

    void write(const LogLine& line) {
        if (in_child()) return;  // nobody would write it
        const Entry entry{std::chrono::system_clock::now(), line.module, line.level,
                          "group=" + line.group + " name=" + quoted(line.name) +
                              " member=" + line.member + " msg=" + quoted(line.text)};
        {
            const std::lock_guard lock(mutex_);
            if (pushed_ - popped_ == waiting_lines) {
                ++popped_;
                ++overrun_;
            }
            queue_[pushed_++ % waiting_lines] = entry;
        }
        changed_.notify();
    }

private:
    /// Copied, never moved, so that the log's thread frees no memory that a worker allocated.
    struct Entry {
        std::chrono::system_clock::time_point time;
        LogModule module{};
        LogLevel level{};
        std::string text;
    };

    void run() {
        Entry entry;
        std::string line;
        std::unique_lock lock(mutex_);
        while (true) {
            changed_.wait(lock, [this] { return ends_ || popped_ != pushed_; });
            if (popped_ == pushed_) return;
            entry = queue_[popped_++ % waiting_lines];
            const std::uint64_t overrun = std::exchange(overrun_, 0);
            lock.unlock();
            line = "time=" + timestamp_of(entry.time);
            line.append(" level=").append(to_string(entry.level));
            line.append(" module=").append(to_string(entry.module));
            line.append(" ").append(entry.text).append("\n");
            stderr_.print(line, overrun);
            lock.lock();
        }
    }

    const io::ForkWatch fork_;
    PatientStderr stderr_;

    io::Mutex mutex_;
    io::Signal changed_;
    // guarded by mutex_:
    std::vector<Entry> queue_ = std::vector<Entry>(waiting_lines);  ///< a ring
    std::size_t pushed_ = 0;
    std::size_t popped_ = 0;
    std::uint64_t overrun_ = 0;
    bool ends_ = false;

    io::Thread thread_;
};

}  // namespace

Result<LogSink> open_log_to_stderr() {
    const auto end = [](StderrLog* log) {
        std::unique_ptr<StderrLog> ended(log);
        if (ended->in_child()) io::leave_to_parent(std::move(ended));
    };
    try {
        return LogSink([log = std::shared_ptr<StderrLog>(new StderrLog, end)](const LogLine& line) {
            log->write(line);
        });
    } catch (const std::system_error& error) {
        return io::no_threads("the log", error.code().message());
    }
}

LogSink log_to_stderr() {
    auto opened = open_log_to_stderr();
    if (opened) return std::move(*opened);
    const std::string line = "quorate: logging is disabled: " + opened.error().message + '\n';
    (void)!write(STDERR_FILENO, line.data(), line.size());
    return [](const LogLine&) {};
}

}  // namespace quorate
