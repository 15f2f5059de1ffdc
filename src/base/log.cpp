#include "quorate/log.h"

#include <algorithm>
#include <optional>

#include "support/enum_names.h"
#include "support/safe_text.h"

namespace quorate {

namespace {

template <class Enum>
std::optional<Enum> find_named(std::string_view name) {
    const auto& names = support::enum_names<Enum>;
    const auto found = std::ranges::find(names, name);
    if (found == names.end()) return std::nullopt;
    return static_cast<Enum>(found - names.begin());
}

template <class Enum>
std::string all_names() {
    std::string names;
    for (const std::string_view name : support::enum_names<Enum>)
        names.append(names.empty() ? "" : ", ").append(name);
    return names;
}

Error no_levels(std::string_view text) {
    return {ErrorCode::bad_argument,
            "invalid log level \"" + support::excerpt(text) +
                "\": expected LEVEL or MODULE=LEVEL,... where LEVEL is one of " +
                all_names<LogLevel>() + " and MODULE is one of " + all_names<LogModule>()};
}

}  // namespace

Result<LogLevels> parse_log_levels(std::string_view text) {
    LogLevels levels{};
    if (const auto all = find_named<LogLevel>(text)) {
        levels.fill(*all);
        return levels;
    }
    for (std::string_view rest = text;;) {
        const std::size_t comma = rest.find(',');
        const std::string_view part = rest.substr(0, comma);
        const std::size_t equals = std::min(part.find('='), part.size());
        const auto module = find_named<LogModule>(part.substr(0, equals));
        const auto level = find_named<LogLevel>(part.substr(std::min(equals + 1, part.size())));
        if (!module || !level) return no_levels(text);
        levels[static_cast<std::size_t>(*module)] = *level;
        if (comma == std::string_view::npos) return levels;
        rest.remove_prefix(comma + 1);
    }
}

}  // namespace quorate
