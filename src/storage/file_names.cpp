#include "storage/file_names.h"

#include <algorithm>

#include "storage/blocks.h"

namespace quorate::storage {

namespace {

constexpr std::string_view unfinished_prefix = "new-";
constexpr std::string_view spare_prefix = "spare-";

bool is_whole(const std::string& name) {
    return name == metadata_name || name == manifest_name || name == only_joins ||
           name == age_name || name == data_holders_name || is_data_file(name);
}

}  // namespace

std::string unfinished_name(const std::string& name) {
    return std::string(unfinished_prefix) + name;
}

std::string spare_name(std::uint64_t file) {
    return std::string(spare_prefix) + std::to_string(file);
}

bool is_data_file(const std::string& name) {
    return number_in(name, FileKind::log) || number_in(name, FileKind::state);
}

bool is_spare(const std::string& name) {
    return is_numbered(name, spare_prefix);
}

bool is_unfinished(const std::string& name) {
    return name == unfinished_log ||
           (name.starts_with(unfinished_prefix) && is_whole(name.substr(unfinished_prefix.size())));
}

bool is_member_file(const std::string& name) {
    return is_whole(name) || is_spare(name) || is_unfinished(name);
}

bool is_numbered(std::string_view name, std::string_view prefix) {
    return name.size() > prefix.size() && name.starts_with(prefix) &&
           name.find_first_not_of("0123456789", prefix.size()) == name.npos;
}

bool is_among(std::string_view name, const std::vector<std::string>& names) {
    return std::find(names.begin(), names.end(), name) != names.end();
}

}  // namespace quorate::storage
