// Implements the offline operations on a data directory: inspect, repair, recover, undo and
// restore.
#include <sys/random.h>

#include <algorithm>
#include <chrono>
#include <filesystem>

#include "base/random.h"
#include "base/text.h"
#include "codec/snapshot_image.h"
#include "consensus/machine_status.h"
#include "quorate/data_directory.h"
#include "quorate/spec.h"
#include "storage/backup_file.h"
#include "storage/log_writer.h"
#include "storage/metadata_file.h"
#include "storage/misplaced_data.h"
#include "storage/open_directory.h"
#include "storage/real_folder.h"
#include "storage/recovery.h"
#include "storage/refounding.h"
#include "storage/replaced_files.h"
#include "support/safe_text.h"

namespace quorate {

namespace {

using storage::Metadata;
using storage::RealFolder;
using storage::unusable_directory;

storage::Survey survey(storage::Folder& folder, MemberId owner) {
    return storage::survey(folder, owner,
                           [] { return std::make_shared<codec::StoredImageReader>(); });
}

std::vector<KeptFile> files_in(storage::Folder& folder, const std::filesystem::path& path,
                               const std::vector<KeptFile>& checked) {
    std::vector<KeptFile> files;
    auto names = folder.names();
    if (!names) return files;
    std::sort(names->begin(), names->end());
    for (const std::string& name : *names) {
        if (!storage::is_member_file(name)) continue;
        const auto found = std::ranges::find(checked, name, &KeptFile::name);
        KeptFile kept = found != checked.end() ? *found : KeptFile{name};
        std::error_code gone;  // a running member may have removed the file
        kept.bytes = std::filesystem::file_size(path / name, gone);
        if (!gone) files.push_back(std::move(kept));
    }
    return files;
}

Result<> write_beginning(const std::string& path, const Metadata& metadata, base::Random& random,
                         const io::LogStore::Write& beginning) {
    auto folder = RealFolder::lock_subdirectory(path);
    if (!folder) return folder.error();
    storage::LogWriter log_writer(**folder, metadata.owner, random.next(), {});
    if (auto begun = log_writer.begin(); !begun) return begun;
    if (auto added = log_writer.add(beginning); !added) return added;
    if (auto stopped = log_writer.stop(); !stopped) return stopped;
    return write_metadata(**folder, {metadata.group, metadata.owner, beginning.level});
}

/// Locks the data directory `path`. Unlike a member, fails if it does not exist.
Result<std::unique_ptr<RealFolder>> lock_existing(const std::string& path) {
    if (auto there = RealFolder::open_read_only(path); !there) return there.error();
    return RealFolder::lock_for_member(path);
}

Result<std::uint64_t> seed_for_ids(const std::string& path) {
    std::uint64_t seed = 0;
    if (getrandom(&seed, sizeof seed, 0) == sizeof seed) return seed;
    return unusable_directory(path, "getrandom() failed, so recovery cannot generate new ids");
}

/// Returns an error if a restore into `folder` would displace a member's files. The marker of a
/// repair and the incomplete staged files of an interrupted restore do not count.
Result<> check_vacant(storage::Folder& folder, const std::string& path) {
    if (auto checked = storage::check_no_undo_pending(folder, path); !checked) return checked;
    const auto names = folder.names();
    if (!names) return names.error();
    for (const char* staging : {storage::beginning_name, storage::placing_name}) {
        std::error_code unknown;
        const auto metadata = std::filesystem::path(path) / staging / storage::metadata_name;
        if (storage::is_among(storage::metadata_name, *names) ||
            !std::filesystem::exists(metadata, unknown))
            continue;
        return unusable_directory(
            path,
            "a restore or recovery was interrupted: run `quorate recover --yes` to finish it");
    }
    for (const std::string& name : *names) {
        if (name == storage::only_joins || !storage::is_member_file(name)) continue;
        return unusable_directory(path,
                                  "it already holds a member's files: restore into another "
                                  "directory, or first set them aside with `quorate repair`");
    }
    return Done{};
}

Result<> write_restored(const std::string& path, const Metadata& metadata, base::Random& random,
                        const io::LogStore::Write& beginning) {
    auto folder = RealFolder::lock_for_member(path);
    if (!folder) return folder.error();
    if (auto vacant = check_vacant(**folder, path); !vacant) return vacant;
    const auto placed = storage::replace(**folder, path, [&](const std::string& beside) {
        return write_beginning(beside, metadata, random, beginning);
    });
    if (!placed) return placed.error();
    return Done{};
}

/// Removes the directory `path` unless a process uses it, or it holds more than its lock file.
void remove_if_unused(const std::string& path) {
    const auto folder = lock_existing(path);
    if (!folder) return;
    if (const auto names = (*folder)->names(); !names || !names->empty()) return;
    (void)(*folder)->remove(storage::lock_name);
    std::error_code ignored;
    std::filesystem::remove(path, ignored);
}

}  // namespace

Result<KeptData> inspect_data(const std::string& path) {
    if (auto checked = storage::check_is_not_beside_data(path); !checked) return checked.error();
    auto folder = RealFolder::open_read_only(path);
    if (!folder) return folder.error();
    const auto metadata_file = storage::find_metadata(**folder, path);
    if (!metadata_file) return (*folder)->obstacle().value_or(metadata_file.error());
    const storage::Survey found = survey(**folder, metadata_file->metadata.owner);
    const storage::LogEnd& end = found.log_state.end;
    KeptData kept;
    kept.group = metadata_file->metadata.group;
    kept.id = end.self;
    kept.runs = end.run;
    kept.in_use = (*folder)->in_use();
    kept.stopped = found.stopped;
    kept.term = end.hard_state.term;
    kept.vote = end.hard_state.voted_for;
    kept.state_index = end.state.index;
    kept.last_index = end.last;
    kept.told_index = std::max(end.applied, end.state.index);
    kept.damage = found.damage ? found.damage : metadata_file->damage;
    kept.files = files_in(**folder, path, found.files);
    if (const auto& obstacle = (*folder)->obstacle()) return *obstacle;
    if (const auto machine = storage::apply_all(found.stored)) {
        kept.state_bytes = found.stored.base->state.size();
        const raft::Configuration* latest = &found.stored.base->configuration;
        for (const raft::Entry& entry : found.stored.entries) {
            if (entry.configuration) latest = entry.configuration.get();
        }
        kept.may_lag = !latest->is_voter(end.self) || machine->find_member(end.self) == nullptr;
        kept.protocol_level = machine->level();
        kept.oldest_release = machine->oldest_release();
        for (const consensus::MemberRecord& member : machine->roster())
            kept.members.push_back(member.name);
        describe_machines(*machine, kept.machines, [&](MemberId) { return kept.in_use; });
    }
    return kept;
}

std::optional<std::uint32_t> storage::read_stored_size(const std::string& path) {
    std::error_code unreadable;
    if (!std::filesystem::exists(path, unreadable) && !unreadable) return std::nullopt;
    auto folder = RealFolder::open_read_only(path);
    if (!folder) return 0;
    const auto metadata = read_metadata(**folder, path);
    if (!metadata) return 0;
    if (*metadata) {
        const Survey found = quorate::survey(**folder, (*metadata)->owner);
        if (found.damage || (*folder)->obstacle()) return 0;
        if (const auto machine = apply_all(found.stored)) return machine->coming_size();
    }
    if (is_gone(**folder, only_joins)) return std::nullopt;
    return 0;
}

Result<std::string> repair_data(const std::string& path) {
    if (auto checked = storage::check_is_not_beside_data(path); !checked) return checked.error();
    auto folder = lock_existing(path);
    if (!folder) return folder.error();
    return storage::set_aside(**folder, path);
}

Result<std::string> recover_data(const std::string& path) {
    if (auto checked = storage::check_is_not_beside_data(path); !checked) return checked.error();
    auto folder = lock_existing(path);
    if (!folder) return folder.error();
    const auto finished = storage::finish_replacement(**folder, path);
    if (!finished) return finished.error();
    if (*finished) return **finished;
    const auto metadata_file = storage::find_metadata(**folder, path);
    if (!metadata_file) return (*folder)->obstacle().value_or(metadata_file.error());
    const auto seed = seed_for_ids(path);
    if (!seed) return seed.error();
    base::Random random(*seed);
    const storage::Survey found = survey(**folder, metadata_file->metadata.owner);
    if (const auto& obstacle = (*folder)->obstacle()) return *obstacle;
    const auto beginning = storage::plan_recovery(
        found, path, std::chrono::system_clock::now().time_since_epoch(), random);
    if (!beginning) return beginning.error();
    const Metadata metadata{metadata_file->metadata.group, random.id<MemberId>()};
    return storage::replace(**folder, path, [&](const std::string& beside) {
        return write_beginning(beside, metadata, random, *beginning);
    });
}

Result<std::string> undo_repair(const std::string& path) {
    // A repaired directory has no member data either, but it has the marker of that repair.
    if (std::error_code unknown;
        !std::filesystem::exists(path + '/' + storage::only_joins, unknown)) {
        if (auto checked = storage::check_is_not_beside_data(path); !checked)
            return checked.error();
    }
    auto folder = lock_existing(path);
    if (!folder) return folder.error();
    return storage::bring_back(**folder, path);
}

Result<BackupInfo> restore_data(const std::string& file, const std::string& path,
                                const std::string& group, std::uint32_t size, bool pair) {
    if (!group.empty() && !base::is_group_name(group)) {
        return Error{ErrorCode::bad_argument,
                     "invalid group name \"" + support::excerpt(group) +
                         "\": expected TYPE.INSTANCE, each of 1 to 64 letters, digits, '_' or '-'"};
    }
    const auto backup = storage::read_backup(file);
    if (!backup) return backup.error();
    const auto seed = seed_for_ids(path);
    if (!seed) return seed.error();
    base::Random random(*seed);
    const auto beginning = storage::plan_incarnation(
        backup->machine, backup->source, path, std::chrono::system_clock::now().time_since_epoch(),
        random, {size, pair});
    if (!beginning) return beginning.error();

    std::error_code unknown;
    const bool is_new = !std::filesystem::exists(std::filesystem::symlink_status(path, unknown));
    const Metadata metadata{group.empty() ? backup->info.group : group, random.id<MemberId>()};
    if (auto checked = storage::check_restore_target(path, metadata.group); !checked)
        return checked.error();
    if (auto written = write_restored(path, metadata, random, *beginning); !written) {
        if (is_new) remove_if_unused(path);
        return written.error();
    }
    return backup->info;
}

}  // namespace quorate
