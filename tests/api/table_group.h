// A group on a simulated cluster whose members run replicas of a table.
#pragma once

#include <optional>

#include "room.h"
#include "tests/integration/group/table_group_base.h"

namespace quorate::testing {

class TableGroup : public TableGroupBase {
public:
    explicit TableGroup(std::uint32_t size, const ClusterOptions& options = {.seed = 1})
        : TableGroupBase(size), cluster(options), replicas_(size) {}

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
    void start_all() final {
        for (std::size_t i = 0; i < spec.size; ++i) start(i);
        cluster.run_until_leader();
    }
    void stop(std::size_t i) {
        remove_replica(i);
        cluster.stop(host(i));
    }

    Coordinator& host(std::size_t i) const { return cluster.hosts().at(i); }
    Group& group(std::size_t i) const final { return *host(i).get_group("plant", "A"); }

    [[nodiscard]] bool await(const std::function<bool()>& condition) final {
        return cluster.run_until(condition);
    }

    Cluster cluster;
    Adjust adjust;

private:
    std::optional<TableReplica>& replica_slot(std::size_t i) final { return replicas_.at(i); }
    std::vector<const TableReplica*> running_replicas() const final {
        std::vector<const TableReplica*> running;
        for (const auto& replica : replicas_) {
            if (replica) running.push_back(&*replica);
        }
        return running;
    }

    std::vector<std::optional<TableReplica>> replicas_;
};

}  // namespace quorate::testing
