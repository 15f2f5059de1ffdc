#include "observe/metric_family.h"

#include <array>
#include <charconv>
#include <cmath>

namespace quorate::observe {

namespace {

/// Returns `text` with a backslash escape for each character in `special`.
std::string with_escapes(std::string_view text, std::string_view special) {
    std::string escaped;
    for (const char each : text) {
        if (special.find(each) != std::string_view::npos) escaped += '\\';
        escaped += each == '\n' ? 'n' : each;
    }
    return escaped;
}

}  // namespace

void MetricFamily::add(double value, const std::vector<MetricLabel>& labels,
                       std::string_view suffix) {
    samples.append(name).append(suffix);
    for (const MetricLabel& label : labels) {
        samples += &label == &labels.front() ? '{' : ',';
        samples += label.name + "=\"" + with_escapes(label.value, "\\\n\"") + '"';
    }
    samples.append(labels.empty() ? " " : "} ").append(metric_number(value)).append("\n");
}

std::string metric_number(double value) {
    if (std::isnan(value)) return "NaN";
    if (std::isinf(value)) return value < 0 ? "-Inf" : "+Inf";
    std::array<char, 32> digits{};
    char* const first = digits.data();
    return {first,
            std::to_chars(first, first + digits.size(), value, std::chars_format::general, 16).ptr};
}

std::string exposition_text(const std::vector<MetricFamily>& families) {
    constexpr std::array types{"counter", "gauge", "summary", "histogram"};
    std::string text;
    for (const MetricFamily& family : families) {
        if (!family.help.empty())
            text += "# HELP " + family.name + ' ' + with_escapes(family.help, "\\\n") + '\n';
        text += "# TYPE " + family.name + ' ' + types[static_cast<std::size_t>(family.type)] + '\n';
        text += family.samples;
    }
    return text;
}

}  // namespace quorate::observe
