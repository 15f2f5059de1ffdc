#include "group/membership/application_filter.h"

#include <algorithm>

namespace quorate::group {

namespace {

/// How long an incarnation counts as foreign after the last frame of a named member, which may have
/// left it. This covers three of the longest intervals between beacons.
constexpr Nanos foreign_for = std::chrono::seconds(10);

/// Returns the sender's introduction, or null for a kind of frame that has none. A member sends
/// those kinds only to peers that have replied to it, or that are in its roster.
const wire::Introduction* find_introduction(const wire::Body& body) {
    if (const auto* hello = std::get_if<wire::Hello>(&body)) return &hello->self;
    if (const auto* reply = std::get_if<wire::HelloReply>(&body)) return &reply->self;
    if (const auto* request = std::get_if<wire::JoinRequest>(&body)) return &request->self;
    if (const auto* ack = std::get_if<wire::FoundingAck>(&body)) return &ack->self;
    return nullptr;
}

}  // namespace

bool ApplicationFilter::accepts(const wire::Frame& frame) {
    const wire::Header& from = frame.header;
    const wire::Introduction* self = find_introduction(frame.body);
    if (self == nullptr) return !foreign_members_.contains(from.sender);
    refresh();
    if (is_foreign(from, *self)) {
        remember_foreign(from, *self);
        return false;
    }
    // A durable member keeps its id when it restarts with other options.
    foreign_members_.erase(from.sender);
    named_.erase(from.sender);
    if (self->application.empty()) return true;
    if (!self->is_adopted) foreign_incarnations_.erase(from.incarnation);
    if (!is_nameless()) return true;
    if (!group_.has(from.sender) && queries_roster()) return false;
    if (!self->is_adopted) {
        named_[from.sender] = self->application;
        adopt();
    }
    return true;
}

bool ApplicationFilter::accepts_beacon(const wire::Header& from, const wire::Beacon& beacon) {
    if (!is_foreign(from, beacon.self)) return true;
    if (!context_.options.member.security.enabled()) remember_foreign(from, beacon.self);
    return false;
}

bool ApplicationFilter::is_foreign(const wire::Header& from, const wire::Introduction& self) const {
    if (sender_.application.empty()) return false;
    // An adopted application never separates the members of one roster. Two of them can adopt
    // different applications for a moment, and the roster then decides.
    const bool are_both_named = !is_nameless() && !self.application.empty() && !self.is_adopted;
    if (!are_both_named && group_.has(from.sender)) return false;
    if (!self.application.empty()) return self.application != sender_.application;
    const auto foreign = foreign_incarnations_.find(from.incarnation);
    return foreign != foreign_incarnations_.end() && from.incarnation != group_.incarnation() &&
           context_.now() < foreign->second + foreign_for;
}

void ApplicationFilter::remember_foreign(const wire::Header& from, const wire::Introduction& self) {
    if (self.application.empty() || self.is_adopted) return;
    const std::size_t limit = context_.options.member.peers;
    if (foreign_members_.size() >= limit) foreign_members_.clear();
    if (foreign_incarnations_.size() >= limit) foreign_incarnations_.clear();
    // A nameless member must hear every member that its leader admits.
    if (!is_nameless()) foreign_members_.insert(from.sender);
    if (from.incarnation) foreign_incarnations_[from.incarnation] = context_.now();
}

/// Sends a Hello to each member that may be named, unless a named one is known. Returns true if
/// there is such a member. Followers normally send each other nothing, so this member may not know
/// that its group belongs to an application. Without a leader, the members exchange Hellos anyway,
/// and an absent one is not evicted, so the caller could wait for ever.
bool ApplicationFilter::queries_roster() {
    const auto is_member = [this](const auto& each) { return group_.has(each.first); };
    if (!group_.leader() || std::ranges::any_of(named_, is_member)) return false;
    bool queries = false;
    for (const MemberRecord& member : group_.roster()) {
        const Peer* peer = peers_.find(member.id);
        const bool is_known = peer != nullptr && (peer->newest_level != 0 || peer->is_dead());
        if (member.id == context_.self || is_known) continue;
        verify(member.id);
        queries = true;
    }
    return queries;
}

void ApplicationFilter::refresh() {
    if (!is_nameless()) return;
    std::erase_if(named_, [this](const auto& each) {
        const Peer* peer = peers_.find(each.first);
        return !group_.has(each.first) && (peer == nullptr || peer->is_dead());
    });
    adopt();
}

/// Adopts the application of a named roster member, or else of any named peer.
void ApplicationFilter::adopt() {
    auto chosen =
        std::ranges::find_if(named_, [this](const auto& each) { return group_.has(each.first); });
    if (chosen == named_.end()) chosen = named_.begin();
    const std::string_view application =
        chosen == named_.end() ? std::string_view() : chosen->second;
    if (application == sender_.application) return;
    sender_.application = application;
    foreign_incarnations_.clear();
    if (application.empty()) return;
    context_.log_info("adopted the application " + sender_.application + " of a peer",
                      LogModule::discovery);
    // Otherwise a peer of the former application could be chosen again.
    std::erase_if(named_, [this](const auto& each) {
        return each.second != sender_.application && !group_.has(each.first);
    });
}

}  // namespace quorate::group
