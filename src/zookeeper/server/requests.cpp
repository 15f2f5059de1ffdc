// The part of Server that parses incoming requests and submits them to the store.
#include <algorithm>
#include <utility>

#include "base/buffer.h"
#include "zookeeper/server/answer_writer.h"
#include "zookeeper/server/four_letter_commands.h"
#include "zookeeper/server/reconfig.h"
#include "zookeeper/server/server.h"

namespace quorate::zookeeper {

void Server::receive(ConnectionId id, std::string_view bytes, base::Nanos now) {
    Client* client = find(id);
    if (client == nullptr || client->state >= Client::State::parts) return;
    if (client->session.id != 0 && !client->only_reads && !std::exchange(client->is_heard, true)) {
        heard_.push_back(client->session.id);
    }
    counts_.bytes_received += bytes.size();
    client->in += bytes;
    take_in(*client, now);
}

void Server::take_in(Client& client, base::Nanos now) {
    take_frames(client, now);
    if (client.taken == client.in.size()) {
        base::empty_buffer(client.in, most_kept);
        client.taken = 0;
    } else if (client.taken > 0) {
        client.in.erase(0, std::exchange(client.taken, 0));
    }
}

bool Server::has_room(const Client& client) const {
    const bool all_have_room =
        client.under_way.empty() || bytes_under_way_ < settings_.most_bytes_of_all;
    return !client.closes && all_have_room && client.under_way.size() < settings_.most_under_way &&
           client.bytes_under_way < settings_.most_bytes_under_way &&
           client.waiting() <= settings_.most_bytes_before_answers;
}

bool Server::wants_more(ConnectionId id) const {
    const auto found = clients_.find(id);
    if (found == clients_.end()) return false;
    const Client& client = *found->second;
    return client.state == Client::State::awaits_connect ||
           (client.state == Client::State::is_served && has_room(client));
}

void Server::take_frames(Client& client, base::Nanos now) {
    while (client.state == Client::State::awaits_connect ||
           (client.state == Client::State::is_served && has_room(client))) {
        const std::string_view unread = client.unread();
        if (unread.size() < 4) return;
        if (client.state == Client::State::awaits_connect &&
            FourLetterCommands::is_command(unread.substr(0, 4))) {
            client.out += FourLetterCommands(*this).answer(unread.substr(0, 4));
            return end(client, Client::State::parts);
        }
        RecordReader reader(unread);
        const std::int32_t length = reader.number();
        if (length < 0) return end(client);
        const auto size = static_cast<std::size_t>(length);
        if (size > settings_.most_request_bytes) {
            refusals_.log(client.address,
                          "request exceeds the limit of " +
                              std::to_string(settings_.most_request_bytes) +
                              " bytes (jute.maxbuffer)",
                          now);
            return end(client);
        }
        if (reader.rest().size() < size) return;
        client.taken += 4 + size;
        ++client.stats.received;
        ++stats_.received;
        const std::string_view frame = reader.rest().substr(0, size);
        if (client.state == Client::State::awaits_connect) {
            handle_connect(client, frame);
        } else {
            take_request(client, frame, now);
        }
    }
}

void Server::take_request(Client& client, std::string_view frame, base::Nanos now) {
    RecordReader reader(frame);
    Request request;
    request.xid = reader.number();
    request.operation = static_cast<Operation>(reader.number());
    request.bytes = frame.size();
    request.since = now;
    if (reader.broken()) return end(client);
    if (handle_authentication(client, request, reader, now)) return;
    if (client.only_reads && refuse_to_change(client, request))
        return record_latency(client, request, now);
    switch (request.operation) {
        case Operation::ping:
            // Respond to a ping immediately, even if earlier requests are still pending.
            AnswerWriter(client.out, ping_xid, store_.changed_at()).end(Code::ok);
            return record_latency(client, request, now);
        case Operation::close_session:
            client.closes = true;
            request.is_asked = false;
            break;
        case Operation::sync:
            request.is_asked = false;
            request.body = reader.rest();
            break;
        default:
            if (is_change(request.operation)) {
                request.changes =
                    request.operation == Operation::reconfigure
                        ? read_reconfig(reader, client.rights, seen_, store_.tree(), settings_)
                        : read_changes(request.operation, reader, client.rights, seen_);
                request.is_asked = request.is_known = request.changes.is_answered();
                break;
            }
            if (client.under_way.empty() && request.operation != Operation::get_ephemerals) {
                answer_read(client, request, reader.rest());
                return record_latency(client, request, now);
            }
            request.body = reader.rest();
            request.is_known = true;
    }
    put_under_way(client, std::move(request));
    ask_store(client);
}

/// Handles a write, sync or closeSession from a read-only client: rejects the first two and
/// acknowledges the last. Returns false, without responding, for any other request.
bool Server::refuse_to_change(Client& client, const Request& request) {
    const bool closes = request.operation == Operation::close_session;
    if (!is_change(request.operation) && request.operation != Operation::sync && !closes) {
        return false;
    }
    AnswerWriter(client.out, request.xid, store_.changed_at())
        .end(closes ? Code::ok : Code::only_read);
    if (closes) end(client, Client::State::parts);
    return true;
}

void Server::put_under_way(Client& client, Request request) {
    client.bytes_under_way += request.bytes;
    bytes_under_way_ += request.bytes;
    if (request.is_known) schedule_pending(client);
    client.under_way.push_back(std::move(request));
}

/// Requests are submitted in order. A write waits while an earlier pending read could observe it,
/// and a closeSession waits while any earlier read is pending.
void Server::ask_store(Client& client) {
    std::uint64_t& number = client.unasked_from;
    for (; number < client.answered + client.under_way.size(); ++number) {
        Request& request = client.under_way.at(number - client.answered);
        const ConnectionId id = client.id;
        if (request.is_asked) {
            if (!is_change(request.operation)) {
                client.waiting_reads.add(request.operation, request.body);
            }
            continue;
        }
        const auto& parts = request.changes.parts;
        const bool has_to_wait =
            request.operation == Operation::close_session
                ? !client.waiting_reads.empty()
                : std::any_of(parts.begin(), parts.end(), [&](const registry::Part& part) {
                      return client.waiting_reads.would_notice(part);
                  });
        if (has_to_wait) return;
        request.is_asked = true;
        if (request.operation == Operation::sync) {
            store_.sync([this, id, at = number](bool known) {
                Changed changed;
                if (!known) changed.status = Changed::Status::unknown;
                record_outcome(id, at, std::move(changed));
            });
        } else if (request.operation == Operation::close_session) {
            store_.close(client.session.id, [this, id, at = number](Changed changed) {
                record_outcome(id, at, std::move(changed));
            });
        } else {
            ask_for_changes(client, request, number);
        }
    }
}

void Server::ask_for_changes(Client& client, const Request& request, std::uint64_t number) {
    Store::Asker asker{client.session.id, client.rights.identities_with_alias()};
    for (const registry::Part& part : request.changes.parts) {
        const std::string_view path = path_of(part);
        const registry::Node* node = store_.tree().find(path);
        if (node != nullptr) client.rights.add_networks(node->access, asker.identities);
        if (!path.starts_with('/')) continue;
        const registry::Node* parent = store_.tree().find(registry::parent_of(path));
        if (parent != nullptr) client.rights.add_networks(parent->access, asker.identities);
    }
    // Every replica checks ACLs when it applies the write, regardless of its own
    // `skips_access_lists`. To skip those checks, submit the write as the super user.
    if (settings_.skips_access_lists) asker.identities = {std::string(registry::super_user)};
    store_.change(std::move(asker), request.changes.parts,
                  [this, id = client.id, number](Changed changed) {
                      record_outcome(id, number, std::move(changed));
                  });
}

void Server::record_outcome(ConnectionId id, std::uint64_t number, Changed changed) {
    Client* client = find(id);
    if (client == nullptr || number < client->answered) return;
    Request& request = client->under_way.at(number - client->answered);
    request.changed = std::move(changed);
    request.is_known = true;
    if (is_change(request.operation)) counts_.changes.answer(turn_at_ - request.since);
    schedule_pending(*client);
}

}  // namespace quorate::zookeeper
