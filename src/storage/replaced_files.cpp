#include "storage/replaced_files.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "storage/metadata_file.h"
#include "storage/real_folder.h"

namespace quorate::storage {

namespace {

using Names = std::vector<std::string>;

constexpr const char* aside_prefix = "set-aside-";
constexpr const char* automatic_aside = "set-aside-0";

/// A sequence of changes to a directory. The destructor undoes them in reverse order unless
/// all_done() was called.
class Steps {
public:
    Steps(Folder& folder, std::string path) : folder_(folder), path_(std::move(path)) {}
    ~Steps() {
        for (; !rollback_.empty(); rollback_.pop_back()) rollback_.back()();
    }
    Steps(const Steps&) = delete;
    Steps& operator=(const Steps&) = delete;

    void all_done() { rollback_.clear(); }
    void on_rollback(std::function<void()> step) { rollback_.push_back(std::move(step)); }

    Result<> make_folder(const std::string& name) {
        if (auto made = make_subdirectory(path_, name); !made) return made;
        on_rollback([where = in(name)] {
            std::error_code ignored;
            std::filesystem::remove(where, ignored);
        });
        return Done{};
    }
    Result<> rename(const std::string& from, const std::string& to) {
        if (auto renamed = folder_.rename(from, to); !renamed) return renamed;
        on_rollback([this, from, to] { (void)folder_.rename(to, from); });
        return Done{};
    }
    /// Moves the files `names` between the data directory and a subdirectory, then syncs both
    /// directories. `from` and `to` are path prefixes: "" for the data directory, and "name/" for
    /// the subdirectory.
    Result<> move(const Names& names, const std::string& from, const std::string& to) {
        for (const std::string& name : names) {
            if (auto moved = rename(from + name, to + name); !moved) return moved;
        }
        const std::string inner = in(from + to);
        if (auto synced = sync(inner); !synced) return synced;
        on_rollback([this, inner] { (void)sync(inner); });
        return Done{};
    }

    /// Syncs the subdirectory `inner`, then the data directory.
    Result<> sync(const std::string& inner) {
        auto there = RealFolder::open_read_only(inner);
        if (!there) return there.error();
        if (auto synced = (*there)->sync(); !synced) return synced;
        return folder_.sync();
    }

    Result<bool> has(const std::string& name) const {
        std::error_code refused;
        const bool there = std::filesystem::exists(in(name), refused);
        if (refused) return file_error("cannot read", in(name), refused.value());
        return there;
    }
    Folder& folder() const { return folder_; }
    std::string in(const std::string& name) const { return path_ + '/' + name; }

private:
    Folder& folder_;
    const std::string path_;
    std::vector<std::function<void()>> rollback_;
};

bool is_aside(const std::string& name) {
    return is_numbered(name, aside_prefix);
}

/// Returns the path of the set-aside directory, a glob pattern if there are several (as after an
/// interruption), or an empty string if there is none.
Result<std::string> places_aside(const Steps& steps) {
    auto names = steps.folder().names();
    if (!names) return names.error();
    std::erase_if(*names, [](const std::string& name) { return !is_aside(name); });
    if (names->empty()) return std::string();
    return steps.in(names->size() == 1 ? names->front() : aside_prefix + std::string("*"));
}

/// Moves the member's files into the subdirectory `aside`, which may already exist. Picks an unused
/// name if `aside` is an empty string. Does not move the `only_joins` marker file.
///
/// Moves and syncs the metadata file, and any files named in `first`, before the rest. A member
/// refuses a log without a metadata file, so it cannot load a partial log after a crash midway.
Result<> move_aside(Steps& steps, Names first, std::string aside = {}) {
    const auto names = steps.folder().names();
    if (!names) return names.error();
    first.emplace_back(metadata_name);
    std::erase_if(first, [&](const std::string& name) { return !is_among(name, *names); });
    Names rest;
    for (const std::string& name : *names) {
        const bool stays = is_among(name, first) || name == only_joins;
        if (!stays && is_member_file(name)) rest.push_back(name);
    }
    // Move the manifest last, because an interrupted automatic repair needs it to resume.
    std::stable_partition(rest.begin(), rest.end(),
                          [](const std::string& name) { return name != manifest_name; });
    if (first.empty() && rest.empty()) {
        // There is nothing to move. An interrupted earlier attempt may have moved the files without
        // syncing the set-aside directories, so sync them now.
        for (const std::string& name : *names) {
            if (!is_aside(name)) continue;
            if (auto synced = steps.sync(steps.in(name)); !synced) return synced;
        }
        return Done{};
    }
    for (int number = 1; aside.empty(); ++number) {
        const std::string name = aside_prefix + std::to_string(number);
        if (!is_among(name, *names)) aside = name;
    }
    if (auto made = steps.make_folder(aside); !made) return made;
    if (auto moved = steps.move(first, "", aside + '/'); !moved) return moved;
    return steps.move(rest, "", aside + '/');
}

/// Moves the staged files into the data directory, the metadata file last. The old files must
/// already be set aside. First renames the staging directory to `placing_name`, so that
/// finish_replacement() knows after a crash that the member's files in the data directory are new.
Result<> move_in(Steps& steps) {
    const auto begins = steps.has(beginning_name);
    if (!begins) return begins.error();
    if (*begins) {
        if (auto named = steps.rename(beginning_name, placing_name); !named) return named;
        if (auto synced = steps.folder().sync(); !synced) return synced;
    }
    const std::string placing = placing_name + std::string("/");
    const auto written = RealFolder::open_read_only(steps.in(placing));
    if (!written) return written.error();
    auto names = (*written)->names();
    if (!names) return names.error();
    std::erase(*names, metadata_name);
    if (auto moved = steps.move(*names, placing, ""); !moved) return moved;
    return steps.move({metadata_name}, placing, "");
}

Result<std::string> replace_old(Steps& steps) {
    if (auto moved = move_aside(steps, {}); !moved) return moved.error();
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
    // Write the `joins` marker first, so that the member cannot found a group even if the repair is
    // interrupted.
    const auto names = folder.names();
    if (!names) return names.error();
    if (!is_among(only_joins, *names)) {
        steps.on_rollback([&] { (void)folder.remove(only_joins); });
        if (auto marked = mark_as_joining(folder); !marked) return marked.error();
    }
    if (auto moved = move_aside(steps, {beginning_name, placing_name}, name); !moved) {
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
    auto aside = replace_old(steps);
    if (!aside) return aside;
    steps.all_done();
    remove_new_files(path);
    return aside;
}

Result<std::optional<std::string>> finish_replacement(Folder& folder, const std::string& path) {
    Steps steps(folder, path);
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
