#include "storage/steps.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <tuple>

#include "io/timespec.h"
#include "storage/metadata_file.h"
#include "storage/real_folder.h"

namespace quorate::storage {

bool is_aside(const std::string& name) {
    return is_numbered(name, aside_prefix);
}

std::string unused_aside(const Names& names) {
    for (int number = 1;; ++number) {
        std::string name = aside_prefix + std::to_string(number);
        if (!is_among(name, names)) return name;
    }
}

Result<> Steps::make_folder(const std::string& name) {
    if (auto checked = check_no_link(name); !checked) return checked;
    if (auto made = make_subdirectory(path_, name); !made) return made;
    on_rollback([where = in(name)] {
        std::error_code ignored;
        std::filesystem::remove(where, ignored);
    });
    return Done{};
}

Result<> Steps::rename(const std::string& from, const std::string& to) {
    if (auto renamed = folder_.rename(from, to); !renamed) return renamed;
    on_rollback([this, from, to] { (void)folder_.rename(to, from); });
    return Done{};
}

Result<> Steps::rename_durably(const std::string& from, const std::string& to) {
    if (auto renamed = rename(from, to); !renamed) return renamed;
    return folder_.sync();
}

Result<> Steps::move(const Names& names, const std::string& from, const std::string& to) {
    for (const std::string& name : names) {
        if (auto moved = rename(from + name, to + name); !moved) return moved;
    }
    for (const std::string& inner : {to, from}) {
        if (inner.empty()) continue;
        if (auto synced = sync(inner); !synced) return synced;
        on_rollback([this, inner] { (void)sync(inner); });
    }
    return Done{};
}

Result<> Steps::move_metadata_last(Names names, const std::string& from, const std::string& to) {
    const bool has_metadata = std::erase(names, metadata_name) > 0;
    if (auto moved = move(names, from, to); !moved || !has_metadata) return moved;
    return move({metadata_name}, from, to);
}

Result<> Steps::move_aside(Names first, std::string aside) {
    const auto names = folder_.names();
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
            if (auto synced = sync(name); !synced) return synced;
        }
        return Done{};
    }
    if (aside.empty()) aside = unused_aside(*names);
    if (auto made = make_folder(aside); !made) return made;
    if (auto moved = move(first, "", aside + '/'); !moved) return moved;
    if (auto moved = move(rest, "", aside + '/'); !moved) return moved;
    return make_newest(aside);
}

Result<> Steps::forbid_founding() {
    const auto names = folder_.names();
    if (!names) return names.error();
    if (is_among(only_joins, *names)) return Done{};
    on_rollback([this] { (void)folder_.remove(only_joins); });
    return mark_as_joining(folder_);
}

Result<> Steps::allow_founding() {
    const auto is_marked = has(only_joins);
    if (!is_marked) return is_marked.error();
    if (!*is_marked) return Done{};
    if (auto removed = folder_.remove(only_joins); !removed) return removed;
    on_rollback([this] { (void)mark_as_joining(folder_); });
    return Done{};
}

Result<> Steps::sync(const std::string& name) {
    auto there = RealFolder::open_read_only(in(name));
    if (!there) return there.error();
    if (auto synced = (*there)->sync(); !synced) return synced;
    return folder_.sync();
}

Result<> Steps::check_no_link(const std::string& name) const {
    std::error_code unknown;
    if (!std::filesystem::is_symlink(in(name), unknown)) return Done{};
    return unusable_directory(
        path_, name + " is a symbolic link: remove it, or replace it with a real directory");
}

Result<bool> Steps::has(const std::string& name) const {
    std::error_code refused;
    const bool there = std::filesystem::exists(in(name), refused);
    if (refused) return file_error("cannot read", in(name), refused.value());
    return there;
}

Result<Names> Steps::names_in(const std::string& name) const {
    const auto there = RealFolder::open_read_only(in(name));
    if (!there) return there.error();
    return (*there)->names();
}

Result<Names> Steps::list_aside() const {
    const auto names = folder_.names();
    if (!names) return names.error();
    // Equal times are ordered by number, for which the name's length counts first.
    std::vector<std::tuple<std::filesystem::file_time_type, std::size_t, std::string>> found;
    for (const std::string& name : *names) {
        std::error_code unknown;
        if (!is_aside(name) ||
            !std::filesystem::is_directory(std::filesystem::symlink_status(in(name), unknown)))
            continue;
        found.emplace_back(std::filesystem::last_write_time(in(name), unknown), name.size(), name);
    }
    std::sort(found.rbegin(), found.rend());
    Names newest_first;
    for (auto& each : found) newest_first.push_back(std::move(std::get<std::string>(each)));
    return newest_first;
}

Result<> Steps::make_newest(const std::string& name) {
    auto others = list_aside();
    if (!others) return others.error();
    std::erase(*others, name);
    if (others->empty()) return Done{};
    std::error_code ignored;  // a wrong order must not prevent a repair
    const auto latest = std::filesystem::last_write_time(in(others->front()), ignored);
    if (std::filesystem::last_write_time(in(name), ignored) > latest) return Done{};
    // FAT stores times in steps of 2 s.
    set_time(name, latest + std::chrono::seconds(2));
    return sync(name);
}

void Steps::set_time(const std::string& name, std::filesystem::file_time_type time) const {
    if (time == std::filesystem::file_time_type::min()) return;  // last_write_time() has failed
    const auto since_1970 = std::chrono::file_clock::to_sys(time).time_since_epoch();
    const std::array<timespec, 2> times{timespec{0, UTIME_OMIT}, io::to_timespec(since_1970)};
    (void)utimensat(AT_FDCWD, in(name).c_str(), times.data(), AT_SYMLINK_NOFOLLOW);
}

}  // namespace quorate::storage
