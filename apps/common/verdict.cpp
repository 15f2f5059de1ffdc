#include "apps/common/verdict.h"

#include <algorithm>

#include "apps/common/option_words.h"
#include "support/safe_text.h"

namespace quorate::apps {

Json describe_verdict(std::vector<health::Finding> findings) {
    constexpr std::size_t max_causes = 3;
    std::ranges::stable_partition(findings, [](const auto& it) { return it.kind->is_critical; });
    const health::Kind* worst = findings.empty() ? nullptr : findings.front().kind;
    Json verdict{{"health", worst != nullptr ? worst->severity() : "good"},
                 {"headline", worst != nullptr ? worst->headline : "All is well"},
                 {"problems", Json::array()}};
    while (!findings.empty()) {
        const health::Finding first = findings.front();
        const auto is_alike = [&first](const health::Finding& each) {
            return each.kind == first.kind && each.next_step == first.next_step;
        };
        std::string cause;
        std::size_t count = 0;
        for (const health::Finding& each : findings) {
            if (!is_alike(each) || (count > 0 && each.cause == first.cause)) continue;
            if (++count <= max_causes) cause += (count > 1 ? " " : "") + each.cause + '.';
        }
        if (count > max_causes) cause += " (" + std::to_string(count - max_causes) + " more.)";
        std::erase_if(findings, is_alike);
        cause = support::escaped(cause);
        const std::string step = support::escaped(translate_option_names(first.next_step)) + '.';
        verdict["problems"].push_back({{"finding", first.kind->name},
                                       {"severity", first.kind->severity()},
                                       {"cause", cause},
                                       {"next_step", step},
                                       {"text", cause + ' ' + step}});
    }
    return verdict;
}

std::string readable_verdict(std::vector<health::Finding> findings, const Screen& screen) {
    const auto line = [&](std::string label, const std::string& severity, const std::string& text) {
        const Colour colour = severity == "critical" ? Colour::red : Colour::yellow;
        label.resize(13, ' ');
        return label + screen.paint(severity == "good" ? Colour::green : colour, text) + '\n';
    };
    const Json verdict = describe_verdict(std::move(findings));
    std::string text = line("health", verdict["health"], verdict["health"]);
    for (const Json& problem : verdict["problems"]) {
        const auto kind = std::ranges::find(health::kinds(), problem["finding"].get<std::string>(),
                                            &health::Kind::name);
        text += line(std::string(kind->label), problem["severity"], problem["text"]);
    }
    return text;
}

}  // namespace quorate::apps
