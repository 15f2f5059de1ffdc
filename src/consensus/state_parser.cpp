#include "consensus/state_parser.h"

#include <algorithm>
#include <utility>

#include "consensus/flat_message.h"

namespace quorate::consensus {

namespace {

/// Moves bytes from the front of `piece` to `bytes` until `bytes` has `length` bytes. Returns false
/// if `piece` runs out first.
bool fill(std::string& bytes, std::size_t length, std::string_view& piece) {
    const std::size_t missing = length - std::min(length, bytes.size());
    const std::string_view next = piece.substr(0, missing);
    bytes += next;
    piece.remove_prefix(next.size());
    return next.size() == missing;
}

}  // namespace

bool StateParser::add(std::string_view piece) {
    if (!machine_) {
        if (!fill(beginning_, word_bytes, piece)) return true;
        const std::optional<std::size_t> length = length_in_front(beginning_);
        if (!length) return false;
        if (!fill(beginning_, *length, piece)) return true;
        machine_ = StateMachine::restore_beginning(std::exchange(beginning_, {}), to_come_);
        if (!machine_) return false;
    }
    if (scope_ == Scope::metadata) return true;
    for (; topics_there_ < to_come_.topics.size(); ++topics_there_) {
        const auto& [topic, length] = to_come_.topics[topics_there_];
        if (!fill(beginning_, length, piece)) return true;
        *topic = Payload(std::exchange(beginning_, {}));
    }
    while (to_come_.clients > 0 && !piece.empty()) {
        has_clients_ = true;
        if (!fill(beginning_, Clients::record_bytes, piece)) return true;
        if (!machine_->take_client(std::exchange(beginning_, {}))) return false;
        --to_come_.clients;
    }
    if (!to_come_.machines.add(piece)) return false;
    if (piece.empty()) return true;
    has_tree_ = true;
    return tree_.add(piece);
}

std::optional<StateMachine> StateParser::take() {
    if (scope_ == Scope::metadata) return std::exchange(machine_, std::nullopt);
    // A witness's snapshot has no client sessions, user state machines or registry tree, so accept
    // their absence. Reject the snapshot if one of these sections has begun but is incomplete.
    const bool lacks_clients = has_clients_ && to_come_.clients > 0;
    if (!machine_ || topics_there_ < to_come_.topics.size() || lacks_clients ||
        (has_tree_ && !tree_.complete()))
        return std::nullopt;
    if (to_come_.machines.complete()) {
        machine_->take_user_machines(to_come_.machines.take());
    } else if (has_clients_ || to_come_.machines.has_begun()) {
        return std::nullopt;
    }
    if (has_tree_) machine_->take_registry(registry::Registry(std::move(tree_)));
    return std::exchange(machine_, std::nullopt);
}

}  // namespace quorate::consensus
