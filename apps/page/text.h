// Converts names and data from members to text that is safe to display on the page.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "quorate/id.h"

namespace quorate::apps::page {

/// Returns `bytes` as valid UTF-8, truncated with "…" after `longest` bytes of input. Escapes
/// invalid UTF-8, control characters, line separators, and bidirectional embeddings, overrides and
/// isolates, as in \x1b.
std::string as_text(std::string_view bytes, std::size_t longest = 256);

/// Returns a member's name as displayable text, or the first digits of its id if the name is empty.
std::string name_of(const std::string& name, MemberId id);

}  // namespace quorate::apps::page
