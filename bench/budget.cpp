// budget: the cost of held(), the time until a free amount is granted, and the bytes of one changed
// wish with 10 and with 100 holders. Three members run in this process, on the loopback.
#include "quorate/recipes/budget.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <thread>

#include "bench/measurements.h"
#include "bench/ports.h"
#include "bench/samples.h"
#include "bench/stopwatch.h"
#include "quorate/coordinator.h"
#include "quorate/lock.h"

namespace quorate::bench {

namespace {

/// Every holder wants 20 of the 30 that it could have, so one wish changes no other share.
class Depot {
public:
    Depot(const Timing& timing, std::uint32_t holders) {
        std::vector<std::string> endpoints;
        for (const Port port : find_free_ports(3)) endpoints.push_back(loopback_endpoint(port));
        for (const std::string& endpoint : endpoints) {
            Coordinator& host = hosts_.emplace_back(
                CoordinatorOptions{.listen = endpoint, .seeds = endpoints, .beacon = ""});
            Group& group = host.join_group("bench", "budget", {.size = 3, .timing = timing});
            groups_.push_back(&group);
        }
        run_until([&] { return std::ranges::any_of(groups_, &Group::am_leader); });
        std::ranges::partition(groups_, [](const Group* group) { return !group->am_leader(); });
        for (std::uint32_t i = 0; i < holders; ++i) {
            const BudgetOptions options{
                .total = std::uint64_t{30} * holders, .floor = 5, .holders = holders};
            // The measured holder is alone on its member, as it would be in a depot.
            budgets_.emplace_back(groups_[i == 0 ? 0 : 1 + i % 2]->registry(), "/feed", options)
                .want(20);
        }
        run_until([&] {
            return std::ranges::all_of(budgets_,
                                       [](const Budget& each) { return each.held() == 20; });
        });
    }

    Group& follower() { return *groups_.front(); }
    Budget& holder() { return budgets_.front(); }
    Proposals proposals() const { return groups_.back()->metrics().proposals; }

    /// Dispatches all members until `condition` holds.
    void run_until(const std::function<bool()>& condition) {
        const std::int64_t deadline = monotonic_ns() + 60'000'000'000;
        while (!condition()) {
            if (monotonic_ns() > deadline)
                throw Failed("the holders did not get their shares in 60 s");
            for (Coordinator& host : hosts_) host.dispatch();
            std::this_thread::yield();
        }
    }
    void run_for(Duration time) {
        const std::int64_t end = monotonic_ns() + time.count();
        run_until([&] { return monotonic_ns() >= end; });
    }
    /// Returns the nanoseconds until `condition` holds.
    std::int64_t time_until(const std::function<bool()>& condition) {
        const std::int64_t began = monotonic_ns();
        run_until(condition);
        return monotonic_ns() - began;
    }

private:
    std::deque<Coordinator> hosts_;
    std::vector<Group*> groups_;  ///< the leader's is last
    std::deque<Budget> budgets_;
};

template <class Call>
Samples time_calls(Call call) {
    constexpr int batch = 1000;
    Samples samples;
    for (int round = 0; round < 1000; ++round) {
        const std::int64_t began = monotonic_ns();
        for (int i = 0; i < batch; ++i) (void)call();
        samples.add((monotonic_ns() - began) / batch);
    }
    return samples;
}

void measure_held(Depot& depot, const Report& report) {
    Lock lock(depot.follower().registry(), "/lock");
    lock.acquire();
    depot.run_until([&] { return lock.held(); });
    Figure figure{.name = "budget/held", .baseline = "Lock::held()"};
    time_calls([&] { return depot.holder().held(); }).describe(figure);
    figure.baseline_p50_us = time_calls([&] { return lock.held(); }).median_us();
    report(figure);
}

void measure_grant(Depot& depot, const Report& report) {
    Registry& registry = depot.follower().registry();
    (void)registry.create("/baseline");
    Samples grants;
    Samples commits;
    for (int round = 0; round < 500; ++round) {
        depot.holder().want(25);
        grants.add(depot.time_until([&] { return depot.holder().held() == 25; }));
        depot.holder().want(20);
        depot.run_for(std::chrono::milliseconds(3));
        const auto is_done = std::make_shared<bool>(false);
        (void)registry.set("/baseline", "25", any_version,
                           [is_done](const RequestDone&) { *is_done = true; });
        commits.add(depot.time_until([&] { return *is_done; }));
    }
    Figure figure{.name = "budget/grant", .baseline = "a registry write of the same follower"};
    grants.describe(figure);
    figure.baseline_p50_us = commits.median_us();
    report(figure);
}

/// Returns the bytes of the log entries that one higher wish causes. Each follower receives them.
double bytes_of_a_wish(Depot& depot, const Timing& timing) {
    depot.run_for(4 * timing.heartbeat);  // the metrics are published once per heartbeat
    const Proposals before = depot.proposals();
    depot.holder().want(25);
    depot.run_for(4 * timing.heartbeat);
    const Proposals after = depot.proposals();
    return static_cast<double>((after.count - before.count) * after.last);
}

}  // namespace

void measure_budget(const Profile& profile, const Report& report) {
    double bytes_with_ten = 0;
    {
        Depot depot(profile.timing, 10);
        measure_held(depot, report);
        measure_grant(depot, report);
        bytes_with_ten = bytes_of_a_wish(depot, profile.timing);
    }
    Depot depot(profile.timing, 100);
    report({.name = "budget/wish-of-100",
            .baseline = "10 holders",
            .samples = 1,
            .quantities = {{"log_bytes", bytes_of_a_wish(depot, profile.timing), bytes_with_ten}}});
}

}  // namespace quorate::bench
