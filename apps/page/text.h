// What members say, as text that a page can show. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "quorate/id.h"

namespace quorate::apps::page {

/// Valid UTF-8 that shows all of `bytes`, up to `longest` of them and "…". What is no UTF-8, a
/// control character, or would turn the direction of the text around it, is written as \x1b is.
std::string as_text(std::string_view bytes, std::size_t longest = 256);

/// A member's name as text; its id's first digits where the name isn't known.
std::string name_of(const std::string& name, MemberId id);

/// "ada", "ada and bob", "ada, bob, cleo and 7 more".
std::string some_of(const std::vector<std::string>& names);

}  // namespace quorate::apps::page
