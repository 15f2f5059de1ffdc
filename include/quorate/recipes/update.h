// Changes a node's data, based on what it is now, even if others change it at the same time.
//
//   quorate::update(registry, "/config", [](std::string now) { return now + "threads=2\n"; });
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "quorate/registry.h"

namespace [[gnu::visibility("default")]] quorate {

/// Is given the data, and returns the new data. If it returns nothing, the data stays as it is. It is called again if
/// another component was faster. If the node is missing, it is given empty data, and the node is made.
using Edit = std::function<std::optional<std::string>(std::string data)>;

/// `done` is called once, with the error of the last try if there was one. unknown_outcome: for 15 s no leader lasted, and
/// nobody knows whether the change was made. In all other cases it was made once, or not at all.
void update(Registry& registry, const std::string& path, const Edit& edit, const Completion& done = {});

/// Adds to a whole number that all share. If the node is missing, the number is 0. `done` is given the sum, or an error:
/// bad_argument if the node holds something else, or the sum doesn't fit.
void add(Registry& registry, const std::string& path, std::int64_t amount,
         const std::function<void(Result<std::int64_t> sum)>& done = {});

}  // namespace quorate
