#include "observe/exposition.h"

#include <algorithm>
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

void Exposition::add(const Metric& metric, double value, const Labels& labels,
                     std::string_view suffix) {
    auto family = std::ranges::find(families_, metric.name, &Family::name);
    if (family == families_.end()) {
        const std::string name(metric.name);
        std::string head = "# TYPE " + name + ' ' + std::string(metric.type) + '\n';
        if (!metric.help.empty())
            head.insert(0, "# HELP " + name + ' ' + with_escapes(metric.help, "\\\n") + '\n');
        family = families_.insert(family, {name, std::move(head)});
    }
    std::string& lines = family->lines.append(metric.name).append(suffix);
    for (const Property& label : labels) {
        lines += &label == &labels.front() ? '{' : ',';
        lines += label.name + "=\"" + with_escapes(label.value, "\\\n\"") + '"';
    }
    lines.append(labels.empty() ? " " : "} ").append(metric_number(value)).append("\n");
}

std::string Exposition::text() const {
    std::string text;
    for (const Family& family : families_) text += family.lines;
    return text;
}

std::string metric_number(double value) {
    if (std::isnan(value)) return "NaN";
    if (std::isinf(value)) return value < 0 ? "-Inf" : "+Inf";
    std::array<char, 32> digits{};
    char* const first = digits.data();
    return {first,
            std::to_chars(first, first + digits.size(), value, std::chars_format::general, 16).ptr};
}

}  // namespace quorate::observe
