// Implements the offline operations on a data directory: inspect, repair, recover and undo.
#include <sys/random.h>

#include <algorithm>
#include <chrono>
#include <filesystem>

#include "base/random.h"
#include "codec/snapshot_image.h"
#include "consensus/machine_status.h"
#include "quorate/data_directory.h"
#include "storage/log_writer.h"
#include "storage/metadata_file.h"
#include "storage/real_folder.h"
#include "storage/recovery.h"
#include "storage/refounding.h"
#include "storage/replaced_files.h"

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
                               const std::vector<storage::CheckedFile>& checked) {
    std::vector<KeptFile> files;
    auto names = folder.names();
    if (!names) return files;
    std::sort(names->begin(), names->end());
    for (const std::string& name : *names) {
        if (!storage::is_member_file(name)) continue;
        std::error_code gone;  // a running member may have removed the file
        KeptFile kept{name, std::filesystem::file_size(path / name, gone)};
        if (gone) continue;
        for (const storage::CheckedFile& each : checked) {
            if (each.name != name) continue;
            kept.first_index = each.first;
            kept.last_index = each.last;
            kept.term = each.term;
            kept.damage = each.damage;
        }
        files.push_back(std::move(kept));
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
    return write_metadata(**folder, metadata);
}

/// Locks the data directory `path`. Unlike a member, fails if it does not exist.
Result<std::unique_ptr<RealFolder>> lock_existing(const std::string& path) {
    if (auto there = RealFolder::open_read_only(path); !there) return there.error();
    return RealFolder::lock_for_member(path);
}

}  // namespace

Result<KeptData> inspect_data(const std::string& path) {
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
        kept.protocol_level = machine->level();
        kept.oldest_release = machine->oldest_release();
        for (const consensus::MemberRecord& member : machine->roster())
            kept.members.push_back(member.name);
        describe_machines(*machine, kept.machines, [&](MemberId) { return kept.in_use; });
    }
    return kept;
}

Result<std::string> repair_data(const std::string& path) {
    auto folder = lock_existing(path);
    if (!folder) return folder.error();
    return storage::set_aside(**folder, path);
}

Result<std::string> recover_data(const std::string& path) {
    auto folder = lock_existing(path);
    if (!folder) return folder.error();
    const auto finished = storage::finish_replacement(**folder, path);
    if (!finished) return finished.error();
    if (*finished) return **finished;
    const auto metadata_file = storage::find_metadata(**folder, path);
    if (!metadata_file) return (*folder)->obstacle().value_or(metadata_file.error());
    std::uint64_t seed = 0;
    if (getrandom(&seed, sizeof seed, 0) != sizeof seed) {
        return unusable_directory(path, "getrandom() failed, so recovery cannot generate new ids");
    }
    base::Random random(seed);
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
    auto folder = lock_existing(path);
    if (!folder) return folder.error();
    return storage::bring_back(**folder, path);
}

}  // namespace quorate
