#include "group/sessions/client_proxy.h"

#include "base/send_window.h"

#include <algorithm>
#include <utility>

namespace quorate::group {

namespace {

/// Marks the request number of a proposal as belonging to ClientProxy. The remaining bits are the
/// key in queues_.
constexpr std::uint64_t proxy_bit = std::uint64_t{1} << 63;
/// If a queue makes no progress for this long, its requests are resent, because they may have been
/// lost on the way to the leader. The leader may only be busy, so the timeout doubles with each
/// resend.
constexpr Nanos first_resend_timeout = std::chrono::seconds(2);
/// The limit on the registry changes that are buffered for the clients' server. Beyond it they are
/// all discarded, and the server is notified that its list of changes is incomplete.
constexpr std::size_t most_records = 100'000;

/// Returns the command's position in its client's request sequence, or null for an OpenClient.
const consensus::Turn* turn_in(const consensus::Command& command) {
    if (const auto* change = std::get_if<consensus::ChangeRegistry>(&command)) {
        return &*change->client;
    }
    const auto* close = std::get_if<consensus::CloseClient>(&command);
    return close != nullptr ? &close->turn : nullptr;
}

}  // namespace

void ClientProxy::asked(io::ClientRequests& requests) {
    if (!std::exchange(serves_, true)) reset();
    for (consensus::Command& command : requests.commands) {
        std::uint64_t key = 0;
        if (auto* open = std::get_if<consensus::OpenClient>(&command)) {
            open->from = context_.self;
            key = open->request += context_.outbox.requests_before();
        } else {
            auto* change = std::get_if<consensus::ChangeRegistry>(&command);
            (change != nullptr ? change->from : std::get<consensus::CloseClient>(command).from) =
                context_.self;
            const consensus::Turn& turn = *turn_in(command);
            // Drop a request from an old connection. The server is notified separately that the
            // connection has ended.
            if (!is_served(turn)) continue;
            key = turn.session;
            if (change != nullptr) replace_if_refused(*change, queues_[key]);
        }
        RequestQueue& queue = queues_[key];
        queue.waiting.push_back(std::move(command));
        has_more(key, queue);
    }
    heard_.insert(heard_.end(), requests.heard.begin(), requests.heard.end());
}

bool ClientProxy::is_served(const consensus::Turn& turn) const {
    const consensus::Client* client =
        group_.machine ? group_.machine->clients().find(turn.session) : nullptr;
    return client != nullptr && client->link == turn.link;
}

/// If `change` is invalid, replaces it with a transaction that always fails, and keeps the real
/// error for the client. The replacement uses up the request's sequence number, so the session's
/// later requests can proceed.
void ClientProxy::replace_if_refused(consensus::ChangeRegistry& change, RequestQueue& queue) const {
    auto refusal = consensus::find_refusal_of(change);
    if (!refusal) return;
    queue.refusals.emplace(change.client->number, std::move(*refusal));
    change.parts = {registry::impossible_part()};
    change.identities.clear();
}

void ClientProxy::reset() {
    if (!serves_) return;
    queues_.clear();
    unsent_.clear();
    heard_.clear();
    unconfirmed_.clear();
    records_.clear();
    news_ = {};
    news_.is_reset = true;
    news_.lists_all = false;
    if (group_.machine) group_.machine->record_registry_into(&records_);
}

// ---- results ----

void ClientProxy::take(const consensus::ClientOpened& effect) {
    if (!serves_) return;
    // The OpenClient entry may match no pending request of this member, because it is another
    // member's, a duplicate, or from before a restart. The entry still ends the session's previous
    // connection, so disconnect that connection if this member served it.
    if (effect.server != context_.self || queues_.erase(effect.request) == 0) {
        if (effect.former_server == context_.self) {
            disconnect(effect.session, effect.link - 1, false);
        }
        return;
    }
    // Discard the requests of the session's previous connection, which can no longer be applied.
    if (effect.session != 0) queues_.erase(effect.session);
    news_.opened.push_back(effect);
    news_.opened.back().request -= context_.outbox.requests_before();
}

void ClientProxy::take(const consensus::ClientChanged& effect) {
    if (!serves_ || effect.server != context_.self) return;
    const auto found = queues_.find(effect.turn.session);
    if (found == queues_.end()) return;
    RequestQueue& queue = found->second;
    while (!queue.waiting.empty() && turn_in(queue.waiting.front())->number <= effect.turn.number) {
        queue.waiting.pop_front();
        if (queue.sent > 0) --queue.sent;
    }
    queue.progress_at = context_.now();
    queue.resends = 0;
    queue.delivery_time = {};
    news_.changed.push_back(effect);
    if (auto refusal = queue.refusals.extract(effect.turn.number)) {
        news_.changed.back().outcome = std::move(refusal.mapped());
    }
    if (queue.waiting.empty()) queues_.erase(found);
}

void ClientProxy::take(const consensus::ClientEnded& effect) {
    if (!serves_ || effect.server != context_.self) return;
    if (effect.turn.number != 0) {
        news_.changed.push_back(
            {effect.server, effect.turn, group_.machine->registry_changed_at(), {}});
    }
    disconnect(effect.turn.session, effect.turn.link, true);
}

void ClientProxy::disconnect(std::uint64_t session, std::uint64_t link, bool is_over) {
    queues_.erase(session);
    unconfirmed_.erase(session);
    news_.gone.push_back({session, link, is_over});
}

/// A proposal is rejected only for temporary reasons (the leader is busy or deposed, or the link to
/// it is full), so the session's whole queue is resent after a short pause.
bool ClientProxy::refused(std::uint64_t request) {
    if ((request & proxy_bit) == 0) return false;
    const std::uint64_t key = request & ~proxy_bit;
    const auto found = queues_.find(key);
    if (found != queues_.end()) send_again(key, found->second);
    send_at_ = std::max(send_at_, context_.now() + context_.timing().heartbeat / 4);
    context_.timers.arm(Timer::client_requests, send_at_);
    return true;
}

void ClientProxy::kept(const wire::ClientsKept& kept) {
    // The reply echoes this member's send time, so ignore it if that time is in the future.
    if (!serves_ || kept.asked > context_.time.elapsed) return;
    for (const std::uint64_t session : kept.sessions) unconfirmed_.erase(session);
    news_.kept.push_back({kept.asked, kept.sessions});
}

// ---- sending ----

void ClientProxy::has_more(std::uint64_t key, RequestQueue& queue) {
    if (!std::exchange(queue.is_unsent, true)) unsent_.push_back(key);
}

void ClientProxy::send_again(std::uint64_t key, RequestQueue& queue) {
    queue.sent = 0;
    queue.delivery_time = {};
    has_more(key, queue);
}

void ClientProxy::notice_other_leader() {
    const MemberId leader = context_.life.is_joined() ? group_.leader() : MemberId{};
    if (leader == leader_ && group_.term() == term_) return;
    leader_ = leader;
    term_ = group_.term();
    send_at_ = context_.now();
    ask_again_at_ = context_.now();
    for (auto& [key, queue] : queues_) send_again(key, queue);
}

void ClientProxy::notice_losses() {
    if (!context_.may_repeat(next_check_at_, first_resend_timeout / 4)) return;
    // The leader appends directly to its own log, so its requests cannot be lost in transit.
    if (group_.leads()) return;
    const bool is_held_up = sender_.is_held_up(leader_);
    for (auto& [key, queue] : queues_) {
        if (is_held_up && queue.sent > 0) queue.delivery_time = context_.now() - queue.progress_at;
        const Nanos timeout = base::retry_timeout(
            first_resend_timeout * (1 << std::min(queue.resends, 10)), queue.delivery_time);
        if (queue.sent == 0 || context_.now() < queue.progress_at + timeout) continue;
        ++queue.resends;
        send_again(key, queue);
    }
}

void ClientProxy::on_turn() {
    if (!serves_) return;
    notice_other_leader();
    if (!leader_) return;
    notice_losses();
    if (context_.now() >= send_at_) send();
    send_keepalives();
    if (!unsent_.empty()) context_.timers.arm(Timer::client_requests, send_at_);
    if (!queues_.empty()) context_.timers.arm(Timer::client_requests, next_check_at_);
    if (!unconfirmed_.empty()) context_.timers.arm(Timer::client_requests, ask_again_at_);
}

/// Proposes the unsent commands of all queues, until one must wait for a later attempt.
void ClientProxy::send() {
    bool sent_any = false;
    for (; !unsent_.empty(); unsent_.pop_front()) {
        const auto found = queues_.find(unsent_.front());
        if (found == queues_.end()) continue;
        auto& [key, queue] = *found;
        // Start the resend timeout only with the queue's first command. Sending more commands must
        // not extend it, because the first may have been lost.
        if (queue.sent == 0) queue.progress_at = now();
        for (; queue.sent < queue.waiting.size(); ++queue.sent) {
            // Always send at least one request, so that the component's own requests cannot starve
            // the clients by using up the copy budget.
            if (std::exchange(sent_any, true) && context_.copy_budget.is_spent()) return;
            if (!propose_(proxy_bit | key, queue.waiting[queue.sent])) {
                send_at_ = now() + context_.timing().heartbeat / 4;
                return;
            }
        }
        queue.is_unsent = false;
    }
}

/// Sends keepalives to the leader: immediately for the sessions that were just active, and once per
/// heartbeat for all sessions that are still unconfirmed.
void ClientProxy::send_keepalives() {
    wire::KeepClients ask{context_.time.elapsed, std::exchange(heard_, {})};
    unconfirmed_.insert(ask.sessions.begin(), ask.sessions.end());
    if (unconfirmed_.empty()) return;
    if (context_.may_repeat(ask_again_at_, context_.timing().heartbeat))
        ask.sessions.assign(unconfirmed_.begin(), unconfirmed_.end());
    if (ask.sessions.empty()) return;
    ask.sessions.resize(std::min(ask.sessions.size(), consensus::Clients::most));
    if (group_.leads()) {
        keep_(ask);
    } else {
        sender_.send_to(leader_, std::move(ask));
    }
}

/// Passes the buffered results and registry changes to the server that holds the client
/// connections. Passes nothing while this member is in an incarnation but has not joined its
/// roster, because the member may be applying old entries then.
void ClientProxy::publish() {
    if (!serves_) return;
    if (records_.size() > most_records) {
        records_.clear();
        news_.lists_all = false;
    }
    const consensus::StateMachine* machine = group_.machine.get();
    if (machine != nullptr && !context_.life.is_joined()) return;
    news_.changed_at = machine != nullptr
                           ? std::max(machine->registry_changed_at(), machine->change_number(0))
                           : changed_at_;
    news_.changes = std::exchange(records_, {});
    // Publish a new `changed_at` even if the list of changes is empty, because some changes, such
    // as ACL updates, are not listed.
    if (news_.empty() && news_.changed_at == changed_at_) return;
    changed_at_ = news_.changed_at;
    mailbox_.tell_clients(std::exchange(news_, {}),
                          machine != nullptr ? machine->registry().tree() : registry::Tree());
}

}  // namespace quorate::group
