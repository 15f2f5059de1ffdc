#include "storage/replaced_files.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "storage/metadata_file.h"
#include "storage/real_folder.h"
#include "storage/steps.h"

namespace quorate::storage {

namespace {

constexpr const char* automatic_aside = "set-aside-0";

/// Returns the path of the set-aside directory, a glob pattern if there are several (as after an
/// interruption), or an empty string if there is none.
Result<std::string> places_aside(const Steps& steps) {
    auto names = steps.folder().names();
    if (!names) return names.error();
    std::erase_if(*names, [](const std::string& name) { return !is_aside(name); });
    if (names->empty()) return std::string();
    return steps.in(names->size() == 1 ? names->front() : aside_prefix + std::string("*"));
}

/// Moves the staged files into the data directory, the metadata file last. The old files must
/// already be set aside. First renames the staging directory to `placing_name`, so that
/// finish_replacement() knows after a crash that the member's files in the data directory are new.
Result<> move_in(Steps& steps) {
    const auto begins = steps.has(beginning_name);
    if (!begins) return begins.error();
    if (*begins) {
        if (auto named = steps.rename_durably(beginning_name, placing_name); !named) return named;
    }
    const auto names = steps.names_in(placing_name);
    if (!names) return names.error();
    return steps.move_metadata_last(*names, placing_name + std::string("/"), "");
}

Result<std::string> replace_old(Steps& steps) {
    if (auto moved = steps.move_aside({}); !moved) return moved.error();
    if (auto placed = move_in(steps); !placed) return placed.error();
    return places_aside(steps);
}

void remove_new_files(const std::string& path) {
    std::error_code ignored;
    for (const char* name : {beginning_name, placing_name}) {
        std::filesystem::remove_all(path + '/' + name, ignored);
    }
}

Result<std::string> set_aside_in(Folder& folder, const std::string& path, const std::string& name) {
    Steps steps(folder, path);
    if (auto checked = check_no_undo_pending(folder, path); !checked) return checked.error();
    // Write the `joins` marker first, so that the member cannot found a group even if the repair is
    // interrupted.
    if (auto marked = steps.forbid_founding(); !marked) return marked.error();
    if (auto moved = steps.move_aside({beginning_name, placing_name}, name); !moved) {
        return moved.error();
    }
    auto aside = places_aside(steps);
    if (aside) steps.all_done();
    return aside;
}

}  // namespace

Result<std::string> set_aside(Folder& folder, const std::string& path) {
    return set_aside_in(folder, path, {});
}

Result<std::string> set_aside_automatically(Folder& folder, const std::string& path) {
    const auto names = folder.names();
    if (!names) return names.error();

    // Delete the previous repair's files from `aside`, unless that repair was interrupted and this
    // call resumes it.
    const std::filesystem::path aside = std::filesystem::path(path) / automatic_aside;
    std::error_code refused;
    // The previous repair was interrupted if both of these hold:
    // - `path` has no metadata file. A repair moves that file first.
    // - `path` and `aside` do not both have a manifest. Only a finished repair creates a second.
    const bool resumes = !is_among(metadata_name, *names) &&
                         (!is_among(manifest_name, *names) ||
                          !std::filesystem::exists(aside / manifest_name, refused));
    if (!resumes && !refused) std::filesystem::remove_all(aside, refused);
    if (refused) return file_error("cannot clear", aside, refused.value());
    for (const std::string& name : *names) {
        if (is_spare(name)) (void)folder.remove(name);
    }
    return set_aside_in(folder, path, automatic_aside);
}

Result<std::string> replace(Folder& folder, const std::string& path,
                            const std::function<Result<>(const std::string& path)>& write) {
    remove_new_files(path);  // an interrupted replace() may have left staged files
    Steps steps(folder, path);
    steps.on_rollback([&] { remove_new_files(path); });
    if (auto made = steps.make_folder(beginning_name); !made) return made.error();
    if (auto synced = folder.sync(); !synced) return synced.error();
    if (auto written = write(steps.in(beginning_name)); !written) return written.error();
    // The marker of an earlier repair is obsolete. After a crash, it would make the member report
    // an interrupted repair, and the operator would set the data aside.
    if (auto allowed = steps.allow_founding(); !allowed) return allowed.error();
    auto aside = replace_old(steps);
    if (!aside) return aside;
    steps.all_done();
    remove_new_files(path);
    return aside;
}

Result<std::optional<std::string>> finish_replacement(Folder& folder, const std::string& path) {
    if (auto checked = check_no_undo_pending(folder, path); !checked) return checked.error();
    Steps steps(folder, path);
    for (const char* name : {beginning_name, placing_name}) {
        if (auto checked = steps.check_no_link(name); !checked) return checked.error();
    }
    const auto is_whole = [&](const char* name) {
        return steps.has(name + std::string("/") + metadata_name);
    };
    const auto is_placed = is_whole(placing_name);
    if (!is_placed) return is_placed.error();
    const auto is_written = is_whole(beginning_name);
    if (!is_written) return is_written.error();
    const auto has_label = steps.has(metadata_name);
    if (!has_label) return has_label.error();
    Result<std::string> aside = std::string();
    if (*is_placed) {
        if (auto placed = move_in(steps); !placed) return placed.error();
        aside = places_aside(steps);
    } else if (*is_written && !*has_label) {
        aside = replace_old(steps);
    } else {
        return std::optional<std::string>();
    }
    if (!aside) return aside.error();
    steps.all_done();
    remove_new_files(path);
    return std::optional(std::move(*aside));
}

}  // namespace quorate::storage
