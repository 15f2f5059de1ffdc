#include "zookeeper/serving/serving_mode.h"

#include <algorithm>
#include <utility>

namespace quorate::serving {

namespace {

/// Returns the member with this id, or null if it is not in the roster.
const MemberInfo* find_member(const GroupStatus& status, MemberId id) {
    const auto found = std::find_if(status.members.begin(), status.members.end(),
                                    [&](const MemberInfo& member) { return member.id == id; });
    return found == status.members.end() ? nullptr : &*found;
}

}  // namespace

std::optional<ServingMode::Mode> ServingMode::of(const GroupStatus& status) {
    if (find_member(status, status.id) == nullptr || !status.quorum) {
        is_current_ = false;
        ++absences_;
        return std::nullopt;
    }
    if (!is_current_ && status.leader && !std::exchange(asks_, true)) {
        sync_([this, before = absences_](bool done) {
            asks_ = false;
            is_current_ = done && absences_ == before;
        });
    }
    if (!is_current_) return std::nullopt;
    if (status.state == State::leader) return status.size == 1 ? Mode::standalone : Mode::leader;
    return status.state == State::observer ? Mode::observer : Mode::follower;
}

std::string describe_serving(std::optional<ServingMode::Mode> mode, const GroupStatus& status) {
    using Mode = ServingMode::Mode;
    if (!mode) {
        return std::string("does not serve clients: ") +
               (find_member(status, status.id) == nullptr ? "this server has not joined an ensemble"
                : !status.quorum ? "no quorum is reachable (read-only sessions may still be served)"
                                 : "this server has not caught up yet");
    }
    if (*mode == Mode::standalone) return "serves clients as a standalone server";
    if (*mode == Mode::leader) return "serves clients as leader";
    const MemberInfo* leader = find_member(status, status.leader);
    return std::string("serves clients as ") +
           (*mode == Mode::observer ? "observer; " : "follower; ") +
           (leader != nullptr ? leader->name + " leads" : std::string("no leader is known"));
}

}  // namespace quorate::serving
