// Converts between strings and base::PayloadList.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/payload_list.h"

namespace quorate {

/// `elements` must not be empty.
inline base::PayloadList payload_list_of(const std::vector<std::string>& elements) {
    std::size_t bytes = 0;
    for (const std::string& each : elements) bytes += each.size();
    base::PayloadList::Builder builder(elements.size(), bytes);
    for (const std::string& each : elements) builder.add(each.copy(builder.end(), each.size()));
    return std::move(builder).finish();
}

inline std::vector<std::string> elements_of(const base::PayloadList& list) {
    std::vector<std::string> elements;
    for (std::size_t i = 0; i < list.count(); ++i) elements.push_back(list.at(i).str());
    return elements;
}

}  // namespace quorate
