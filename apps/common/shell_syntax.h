// Detects text that is written for a shell or for systemd: expansions, comments and quotes. Quorate
// interprets none of them, so its parsers report such a value instead of misreading it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quorate::apps {

enum class ValueKind {
    text,     ///< free text, such as a member's name
    path,     ///< a file or directory
    command,  ///< a shell command
    other,    ///< an address, a number or a list of words
};

/// Returns the kind of value that the option with the long name `option` takes.
ValueKind kind_of_option(std::string_view option);

/// Returns the first part of `value` that looks like $VARIABLE, ${VARIABLE}, $(COMMAND), `COMMAND`,
/// a systemd specifier such as %H, or a path's leading ~. Returns nullopt if there is none, or if
/// `value` is a command, which its shell expands.
std::optional<std::string> find_expansion(std::string_view value, ValueKind kind);

/// Returns whether a word of `value` starts with one of `markers`. The quoted parts of a command
/// are exempt, and so is a number in free text, as in `bay #3`.
bool has_comment(std::string_view value, ValueKind kind, std::string_view markers);

/// Returns whether `value` has quotes or an escaped space. One apostrophe inside it is not a quote.
bool has_quotes(std::string_view value);

/// Returns the start of an error message about `path` if it exists as written, because a corrected
/// path would abandon its data. Otherwise returns an empty string.
std::string warn_of_existing_data(const std::string& path);

}  // namespace quorate::apps
