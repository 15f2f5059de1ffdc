#include "registry/path.h"

#include <algorithm>
#include <string>

#include "support/utf8.h"

namespace quorate::registry {

bool is_valid_component(std::string_view name) {
    if (name.empty() || name == "." || name == ".." || name.size() >= max_path_bytes) return false;
    while (!name.empty()) {
        const auto character = support::take_character(name);
        if (!character || *character == '/') return false;
        const bool control = *character < 0x20 || (*character >= 0x7F && *character < 0xA0);
        const bool private_use = *character >= 0xE000 && *character <= 0xF8FF;
        const bool special = *character >= 0xFFF0 && *character <= 0xFFFF;
        if (control || private_use || special) return false;
    }
    return true;
}

std::optional<Error> find_excess_in_path(std::string_view path) {
    if (path.size() > max_path_bytes) {
        return Error{ErrorCode::bad_argument,
                     "path too long: " + std::to_string(path.size()) + " bytes, the limit is 4096"};
    }
    if (static_cast<std::size_t>(std::count(path.begin(), path.end(), '/')) > max_depth) {
        return Error{ErrorCode::bad_argument, "path too deep: the limit is 64 components"};
    }
    return std::nullopt;
}

std::optional<Error> find_problem_in_path(std::string_view path) {
    const auto problem = [](const char* message) {
        return Error{ErrorCode::bad_argument, message};
    };
    if (!path.starts_with('/')) return problem("invalid path: expected a leading /");
    if (path == "/") return std::nullopt;
    if (path.ends_with('/')) return problem("invalid path: remove the trailing /");
    if (auto excess = find_excess_in_path(path)) return excess;
    while (!path.empty()) {
        if (!is_valid_component(take_part(path))) {
            return problem(
                "invalid path: each component must be non-empty UTF-8, must not be . or .., and "
                "must not contain control characters, U+E000 to U+F8FF or U+FFF0 to U+FFFF");
        }
    }
    return std::nullopt;
}

bool is_numbered(std::string_view name) {
    if (name.size() < sequence_number_width) return false;
    const std::string_view number = name.substr(name.size() - sequence_number_width);
    const auto is_digit = [](char each) { return each >= '0' && each <= '9'; };
    return (number.front() == '-' || is_digit(number.front())) &&
           std::all_of(number.begin() + 1, number.end(), is_digit);
}

std::string_view parent_of(std::string_view path) {
    const std::size_t last = path.rfind('/');
    return path.substr(0, std::max<std::size_t>(last, 1));
}

std::string_view name_in(std::string_view path) {
    return path.substr(path.rfind('/') + 1);
}

std::string_view take_part(std::string_view& path) {
    if (path.size() < 2) {
        path = {};
        return {};
    }
    const std::size_t end = std::min(path.find('/', 1), path.size());
    const std::string_view part = path.substr(1, end - 1);
    path.remove_prefix(end);
    return part;
}

}  // namespace quorate::registry
