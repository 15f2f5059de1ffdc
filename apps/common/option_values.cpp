#include "apps/common/option_values.h"

#include <algorithm>

#include "apps/common/command_line.h"
#include "apps/common/encoding.h"
#include "support/option_text.h"

namespace quorate::apps {

void refuse(const std::string& option, const std::string& what) {
    throw Unusable{"--" + option + " " + what};
}

void refuse_problem(const std::optional<Error>& problem) {
    if (problem) throw Unusable{problem->message};
}

std::uint64_t number_in(const Values& values, const std::string& option, std::uint64_t low,
                        std::uint64_t high) {
    const std::string text = values.text(option);
    const auto number = support::parse_number<std::uint64_t>(text);
    if (!number || *number < low || *number > high) {
        refuse(option, "must be an integer from " + std::to_string(low) + " to " +
                           std::to_string(high) + ", not " + quoted(text));
    }
    return *number;
}

Duration milliseconds_in(const Values& values, const std::string& option, std::uint64_t low,
                         std::uint64_t high) {
    return std::chrono::milliseconds(number_in(values, option, low, high));
}

std::vector<std::string> choices_of(const std::string& option) {
    if (option == "kill-mode") return {"group", "main"};
    if (option == "output") return {"table", "json"};
    if (option == "vote") return {"yes", "no", "ask"};
    const support::Option* row = support::find_option(option);
    if (row == nullptr || row->choices.empty()) return {};
    std::vector<std::string> choices = support::split_at('|', row->choices);
    if (!row->word.empty()) choices.emplace_back(row->word);
    return choices;
}

std::string choice_in(const Values& values, const std::string& option) {
    const std::vector<std::string> all = choices_of(option);
    const std::string text = values.text(option);
    if (std::find(all.begin(), all.end(), text) != all.end()) return text;
    std::string choices;
    for (const std::string& choice : all) choices += (choices.empty() ? "" : ", ") + choice;
    refuse(option, "must be one of " + choices + ", not " + quoted(text));
}

}  // namespace quorate::apps
