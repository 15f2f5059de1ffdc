// The front class of the sessions that own ephemeral nodes and locks, for members and for external
// clients, and of the nodes that expire. src/consensus changes the registry itself.
//
// It needs:
// - log: to propose and append commands, and the term of the last applied entry;
// - lease: whether the component is hung, and so must give up its locks.
#pragma once

#include <optional>

#include "group/core/subsystem.h"
#include "group/sessions/client_proxy.h"
#include "group/sessions/client_session_manager.h"
#include "group/sessions/expiry.h"
#include "group/sessions/lock_revoker.h"
#include "group/sessions/member_sessions.h"

namespace quorate::group {

class SessionSubsystem final : public Subsystem {
public:
    SessionSubsystem(const Services& services, LogSubsystem& log, LeaseSubsystem& lease);

    // ---- offers ----
    /// Returns whether the component sees a session.
    bool has_session() const { return session_lease_ && session_lease_->is_published(); }
    void withdraw_lease() {
        if (session_lease_) session_lease_->withdraw();
    }
    /// Handles a proposal that was rejected or not sent. Returns false unless it is a client's.
    bool refused(std::uint64_t request) { return client_proxy_.refused(request); }

    // ---- inputs ----
    void handle(io::ClientRequests& requests) { client_proxy_.asked(requests); }
    void handle(const io::SendTransaction& command);
    void handle(const wire::Header& from, const wire::KeepSession& frame);
    void handle(const wire::Header& from, const wire::SessionKept& frame);
    void handle(const wire::Header& from, const wire::KeepClients& frame);
    void handle(const wire::Header& from, const wire::ClientsKept& frame);
    void handle(const consensus::ClientOpened& effect);
    void handle(const consensus::ClientChanged& effect) { client_proxy_.take(effect); }
    void handle(const consensus::ClientEnded& effect) { client_proxy_.take(effect); }

    // ---- steps ----
    void publish_stop() { conclude(); }
    void member_leaves() override { withdraw_lease(); }
    void member_ends() override;
    void incarnation_began() override;
    void incarnation_ends(LifeEvent ending) override;
    void snapshot_installed(const consensus::StateMachine&) override { client_proxy_.reset(); }

private:
    void run() override;
    void conclude() override;
    LogSubsystem& log_;
    LeaseSubsystem& lease_;
    ClientProxy client_proxy_;  ///< Outlasts an incarnation, as the clients' server does.
    std::optional<SessionLease> session_lease_;
    std::optional<MemberSessionManager> member_sessions_;
    std::optional<LockRevoker> lock_revoker_;
    std::optional<ClientSessionManager> client_sessions_;
    std::optional<Expiry> expiry_;
};

}  // namespace quorate::group
