// Serializes a user's state and computes its checksum: the part of a checkpoint whose cost grows
// with the state. It runs on the component's thread, or on another one if the machine offers
// StateMachine::snapshot_in_background().
#pragma once

#include <atomic>
#include <cstdint>
#include <exception>
#include <functional>
#include <optional>
#include <string>

#include "io/fork_watch.h"
#include "io/mutex.h"
#include "quorate/events.h"

namespace quorate::group {

/// Passes a task to another thread. Any thread may call it, for as long as the process runs.
using RunInBackground = std::function<void(std::function<void()>)>;

class SnapshotTask {
public:
    struct Input {
        std::function<std::string()> serialize;
        std::optional<Payload> initial_state;  ///< to compare with, if set
        bool needs_checksum = false;
        /// If set, it frees the bytes. Unmapping 100 MB takes several milliseconds.
        RunInBackground background = {};
    };
    struct Output {
        std::optional<std::string> exception;
        Payload bytes;
        std::uint64_t checksum = 0;
        bool is_initial = false;
    };

    explicit SnapshotTask(Input input) : input_(std::move(input)) {}

    /// Runs the task, unless it is done. Afterwards, Input::serialize has been destroyed.
    void run();
    /// Makes the task done without a result, or blocks while another thread runs it. Does nothing
    /// in a forked child, which lacks that thread.
    void cancel();
    bool is_done() const { return is_done_.load(); }
    /// Returns the result, once. Requires is_done().
    Output take() { return std::move(output_); }

private:
    const io::ForkWatch fork_;
    io::Mutex mutex_;
    Input input_;
    Output output_;
    std::atomic<bool> is_done_{false};
};

/// Calls `call`. Returns the description of the exception that it threw, or nullopt if none.
template <class Call>
std::optional<std::string> exception_of(const Call& call) {
    try {
        call();
        return std::nullopt;
    } catch (const std::exception& exception) {
        return exception.what();
    } catch (...) {
        // glibc cancels a thread by unwinding its stack, which also ends up here, but with no
        // current exception. Rethrow in that case, because glibc aborts if the unwinding stops.
        if (!std::current_exception()) throw;
        return "an exception that is not a std::exception";
    }
}

}  // namespace quorate::group
