#include "raft/messages.h"

namespace quorate::raft {

bool differ_in_receiver_alone(const Append& a, const Append& b) {
    return a.term == b.term && a.prev_index == b.prev_index && a.prev_term == b.prev_term &&
           a.commit == b.commit && a.sent == b.sent && a.commit_only == b.commit_only &&
           a.hand_over == b.hand_over && a.entries.size() == b.entries.size() &&
           a.entries.data_bytes() == b.entries.data_bytes();
}

bool is_sign_of_life(const Message& message) {
    const auto* append = std::get_if<Append>(&message);
    if (append == nullptr) return !std::holds_alternative<InstallSnapshot>(message);
    return append->entries.empty() && !append->commit_only && !append->follows_entries;
}

}  // namespace quorate::raft
