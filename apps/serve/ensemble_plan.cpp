#include "apps/serve/ensemble_plan.h"

#include <algorithm>
#include <optional>

namespace quorate::apps {

namespace {

/// A tally of the participants: the members that count towards the group's size, unlike observers.
struct Places {
    std::uint32_t taken = 0;
    /// The number of desired participants, plus the current participants that still have to leave.
    std::uint32_t needed = 0;
    std::optional<std::uint64_t> next_to_go;
};

Places count_places(const EnsembleConfig& wanted, const GroupStatus& group) {
    Places places;
    places.needed = wanted.participants();
    for (const MemberInfo& member : group.members) {
        if (member.role == Role::observer) continue;
        ++places.taken;
        const auto id = server_id_of(member);
        if (id && wanted.has_participant(*id)) continue;
        ++places.needed;
        places.next_to_go = std::max(places.next_to_go, id);
    }
    return places;
}

}  // namespace

EnsembleConfig with_changes_of_file(EnsembleConfig agreed, const EnsembleConfig& file_before,
                                    const EnsembleConfig& file) {
    for (const auto& [id, server] : file_before.servers) {
        if (!file.servers.contains(id)) agreed.servers.erase(id);
    }
    for (const auto& [id, server] : file.servers) {
        const auto before = file_before.servers.find(id);
        if (before == file_before.servers.end() || before->second != server) {
            agreed.servers.insert_or_assign(id, server);
        }
    }
    return agreed;
}

std::uint32_t next_size(const EnsembleConfig& wanted, const GroupStatus& group) {
    const Places places = count_places(wanted, group);
    if (places.needed < group.size) return std::max(places.needed, places.taken);
    const bool grows = places.needed > group.size && places.taken >= group.size;
    return grows ? group.size + 1 : group.size;
}

bool changes_role(const EnsembleConfig& wanted, const GroupStatus& group, std::uint64_t id,
                  Role role) {
    if (role == Role::observer) return wanted.has_participant(id);
    const Places places = count_places(wanted, group);
    // Leave only if the group can tolerate the loss of a voter (`may_fail`). Wait for any due
    // resize first, because it changes that tolerance.
    return places.next_to_go == id && group.size == places.needed && group.may_fail > 0;
}

}  // namespace quorate::apps
