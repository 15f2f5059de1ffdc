// Implements the offline operations on a data directory: inspect, repair and recover.
#include <sys/random.h>

#include <algorithm>
#include <chrono>

#include "base/random.h"
#include "codec/snapshot_image.h"
#include "consensus/machine_status.h"
#include "quorate/data_directory.h"
#include "storage/log_writer.h"
#include "storage/metadata_file.h"
#include "storage/real_folder.h"
#include "storage/recovery.h"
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

/// Returns the state machine after applying every stored entry to the snapshot, or nullopt if there
/// is no snapshot. Possibly uncommitted entries are applied too, because a member that was killed
/// does not know which of its last entries were committed.
std::optional<consensus::StateMachine> replay(const io::LogStore::Stored& stored) {
    if (!stored.base) return std::nullopt;
    consensus::StateMachine machine = codec::LoadedImage::in(*stored.base).machine();
    for (const raft::Entry& entry : stored.entries) {
        if (codec::changes_state(entry, Role::member)) machine.apply(entry.index, entry.data);
    }
    return machine;
}

std::vector<KeptFile> files_in(storage::Folder& folder,
                               const std::vector<storage::CheckedFile>& checked) {
    std::vector<KeptFile> files;
    auto names = folder.names();
    if (!names) return files;
    std::sort(names->begin(), names->end());
    for (const std::string& name : *names) {
        if (!storage::is_member_file(name)) continue;
        const auto file = folder.open(name);
        if (!file) continue;
        KeptFile kept{name, (*file)->size()};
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

/// Returns the founding record of a new incarnation that continues with `machine`'s data. Its only
/// member is `self`, under a new id, because a member id is valid in only one incarnation. Fails
/// unless `self` is a full member in the roster.
Result<consensus::Founding> refound(const consensus::StateMachine& machine, MemberId self,
                                    const std::string& path, base::Random& random) {
    if (!self) {
        return unusable_directory(
            path,
            "no readable file contains the member's id: recover from another member's directory");
    }
    const consensus::MemberRecord* record = machine.find_member(self);
    if (record == nullptr) {
        return unusable_directory(path,
                                  "it belongs to a member that left the group or was evicted: "
                                  "recover from another member's directory");
    }
    if (record->role != Role::member) {
        return unusable_directory(
            path,
            "it belongs to a witness or an observer: recover from the directory of a full member");
    }
    consensus::Founding founding = machine.founding();
    founding.epoch =
        consensus::epoch_after(founding.epoch, std::chrono::system_clock::now().time_since_epoch());
    founding.incarnation = random.id<IncarnationId>();
    founding.spec.size = machine.coming_size();
    // The group may have failed because a timing change made its timeouts too short to elect a
    // leader. So if the timing was ever changed at run time, and election_min is now below its
    // default, restore the default timing.
    if (founding.retimings > 0 && founding.spec.timing.election_min < Timing{}.election_min) {
        founding.spec.timing = {};
        ++founding.retimings;
    }
    founding.roster = {*record};
    founding.roster[0].id = random.id<MemberId>();
    founding.roster[0].run = 0;
    return founding;
}

Result<> write_beginning(const std::string& path, const Metadata& metadata, base::Random& random,
                         const io::LogStore::Write& beginning) {
    auto folder = RealFolder::lock(path);
    if (!folder) return folder.error();
    storage::LogWriter log_writer(**folder, metadata.owner, random.next(), {});
    if (auto begun = log_writer.begin(); !begun) return begun;
    if (auto added = log_writer.add(beginning); !added) return added;
    if (auto stopped = log_writer.stop(); !stopped) return stopped;
    return write_metadata(**folder, metadata);
}

}  // namespace

Result<KeptData> inspect_data(const std::string& path) {
    auto folder = RealFolder::open_read_only(path);
    if (!folder) return folder.error();
    const auto metadata_file = storage::find_metadata(**folder, path);
    if (!metadata_file) return metadata_file.error();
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
    kept.files = files_in(**folder, found.files);
    if (const auto machine = replay(found.stored)) {
        kept.state_bytes = found.stored.base->state.size();
        for (const consensus::MemberRecord& member : machine->roster())
            kept.members.push_back(member.name);
        describe_machines(*machine, kept.machines);
    }
    return kept;
}

Result<std::string> repair_data(const std::string& path) {
    if (auto there = RealFolder::open_read_only(path); !there) return there.error();
    auto folder = RealFolder::lock(path);
    if (!folder) return folder.error();
    return storage::set_aside(**folder, path);
}

Result<std::string> recover_data(const std::string& path) {
    if (auto there = RealFolder::open_read_only(path); !there) return there.error();
    auto folder = RealFolder::lock(path);
    if (!folder) return folder.error();
    const auto finished = storage::finish_replacement(**folder, path);
    if (!finished) return finished.error();
    if (*finished) return **finished;
    const auto metadata_file = storage::find_metadata(**folder, path);
    if (!metadata_file) return metadata_file.error();
    std::uint64_t seed = 0;
    if (getrandom(&seed, sizeof seed, 0) != sizeof seed) {
        return unusable_directory(path, "getrandom() failed, so recovery cannot generate new ids");
    }
    base::Random random(seed);
    const storage::Survey found = survey(**folder, metadata_file->metadata.owner);
    const auto machine = replay(found.stored);
    if (!machine) {
        return unusable_directory(
            path, "it has no readable snapshot: recover from another member's directory");
    }
    auto founding = refound(*machine, found.stored.self, path, random);
    if (!founding) return founding.error();

    const raft::Index last = found.log_state.end.last;
    const raft::Term term = std::max(found.stored.hard_state.term, found.stored.base->term) + 1;
    const MemberId self = founding->roster[0].id;
    consensus::StateMachine beginning(std::move(*founding));
    beginning.take_registry(consensus::data_without_members(*machine, last));
    beginning.take_user_machines(machine->user_machines().carried_over(last));
    auto snapshot = std::make_shared<raft::Snapshot>();
    snapshot->index = last;
    snapshot->term = term - 1;
    snapshot->configuration.voters = {self};  // more voters are added as members join
    snapshot->state = raft::State(std::make_shared<const codec::SnapshotImage>(beginning));

    const Metadata metadata{metadata_file->metadata.group, random.id<MemberId>()};
    return storage::replace(**folder, path, [&](const std::string& beside) {
        return write_beginning(beside, metadata, random,
                               {.self = self,
                                .hard_state = raft::HardState{term, {}},
                                .received = std::move(snapshot),
                                .applied = last});
    });
}

}  // namespace quorate
