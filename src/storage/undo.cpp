// Implements bring_back() of replaced_files.h. Each phase ends with a rename or removal of a
// subdirectory, so the names in the data directory show where to resume (metadata_file.h).
#include <algorithm>
#include <filesystem>
#include <optional>
#include <system_error>

#include "storage/blocks.h"
#include "storage/metadata_file.h"
#include "storage/real_folder.h"
#include "storage/recovery.h"
#include "storage/replaced_files.h"
#include "storage/steps.h"

namespace quorate::storage {

namespace {

std::string inside(const std::string& subdirectory) {
    return subdirectory + '/';
}

/// Returns true if `name` is a file or a staging directory that a repair sets aside.
bool is_set_aside_by_repair(const std::string& name) {
    return (is_member_file(name) && name != only_joins) || name == beginning_name ||
           name == placing_name;
}

/// Returns true if `rest` completes `part`, which are both lists of files. An interrupted repair or
/// recovery leaves a part without the manifest, because it moves that file last. Its rerun moves
/// the rest, which lacks the metadata file, to another set-aside directory.
bool completes(const Names& rest, const Names& part) {
    const auto is_in_part = [&](const std::string& name) { return is_among(name, part); };
    return std::any_of(rest.begin(), rest.end(), is_set_aside_by_repair) &&
           std::any_of(part.begin(), part.end(), is_set_aside_by_repair) &&
           !is_among(metadata_name, rest) && !is_in_part(manifest_name) &&
           std::none_of(rest.begin(), rest.end(), is_in_part);
}

/// Returns the directory id of the files in `subdirectory`, or nullopt if none of them shows it.
Result<std::optional<MemberId>> find_owner(const Steps& steps, const std::string& subdirectory) {
    const auto folder = RealFolder::open_read_only(steps.in(subdirectory));
    if (!folder) return folder.error();
    // Prefer the headers, because the metadata file has no checksum.
    std::optional<MemberId> owner = owner_of(**folder);
    if (owner) return owner;
    const auto metadata = read_metadata(**folder, steps.in(subdirectory));
    if (metadata && *metadata) {
        owner = (*metadata)->owner;
    } else if (const auto& obstacle = (*folder)->obstacle()) {
        return *obstacle;
    }
    return owner;
}

struct SetAsideFiles {
    std::string directory;  ///< empty if no files are set aside
    Names names;
};

/// Returns the newest set-aside directory that has any of a member's files.
Result<SetAsideFiles> find_newest_aside(const Steps& steps) {
    const auto all = steps.list_aside();
    if (!all) return all.error();
    for (const std::string& directory : *all) {
        auto names = steps.names_in(directory);
        if (!names) return names.error();
        if (is_among(only_joins, *names) ||
            std::any_of(names->begin(), names->end(), is_set_aside_by_repair))
            return SetAsideFiles{directory, std::move(*names)};
    }
    return SetAsideFiles{};
}

/// Removes the subdirectory `name`, which must have no file other than a lock file.
Result<> remove_emptied(Steps& steps, const std::string& name) {
    if (auto removed = steps.folder().remove(inside(name) + "lock"); !removed) return removed;
    std::error_code refused;
    std::filesystem::remove(steps.in(name), refused);
    if (refused) return file_error("cannot remove", steps.in(name), refused.value());
    steps.on_rollback([path = steps.in("."), name] { (void)make_subdirectory(path, name); });
    return steps.folder().sync();
}

/// Renames the newest set-aside directory to `undo_source`.
Result<> choose_source(Steps& steps, const std::string& path) {
    const auto present = steps.folder().names();
    if (!present) return present.error();
    const auto newest = find_newest_aside(steps);
    if (!newest) return newest.error();
    const bool is_staged = is_among(beginning_name, *present) || is_among(placing_name, *present);
    if ((is_staged && !is_among(metadata_name, *present)) ||
        (is_among(only_joins, *present) && completes(*present, newest->names))) {
        return unusable_directory(
            path, "a repair or recovery was interrupted: run that command again, then undo it");
    }
    if (newest->directory.empty()) {
        return Error{ErrorCode::unusable_data,
                     "there is nothing to undo: the data directory " + path +
                         " has no set-aside-N directory with a member's files"};
    }
    return steps.rename_durably(newest->directory, undo_source);
}

/// Adds the files that interrupted runs of the same repair or recovery set aside to `undo_source`.
Result<> gather_parts(Steps& steps) {
    while (true) {
        const auto rest = steps.names_in(undo_source);
        if (!rest) return rest.error();
        if (is_among(metadata_name, *rest)) return Done{};
        const auto part = find_newest_aside(steps);
        if (!part) return part.error();
        if (!completes(*rest, part->names)) return Done{};
        // Version 0.2.0 wrote no manifest, so the part may also be another member's directory.
        const auto owner = find_owner(steps, undo_source);
        if (!owner) return owner.error();
        const auto parts_owner = find_owner(steps, part->directory);
        if (!parts_owner) return parts_owner.error();
        if (*owner && *parts_owner && *owner != *parts_owner) return Done{};
        auto moved =
            steps.move_metadata_last(part->names, inside(part->directory), inside(undo_source));
        if (moved) moved = remove_emptied(steps, part->directory);
        if (!moved) return moved;
    }
}

/// Returns an error if any remaining move of an interrupted undo would replace a file other than
/// `joins`. Versions before 0.4.0 ignore the undo's subdirectories, so a member may have written
/// new files since. `present` lists the data directory, and `source` is `undo_source` or
/// `undo_placing`.
Result<> check_nothing_is_overwritten(const Steps& steps, const std::string& path,
                                      const Names& present, const std::string& source) {
    if (!is_among(undo_target, present)) return Done{};
    const auto moved_out = steps.names_in(undo_target);
    if (!moved_out) return moved_out.error();
    const auto to_move_in = steps.names_in(source);
    if (!to_move_in) return to_move_in.error();
    const auto refuse = [&](const std::string& name, const std::string& other, const char* advice) {
        return unusable_directory(path, "resuming the undo would overwrite a file, because both " +
                                            name + " and " + other + " exist. " + advice);
    };
    const bool is_placing = source == undo_placing;
    for (const std::string& name : present) {
        if (!is_set_aside_by_repair(name) || !is_among(name, is_placing ? *to_move_in : *moved_out))
            continue;
        return refuse(name, inside(is_placing ? undo_placing : undo_target) + name,
                      "If an older version has run here since, the present files may hold "
                      "acknowledged writes. To keep using them, move the undo-* directories "
                      "elsewhere. To finish the undo instead, move the member's present files "
                      "elsewhere, and run `quorate repair --undo` again");
    }
    for (const std::string& name : *to_move_in) {
        if (is_set_aside_by_repair(name) || name == only_joins || !is_among(name, *moved_out))
            continue;
        return refuse(inside(source) + name, inside(undo_target) + name,
                      "Move one of them elsewhere, and run `quorate repair --undo` again");
    }
    return Done{};
}

Result<> move_present_files_out(Steps& steps) {
    if (auto gathered = gather_parts(steps); !gathered) return gathered;
    if (auto marked = steps.forbid_founding(); !marked) return marked;
    if (auto made = steps.make_folder(undo_target); !made) return made;
    if (auto moved = steps.move_aside({beginning_name, placing_name}, undo_target); !moved)
        return moved;
    const auto moved = steps.names_in(undo_target);
    if (!moved) return moved.error();
    if (moved->empty()) {
        // Record the empty state of a repaired member, so that a second undo returns to it.
        const std::string marker = inside(undo_target) + only_joins;
        if (auto made = steps.folder().create(marker); !made) return made.error();
        steps.on_rollback([&steps, marker] { (void)steps.folder().remove(marker); });
    }
    if (auto synced = steps.sync(undo_target); !synced) return synced;
    return steps.rename_durably(undo_source, undo_placing);
}

Result<> move_old_files_in(Steps& steps) {
    auto names = steps.names_in(undo_placing);
    if (!names) return names.error();
    // Keep any other files, such as an operator's notes, in a set-aside directory.
    const auto others = std::stable_partition(names->begin(), names->end(), is_set_aside_by_repair);
    auto moved = steps.move({others, names->end()}, inside(undo_placing), inside(undo_target));
    if (moved) moved = steps.move_metadata_last({names->begin(), others}, inside(undo_placing), "");
    return moved ? remove_emptied(steps, undo_placing) : moved;
}

/// Removes the `joins` marker if the restored files include a snapshot, and gives `undo_target` its
/// final name. Files without a snapshot may be those of a repaired member, so they keep the marker.
Result<std::string> complete_undo(Steps& steps) {
    const auto names = steps.folder().names();
    if (!names) return names.error();
    if (!numbers_in(*names, FileKind::state).empty()) {
        if (auto allowed = steps.allow_founding(); !allowed) return allowed.error();
    }
    if (auto dated = steps.make_newest(undo_target); !dated) return dated.error();
    const std::string aside = unused_aside(*names);
    if (auto named = steps.rename_durably(undo_target, aside); !named) return named.error();
    return steps.in(aside);
}

}  // namespace

Result<std::string> bring_back(Folder& folder, const std::string& path) {
    Steps steps(folder, path);
    const auto names = folder.names();
    if (!names) return names.error();
    for (const std::string& name : *names) {
        if (!is_aside(name) && !is_among(name, {undo_source, undo_target, undo_placing})) continue;
        if (auto checked = steps.check_no_link(name); !checked) return checked.error();
    }
    const auto aside = steps.list_aside();
    if (!aside) return aside.error();
    // A rollback modifies the set-aside directories, so it must restore their order.
    for (const std::string& name : *aside) {
        std::error_code ignored;
        steps.on_rollback(
            [&steps, name, time = std::filesystem::last_write_time(steps.in(name), ignored)] {
                steps.set_time(name, time);
            });
    }
    const bool is_placing = is_among(undo_placing, *names);
    const bool is_chosen = is_among(undo_source, *names);
    const bool is_new = !is_chosen && !is_placing && !is_among(undo_target, *names);
    Result<> done = Done{};
    if (is_new) done = choose_source(steps, path);
    if (is_chosen || is_placing)
        done = check_nothing_is_overwritten(steps, path, *names,
                                            is_chosen ? undo_source : undo_placing);
    if (done && (is_new || is_chosen)) done = move_present_files_out(steps);
    if (done && (is_new || is_chosen || is_placing)) done = move_old_files_in(steps);
    if (!done) return done.error();
    auto moved_to = complete_undo(steps);
    if (moved_to) steps.all_done();
    return moved_to;
}

}  // namespace quorate::storage
