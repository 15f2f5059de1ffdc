#include "group/status/status_publisher.h"

#include <algorithm>
#include <utility>

namespace quorate::group {

State state_of(const Context& context, const GroupState& group) {
    const Role role = context.options.member.role;
    if (context.is_leaderless()) {
        if (!context.life.is_joined()) return State::outside;
        return role == Role::observer ? State::observer : State::follower;
    }
    if (!group.raft) return State::outside;
    const Raft& raft = *group.raft;
    const GroupSpec& spec = context.options.spec;
    if (raft.role() == raft::Role::leader) return State::leader;
    if (role == Role::observer) return State::observer;
    if (role == Role::witness) return State::witness;
    if (raft.role() != raft::Role::follower) return State::candidate;
    if (raft.is_voter()) return State::follower;
    const std::uint32_t seats = std::max(spec.seats(), raft.configuration().seats);
    return raft.configuration().voters.size() >= seats && spec.size > seats ? State::standby
                                                                            : State::learner;
}

GroupStatus StatusPublisher::status() const {
    GroupStatus status;
    write(status);
    return status;
}

void StatusPublisher::write(GroupStatus& status) const {
    const Raft* raft = group_.raft.get();
    status.id = context_.self;
    status.endpoint = transport_.endpoint();
    status.size = context_.options.spec.size;
    status.timing = context_.timing();
    status.beacon_problem = transport_.beacon_problem();
    status.loop_lateness = lateness_;
    status.state = state_of(context_, group_);
    status.leader = group_.leader();
    status.term = group_.term();
    status.epoch = group_.epoch();
    status.incarnation = group_.incarnation();
    status.commit_index = raft ? raft->commit_index() : 0;
    status.quorum = raft && watch_.has_confirmed_quorum();
    status.lease = context_.time.elapsed < leadership_.lease_until();
    status.disk_full = disk_.is_full();
    status.disk_stalled = disk_.is_stalled();
    status.silent_holder = raft && raft->has_silent_holder();
    status.join_problem = context_.join_problem;
    status.pair = context_.options.spec.pair;
    status.protocol_level = group_.machine ? group_.machine->level() : std::uint16_t{0};
    status.oldest_release = group_.machine ? group_.machine->oldest_release() : std::string_view();
    status.may_fail = seats_.may_fail();
    status.successor = leadership_.successor();
    watch_.list_members(status.members);
    complete_(status);
}

void StatusPublisher::publish() {
    const raft::Index commit = group_.raft ? group_.raft->commit_index() : 0;
    if (commit != commit_) mailbox_.publish_commit(commit_ = commit);
    show_registry();
    if (leadership_.successor() != shown_.successor) context_.status_changed();
    if (context_.status_is_new()) {
        seats_.refresh();
        show();
    }
}

/// The tree is empty if this member has discarded the registry. It does not change while a
/// rejoining member replays old entries, because the component may already have read a newer tree.
const registry::Tree& StatusPublisher::current_registry() const {
    if (group_.machine ? !context_.life.is_joined() : group_.shows_last_registry) return registry_;
    return group_.machine ? group_.machine->registry().tree() : empty_tree_;
}

void StatusPublisher::show_registry(const registry::Tree& tree) {
    if (tree == registry_) return;
    if (registry_state_ == io::RegistryState::stored) {
        stranded_since_ = base::never;
        show_registry_state(io::RegistryState::resuming);
    }
    mailbox_.publish_registry(registry_ = tree);
    ++mailbox_.lease_signals().registry_published;
}

/// A session begins with this run's Join, which follows every change that was acknowledged before
/// the start. A founder has its session at once, but may receive a carried-over tree until it
/// applies its first entry.
void StatusPublisher::release_views(bool has_session, raft::Index applied) {
    if (applied == 0) return;
    // After reports with a suspended session, the next one waits for a connected session.
    const bool is_first = registry_state_ == io::RegistryState::withheld;
    if (has_session && (is_first || watch_.has_confirmed_quorum()))
        return show_registry_state(io::RegistryState::caught_up);
    if (registry_state_ == io::RegistryState::stored) return;
    // A quorum may be unable to elect a leader, if only a witness has the last entries.
    const Nanos now = context_.now();
    const bool may_catch_up = watch_.has_confirmed_quorum() && !disk_.is_full() &&
                              now < watch_.leader_heard_at() + request_timeout;
    const bool is_stranded = context_.run > 0 && !context_.life.is_leaving() && !may_catch_up;
    stranded_since_ = is_stranded ? std::min(stranded_since_, now) : base::never;
    if (stranded_since_ > now - context_.timing().peer_timeout) return;
    // Publish the tree even if the stored roster lacks this member.
    show_registry(group_.machine->registry().tree());
    show_registry_state(io::RegistryState::stored);
}

void StatusPublisher::withhold_views() {
    stranded_since_ = base::never;
    show_registry_state(io::RegistryState::withheld);
}

void StatusPublisher::show_registry_state(io::RegistryState state) {
    if (std::exchange(registry_state_, state) != state) mailbox_.publish_registry_state(state);
}

void StatusPublisher::show() {
    context_.status_shown();
    mailbox_.publish_lateness(lateness_);
    std::swap(shown_, former_);
    write(shown_);
    // These fields change constantly and are published separately, so exclude them from the
    // comparison.
    shown_.lease = false;
    shown_.commit_index = 0;
    shown_.loop_lateness = {};
    if (!has_shown_ || shown_ != former_) mailbox_.publish(shown_);
    has_shown_ = true;
}

}  // namespace quorate::group
