#include "consensus/clients.h"

#include "base/packed_fields.h"

namespace quorate::consensus {

namespace {

/// Returns the 8-byte fields that follow the session id in a record.
auto wide_fields_of(auto& client) {
    return std::tie(client.server, client.request, client.link, client.done);
}

}  // namespace

const Client* Clients::find(std::uint64_t session) const {
    const auto found = clients_.find(session);
    return found == clients_.end() ? nullptr : &found->second;
}

bool Clients::take_turn(const Turn& turn) {
    const auto found = clients_.find(turn.session);
    if (found == clients_.end()) return false;
    Client& client = found->second;
    if (client.link != turn.link || client.done + 1 != turn.number) return false;
    client.done = turn.number;
    return true;
}

std::string Clients::write() const {
    std::string bytes(clients_.size() * record_bytes, '\0');
    char* at = bytes.data();
    for (const auto& [session, client] : clients_) {
        at = base::pack_into(at, session, wide_fields_of(client));
        at = base::pack_into<4>(at, client.timeout_ms);
        at = std::ranges::copy(client.password, at).out;
    }
    return bytes;
}

bool Clients::read(std::string_view record) {
    if (record.size() != record_bytes || is_full()) return false;
    std::uint64_t session = 0;
    Client client;
    base::unpack(record, session, wide_fields_of(client));
    base::unpack<4>(record, client.timeout_ms);
    record.copy(client.password.data(), client.password.size());
    const bool follows = clients_.empty() || clients_.rbegin()->first < session;
    if (!follows || (session & session_bit) == 0 || !client.server) return false;
    clients_.emplace_hint(clients_.end(), session, client);
    return true;
}

}  // namespace quorate::consensus
