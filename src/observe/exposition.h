// Writes Prometheus's text exposition format, version 0.0.4.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "quorate/events.h"

namespace quorate::observe {

struct Metric {
    std::string_view name;
    std::string_view help;
    std::string_view type;  ///< gauge, counter, summary or histogram
};

using Labels = std::vector<Property>;

/// Takes samples in any order, and groups them by metric, as the format requires.
class Exposition {
public:
    /// Appends a sample, whose name is the metric's followed by `suffix`.
    void add(const Metric& metric, double value, const Labels& labels = {},
             std::string_view suffix = {});
    std::string text() const;

private:
    struct Family {
        std::string name;
        std::string lines;
    };
    std::vector<Family> families_;
};

/// Formats `value` with at most 16 digits, regardless of the locale. Do not change the format: it
/// is used for histogram bucket labels, and le="1" and le="1.0" can be different series.
std::string metric_number(double value);

}  // namespace quorate::observe
