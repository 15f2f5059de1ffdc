// Applies the log commands of external clients: opens, resumes and closes their sessions, and
// applies their registry transactions.
#include "consensus/state_machine.h"

namespace quorate::consensus {

void StateMachine::take(std::uint64_t index, const OpenClient& command, Effects& effects) {
    if (find_member(command.from) == nullptr) return;
    ClientOpened opened{command.from, command.request, command.session, index, {}, {}, {}};
    Client client{command.password, command.timeout_ms, command.from, command.request, index, 0};
    if (command.session == 0) {
        opened.is_refused = clients_.is_full();
        if (!opened.is_refused) opened.session = Clients::session_bit | change_number(index);
    } else {
        const Client* known = clients_.find(command.session);
        if (known == nullptr || known->password != command.password) {
            opened.session = 0;
        } else if (known->server == command.from && known->request == command.request) {
            return;  // a duplicate proposal
        } else {
            opened.former_server = known->server;
        }
    }
    if (opened.session != 0) clients_.open(opened.session, client);
    opened.client = client;
    effects.push_back(opened);
}

/// Closes a session and removes its ephemeral nodes, either at the client's request or because the
/// leader expired it (`turn.number` is 0). Does nothing if the session is unknown, if the client
/// has reconnected since the command was proposed, or if the client's request is out of sequence.
void StateMachine::take(std::uint64_t index, const CloseClient& command, Effects& effects) {
    const Client* client = clients_.find(command.turn.session);
    if (client == nullptr || client->link != command.turn.link) return;
    if (command.turn.number != 0 && !clients_.take_turn(command.turn)) return;
    effects.push_back(ClientEnded{client->server, command.turn});
    clients_.close(command.turn.session);
    registry_.end_session(command.turn.session, change_number(index));
}

void StateMachine::change_for_client(std::uint64_t index, const ChangeRegistry& command,
                                     Effects& effects) {
    if (!clients_.take_turn(*command.client)) return;
    ClientChanged changed{command.from, *command.client, 0,
                          change_registry(index, command, command.client->session)};
    changed.at = registry_.changed_at();
    effects.push_back(std::move(changed));
}

}  // namespace quorate::consensus
