#include "group/reconfiguration/resize_tracker.h"

#include <algorithm>
#include <utility>

namespace quorate::group {

void ResizeTracker::entered() {
    // A snapshot that does not list this member predates this member's Join entry, and may have an
    // outdated size. In that case, save the size that this member was admitted with before adopting
    // the snapshot's size.
    inside_.came_with = group_.has(context_.self) ? 0 : context_.options.spec.size;
    context_.options.spec.size = group_.machine->spec().size;
    former_.reset();
}

void ResizeTracker::restored() {
    context_.options.spec.size = group_.machine->spec().size;
    if (group_.has(context_.self)) inside_.came_with = 0;
}

void ResizeTracker::agreed(std::uint32_t size) {
    context_.options.spec.size = size;
    inside_.finish_again_at = base::long_ago;
    context_.membership_changed();
    context_.log_info("group size is now " + std::to_string(size));
}

/// Returns how many seats the Raft configuration must have before the group can finish growing. The
/// result can exceed max_voters only if `may_seat_all` is true.
std::uint32_t ResizeTracker::seats_before_growth(bool may_seat_all) const {
    const consensus::StateMachine& machine = *group_.machine;
    // Require one seat per planned member only if the roster holds a majority of the new size. A
    // smaller roster could not form a quorum of that many seats.
    const bool seats_all = may_seat_all && machine.deployed() > machine.coming_size() / 2;
    return seats_all ? machine.coming_size() : machine.wanted_seats();
}

std::optional<consensus::FinishResize> ResizeTracker::finish(bool may_seat_all) {
    const Raft& raft = *group_.raft;
    const auto& growing = group_.machine->growing();
    if (!growing || raft.change_in_progress() ||
        raft.configuration().seats < seats_before_growth(may_seat_all) ||
        context_.now() < inside_.finish_again_at) {
        return std::nullopt;
    }
    const raft::Index known_at = std::max(growing->since, raft.configuration_index());
    const auto& roster = group_.roster();
    const bool all_know = std::all_of(roster.begin(), roster.end(), [&](const auto& member) {
        return member.id == context_.self || raft.match_index(member.id) >= known_at;
    });
    if (!all_know) return std::nullopt;
    inside_.finish_again_at = context_.now() + context_.timing().election_max;
    return consensus::FinishResize{growing->since, std::max(group_.machine->applied(), known_at)};
}

/// Returns the largest of the agreed size, the target of a growth in progress, and the sizes in all
/// unapplied Resize entries. Uncommitted entries count too, because other members may have seen
/// them commit.
///
/// For a newcomer, only the entries after its own unapplied Join count. Such a resize may have
/// completed, because the leader may have received this member's acknowledgement.
std::uint32_t ResizeTracker::largest_known(bool is_newcomer) const {
    bool admitted = !is_newcomer;
    std::uint32_t largest = admitted ? group_.machine->coming_size() : 0;
    group_.for_each_unapplied([&](const consensus::Command& command) {
        const auto* join = std::get_if<consensus::Join>(&command);
        const auto* resize = std::get_if<consensus::Resize>(&command);
        if (join != nullptr && join->member.id == context_.self) admitted = true;
        if (resize != nullptr && admitted) largest = std::max(largest, resize->size);
    });
    return largest;
}

void ResizeTracker::keep_largest_size() {
    // Until this member has applied its own Join, its state machine may have an outdated size. In
    // that case, start from the size that it was admitted with.
    const std::uint32_t came_with = std::exchange(inside_, {}).came_with;
    const bool newcomer = came_with != 0;
    if (newcomer) context_.options.spec.size = came_with;
    const std::uint32_t known = largest_known(newcomer);
    if (known > context_.options.spec.size) adopt_greater(known);
}

void ResizeTracker::adopt_greater(std::uint32_t size) {
    former_ = context_.options.spec.size;
    context_.options.spec.size = size;
}

void ResizeTracker::consider_greater(const wire::HelloReply& reply) {
    const std::uint32_t size = context_.options.spec.size;
    if (group_.raft || reply.standing.incarnation) return;
    if (reply.standing.other_size != size && reply.spec.size != configured_) return;
    if (reply.spec.size <= size || former_) return;
    adopt_greater(reply.spec.size);
    context_.status_changed();
    context_.log_info("adopted group size " + std::to_string(reply.spec.size) + " from a peer");
}

void ResizeTracker::consider_former(MemberId from, const wire::HelloReply& reply) {
    const wire::Standing& theirs = reply.standing;
    // If the peer's group is growing, other_size is the target size. Use it, because the leader
    // then admits only newcomers that have that size.
    const std::uint32_t size = std::max(reply.spec.size, theirs.other_size);
    if (group_.raft || size == context_.options.spec.size) return;
    if (size != former_ && size != configured_) return;
    if (!theirs.quorum || !theirs.lease || theirs.leader != from) return;
    context_.options.spec.size = size;
    former_.reset();
    context_.status_changed();
    context_.log_info("reverted to group size " + std::to_string(size) +
                      ", which the leader requires");
}

}  // namespace quorate::group
