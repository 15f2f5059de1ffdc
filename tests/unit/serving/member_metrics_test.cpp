// A server derives its ZooKeeper metrics from the group's metrics.
#include "zookeeper/serving/member_metrics.h"

#include <gtest/gtest.h>

#include <map>

namespace quorate::serving {
namespace {

template <class Add>
std::map<std::string, double> values_by(const Add& add, const GroupStatus& status,
                                        const GroupMetrics& group) {
    std::vector<ServerMetric> rows;
    zookeeper::MetricTable table(rows);
    add(status, group, table);
    std::map<std::string, double> values;
    for (const ServerMetric& row : rows) values[row.name] = row.value;
    return values;
}

TEST(MemberMetrics, CountFsyncsOverOneSecondAsExceedingTheThreshold) {
    GroupMetrics group;
    for (const int ms : {1, 1000, 1001, 60'000})
        group.disk_syncs.add(std::chrono::milliseconds(ms));
    const auto values = values_by(add_group_metrics, {}, group);
    EXPECT_EQ(values.at("fsync_threshold_exceed_count"), 2);
    EXPECT_EQ(values.at("fsynctime"), 62'002);
}

TEST(MemberMetrics, CountOnlyCaughtUpPeersAsSynced) {
    GroupStatus status;
    GroupMetrics group;
    const auto add = [&](Role role, bool voter, bool alive, bool keeps_up) {
        const MemberId id{0, status.members.size() + 1};
        status.members.push_back({id, "", role, voter, alive});
        group.peers.push_back({id, "", {}, {}, keeps_up});
    };
    add(Role::member, true, true, false);
    status.id = status.members[0].id;
    add(Role::member, true, true, true);
    add(Role::member, true, true, false);
    add(Role::member, true, false, false);
    add(Role::member, false, true, true);
    add(Role::observer, false, true, true);
    const auto values = values_by(add_leader_metrics, status, group);
    EXPECT_EQ(values.at("learners"), 4);
    EXPECT_EQ(values.at("synced_followers"), 1);
    EXPECT_EQ(values.at("synced_non_voting_followers"), 1);
    EXPECT_EQ(values.at("synced_observers"), 1);
    EXPECT_EQ(values.at("last_proposal_size"), -1);
}

}  // namespace
}  // namespace quorate::serving
