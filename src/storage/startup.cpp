#include "storage/startup.h"

#include "codec/snapshot_image.h"
#include "raft/log.h"
#include "storage/file_names.h"
#include "storage/side_files.h"

namespace quorate::storage {

namespace {

std::shared_ptr<raft::StateReader> make_image_reader() {
    return std::make_shared<codec::StoredImageReader>();
}

raft::TermHistory terms_of(const io::LogStore::Stored& stored) {
    raft::Log log(stored.base);
    log.append(stored.entries);
    return log.terms();
}

IncarnationId incarnation_in(const raft::Snapshot& snapshot) {
    return codec::LoadedImage::in(snapshot).machine().founding().incarnation;
}

}  // namespace

Result<Recovered> load_at_startup(Folder& folder, MemberId owner, const MemberOptions& member) {
    auto found = recover(folder, owner, make_image_reader, member.replay_from);
    if (!found)
        return member.auto_repair ? load_remains(folder, owner, found.error()) : found.error();
    Manifest& manifest = found->log_state.manifest;
    if (!manifest.refusal) {
        if (auto read = read_side_files(folder, found->stored); !read) return read.error();
        if (!found->stored.base) return found;
        // The member has data of its own now, so its list of data holders is obsolete.
        if (!is_gone(folder, data_holders_name))
            found->log_state.leftovers.emplace_back(data_holders_name);
        manifest.incarnation = incarnation_in(*found->stored.base);
        found->log_state.terms = terms_of(found->stored);
        return found;
    }
    if (member.auto_repair && manifest.refusal->is_copy)
        return load_remains(folder, owner,
                            {ErrorCode::refused, "it is an outdated copy or a clone"});
    Recovered refused;
    refused.log_state.is_frozen = true;
    refused.stored.self = found->stored.self;
    refused.stored.refusal = manifest.refusal;
    return refused;
}

Result<Recovered> load_remains(Folder& folder, MemberId owner, const Error& problem) {
    // `owner` (the directory's id) was read from the metadata file, which may be damaged. Trust it
    // only if the manifest confirms it. Otherwise use the id in a segment or snapshot header.
    if (const auto manifest = read_manifest(folder, owner); !manifest || manifest->sequence == 0)
        owner = owner_of(folder).value_or(owner);
    const auto read = read_manifest(folder, owner);
    const Manifest manifest = read ? *read : Manifest{};
    const Survey found = survey(folder, owner, make_image_reader);
    const io::LogStore::Stored& salvaged = found.stored;
    if ((manifest.sequence == 0 && !salvaged.base) ||
        (manifest.refusal && !manifest.refusal->is_copy))
        return problem;

    io::Remains remains{problem.message, manifest.incarnation, manifest.committed,
                        std::min(found.log_state.end.applied, found.log_state.end.last),
                        found.log_state.terms};
    if (salvaged.base && manifest.incarnation &&
        manifest.incarnation != incarnation_in(*salvaged.base)) {
        // The readable snapshot is from an incarnation that this member has abandoned.
        remains.readable = 0;
        remains.terms = {};
    } else if (salvaged.base) {
        remains.incarnation = incarnation_in(*salvaged.base);
        const raft::Index covered = salvaged.base->index;
        remains.readable = std::clamp(salvaged.applied, covered, covered + salvaged.entries.size());
        remains.terms = terms_of(salvaged);
    }
    Recovered frozen;
    frozen.log_state.is_frozen = true;
    frozen.stored.remains = std::move(remains);
    return frozen;
}

}  // namespace quorate::storage
