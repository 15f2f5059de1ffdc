// GroupMetrics as Prometheus's families. For src/observe alone.
#pragma once

#include <string>

#include "observe/exposition.h"
#include "quorate/metrics.h"
#include "quorate/zookeeper.h"

namespace quorate::observe {

void describe_group(Exposition& exposition, const std::string& group, const GroupMetrics& m);
/// Without a prefix and without labels, as Apache's server has them: dashboards ask for these.
void describe_metric(Exposition& exposition, const ServerMetric& sample);

}  // namespace quorate::observe
