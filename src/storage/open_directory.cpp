#include "storage/open_directory.h"

#include "codec/snapshot_image.h"
#include "storage/metadata_file.h"
#include "storage/real_folder.h"
#include "storage/recovery.h"

namespace quorate::storage {

namespace {

Result<MemberId> find_owner(Folder& folder, const std::string& path, const std::string& group,
                            base::Random& random) {
    const auto metadata = read_metadata(folder, path);
    if (!metadata) return metadata.error();
    if (!*metadata) {
        const MemberId owner = random.id<MemberId>();
        if (auto written = write_metadata(folder, {group, owner}); !written) return written.error();
        return owner;
    }
    if ((*metadata)->group.empty()) {
        // `quorate recover` leaves the group name empty if the old metadata file was unreadable.
        // Fill in the name now.
        const Metadata named{group, (*metadata)->owner};
        if (auto written = write_metadata(folder, named); !written) return written.error();
    } else if ((*metadata)->group != group) {
        return unusable_directory(
            path, "it belongs to the group " + (*metadata)->group + ", not " + group);
    }
    return (*metadata)->owner;
}

/// Returns true if the member was repaired and has no data yet, so it must not found a group.
/// Removes the `joins` marker once the member has data.
Result<bool> only_joins_groups(Folder& folder, bool has_data) {
    const auto names = folder.names();
    if (!names) return names.error();
    const bool marked = is_among(only_joins, *names);
    if (!marked || !has_data) return marked;
    if (auto removed = folder.remove(only_joins); !removed) return removed.error();
    return false;
}

}  // namespace

Result<DataDirectory> open_data_directory(const std::string& group, const MemberOptions& member,
                                          base::Random& random, std::function<void()> wake) {
    const std::string& path = member.data_dir;
    auto folder = RealFolder::lock(path);
    if (!folder) return folder.error();
    const auto owner = find_owner(**folder, path, group, random);
    if (!owner) return owner.error();
    auto found = recover(
        **folder, *owner, [] { return std::make_shared<codec::StoredImageReader>(); },
        member.replay_from);
    if (!found) return unusable_directory(path, found.error().message);
    const auto joins = only_joins_groups(**folder, found->stored.base != nullptr);
    if (!joins) return joins.error();
    JournalLimits limits;
    limits.entries_for_replays = member.kept_entries;
    limits.log_bytes_for_replays = 2 * std::uint64_t{member.kept_bytes};
    auto disk = Disk::open(std::move(*folder), *owner, random.next(), std::move(found->log_state),
                           limits, std::move(wake));
    if (!disk) return disk.error();
    found->stored.run = (*disk)->run();
    found->stored.rebooted = (*disk)->rebooted();
    found->stored.only_joins = *joins;
    for (const PollId action : (*disk)->marked_actions()) {
        auto& settled = found->stored.settled_actions;
        (settled ? *settled : settled.emplace()).push_back(action);
    }
    return DataDirectory{std::move(*disk), std::move(found->stored)};
}

}  // namespace quorate::storage
