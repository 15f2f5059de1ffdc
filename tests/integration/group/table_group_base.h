// Helpers shared by the tests of a replicated table, whether its group is real or simulated.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sum_table.h"

namespace quorate::testing {

/// A group whose members are addressed by index, and may each run a TableReplica. A subclass runs
/// the members.
class TableGroupBase {
public:
    explicit TableGroupBase(std::uint32_t size) : spec{.size = size} {}
    virtual ~TableGroupBase() = default;

    /// Starts all members, and waits until they have a leader.
    virtual void start_all() = 0;
    /// Runs the members until `condition` holds. Returns false after a timeout.
    [[nodiscard]] virtual bool await(const std::function<bool()>& condition) = 0;
    virtual Group& group(std::size_t i) const = 0;

    TableReplica& add_replica(std::size_t i, const ReplicatedOptions& options = {}) {
        return replica_slot(i).emplace(group(i), options);
    }
    void remove_replica(std::size_t i) { replica_slot(i).reset(); }
    TableReplica& operator[](std::size_t i) { return replica_slot(i).value(); }

    /// Starts all members with a replica each, and waits until the replicas are current.
    void start_replicas(const ReplicatedOptions& options = {}) {
        start_all();
        for (std::size_t i = 0; i < spec.size; ++i) add_replica(i, options);
        ASSERT_TRUE(await_agreement());
    }
    /// Waits until every running replica is current and has the same sums.
    [[nodiscard]] bool await_agreement() {
        return await([&] {
            const auto replicas = running_replicas();
            return std::ranges::all_of(replicas, [&](const TableReplica* replica) {
                return replica->replicated.is_current() &&
                       replica->table.sums == replicas.front()->table.sums;
            });
        });
    }
    /// Calls `issue` with a completion callback, waits for its request, and returns the outcome.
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

    GroupSpec spec{.size = 3};

private:
    virtual std::optional<TableReplica>& replica_slot(std::size_t i) = 0;
    virtual std::vector<const TableReplica*> running_replicas() const = 0;
};

}  // namespace quorate::testing
