// The part of Server that authenticates clients and rejects unauthenticated requests.
#include <algorithm>

#include "zookeeper/server/answer_writer.h"
#include "zookeeper/server/server.h"

namespace quorate::zookeeper {

void Server::show_certificate(ConnectionId id, const CertificateName& subject) {
    if (Client* client = find(id)) client->rights.show_certificate(subject);
}

void Server::handshake_failed(ConnectionId id, std::string_view why, base::Nanos now) {
    if (Client* client = find(id)) {
        refuse_login(*client, "TLS handshake failed: " + std::string(why), now);
    }
}

/// Handles auth and SASL requests, and rejects other requests if the client lacks a required
/// authentication. Returns true if it has responded to the request.
bool Server::handle_authentication(Client& client, const Request& request, RecordReader& reader,
                                   base::Nanos now) {
    if (request.operation == Operation::authenticate) {
        authenticate(client, request.xid, reader, now);
        return true;
    }
    if (request.operation == Operation::sasl_step) {
        // Send a null token with the error. The Java and C clients ignore the error code here: they
        // always read a token, and abort authentication if it is null. If the response had no token
        // field at all, they would treat the connection as broken and reconnect.
        AnswerWriter answer(client.out, request.xid, store_.changed_at());
        answer.body().no_bytes();
        answer.end_with_body(Code::not_authenticated);
        refuse_login(client, "SASL authentication is not supported", now);
        return true;
    }
    const auto& needed = settings_.needed_schemes;
    const auto is_shown = [&](const std::string& scheme) { return client.rights.has(scheme); };
    if (needed.empty() || std::any_of(needed.begin(), needed.end(), is_shown)) return false;
    AnswerWriter(client.out, request.xid, store_.changed_at()).end(Code::login_needed);
    refuse_login(client, "request sent before authentication (required by enforce.auth.schemes)",
                 now);
    return true;
}

/// Handles an auth request. The response echoes `xid`, because most clients use -4 but Go clients
/// use an ordinary sequence number.
void Server::authenticate(Client& client, std::int32_t xid, RecordReader& reader, base::Nanos now) {
    reader.number();  // the auth type field, which has only one value
    const std::string_view scheme = reader.string();
    const std::string_view credentials = reader.buffer();
    const bool shown =
        !reader.broken() && client.rights.authenticate(scheme, credentials, settings_.super_digest);
    AnswerWriter(client.out, xid, store_.changed_at())
        .end(shown ? Code::ok : Code::not_authenticated);
    shown ? touch(client) : refuse_login(client, "authentication failed", now);
}

/// Counts and logs a failed or missing authentication, and closes the connection once its pending
/// output is sent. As in Apache ZooKeeper, the client's session lives until it times out.
void Server::refuse_login(Client& client, std::string_view why, base::Nanos now) {
    ++counts_.failed_logins;
    refusals_.log(client.address, why, now);
    end(client, Client::State::parts);
}

}  // namespace quorate::zookeeper
