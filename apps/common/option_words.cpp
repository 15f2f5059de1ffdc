#include "apps/common/option_words.h"

#include <boost/algorithm/string/replace.hpp>
#include <cstddef>
#include <functional>
#include <map>
#include <string_view>

#include "support/option_text.h"
#include "support/safe_text.h"

namespace quorate::apps {

namespace {

/// Maps C++ names to the names that the user knows. A name comes before any that is its prefix.
using UserNames = std::map<std::string, std::string, std::greater<>>;

UserNames user_names() {
    // These names have no row with a command-line option in the table.
    UserNames names{{"CoordinatorOptions::component", "--name"},
                    {"GroupSpec::durable", "--data-dir"},
                    {"MetricsServer::start", "--metrics"},
                    {"ServeOptions::most_request_bytes", "jute.maxbuffer"},
                    {"ServeOptions::needed_schemes", "enforce.auth.schemes"},
                    {"InspectorOptions::endpoint", "--connect"},
                    {"InspectorOptions::group", "--group"},
                    {"InspectorOptions::stale", "--stale"},
                    {"InspectorOptions::search_time", "--search-ms"},
                    {"ExaminationOptions::expect_others", "--expect"},
                    {"CopyOptions::identities", "--map"},
                    {"CopyOptions::most_steps", "--most-steps"},
                    {"CopyOptions::trim", "--trim"}};
    for (const support::Option& option : support::option_table) {
        if (option.section.empty()) continue;
        const std::string field(option.field.name);
        const std::string flag = "--" + std::string(option.name);
        names[field] = flag;
        if (field.starts_with("MemberOptions::")) {
            const std::string rest = field.substr(field.find("Options::"));
            names["Coordinator" + rest] = names["Inspector" + rest] = flag;
        }
        if (option.enumeration.empty()) continue;
        for (const std::string& choice : support::split_at('|', option.choices))
            names[std::string(option.enumeration) + "::" + choice] = flag + ' ' + choice;
    }
    return names;
}

}  // namespace

std::string translate_option_names(std::string message) {
    if (message.find("::") == std::string::npos) return message;
    // A member's worker may log while the process exits, so the map is never destroyed.
    static const UserNames& names = *new UserNames(user_names());
    for (const auto& [in_library, here] : names) boost::replace_all(message, in_library, here);
    return message;
}

std::string message_for_user(const std::string& message) {
    constexpr std::size_t max_word_bytes = 300;      // leaves a result of quoted() intact
    constexpr std::size_t max_message_bytes = 1500;  // bounds an argument that has spaces
    std::string result;
    for (std::string_view rest = message; !rest.empty();) {
        const std::string_view word = rest.substr(0, rest.find(' ', 1));
        result += support::shortened(word, max_word_bytes);
        rest.remove_prefix(word.size());
    }
    return translate_option_names(support::shortened(result, max_message_bytes));
}

}  // namespace quorate::apps
