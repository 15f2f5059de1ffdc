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
#include "table_group_base.h"

namespace quorate::testing {

/// Members that can be stopped and started one by one. Each may run a TableReplica.
class TableGroup : public TableGroupBase {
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

    explicit TableGroup(std::uint32_t size) : TableGroupBase(size), hosts_(size + 2) {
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
    void start_all() final {
        for (std::size_t i = 0; i < spec.size; ++i) start(i);
        ASSERT_TRUE(await([&] {
            return all_of([&](Host& host) {
                       return std::ranges::count(host.group.members(), true, &MemberInfo::voter) ==
                              std::ptrdiff_t(spec.size);
                   }) &&
                   leader() < hosts_.size();
        }));
    }
    void stop(std::size_t i) { hosts_[i].reset(); }

    Host& host(std::size_t i) { return *hosts_[i]; }
    Group& group(std::size_t i) const final { return hosts_[i]->group; }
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

    [[nodiscard]] bool await(const std::function<bool()>& condition) final {
        const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(40);
        while (!condition()) {
            if (std::chrono::steady_clock::now() >= deadline) return false;
            for (const auto& host : hosts_) {
                if (host && !host->hung) host->coordinator.dispatch(std::chrono::microseconds(200));
            }
        }
        return true;
    }

    std::function<void(std::size_t, MemberOptions&)> adjust;

private:
    std::optional<TableReplica>& replica_slot(std::size_t i) final { return hosts_[i]->replica; }
    std::vector<const TableReplica*> running_replicas() const final {
        std::vector<const TableReplica*> running;
        for (const auto& host : hosts_) {
            if (host && host->replica && !host->hung) running.push_back(&*host->replica);
        }
        return running;
    }

    bool all_of(const std::function<bool(Host&)>& condition) const {
        return std::all_of(hosts_.begin(), hosts_.end(),
                           [&](const auto& host) { return !host || condition(*host); });
    }
    std::vector<std::unique_ptr<Host>> hosts_;
};

}  // namespace quorate::testing
