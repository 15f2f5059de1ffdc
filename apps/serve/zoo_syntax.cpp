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
constexpr std::array word_settings = std::to_array<std::string_view>(
    {"clientPortAddress", "secureClientPortAddress", "metricsProvider.httpHost",
     "4lw.commands.whitelist", "DigestAuthenticationProvider.superDigest"});

/// A path may contain an apostrophe or a #, as in /home/o'brien/zk#2.
bool has_quotes_or_comment(const std::string& name, std::string value, bool is_path) {
    std::ranges::replace(value, '\t', ' ');
    const auto has = [&](std::string_view part) { return value.find(part) != std::string::npos; };
    if (has("\"") || has("\u201C") || has("\u2018") || value.starts_with('\'')) return true;
    if (value.starts_with('#') || has(" #") || has(" !") || has(" //")) return true;
    if (!is_path && (has("#") || value.ends_with('\''))) return true;
    return has(" ;") && !name.starts_with("server.");  // there, the client port follows the ;
}

/// Returns whether `name` configures TLS although the server opens no TLS port.
bool is_unused_tls_setting(const ZooSettings& settings, const std::string& name) {
    return (name.starts_with("ssl.") || name.starts_with("secure")) &&
           !settings.has("secureClientPort");
}

}  // namespace

void refuse_foreign_syntax(ZooSettings& settings) {
    for (const auto& [name, value] : settings.rest()) {
        const bool is_path = std::ranges::count(path_settings, name) > 0;
        if (!is_path && std::ranges::count(word_settings, name) == 0 &&
            !name.starts_with("server."))
            continue;
        std::error_code unknown;
        if (is_unused_tls_setting(settings, name)) continue;
        if (is_path && std::filesystem::exists(value, unknown)) continue;
        // The messages omit the value, because a digest is a secret.
        const std::string& text = settings.masked_value(name);
        if (const auto expansion = find_expansion(text)) {
            settings.refuse(name, "contains " + quoted(*expansion) +
                                      ", which is not expanded: write the value in full, or put a "
                                      "backslash before the " +
                                      expansion->front() + " if it is meant literally");
        } else if (has_quotes_or_comment(name, text, is_path)) {
            settings.refuse(name,
                            "has quotes or a comment, which would become part of the value: remove "
                            "them, or put a backslash before a character that is meant literally");
        }
    }
}

}  // namespace quorate::apps
