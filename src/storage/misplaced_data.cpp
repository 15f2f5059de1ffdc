#include "storage/misplaced_data.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <vector>

#include "storage/blocks.h"
#include "storage/metadata_file.h"
#include "storage/real_folder.h"
#include "storage/steps.h"

namespace quorate::storage {

namespace {

/// Returns true if `name` is a subdirectory of an unfinished recovery, restore or undo.
bool is_staging(const std::string& name) {
    return is_among(name, {beginning_name, placing_name, undo_source, undo_target, undo_placing});
}

/// Returns true if `quorate serve` or tooz would append `name` to the configured path.
bool is_appended_by_service(const std::string& name) {
    return name == "quorate" || is_numbered(name, "");
}

/// A directory that may be a member's. It has no names if it is missing or unreadable.
struct Candidate {
    explicit Candidate(const std::filesystem::path& where) {
        std::error_code unknown;
        path = std::filesystem::absolute(where, unknown).lexically_normal();
        if (!path.has_filename()) path = path.parent_path();
        const auto folder = RealFolder::open_read_only(where);
        if (!folder) return;
        in_use = (*folder)->in_use();
        if (auto listed = (*folder)->names()) names = std::move(*listed);
        std::sort(names.begin(), names.end());
        if (!has_snapshot()) return;
        if (const auto metadata = read_metadata(**folder, where); metadata && *metadata)
            group = (*metadata)->group;
    }

    bool has_snapshot() const { return !numbers_in(names, FileKind::state).empty(); }
    bool has_data_of(const std::string& wanted) const {
        return has_snapshot() && (group.empty() || group == wanted);
    }
    bool is_repaired() const { return is_among(only_joins, names); }
    /// Returns true if a member has left files here that no repair has set aside.
    bool has_member_files() const { return is_among(manifest_name, names) || has_snapshot(); }

    /// Returns the subdirectories that a member has used, except those of repair and recovery.
    std::vector<Candidate> children() const {
        std::vector<Candidate> found;
        for (const std::string& name : names) {
            std::error_code unknown;
            const auto has = [&](const char* file) {
                return std::filesystem::is_regular_file(path / name / file, unknown);
            };
            if (is_aside(name) || is_staging(name) || !(has(metadata_name) || has(only_joins)))
                continue;
            Candidate child(path / name);
            if (child.has_member_files() || child.is_repaired()) found.push_back(std::move(child));
        }
        return found;
    }

    std::filesystem::path path;  ///< absolute, and without a trailing slash
    std::vector<std::string> names;
    std::string group;  ///< empty without a snapshot, or if the metadata file is unreadable
    bool in_use = false;
};

}  // namespace

Result<> check_no_data_beside(const std::string& path, const std::string& group) {
    const Candidate own(path);
    if (own.has_snapshot()) return Done{};
    std::vector<Candidate> others = own.children();
    if (own.is_repaired()) {
        // The member has run in `path`, and will only join. Other data is a copy or obsolete,
        // unless its directory's name suggests that the configured path lacks its last part.
        std::erase_if(others, [&](const Candidate& child) {
            const std::string name = child.path.filename();
            return name != group && !is_appended_by_service(name);
        });
    } else {
        others.emplace_back(own.path.parent_path());
        if (is_appended_by_service(own.path.filename()))
            others.emplace_back(own.path.parent_path() / group);
    }
    for (const Candidate& other : others) {
        if (other.in_use || !other.has_data_of(group)) continue;
        return unusable_directory(
            path, "the member would start empty, although " + other.path.string() +
                      " holds the data of " + group +
                      ". Move those files or restore the backup into " + path +
                      ", or correct the configured path (a Coordinator appends TYPE.INSTANCE to "
                      "it, `quorate serve` appends quorate, and tooz a number). If that data is "
                      "obsolete, set it aside with `quorate repair --data-dir " +
                      other.path.string() + '`');
    }
    return Done{};
}

Result<> check_is_not_beside_data(const std::string& path) {
    const Candidate own(path);
    const auto is_own = [](const std::string& name) {
        return is_staging(name) || (is_member_file(name) && name != only_joins);
    };
    if (std::ranges::any_of(own.names, is_own)) return Done{};
    std::vector<Candidate> others = own.children();
    if (Candidate parent(own.path.parent_path()); !own.is_repaired() && parent.has_member_files())
        others.push_back(std::move(parent));
    if (others.empty()) return Done{};
    constexpr std::size_t max_listed = 5;
    std::string listed = others.front().path;
    for (std::size_t i = 1; i < std::min(others.size(), max_listed); ++i)
        listed += " or " + others[i].path.string();
    if (others.size() > max_listed) listed += " or another subdirectory";
    return unusable_directory(
        path, "it contains no member data: give the member's own directory, " + listed);
}

Result<> check_is_only_candidate(const std::string& path) {
    const Candidate own(path);
    if (own.in_use || own.group.empty()) return Done{};
    for (const Candidate& child : own.children()) {
        const std::string name = child.path.filename();
        if (child.group != own.group || (name != own.group && !is_appended_by_service(name)))
            continue;
        return unusable_directory(path, "both it and " + child.path.string() + " hold data of " +
                                            own.group +
                                            ": give that subdirectory or, if its data is "
                                            "obsolete, set that aside with `quorate repair`");
    }
    return Done{};
}

Result<> check_restore_target(const std::string& path, const std::string& group) {
    const Candidate own(path);
    const auto refuse = [&](const std::string& whose, const std::filesystem::path& target) {
        return unusable_directory(
            path, "it contains " + whose + " data directory: restore into " + target.string());
    };
    if (std::error_code unknown; std::filesystem::is_directory(own.path / group, unknown))
        return refuse("this group's", own.path / group);
    for (const Candidate& child : own.children()) {
        const std::string name = child.path.filename();
        if (is_appended_by_service(name) && (child.has_data_of(group) || child.is_repaired()))
            return refuse("this group's", child.path);
        if (own.is_repaired()) continue;
        if (child.group == group) return refuse("this group's", child.path);
        if (child.group == name) return refuse("another group's", own.path / group);
    }
    return Done{};
}

}  // namespace quorate::storage
