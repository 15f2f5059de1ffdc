#include "storage/recovery.h"

#include <algorithm>
#include <set>

#include "storage/earlier.h"
#include "storage/log_reading.h"

namespace quorate::storage {

namespace {

/// Salvages a damaged log. The damage splits the log into readable fragments. Returns the best of
/// them by LogReading::extent(), but with the hard state that has the highest term in any fragment.
Survey salvage(Folder& folder, MemberId owner, const raft::MakeStateReader& read) {
    std::optional<LogReading> longest;
    raft::HardState last;
    bool stopped = false;
    LogReading all(folder, owner);
    (void)all.find_files();
    std::set<std::uint64_t> damaged;
    for (std::size_t place = 0; place == 0 || place < all.files();) {
        LogReading each = all;
        place = each.read_from(place, read, damaged);
        stopped = each.stopped();
        const raft::HardState& hard_state = each.found().log_state.end.hard_state;
        if (hard_state.term >= last.term) last = hard_state;
        if (!longest || each.extent() > longest->extent()) longest.emplace(std::move(each));
    }
    Survey seen{std::move(longest->found()), stopped, {}, {}};
    seen.log_state.end.hard_state = seen.stored.hard_state = last;
    return seen;
}

}  // namespace

Result<Recovered> recover(Folder& folder, MemberId owner, const raft::MakeStateReader& read,
                          std::optional<raft::Index> replay_from) {
    LogReading log(folder, owner);
    if (auto whole = log.read(read); !whole) return whole.error();
    Recovered& found = log.found();
    if (replay_from) {
        found.stored.earlier = read_earlier(folder, owner, found.log_state, *replay_from, read);
    }
    return std::move(found);
}

Survey survey(Folder& folder, MemberId owner, const raft::MakeStateReader& read) {
    LogReading log(folder, owner);
    const Result<> whole = log.read(read);
    Survey seen = whole ? Survey{std::move(log.found()), log.stopped(), {}, {}}
                        : salvage(folder, owner, read);
    seen.files = check_files(folder, owner);
    if (!whole) seen.damage = whole.error();
    if (const auto& refusal = seen.log_state.manifest.refusal; refusal && refusal->is_copy)
        seen.damage = Error{ErrorCode::unusable_data, refusal->reason};
    for (const KeptFile& file : seen.files) {
        if (!seen.damage) seen.damage = file.damage;
    }
    return seen;
}

std::optional<MemberId> owner_of(Folder& folder) {
    const auto names = folder.names();
    if (!names) return std::nullopt;
    for (const std::string& name : *names) {
        for (const FileKind kind : {FileKind::log, FileKind::state}) {
            const auto number = number_in(name, kind);
            if (!number) continue;
            const auto file = folder.open(name);
            std::string header(FileHeader::bytes, '\0');
            if (!file || !(*file)->read(0, header.data(), header.size())) continue;
            const MemberId owner{word_at(header, 2), word_at(header, 3)};
            if (read_header(header, kind, *number, owner)) return owner;
        }
    }
    return std::nullopt;
}

}  // namespace quorate::storage
