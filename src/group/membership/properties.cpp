#include "group/membership/properties.h"

#include <algorithm>
#include <utility>

#include "group/budget/status.h"

namespace quorate::group {

void Properties::set(const io::SetProperty& command) {
    if (assign(command.property)) return context_.done(command.request);
    context_.failed(command.request, ErrorCode::too_large,
                    "cannot set property \"" + command.property.name +
                        "\": a member can have at most 16 properties");
}

bool Properties::assign(const Property& wanted) {
    const auto at = std::ranges::lower_bound(own_, wanted.name, {}, &Property::name);
    const bool known = at != own_.end() && at->name == wanted.name;
    if (known && wanted.value.empty()) {
        own_.erase(at);
    } else if (known) {
        at->value = wanted.value;
    } else if (!wanted.value.empty()) {
        if (own_.size() == consensus::max_properties) return false;
        own_.insert(at, wanted);
    }
    again_at_ = base::long_ago;
    has_any_ = true;
    on_heartbeat();
    return true;
}

void Properties::on_heartbeat() {
    const MemberRecord* agreed = context_.life.is_joined() ? group_.find(context_.self) : nullptr;
    if (agreed == nullptr || agreed->properties == own_) return;
    if (!context_.is_leaderless()) {
        // The roster does not show the current properties yet. A proposal can be lost, so repeat it
        // every two heartbeats while there is a leader.
        if (group_.leader() && context_.may_repeat(again_at_, 2 * context_.timing().heartbeat))
            propose_(consensus::SetProperties{context_.self, own_});
        return;
    }
    leaderless_.shows(context_.self, own_);
    for (const MemberRecord& member : group_.members_met) send_own_to(member.id);
}

void Properties::report_silence(bool is_silent) {
    if (!group_.machine || std::exchange(is_silent_, is_silent) == is_silent) return;
    const std::uint64_t session = group_.session_of(context_.self);
    assign({support::silent_property,
            is_silent ? budget::quote_budgets_of(group_.machine->registry(), session) : ""});
}

void Properties::show_uncommitted(std::string_view name, std::vector<MemberInfo>& members) const {
    const auto latest = std::ranges::find(own_, name, &Property::name);
    if (latest == own_.end()) return;
    const auto self = std::ranges::find(members, context_.self, &MemberInfo::id);
    if (self == members.end()) return;
    std::vector<Property>& shown = self->properties;
    const auto at = std::ranges::lower_bound(shown, latest->name, {}, &Property::name);
    if (at != shown.end() && at->name == name) {
        at->value = latest->value;
    } else if (shown.size() < consensus::max_properties) {
        shown.insert(at, *latest);
    }
}

void Properties::send_own_to(MemberId id) {
    if (id == context_.self || !has_any_) return;
    sender_.send_to(id, wire::Properties{own_});
}

}  // namespace quorate::group
