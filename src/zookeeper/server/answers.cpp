// The part of Server that responds to queued requests. Their responses go out in request order, and
// the response to a write waits until the local tree reflects that write. Some requests, such as
// pings, bypass the queue and are answered immediately.
#include <utility>

#include "zookeeper/server/answer_writer.h"
#include "zookeeper/server/reads.h"
#include "zookeeper/server/reconfig.h"
#include "zookeeper/server/server.h"

namespace quorate::zookeeper {

void Server::schedule_pending(Client& client) {
    if (!std::exchange(client.has_news, true)) with_news_.push_back(client.id);
}

void Server::process_pending(Client& client, base::Nanos now) {
    while (client.state == Client::State::is_served && !client.under_way.empty() &&
           client.waiting() <= settings_.most_bytes_before_answers) {
        Request& request = client.under_way.front();
        if (!request.is_known || !answer(client, request, now)) break;
        client.bytes_under_way -= request.bytes;
        bytes_under_way_ -= request.bytes;
        client.under_way.pop_front();
        ++client.answered;
        // Writes that had to wait for this request may now be submitted.
        ask_store(client);
    }
    if (client.state == Client::State::is_served && !client.unread().empty()) take_in(client, now);
    touch(client);
}

/// Responds to `request` and returns true. Returns false if the response has to wait for a later
/// turn(), because a write is not yet visible or a getEphemerals scan is unfinished.
bool Server::answer(Client& client, Request& request, base::Nanos now) {
    if (request.changed.at > store_.changed_at()) {
        // Delay the response until the write is visible to reads.
        schedule_pending(client);
        return false;
    }
    const bool is_read = !is_change(request.operation) && request.operation != Operation::sync &&
                         request.operation != Operation::close_session;
    constexpr std::size_t nodes_a_turn = 10'000;
    if (request.operation == Operation::get_ephemerals &&
        !ephemerals_.scan(store_.tree(), nodes_a_turn)) {
        is_scanning_ = true;
        schedule_pending(client);
        return false;
    }
    if (is_read) {
        // The read is certain to be in `waiting_reads`. ask_store() adds reads up to the first
        // blocked write, and no write precedes this read any more.
        client.waiting_reads.remove(request.operation, request.body);
        answer_read(client, request, request.body);
    } else {
        answer_known(client, request);
    }
    record_latency(client, request, now);
    return true;
}

void Server::answer_known(Client& client, const Request& request) {
    if (request.changed.status == Changed::Status::unknown) return end(client);
    const bool closes = request.operation == Operation::close_session;
    AnswerWriter answer(client.out, request.xid, store_.changed_at());
    if (closes || request.changed.status == Changed::Status::session_over) {
        forget_session(client);
        answer.end(closes ? Code::ok : Code::session_over);
        return end(client, Client::State::parts);
    }
    if (request.operation == Operation::sync) {
        RecordReader reader(request.body);
        answer.body().bytes(reader.string());
        return answer.end(reader.broken() ? Code::unreadable : Code::ok);
    }
    if (request.operation == Operation::reconfigure) {
        return answer.end(
            write_reconfigured(request.changes, request.changed.outcome, answer.body()));
    }
    answer.end(write_outcome(request.changes, request.changed.outcome, store_.tree(), seen_,
                             answer.body()));
}

void Server::answer_read(Client& client, const Request& request, std::string_view body) {
    RecordReader reader(body);
    const Reads reads{store_.tree(), seen_, watches_, client.id, client.rights, notify_missed_};
    Code code = Code::ok;
    // Restore watches before starting the response, because the events for changes that the client
    // missed must precede it.
    const bool restores_watches = Reads::restores_watches(request.operation);
    if (restores_watches) code = reads.set_watches(request.operation, reader);
    AnswerWriter answer(client.out, request.xid, store_.changed_at());
    if (request.operation == Operation::get_ephemerals) {
        const auto paths = ephemerals_.paths_of(client.session.id, reader.buffer());
        answer.body().number(static_cast<std::int32_t>(paths.size()));
        for (const std::string_view path : paths) answer.body().bytes(path);
    } else if (!restores_watches) {
        code = reads.answer(request.operation, reader, answer.body());
    }
    answer.end(code);
    if (code == Code::unknown_operation) end(client, Client::State::parts);
}

void Server::record_latency(Client& client, const Request& request, base::Nanos now) {
    client.last_operation = request.operation;
    client.last_xid = request.xid;
    client.last_zxid = store_.changed_at();
    client.last_took = now - request.since;
    client.stats.answer(client.last_took);
    stats_.answer(client.last_took);
    touch(client);
}

}  // namespace quorate::zookeeper
