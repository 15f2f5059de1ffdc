#include "standby/shared_state.h"

#include <algorithm>
#include <utility>

#include "standby/json.h"

namespace quorate::standby {

namespace {

using namespace std::chrono_literals;

/// The history is written this long after an activation, so that the write does not compete with
/// the program's start.
constexpr Duration before_recording = 20ms;
constexpr Duration before_retry = 200ms;
constexpr Duration longest_history_pause = 16 * before_retry;
/// A group reset can lose the operator's settings. This constant limits how long the program's
/// activation waits for other members to rejoin and restore them (see end_wait_for_orders()). The
/// time allows for one retried connection and one retried registry write.
constexpr Duration time_to_restore = 2s;
constexpr std::size_t kept_endings = 256;
/// The JSON key that records when the operator originally wrote the settings. A member adds it when
/// it rewrites them, so that restored old settings are not mistaken for the latest change.
constexpr const char* ordered_at_field = "ordered_at";

std::size_t count_deployed(const GroupStatus& status) {
    return status.members.size() - static_cast<std::size_t>(std::ranges::count(
                                       status.members, Role::observer, &MemberInfo::role));
}

bool is_live_peer(const GroupStatus& status, MemberId id) {
    const auto member = std::ranges::find(status.members, id, &MemberInfo::id);
    return id != status.id && member != status.members.end() && member->alive;
}

bool have_same_maintenance(const Control& a, const Control& b) {
    return a.maintenance == b.maintenance && a.stamps == b.stamps;
}

/// Infers why a leadership ended, for a leader that could not announce the reason.
Ending ending_by(ElectionTrigger trigger) {
    switch (trigger) {
        case ElectionTrigger::timeout:
            return {Cause::partition, "the member stopped responding"};
        case ElectionTrigger::leader_dead:
            return {Cause::crash, "the member's process died"};
        case ElectionTrigger::founding:
            return {Cause::partition, "the group lost its quorum"};
        default:
            return {};
    }
}

}  // namespace

SharedState::SharedState(Host& host, const GroupSpec& spec, support::AsyncFile* file)
    : host_(host),
      kept_(host, file),
      is_durable_(spec.durable),
      may_lose_orders_(!spec.durable && spec.size > 1),
      awaits_orders_(may_lose_orders_) {}

void SharedState::set_name(std::string name) {
    name_ = std::move(name);
    kept_.load(name_);
    merge_control();
}

void SharedState::on_leader_elected(FencingToken token, ElectionTrigger trigger) {
    if (leadership_ && *leadership_ != token) {
        const Ending inferred = ending_by(trigger);
        remember(*leadership_, inferred,
                 inferred.cause != Cause::unknown && was_reactivated(*leadership_));
    }
    leadership_ = token;
}

/// Returns whether the history shows a new activation under `token` after its announced ending.
bool SharedState::was_reactivated(FencingToken token) const {
    const auto known = endings_.find(token);
    if (known == endings_.end() || history_.empty()) return false;
    const Switchover& last = history_.back();
    const Ending& ending = known->second;
    const bool was_a_stall = ending.cause == Cause::partition && last.cause == Cause::hang;
    return last.token == token && last.from == last.to &&
           (was_a_stall || (last.cause == ending.cause && last.detail == ending.detail));
}

void SharedState::on_ending(std::string_view data) {
    const Json json = parse_object(data);
    constexpr std::size_t longest_detail = 200;
    remember({field_or<std::uint64_t>(json, "epoch", 0), field_or<std::uint64_t>(json, "term", 0)},
             {cause_named(field_or<std::string>(json, "cause", "")),
              field_or<std::string>(json, "detail", "").substr(0, longest_detail),
              field_or<std::string>(json, "key", "").substr(0, longest_detail)},
             true);
}

void SharedState::remember(FencingToken token, const Ending& ending, bool overwrites) {
    stalls_.on_ending();
    if (overwrites || !endings_.contains(token)) endings_[token] = ending;
    if (endings_.size() > kept_endings) endings_.erase(endings_.begin());
}

void SharedState::announce(FencingToken token, const Ending& ending) {
    remember(token, ending, true);
    host_.publish(ending_topic, serialize({{"epoch", token.epoch},
                                           {"term", token.term},
                                           {"cause", to_string(ending.cause)},
                                           {"detail", ending.detail},
                                           {"key", ending.key}}));
}

void SharedState::record_activation(Duration now, FencingToken token) {
    if (unrecorded_.size() >= kept_switchovers) return;
    // Clamp the time as the decoder does, so that needs_no_record() finds the stored entry.
    const auto time_ms = std::clamp<std::int64_t>(host_.wall_clock_ms(), 0, latest_time_ms);
    unrecorded_.push_back(
        {{.time_ms = time_ms, .to = name_, .token = token}, now + before_recording});
}

/// Returns true if the node's data is new.
bool SharedState::read(KnownNode& node) {
    const std::optional<Host::StoredNode> found = host_.find(node.path);
    node.version = found ? std::optional(found->version) : std::nullopt;
    if (found && found->changed_at == node.changed_at) return false;
    if (!found) {
        node.is_outdated = !node.data.empty();
        return false;
    }
    // A group reset can roll the registry back. If `found` is older than the cached `node`, keep
    // the cached data, which update() will write back.
    //
    // If the node was recreated (`created_at` differs), it can count as older only if a member
    // wrote it from its own cache (`is_copy`). A direct write by the operator is accepted.
    const auto ordered_at =
        field_or<std::uint64_t>(parse_object(found->data), ordered_at_field, found->changed_at);
    const bool is_copy = ordered_at != found->changed_at;
    node.is_outdated =
        found->created_at == node.created_at
            ? std::pair(ordered_at, found->changed_at) < std::pair(node.ordered_at, node.changed_at)
            : is_copy && ordered_at < node.ordered_at;
    if (node.is_outdated) return false;
    node.ordered_at = ordered_at;
    node.created_at = found->created_at;
    node.changed_at = found->changed_at;
    node.changed_ms = found->changed_ms;
    node.data = found->data;
    return true;
}

void SharedState::merge_control() {
    const KnownNode& node = control_node_;
    control_ = kept_.merge(node.data,
                           {node.created_at, node.ordered_at, node.changed_at, node.changed_ms});
    const Control previous = std::exchange(written_, decode_control(node.data));
    lacks_orders_ = !have_same_maintenance(written_, control_);
    // A member that restores the node, and a maintenance order, write the old choice again.
    const bool is_restored = node.ordered_at != node.changed_at;
    const bool is_maintenance = !have_same_maintenance(written_, previous) &&
                                written_.chosen == previous.chosen &&
                                written_.chosen_id == previous.chosen_id;
    if (!written_.chosen.empty() && !is_restored && !is_maintenance)
        choice_revision_ = node.changed_at;
}

/// After a reset, a member that has just started may create the history before this member restores
/// it. The remembered entries of earlier epochs then go in front of the new ones.
void SharedState::merge_history() {
    const Switchovers stored = decode_switchovers(history_node_.data);
    Switchovers merged = std::exchange(history_, stored);
    const auto has_remembered_epoch = [&](const Switchover& entry) {
        return entry.token.epoch == merged.front().token.epoch;
    };
    history_node_.is_outdated = !stored.empty() && !merged.empty() &&
                                stored.front().cause == Cause::start &&
                                std::ranges::none_of(stored, has_remembered_epoch);
    if (!history_node_.is_outdated) return;
    std::erase_if(merged, [&](const Switchover& entry) {
        return entry.token.epoch == stored.front().token.epoch;
    });
    for (const Switchover& entry : stored) append(merged, entry);
    history_node_.data = encode(merged);
    history_ = std::move(merged);
}

/// Decides whether to delay activating the program after a group reset, and if so sets
/// `awaits_orders_`. "Orders" are the operator's maintenance and switch-over settings.
///
/// The delay applies if a partition may have caused the reset, and some members have not rejoined
/// yet. Those members may have accepted newer orders on their side of the partition, and need time
/// to rejoin and write them to the new registry.
void SharedState::begin_wait_for_orders(Duration now, const GroupStatus& status) {
    const bool has_joined = std::ranges::count(status.members, status.id, &MemberInfo::id) > 0;
    if (status.lease || (status.quorum && status.leader && has_joined)) {
        if (std::exchange(incarnation_, status.incarnation) != status.incarnation &&
            may_miss_orders_ && count_deployed(status) < status.size) {
            awaits_orders_ = true;
            has_leader_since_.reset();
        }
        had_leader_at_ = now;
        leader_ = status.leader;
        may_miss_orders_ = true;
    } else if (!status.quorum && status.incarnation == incarnation_ && status.timing &&
               now < had_leader_at_ + status.timing->election_max / 2 &&
               !is_live_peer(status, leader_)) {
        // Detecting a partition takes an election timeout, but this member lost its leader and
        // quorum sooner than that. So the leader crashed or left, and there is no partitioned
        // majority that could be accepting new settings from the operator.
        may_miss_orders_ = false;
    }
}

/// Allows the program to activate again after a group reset, by clearing `awaits_orders_` once the
/// operator's settings are restored or the wait times out. `has_new_data` is true if the settings
/// or the switch-over history have just changed in the registry.
void SharedState::end_wait_for_orders(Duration now, const GroupStatus& status, bool has_new_data) {
    const bool was_activated = !history_.empty() && history_.back().token.epoch == status.epoch;
    const bool is_complete = count_deployed(status) >= status.size;
    const bool has_leader = status.quorum && status.leader && status.timing;
    const bool has_node = control_node_.version || history_node_.version;
    if (!has_leader) has_leader_since_.reset();
    if (!has_leader || !is_complete) is_complete_since_.reset();
    // Stop waiting in either case:
    // - Some member has already activated its program since the reset.
    // - All members have joined, and one has just written the settings or the history. Members
    //   restore the settings first, so a history write also shows that the settings are in place.
    if (was_activated || (has_new_data && is_complete)) {
        awaits_orders_ = false;
    } else if (has_leader) {
        if (!has_leader_since_) has_leader_since_ = now;
        if (is_complete && !is_complete_since_) is_complete_since_ = now;
        // Give the other members `time_to_restore` to rejoin. They may be unable to join until the
        // new leader has its lease, so the check below adds `election_max` for that delay.
        Duration until = *has_leader_since_ + time_to_restore;
        // If all members have joined and the registry holds the settings or the history, wait only
        // `election_max` from the last join. That lets the last member write back any newer data.
        if (has_node && is_complete_since_) until = std::min(until, *is_complete_since_);
        awaits_orders_ = now < until + status.timing->election_max;
    }
}

void SharedState::update(Duration now, const GroupStatus& status) {
    if (name_.empty()) return;  // The file has not been loaded.
    id_ = status.id;
    stalls_.update(now, status, history_);
    const bool has_new_control = read(control_node_);
    if (has_new_control) merge_control();
    kept_.update(now);
    const bool has_new_history = read(history_node_);
    if (has_new_history) {
        merge_history();
        history_pause_ = next_history_write_at_ = {};
    }
    if (may_lose_orders_) begin_wait_for_orders(now, status);
    // One member's file may lack an order that another member is about to restore.
    const bool has_all_orders = has_new_control && control_node_.ordered_at != 0;
    if (awaits_orders_) end_wait_for_orders(now, status, has_all_orders || has_new_history);
    // The last write has either succeeded or lost its compare-and-set. A history write is always
    // followed by the pause, which bounds the log traffic of a flapping component.
    if (has_new_control) next_write_at_ = {};
    // The history merges the entries of a crash loop, so it shows only the last one of a write.
    const auto last_recorded =
        std::find_if(unrecorded_.rbegin(), unrecorded_.rend(),
                     [this](const Activation& each) { return needs_no_record(each.entry); });
    unrecorded_.erase(unrecorded_.begin(), last_recorded.base());
    if (now < next_write_at_ || !status.quorum || !status.leader) return;
    if (lacks_orders_) {
        rewrite_control(now, encode(control_));
    } else if (control_node_.is_outdated) {
        rewrite_control(now, control_node_.data);
    } else if (withdrawn_revision_ == control_revision() && !control_.chosen.empty()) {
        rewrite_control(now,
                        encode(Control{control_.maintenance, {}, control_.keys, control_.stamps}));
    } else if (now < next_history_write_at_) {
        return;
    } else if (history_node_.is_outdated) {
        write_history(now, history_node_.data);
    } else if (!unrecorded_.empty() && now >= unrecorded_.front().due) {
        write_activations(now);
    } else if (const std::optional<Switchovers> corrected = stalls_.correct(history_, name_)) {
        write_history(now, encode(*corrected));
    }
}

void SharedState::rewrite_control(Duration now, std::string_view data) {
    Json json = parse_object(data);
    if (may_lose_orders_) json[ordered_at_field] = control_node_.ordered_at;
    write(now, control_node_, serialize(json));
}

/// Returns true if the history has `entry`, or if this member was partitioned and its successor has
/// overtaken it. Epochs need not be comparable with those of an imported history, so only the terms
/// of one epoch are compared.
bool SharedState::needs_no_record(const Switchover& entry) const {
    if (history_.empty()) return false;
    const FencingToken last = history_.back().token;
    return (last.epoch == entry.token.epoch && last.term > entry.token.term) ||
           std::ranges::any_of(history_, [&](const Switchover& stored) {
               return stored.token == entry.token && stored.time_ms == entry.time_ms;
           });
}

void SharedState::write_activations(Duration now) {
    Switchovers history = history_;
    for (const Activation& activation : unrecorded_) {
        Switchover entry = activation.entry;
        entry.cause = Cause::start;
        if (!history.empty()) {
            const Switchover& last = history.back();
            const auto known = endings_.find(last.token);
            const Ending ending = known != endings_.end() ? known->second : Ending{};
            entry.from = last.to;
            entry.cause = ending.cause;
            entry.detail = ending.detail;
            entry.key = ending.key;
        }
        append(history, std::move(entry));
    }
    write_history(now, encode(history));
}

/// Doubles the pause until the node changes. The history has several kilobytes, so retries at a
/// fixed rate can fill a slow link and keep every attempt from committing.
void SharedState::write_history(Duration now, std::string data) {
    history_pause_ = std::clamp(2 * history_pause_, before_retry, longest_history_pause);
    next_history_write_at_ = now + history_pause_;
    write(now, history_node_, std::move(data));
}

void SharedState::write(Duration now, const KnownNode& node, std::string data) {
    next_write_at_ = now + before_retry;
    host_.store(node.path, std::move(data), node.version);
}

}  // namespace quorate::standby
