// The blocking calls that are on the stack. Only the innermost one can return, so the others may be
// delayed in a way that real hosts would not be. BlockedCalls makes that delay visible.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "testing/timeline.h"

namespace quorate::kit {

class Process;

class BlockedCalls {
public:
    /// Registers a blocking call for the duration of a scope. The arguments must outlive it.
    class Scope {
    public:
        Scope(BlockedCalls& calls, const Process& process, const std::function<bool()>& is_ready,
              base::Nanos deadline)
            : calls_(calls) {
            calls_.stack_.push_back({process, is_ready, deadline});
        }
        ~Scope() { calls_.stack_.pop_back(); }
        Scope(const Scope&) = delete;
        Scope& operator=(const Scope&) = delete;

    private:
        BlockedCalls& calls_;
    };

    /// Adds a line to `timeline` for each call that is noticeably delayed. Returns an error message
    /// if a call is delayed for so long that a deadlock is likely, and otherwise nullopt.
    std::optional<std::string> check(base::Nanos now, Timeline& timeline);

private:
    struct Call {
        const Process& process;
        const std::function<bool()>& is_ready;
        base::Nanos due;  ///< its deadline, or the earlier time at which it became ready
        bool is_in_timeline = false;
    };
    std::vector<Call> stack_;
};

}  // namespace quorate::kit
