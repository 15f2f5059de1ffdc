// Platform is everything that a Coordinator needs from its host: clocks, randomness, a worker for
// each group, and a way to block. SystemPlatform (group_thread.h) provides threads and sockets.
// The test kit (src/testing) provides a simulated host, on which the same Coordinator code runs.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "group/core/options.h"
#include "group/thread/action_thread.h"
#include "group/thread/call_counter.h"
#include "group/thread/inproc_mailbox.h"
#include "group/thread/published.h"
#include "group/thread/wake_up.h"
#include "io/clock.h"
#include "quorate/host_clock.h"
#include "quorate/result.h"

namespace quorate::group {

/// Runs the GroupLoop of one group. The component reaches it only through its mailbox.
class GroupRunner {
public:
    virtual ~GroupRunner() = default;
    virtual InprocMailbox& mailbox() = 0;
};

/// The parts of a Group that its worker uses. They must outlive the worker.
struct ComponentSide {
    Published& published;
    const Actuator& actuator;
    WakeFlag& events_wait;  ///< raised when events arrive
};

class Platform {
public:
    virtual ~Platform() = default;

    virtual io::Clock& clock() const = 0;
    /// Returns the same clock as a value that may outlive the platform.
    virtual HostClock host_clock() const = 0;
    /// These two implement Registry::host_address() and Registry::process_id().
    virtual Result<std::string> complete_address(const std::string& part) = 0;
    virtual std::int64_t process_id() const = 0;
    /// Returns the seed from which a member generates its ids and timeouts.
    virtual Result<std::uint64_t> random_seed() = 0;
    /// Returns whether `member.listen` is beyond the loopback, or cannot_bind if it names no
    /// address. No other host can reach a simulated one.
    virtual Result<bool> listens_on_network(const MemberOptions& /*member*/) const { return false; }
    /// Lowers the default log and queue limits in `options` to fit the available memory, or returns
    /// an error if there is too little. Call it before start(). A simulated host always has enough.
    virtual Result<> fit_memory(LoopOptions& /*options*/, std::size_t /*bytes_per_request*/) {
        return Done{};
    }
    virtual Result<std::unique_ptr<GroupRunner>> start(LoopOptions options,
                                                       const ComponentSide& component) = 0;
    /// Blocks until the flag, or a flag of the set, is raised, or until `deadline` on the monotonic
    /// clock. The first overload serves await(), and the second dispatch().
    virtual Woken wait(WakeFlag& flag, base::Nanos deadline) = 0;
    virtual Woken wait(WakeSet& flags, base::Nanos deadline) = 0;

    // ---- restrictions of a simulated host; a real host has none ----
    /// Returns whether the component has file descriptors and sockets.
    virtual Descriptors descriptors() const { return Descriptors::real; }
    /// Returns the reason why the calling thread may not make a request now, or null if it may.
    virtual std::shared_ptr<const Error> check_request() { return nullptr; }
    /// These two throw if the call is not allowed, because dispatch() and descriptor() cannot
    /// return an error.
    virtual void check_dispatch() {}
    virtual void check_descriptor() {}

    /// Counts the component's calls. A call on one group is a sign of life for all.
    CallCounter& calls() { return calls_; }

private:
    CallCounter calls_;
};

}  // namespace quorate::group
