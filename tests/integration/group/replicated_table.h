// A group on real threads and sockets whose members run replicas of a table.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "members.h"
#include "sum_table.h"

namespace quorate::testing {

/// Members that can be stopped and started one by one. Each may run a TableReplica.
class TableGroup {
public:
    struct Host {
        Host(const std::string& name, const GroupSpec& spec, const MemberOptions& options)
            : coordinator({.component = name}),
              group(coordinator.join_group("plant", "A", spec, options)) {}
        Coordinator coordinator;
        Group& group;
        std::optional<TableReplica> replica;
        bool hung = false;  ///< if true, await() does not dispatch this component
    };

    explicit TableGroup(std::uint32_t size) : spec{.size = size}, hosts_(size + 2) {
        // The tests expect no election or eviction, even on a busy machine.
        using namespace std::chrono_literals;
        spec.timing = {50ms, 1000ms, 1100ms, 20s};
    }

    Host& start(std::size_t i) {
        MemberOptions options{.beacon = ""};
        for (const auto& host : hosts_) {
            if (host) options.seeds.push_back(host->group.status().endpoint);
        }
        if (adjust) adjust(i, options);
        return *(hosts_[i] = std::make_unique<Host>("host-" + std::to_string(i), spec, options));
    }
    /// Starts all members, and waits until each sees all of them as voters and one holds the lease.
    void start_all() {
        for (std::size_t i = 0; i < spec.size; ++i) start(i);
        ASSERT_TRUE(await([&] {
            return all_of([&](Host& host) {
                       return std::ranges::count(host.group.members(), true, &MemberInfo::voter) ==
                              std::ptrdiff_t(spec.size);
                   }) &&
                   leader() < hosts_.size();
        }));
    }
    /// Starts all members with a replica each, and waits until the replicas are current.
    void start_replicas(const ReplicatedOptions& options = {}) {
        start_all();
        for (std::size_t i = 0; i < spec.size; ++i) add_replica(i, options);
        ASSERT_TRUE(await_agreement());
    }
    TableReplica& add_replica(std::size_t i, const ReplicatedOptions& options = {}) {
        return hosts_[i]->replica.emplace(hosts_[i]->group, options);
    }
    void stop(std::size_t i) { hosts_[i].reset(); }

    Host& host(std::size_t i) { return *hosts_[i]; }
    TableReplica& operator[](std::size_t i) { return *hosts_[i]->replica; }
    /// Returns the index of the lease holder, or an index past all members if there is none.
    std::size_t leader() const {
        return std::find_if(hosts_.begin(), hosts_.end(),
                            [](const auto& host) { return host && host->group.am_leader(); }) -
               hosts_.begin();
    }

    /// Waits for a lease holder, and returns its index.
    std::size_t await_leader() {
        std::size_t found = 0;
        EXPECT_TRUE(await([&] { return (found = leader()) < hosts_.size(); }));
        return found % hosts_.size();
    }

    bool await(const std::function<bool()>& condition) {
        const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(40);
        while (!condition()) {
            if (std::chrono::steady_clock::now() >= deadline) return false;
            for (const auto& host : hosts_) {
                if (host && !host->hung) host->coordinator.dispatch(std::chrono::microseconds(200));
            }
        }
        return true;
    }
    /// Waits until every replica that is not hung is current and has the same sums.
    bool await_agreement() {
        return await([&] {
            const SumTable* first = nullptr;
            return all_of([&](Host& host) {
                if (!host.replica || host.hung) return true;
                if (first == nullptr) first = &host.replica->table;
                return host.replica->replicated.is_current() &&
                       host.replica->table.sums == first->sums;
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
        int sent = 0;
        ASSERT_TRUE(await([&] {
            for (; sent < count && sent - *finished < 32; ++sent) {
                EXPECT_TRUE((*this)[i].replicated.submit(command, [finished](const auto& done) {
                    EXPECT_TRUE(done.ok()) << done.error->message;
                    ++*finished;
                }));
            }
            return *finished == count;
        }));
    }

    GroupSpec spec;
    std::function<void(std::size_t, MemberOptions&)> adjust;

private:
    bool all_of(const std::function<bool(Host&)>& condition) const {
        return std::all_of(hosts_.begin(), hosts_.end(),
                           [&](const auto& host) { return !host || condition(*host); });
    }
    std::vector<std::unique_ptr<Host>> hosts_;
};

}  // namespace quorate::testing
