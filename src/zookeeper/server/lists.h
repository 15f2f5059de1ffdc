// Helpers for parsing ZooKeeper's textual lists, such as "1, 2" or the server lines of an ensemble.
#pragma once

#include <algorithm>
#include <string_view>

#include "support/trim.h"

namespace quorate::zookeeper {

/// Removes the first item and its separator from `text`, and returns the item without surrounding
/// whitespace. Any character in `separators` ends an item.
inline std::string_view take_item(std::string_view& text, std::string_view separators) {
    const std::string_view item = text.substr(0, text.find_first_of(separators));
    text.remove_prefix(std::min(item.size() + 1, text.size()));
    return support::trimmed(item);
}

}  // namespace quorate::zookeeper
