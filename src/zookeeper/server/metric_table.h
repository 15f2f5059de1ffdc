// Builds the list of metrics that both the `mntr` command and the metrics endpoint report. Names
// and units match Apache ZooKeeper's, so times are in milliseconds.
//
//   MetricTable(rows).gauge("watch_count", watches.size(), "Watches of this server's clients.");
#pragma once

#include <chrono>
#include <cstdint>
#include <vector>

#include "base/time.h"
#include "quorate/zookeeper.h"

namespace quorate::zookeeper {

class MetricTable {
public:
    explicit MetricTable(std::vector<ServerMetric>& rows) : rows_(rows) {}

    template <class Value>
    void gauge(const char* name, Value value, const char* meaning) {
        rows_.push_back({name, meaning, ServerMetric::Kind::gauge, number(value)});
    }
    void counter(const char* name, std::uint64_t value, const char* meaning) {
        rows_.push_back({name, meaning, ServerMetric::Kind::counter, number(value)});
    }
    void summary(const char* name, base::Nanos sum, std::uint64_t count, const char* meaning) {
        rows_.push_back({name, meaning, ServerMetric::Kind::summary, number(sum), count});
    }

private:
    template <class Value>
    static double number(Value value) {
        return static_cast<double>(value);
    }
    static double number(base::Nanos time) {
        return std::chrono::duration<double, std::milli>(time).count();
    }

    std::vector<ServerMetric>& rows_;
};

}  // namespace quorate::zookeeper
