// Writes Prometheus's text exposition format, version 0.0.4.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace quorate::observe {

enum class MetricType { Counter, Gauge, Summary, Histogram };

struct MetricLabel {
    std::string name;
    std::string value;
};

/// All samples of one metric.
struct MetricFamily {
    std::string name;
    std::string help;
    MetricType type = MetricType::Gauge;
    /// The formatted samples, one per line.
    std::string samples = {};

    /// Appends a sample, whose name is `name` followed by `suffix`.
    void add(double value, const std::vector<MetricLabel>& labels = {},
             std::string_view suffix = {});
};

/// Formats `value` with at most 16 digits, regardless of the locale. Do not change the format: it
/// is used for histogram bucket labels, and le="1" and le="1.0" can be different series.
std::string metric_number(double value);
std::string exposition_text(const std::vector<MetricFamily>& families);

}  // namespace quorate::observe
