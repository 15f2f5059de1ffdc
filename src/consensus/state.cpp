// Serializes and restores the state machine, for snapshots.
#include "consensus/state_parser.h"
#include "registry/image.h"

namespace quorate::consensus {

Payload StateMachine::serialize() const {
    std::string whole(serialize_beginning().view());
    for (const Payload& topic : topics()) whole += topic.view();
    const registry::Tree& tree = registry_.tree();
    whole += clients_.write();
    for (const Payload& part : bulk_data_of(user_machines_)) whole += part.view();
    const std::size_t before_tree = whole.size();
    whole.resize(before_tree + tree.bytes());
    if (!tree.is_untouched()) {
        registry::read_image(tree.root(), 0, std::span(whole).subspan(before_tree));
    }
    return Payload(std::move(whole));
}

std::vector<Payload> StateMachine::topics() const {
    std::vector<Payload> all;
    for (const auto& [id, poll] : polls_) all.push_back(poll.topic);
    for (const auto& [id, action] : actions_) all.push_back(action.topic);
    return all;
}

Result<StateMachine> StateMachine::restore(const Payload& bytes) {
    StateParser parser;
    std::optional<StateMachine> machine;
    if (parser.add(bytes.view())) machine = parser.take();
    if (machine) return std::move(*machine);
    return Error{ErrorCode::bad_argument,
                 "cannot restore the group's state: the snapshot is malformed or incomplete"};
}

void StateMachine::take_registry(registry::Registry registry) {
    registry.raise_changed_at(registry_.changed_at());
    registry_ = std::move(registry);
    find_orphaned_locks();
}

}  // namespace quorate::consensus
