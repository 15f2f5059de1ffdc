// Of Server, how clients show who they are, and what becomes of those who don't.
#include <algorithm>

#include "zookeeper/server/answer_writer.h"
#include "zookeeper/server/server.h"

namespace quorate::zookeeper {

/// True: the request has its answer.
bool Server::see_to_login(Client& client, const Request& request, RecordReader& reader,
                          base::Nanos now) {
    if (request.operation == Operation::authenticate) {
        authenticate(client, request.xid, reader, now);
        return true;
    }
    if (request.operation == Operation::sasl_step) {
        // Java's and the C client don't look at the code. They read a token in any case, and give
        // up if there is none; without the field they take the connection for broken, and come
        // again.
        AnswerWriter answer(client.out, request.xid, store_.changed_at());
        answer.body().no_bytes();
        answer.end_with_body(Code::not_authenticated);
        refuse_login(client, "it asks for SASL, which this server doesn't have", now);
        return true;
    }
    const auto& needed = settings_.needed_schemes;
    const auto is_shown = [&](const std::string& scheme) { return client.rights.has(scheme); };
    if (needed.empty() || std::any_of(needed.begin(), needed.end(), is_shown)) return false;
    AnswerWriter(client.out, request.xid, store_.changed_at()).end(Code::login_needed);
    refuse_login(client, "it sends a request before it has logged in (enforce.auth.schemes)", now);
    return true;
}

/// Most clients number this request -4. Those in Go count it like any other.
void Server::authenticate(Client& client, std::int32_t xid, RecordReader& reader, base::Nanos now) {
    reader.number();  // the kind: there is one
    const std::string_view scheme = reader.string();
    const std::string_view credentials = reader.buffer();
    const bool shown =
        !reader.broken() && client.rights.authenticate(scheme, credentials, settings_.super_digest);
    AnswerWriter(client.out, xid, store_.changed_at())
        .end(shown ? Code::ok : Code::not_authenticated);
    shown ? touch(client) : refuse_login(client, "its login has failed", now);
}

/// Its session goes on until its timeout, as at ZooKeeper.
void Server::refuse_login(Client& client, std::string_view why, base::Nanos now) {
    ++counts_.failed_logins;
    refusals_.tell(client.address, why, now);
    end(client, Client::State::parts);
}

}  // namespace quorate::zookeeper
