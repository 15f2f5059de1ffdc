// Defines the interface between a component's Registry and its group: the state that the worker
// publishes, and functions that submit requests. Lock and Presence objects share this
// RegistryBackend and may outlive the group. Once the group is destroyed, `open` is false.
#pragma once

#include <unistd.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "group/thread/published.h"
#include "quorate/address.h"
#include "quorate/events.h"
#include "quorate/group.h"
#include "quorate/host_clock.h"
#include "registry/changes.h"

namespace quorate::group {

/// An object, such as a lock, that rechecks the registry when the tree or the session changes. It
/// is used only on the component's thread.
class TreeListener {
public:
    virtual ~TreeListener() = default;
    /// Rechecks the registry. Returns the number of user handlers that ran, not counting
    /// PersistentNode's status callback.
    virtual std::size_t recheck() = 0;
    /// Returns the path whose changes matter to this listener, as of the last recheck(), or an
    /// empty string if there is none.
    virtual std::string_view watched() const = 0;
};

struct RegistryBackend {
    /// The values of the member that a Budget uses.
    struct MemberFacts {
        std::string name;
        GroupSpec spec;
        double clock_drift = 0;
        IncarnationId incarnation;
        std::uint64_t term = 0;
    };

    Published& published;
    std::function<Request(std::vector<registry::Part>, Completion)> ask;
    std::function<Request(RequestId, Completion)> retry;
    std::function<void()> wake;  ///< triggers a dispatch on the component's thread
    /// Returns an error if this member can never use the registry, and nullopt otherwise.
    std::function<std::optional<Error>()> never;
    /// Returns true in a forked child of the member's process, and after a simulated crash.
    std::function<bool()> is_defunct;
    std::function<Result<std::string>(const std::string&)> complete_address = address;
    std::function<std::int64_t()> process_id = getpid;
    HostClock clock = {};
    std::function<base::Nanos()> monotonic = [clock = clock] {
        return clock.now().time_since_epoch();
    };
    std::function<base::Nanos()> elapsed = [clock = clock] { return clock.uptime(); };
    std::function<void()> wake_worker = [] {};
    std::function<MemberFacts()> member = {};  ///< empty for a ZooKeeper ensemble
    bool open = true;
    mutable std::uint64_t contenders = 0;  ///< the number of Locks and Budgets created so far

    // Listeners that have asked to run even if the tree and the session are unchanged. With these
    // lists, a dispatch need not run all listeners, of which there may be many.
    using Listeners = std::vector<std::weak_ptr<TreeListener>>;
    mutable Listeners due = {};    ///< listeners to run in the next dispatch
    mutable Listeners later = {};  ///< listeners to run once `later_at` is reached
    mutable base::Nanos later_at = base::never;

    /// Schedules `listener` to run in the next dispatch.
    void recheck(std::weak_ptr<TreeListener> listener) const {
        due.push_back(std::move(listener));
        wake();
    }
    /// Schedules `listener` to run at time `at` on the monotonic() clock. It may run earlier,
    /// together with another delayed listener.
    void look_later(std::weak_ptr<TreeListener> listener, base::Nanos at) const {
        later.push_back(std::move(listener));
        later_at = std::min(later_at, at);
        published.look_later();
    }
    /// Like look_later(), for a listener that may call it many times between two runs.
    void look_later_once(const std::weak_ptr<TreeListener>& listener, base::Nanos at) const {
        std::erase_if(later, [&](const auto& other) {
            return !other.owner_before(listener) && !listener.owner_before(other);
        });
        look_later(listener, at);
    }
    bool usable() const { return open && !is_defunct(); }
    /// Returns the version of the tree that the component currently reads.
    const registry::Tree& tree() const { return published.registry().now(); }
    const PublishedSession& session() const { return published.session(); }
};

}  // namespace quorate::group
