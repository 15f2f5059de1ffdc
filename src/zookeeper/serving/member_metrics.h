// The ZooKeeper server metrics that come from the group and from the process.
// docs/reference/metrics.md lists them.
#pragma once

#include "quorate/events.h"
#include "quorate/metrics.h"
#include "zookeeper/server/metric_table.h"

namespace quorate::serving {

void add_group_metrics(const GroupStatus& status, const GroupMetrics& group,
                       zookeeper::MetricTable& to);
/// Adds the metrics that only the leader reports. Collectors identify the leader by their presence.
void add_leader_metrics(const GroupStatus& status, const GroupMetrics& group,
                        zookeeper::MetricTable& to);
/// Adds the file descriptor metrics, omitting any that the operating system does not provide.
void add_process_metrics(zookeeper::MetricTable& to);

}  // namespace quorate::serving
