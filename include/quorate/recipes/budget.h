// Budget shares a hard limit, such as amperes or bandwidth, among the components of a group. Each holder states
// what it wants, and reads in its control loop what it may use (docs/how-to/budgets.md).
//
//   quorate::Budget feed(depot.registry(), "/feed", {.total = 400, .floor = 6, .release_time = 2s});
//   feed.want(63);
//   charger.set_limit(feed.held());  // in every cycle
//
// At every instant, the holders' held() sum to at most the total in force. The conditions are those of locks
// (docs/concepts/guarantees.md), and that at most `holders` holders run, all with the same `floor` and times.
//
// No library can lower a device whose controller has died. The device must fall to its floor by itself when
// commands stop, and `release_time` must cover that.
//
// Any thread may call held() and total(). Call all other functions on the thread that calls dispatch(). None of
// them blocks. A Budget must be destroyed before its Coordinator.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "quorate/registry.h"

namespace [[gnu::visibility("default")]] quorate {

/// The first holder stores these values. A later holder must state the same `floor` and times.
struct BudgetOptions {
    std::uint64_t total = 0;  ///< the first value, which must cover the floors; afterwards the stored one applies
    std::uint64_t floor = 0;  ///< what a holder may always use, even if it is cut off
    /// How many floors are reserved. 0 selects the stored number, or at first Group::spec().size. A number above
    /// the stored one replaces it. Raise it before you start a further holder, which has its floor at once.
    std::uint32_t holders = 0;
    Duration release_time = {};  ///< how long a holder's device needs to follow a lower share; at most 1 h
    /// How long a share outlasts its session's lease; at most 1 h. 0 selects peer_timeout + 2 * election_max
    /// as of the budget's creation, which bridges a change of leader.
    Duration hold_time = {};
};

class Budget {
public:
    /// Makes this component a holder of the budget at `path`, which is created if it is missing. The holder wants
    /// nothing at first, and has its floor at once.
    Budget(Registry& registry, std::string path, BudgetOptions options);
    Budget(Budget&&) noexcept;
    Budget& operator=(Budget&&) noexcept;
    ~Budget();  ///< Leaves the budget. This holder's share is free after hold_time + release_time.

    /// Sets the amount that this holder wants, including its floor. The amount above the floors is shared max-min
    /// fairly: a holder gets what it wants, or else as much as any other.
    void want(std::uint64_t amount);
    /// Returns what this holder may use now, which is at least its floor unless problem() is set. The value rises
    /// and falls in dispatch(). It also falls to the floor by itself, `hold_time` after the group last confirmed
    /// this holder. The call takes no mutex and does not allocate.
    std::uint64_t held() const;
    /// Returns the total in force, as far as this holder knows. After set_total(), it falls only once the holders
    /// have given up enough, which a hung holder delays.
    std::uint64_t total() const;
    /// Changes the total for all holders. The request completes when the value is stored.
    /// Errors: bad_argument if `total` is below the sum of the floors, problem(), and those of Registry::set().
    Request set_total(std::uint64_t total, Completion done = {});

    /// Sets the handler for changes of held(), replacing any previous handler. It runs in dispatch() or
    /// next_event(), first with the current value.
    void on_change(std::function<void(std::uint64_t held)> handler);
    /// Returns why this holder cannot take part, or an empty optional. held() is 0 after bad_argument (invalid or
    /// contradicting options, or an unsuitable registry), not_coordinated and refused (a surplus holder). After
    /// no_access, the holder keeps its floor.
    std::optional<Error> problem() const;

private:
    class Impl;
    std::shared_ptr<Impl> impl_;
};

}  // namespace quorate
