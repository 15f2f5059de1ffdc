// A group on a simulated cluster whose members run replicas of a table.
#pragma once

#include <optional>

#include "room.h"
#include "tests/integration/group/sum_table.h"

namespace quorate::testing {

/// Members are addressed by their index. Each may run a TableReplica.
class TableGroup {
public:
    explicit TableGroup(std::uint32_t size) : spec{.size = size}, replicas_(size) {}

    /// Starts member `i`, or restarts it after stop().
    Group& start(std::size_t i) {
        const auto join = [this](Coordinator& host) {
            if (spec.durable) {
                (void)host.join_group("plant", "A", spec, {.data_dir = "data"});
            } else {
                (void)host.join_group("plant", "A", spec);
            }
        };
        CoordinatorOptions options{.component = "host-" + std::to_string(i)};
        if (adjust) adjust(options);
        if (i < cluster.hosts().size()) {
            cluster.restart(host(i));
        } else {
            cluster.add(options, join);
        }
        return group(i);
    }
    /// Starts all members, and runs until they have a leader.
    void start_all() {
        for (std::size_t i = 0; i < spec.size; ++i) start(i);
        cluster.run_until_leader();
    }
    /// Starts all members with a replica each, and runs until the replicas are current.
    void start_replicas(const ReplicatedOptions& options = {}) {
        start_all();
        for (std::size_t i = 0; i < spec.size; ++i) add_replica(i, options);
        ASSERT_TRUE(await_agreement());
    }
    void stop(std::size_t i) {
        remove_replica(i);
        cluster.stop(host(i));
    }

    TableReplica& add_replica(std::size_t i, const ReplicatedOptions& options = {}) {
        return replicas_.at(i).emplace(group(i), options);
    }
    void remove_replica(std::size_t i) { replicas_.at(i).reset(); }

    Coordinator& host(std::size_t i) const { return cluster.hosts().at(i); }
    Group& group(std::size_t i) const { return *host(i).get_group("plant", "A"); }
    TableReplica& operator[](std::size_t i) { return replicas_.at(i).value(); }

    [[nodiscard]] bool await(const std::function<bool()>& condition) {
        return cluster.run_until(condition);
    }
    /// Runs until every replica is current and has the same sums.
    [[nodiscard]] bool await_agreement() {
        return await([&] {
            const SumTable* first = nullptr;
            return std::ranges::all_of(replicas_, [&](const auto& replica) {
                if (!replica) return true;
                if (first == nullptr) first = &replica->table;
                return replica->replicated.is_current() && replica->table.sums == first->sums;
            });
        });
    }
    /// Returns the outcome of the request that `issue` makes with the given completion.
    RequestDone outcome_of(const std::function<Request(Completion)>& issue) {
        const auto outcome = std::make_shared<std::optional<RequestDone>>();
        const Request request = issue([outcome](const RequestDone& done) { *outcome = done; });
        if (!request) return {0, request.error(), 0, {}};
        EXPECT_TRUE(await([&] { return outcome->has_value(); }));
        return outcome->value_or(RequestDone{});
    }
    RequestDone submit(std::size_t i, const std::string& command) {
        return outcome_of([&](Completion done) {
            return (*this)[i].replicated.submit(command, std::move(done));
        });
    }
    /// Submits `command` `count` times with up to 32 outstanding, and expects all to succeed.
    void submit_many(std::size_t i, const std::string& command, int count) {
        const auto finished = std::make_shared<int>(0);
        for (int sent = 0; sent < count; ++sent) {
            ASSERT_TRUE(await([&] { return sent - *finished < 32; }));
            ASSERT_TRUE((*this)[i].replicated.submit(command, [finished](const RequestDone& done) {
                EXPECT_TRUE(done.ok()) << done.error->message;
                ++*finished;
            }));
        }
        ASSERT_TRUE(await([&] { return *finished == count; }));
    }

    Cluster cluster{{.seed = 1}};
    GroupSpec spec;
    Adjust adjust;

private:
    std::vector<std::optional<TableReplica>> replicas_;
};

}  // namespace quorate::testing
