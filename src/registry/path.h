// Validates and splits node paths. "/" is the root, and "/web/10.0.0.7:8080" is a node two levels
// below it. The allowed characters are those that ZooKeeper allows, plus those above U+FFFF.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "quorate/result.h"

namespace quorate::registry {

inline constexpr std::size_t max_path_bytes = 4096;
inline constexpr std::size_t max_depth = 64;
inline constexpr std::size_t sequence_number_width = 10;

/// Returns an error if `path` exceeds max_path_bytes or max_depth, otherwise nullopt.
std::optional<Error> find_excess_in_path(std::string_view path);
/// Returns an error if `path` is malformed or exceeds the limits, otherwise nullopt.
std::optional<Error> find_problem_in_path(std::string_view path);
/// Returns true if `name` is a valid path component.
bool is_valid_component(std::string_view name);
/// Returns true if `name` ends with a ZooKeeper sequence number: ten digits, or a minus sign and
/// nine digits after the counter has overflowed.
bool is_numbered(std::string_view name);

/// parent_of() returns the part of `path` before its last "/", or "/" if that part is empty.
/// name_in() returns the part after the last "/". Both require `path` to start with "/".
std::string_view parent_of(std::string_view path);
std::string_view name_in(std::string_view path);

/// Removes and returns the first component of `path`: for "/a/b", returns "a" and leaves "/b".
/// Returns an empty view if `path` is empty or the root.
std::string_view take_part(std::string_view& path);

}  // namespace quorate::registry
