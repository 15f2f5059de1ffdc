// GroupMetrics as Prometheus's families. For src/observe alone.
#pragma once

#include <string>
#include <vector>

#include "observe/metric_family.h"
#include "quorate/metrics.h"
#include "quorate/zookeeper.h"

namespace quorate::observe {

struct NamedMetrics {
    std::string group;
    GroupMetrics metrics;
};

/// One family a metric, with one series a group (and a peer, a cause, …) in it.
std::vector<MetricFamily> describe_metrics(const std::vector<NamedMetrics>& all);
/// Without a prefix and without labels, as Apache's server has them: dashboards ask for these.
MetricFamily describe_metric(const ServerMetric& metric);

}  // namespace quorate::observe
