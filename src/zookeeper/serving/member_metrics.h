// Of a server's metrics, those that its group and its process know. docs/how-to/observability.md
// lists them.
#pragma once

#include "quorate/events.h"
#include "quorate/metrics.h"
#include "zookeeper/server/metric_table.h"

namespace quorate::serving {

void add_group_metrics(const GroupStatus& status, const GroupMetrics& group,
                       zookeeper::MetricTable& to);
/// Those that only the leader of an ensemble has: collectors tell by them who leads.
void add_leader_metrics(const GroupStatus& status, const GroupMetrics& group,
                        zookeeper::MetricTable& to);
/// What the machine doesn't tell is left out.
void add_process_metrics(zookeeper::MetricTable& to);

}  // namespace quorate::serving
