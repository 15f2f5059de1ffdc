#include "group/sessions/client_session_manager.h"

#include <utility>

#include "io/clients.h"

namespace quorate::group {

namespace {

/// The interval at which CloseClient is proposed again, in case the previous proposal was lost.
constexpr Nanos until_it_is_ended = std::chrono::seconds(1);
constexpr std::size_t ended_at_once = 1024;

}  // namespace

Nanos ClientSessionManager::ends_after(const consensus::Client& client) const {
    return io::expiry_delay(std::chrono::milliseconds(client.timeout_ms),
                            context_.options.member.clock_drift);
}

std::optional<wire::ClientsKept> ClientSessionManager::asked(const wire::KeepClients& ask,
                                                             raft::Term applied) {
    // Wait until all entries of earlier terms are applied, because such an entry may close a
    // session that still looks open here.
    if (!holds_raft_lease() || applied != group_.term()) return std::nullopt;
    wire::ClientsKept kept{ask.asked, {}};
    for (const std::uint64_t session : ask.sessions) {
        if (group_.machine->clients().find(session) == nullptr) continue;
        heard_[session] = context_.time.raw;
        kept.sessions.push_back(session);
    }
    return kept;
}

void ClientSessionManager::opened(std::uint64_t session) {
    // If timers are not running yet, on_turn() adds the session when they start
    if (term_ == 0 || session == 0) return;
    if (!heard_.contains(session)) due_.emplace(context_.time.raw, session);
    heard_[session] = context_.time.raw;
}

void ClientSessionManager::on_turn() {
    // A previous leader can renew sessions until its lease expires, so the timers start only once
    // this leader holds its own lease.
    if (!group_.leads() || (term_ != group_.term() && !holds_raft_lease())) {
        term_ = 0;
        heard_.clear();
        due_.clear();
        if (group_.leads()) context_.timers.arm(Timer::session_watch, context_.now());
        return;
    }
    const Nanos now = context_.time.raw;
    const auto& clients = group_.machine->clients();
    const bool has_stalled =
        std::exchange(stall_ended_at_, context_.stall_ended_at) != context_.stall_ended_at;
    if (std::exchange(term_, group_.term()) != group_.term() || has_stalled) {
        due_.clear();
        for (const auto& [session, client] : clients.all()) {
            heard_[session] = now;
            due_.emplace(now + ends_after(client), session);
        }
    }
    for (std::size_t i = 0; i < ended_at_once && !due_.empty(); ++i) {
        const auto [at, session] = *due_.begin();
        if (at > now) break;
        due_.erase(due_.begin());
        const consensus::Client* client = clients.find(session);
        if (client == nullptr) {
            heard_.erase(session);
            continue;
        }
        const Nanos ends = heard_[session] + ends_after(*client);
        if (ends <= now) {
            propose_(consensus::CloseClient{context_.self, {session, client->link, 0}});
        }
        due_.emplace(ends <= now ? now + until_it_is_ended : ends, session);
    }
    if (due_.empty()) return;
    context_.arm_unslewed(Timer::client_sessions, Timer::session_watch, due_.begin()->first - now);
}

}  // namespace quorate::group
