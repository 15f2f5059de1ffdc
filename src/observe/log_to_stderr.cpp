#include "quorate/log_to_stderr.h"

#include <poll.h>
#include <spdlog/details/log_msg.h>
#include <spdlog/pattern_formatter.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <climits>
#include <iterator>
#include <memory>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "io/blocked_signals.h"
#include "io/fork_watch.h"
#include "io/machine_refusals.h"
#include "io/mutex.h"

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

spdlog::level::level_enum level_of(LogLevel level) {
    switch (level) {
        case LogLevel::off:
            return spdlog::level::off;
        case LogLevel::error:
            return spdlog::level::err;
        case LogLevel::warning:
            return spdlog::level::warn;
        case LogLevel::info:
            return spdlog::level::info;
        case LogLevel::debug:
            return spdlog::level::debug;
        case LogLevel::trace:
            return spdlog::level::trace;
    }
    return spdlog::level::off;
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

/// Queues lines for one thread, which writes them to standard error. spdlog's asynchronous logger
/// is not used, because a worker would wait for its queue's mutex without priority inheritance.
class StderrLog {
public:
    StderrLog() {
        const io::BlockedSignals while_starting;
        thread_ = std::thread([this] { run(); });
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
        Entry entry{spdlog::log_clock::now(), line.module, line.level, spdlog::memory_buf_t()};
        fmt::format_to(std::back_inserter(entry.text), "group={} name={} member={} msg={}",
                       line.group, quoted(line.name), line.member, quoted(line.text));
        {
            const std::lock_guard lock(mutex_);
            if (pushed_ - popped_ == waiting_lines) {
                ++popped_;
                ++overrun_;
            }
            queue_[pushed_++ % waiting_lines].assign(entry);
        }
        changed_.notify();
    }

private:
    struct Entry {
        spdlog::log_clock::time_point time;
        LogModule module{};
        LogLevel level{};
        spdlog::memory_buf_t text;

        /// Copies, so that the log's thread never frees memory that a worker allocated.
        void assign(const Entry& other) {
            time = other.time;
            module = other.module;
            level = other.level;
            text.clear();
            text.append(other.text.begin(), other.text.end());
        }
    };

    void run() {
        Entry entry;
        spdlog::memory_buf_t line;
        std::unique_lock lock(mutex_);
        while (true) {
            changed_.wait(lock, [this] { return ends_ || popped_ != pushed_; });
            if (popped_ == pushed_) return;
            entry.assign(queue_[popped_++ % waiting_lines]);
            const std::uint64_t overrun = std::exchange(overrun_, 0);
            lock.unlock();
            line.clear();
            formatter_.format({entry.time,
                               {},
                               to_string(entry.module),
                               level_of(entry.level),
                               {entry.text.data(), entry.text.size()}},
                              line);
            stderr_.print({line.data(), line.size()}, overrun);
            lock.lock();
        }
    }

    const io::ForkWatch fork_;
    spdlog::pattern_formatter formatter_{"time=%Y-%m-%dT%H:%M:%S.%fZ level=%l module=%n %v",
                                         spdlog::pattern_time_type::utc};
    PatientStderr stderr_;

    io::Mutex mutex_;
    io::Signal changed_;
    // guarded by mutex_:
    std::vector<Entry> queue_ = std::vector<Entry>(waiting_lines);  ///< a ring
    std::size_t pushed_ = 0;
    std::size_t popped_ = 0;
    std::uint64_t overrun_ = 0;
    bool ends_ = false;

    std::thread thread_;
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
