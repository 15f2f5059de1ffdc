#include "group/sessions/session_subsystem.h"

#include "group/lease/lease_subsystem.h"
#include "group/log/log_subsystem.h"

namespace quorate::group {

SessionSubsystem::SessionSubsystem(const Services& services, LogSubsystem& log,
                                   LeaseSubsystem& lease)
    : Subsystem(services, {Timer::session_lease, Timer::session_watch}),
      log_(log),
      lease_(lease),
      client_proxy_(
          services,
          [&log](std::uint64_t request, consensus::Command& command) {
              return log.submit_for_client(request, command);
          },
          [this](const wire::KeepClients& ask) {
              const auto kept = client_sessions_->asked(ask, log_.driver().applied_term());
              if (kept) client_proxy_.kept(*kept);
          }) {}

void SessionSubsystem::handle(const io::SendTransaction& command) {
    if (lock_revoker_) lock_revoker_->note_identities(command);
}

void SessionSubsystem::handle(const wire::Header& from, const wire::KeepSession& frame) {
    if (group_.raft) member_sessions_->asked(from.sender, frame, log_.driver().applied_term());
}

void SessionSubsystem::handle(const wire::Header& from, const wire::SessionKept& frame) {
    if (group_.raft && from.sender == group_.leader()) session_lease_->answered(frame);
}

void SessionSubsystem::handle(const wire::Header& from, const wire::KeepClients& frame) {
    if (!group_.raft) return;
    const auto kept = client_sessions_->asked(frame, log_.driver().applied_term());
    if (kept) sender_.send_to(from.sender, *kept);
}

void SessionSubsystem::handle(const wire::Header& from, const wire::ClientsKept& frame) {
    if (from.sender == group_.leader()) client_proxy_.kept(frame);
}

void SessionSubsystem::handle(const consensus::ClientOpened& effect) {
    client_sessions_->opened(effect.session);
    client_proxy_.take(effect);
}

void SessionSubsystem::incarnation_began() {
    session_lease_.emplace(services(), [this](const wire::KeepSession& ask) {
        if (group_.leads())
            return member_sessions_->asked(context_.self, ask, log_.driver().applied_term());
        if (group_.leader()) sender_.send_to(group_.leader(), ask);
    });
    member_sessions_.emplace(services(), *session_lease_, log_.appends());
    lock_revoker_.emplace(services(), [this](const consensus::Command& command) {
        log_.proposer().propose(command);
    });
    client_sessions_.emplace(services(), log_.appends());
    expiry_.emplace(services(), log_.appends());
    client_proxy_.reset();
}

void SessionSubsystem::member_ends() {
    withdraw_lease();
    client_proxy_.reset();  // A client may be waiting for its session outside an incarnation too.
}

void SessionSubsystem::incarnation_ends(LifeEvent) {
    withdraw_lease();
    expiry_.reset();
    client_sessions_.reset();
    lock_revoker_.reset();
    member_sessions_.reset();
    session_lease_.reset();
    client_proxy_.reset();
}

void SessionSubsystem::run() {
    if (group_.raft) {
        lock_revoker_->on_turn(lease_.leadership().revokes_locks());
        session_lease_->on_turn();
        member_sessions_->on_turn();
        client_sessions_->on_turn();
        expiry_->on_turn();
    }
    client_proxy_.on_turn();
}

void SessionSubsystem::conclude() {
    if (session_lease_) session_lease_->publish();
    client_proxy_.publish();
}

}  // namespace quorate::group
