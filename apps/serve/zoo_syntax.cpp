#include "apps/serve/zoo_syntax.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

#include "apps/common/encoding.h"
#include "apps/common/shell_syntax.h"

namespace quorate::apps {

namespace {

// The settings that accept any text. Numbers, switches and choices are validated when they are
// read.
constexpr std::array path_settings = std::to_array<std::string_view>(
    {"dataDir", "dynamicConfigFile", "ssl.keyStore.location", "ssl.keyStore.passwordPath",
     "ssl.trustStore.location", "ssl.trustStore.passwordPath"});
constexpr std::array address_settings = std::to_array<std::string_view>(
    {"clientPortAddress", "secureClientPortAddress", "metricsProvider.httpHost"});
/// A misread value of these only grants less, and Apache ZooKeeper starts with it.
constexpr std::array granting_settings = std::to_array<std::string_view>(
    {"4lw.commands.whitelist", "DigestAuthenticationProvider.superDigest"});

bool is_unused(const ZooSettings& settings, const std::string& name) {
    if (name.starts_with("metricsProvider.")) {
        const std::string* provider = settings.find_in_file("metricsProvider.className");
        return provider == nullptr || !provider->ends_with(".PrometheusMetricsProvider");
    }
    return (name.starts_with("ssl.") || name.starts_with("secure")) &&
           !settings.has("secureClientPort");
}

/// Returns why Java would misread `masked`, or nullopt. Omits the value, which may be a secret.
std::optional<std::string> find_foreign_syntax(const std::string& name, const std::string& masked,
                                               ValueKind kind) {
    // A trailing = is the padding of a digest.
    if (masked.find('=', masked.find('\n')) < masked.find_last_not_of('='))
        return "ends with a backslash, which makes the next setting part of its value: remove it";
    if (const auto expansion = find_expansion(masked, kind)) {
        return "contains " + quoted(*expansion) +
               ", which is not expanded: write the value in full, or put a backslash before the " +
               expansion->front() + " if it is meant literally";
    }
    // In server.N, the client port follows a semicolon.
    if (has_quotes(masked) || has_comment(masked, kind, name.starts_with("server.") ? "#!" : "#!;"))
        return "has quotes or a comment, which Java properties treat as part of the value: remove "
               "them, or put a backslash before a character that is meant literally";
    return std::nullopt;
}

}  // namespace

std::vector<std::string> check_foreign_syntax(ZooSettings& settings) {
    std::vector<std::string> warnings;
    for (const auto& [name, value] : settings.rest()) {
        const bool is_path = std::ranges::count(path_settings, name) > 0;
        const bool only_grants = std::ranges::count(granting_settings, name) > 0;
        const bool is_address =
            std::ranges::count(address_settings, name) > 0 || name.starts_with("server.");
        if ((!is_path && !only_grants && !is_address) || is_unused(settings, name)) continue;
        std::error_code unknown;
        if (is_path && std::filesystem::exists(value, unknown)) continue;
        const auto why = find_foreign_syntax(name, settings.masked_value(name),
                                             is_path ? ValueKind::path : ValueKind::other);
        if (why && only_grants) warnings.push_back(name + ' ' + *why);
        if (why && !only_grants) settings.refuse(name, *why);
    }
    return warnings;
}

}  // namespace quorate::apps
