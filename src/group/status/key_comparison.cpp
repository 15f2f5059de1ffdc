#include "group/status/key_comparison.h"

namespace quorate::group {

void KeyComparison::on_heartbeat() {
    const Nanos now = context_.now();
    const std::uint64_t digest = transport_.keys_digest();
    if (digest == 0 || now < check_at_) return;
    check_at_ = now + std::chrono::seconds(1);
    if (std::exchange(digest_, digest) != digest) changed_at_ = now;

    std::vector<std::string> names;
    std::vector<MemberId> due;
    for (const MemberRecord& member : group_.roster()) {
        if (!links_.measures(member.id)) continue;
        const Peer* peer = peers_.find(member.id);
        const bool differs =
            peer != nullptr && peer->keys_digest != 0 && peer->keys_digest != digest;
        if (differs) names.push_back(member.name);
        // A peer that does not monitor this member reports no correction by itself, so keep asking
        // while its keys differ.
        const bool is_current = peer != nullptr && !differs &&
                                std::min(peer->answered_at, peer->address.version) >= changed_at_;
        if (!is_current) due.push_back(member.id);
    }
    for (std::size_t i = 0; i < std::min<std::size_t>(due.size(), context_.options.crowd); ++i)
        peers_.request_reply(sender_.endpoint_of(due[hellos_++ % due.size()]), now);
    if (names == differing_) return;
    context_.measurements.values().keys_differ = static_cast<std::uint32_t>(names.size());
    differing_ = std::move(names);
    context_.status_changed();
}

}  // namespace quorate::group
