// Serves Inspect requests from clients outside the group, such as `quorate status`, from this
// member's local state. Requests are served in arrival order, and rate-limited so that they take a
// bounded share of the loop's time. A request can also change the registry; this member then
// proposes the change as its own. A linearizable read of the registry first waits for a sync.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "base/send_window.h"
#include "group/core/services.h"
#include "group/log/proposer.h"
#include "group/membership/lone_founding.h"
#include "group/status/election_recorder.h"
#include "group/status/missing_members.h"
#include "group/voting/recent_polls.h"

namespace quorate::group {

class Inspections : Services {
public:
    /// Calls Syncs::ask_for_client(). It is used only while this member is in an incarnation.
    using Sync = std::function<void(Nanos deadline, std::function<void()> on_synced)>;

    Inspections(const Services& services, Proposer& proposer, LoneFounding& lone_founding,
                const ElectionRecorder& elections, const RecentPolls& polls,
                const MissingMembers& missing, Sync sync, std::function<GroupStatus()> status)
        : Services(services),
          proposer_(proposer),
          lone_founding_(lone_founding),
          elections_(elections),
          polls_(polls),
          missing_(missing),
          sync_(std::move(sync)),
          status_(std::move(status)) {}

    void asked(const wire::Header& from, const wire::Inspect& question, Origin origin = {});
    /// Exempts the clients on this host from MemberOptions::registry_needs_key.
    void exempt_own_host() { exempts_own_host_ = true; }
    /// Serves as many queued requests as the rate limit allows.
    void on_turn();
    /// Sends the result of a registry change to the client that requested it. `visit` is the nonce
    /// of the request.
    void changed(std::uint64_t visit, RequestDone done);

    /// Returns the endpoints of recent clients, each with the time until which its connection
    /// should stay open for further requests. First discards the endpoints whose time has passed,
    /// and the paginated reads that have been idle for too long.
    const std::map<std::string, Nanos>& askers();

private:
    /// A client's request to change the registry, to continue alone or to transfer leadership. It
    /// is kept for a while after the response, so that a duplicate is not applied twice.
    struct ChangeRequest {
        MemberId id;
        std::string reply_to;
        Nanos since{};
        std::optional<RequestDone> outcome;
    };
    /// The version of the tree that a paginated read uses, so that all its pages are consistent. If
    /// too many views exist, a new read gets none, and each of its pages uses the current tree.
    struct View {
        registry::Tree tree;
        std::uint64_t changed_at = 0;  ///< the number of the last change in `tree`
        Nanos used_at{};
        /// Sizes the pages. A request for the next page acknowledges the previous one.
        base::SendWindow window = {};
        std::uint64_t nonce = 0;  ///< of the last request
    };

    struct Waiting {
        wire::Header from;
        wire::Inspect question;
        std::size_t bytes = 0;
        Origin origin = {};
        /// For a linearizable read: when its wait for a sync ends, or base::never before that wait.
        Nanos sync_until = base::never;
        IncarnationId synced_in = {};  ///< the incarnation in which its sync has completed
    };

    void take_up(Waiting next);
    void take_up_read(Waiting next);
    void await_sync(Waiting next);
    void requeue(std::uint64_t nonce, IncarnationId synced_in);
    std::optional<Error> check_access(wire::Inspect::Subject subject, const Origin& origin) const;
    std::optional<Error> check_registry_available() const;
    void answer(MemberId to, const std::string& reply_to, std::uint64_t nonce,
                decltype(wire::Inspection::answer) answer, const Origin& origin = {});
    void respond(const Waiting& request, decltype(wire::Inspection::answer) response) {
        answer(request.from.sender, request.question.reply_to, request.question.nonce,
               std::move(response), request.origin);
    }
    wire::RegistryPage read(MemberId asker, const wire::Inspect& question, const Origin& origin);
    bool is_new_change(const wire::Header& from, const wire::Inspect& question);
    std::optional<Error> transfer(const Waiting& request);
    std::optional<Error> propose_change(const Waiting& request);

    Proposer& proposer_;
    LoneFounding& lone_founding_;
    const ElectionRecorder& elections_;
    const RecentPolls& polls_;
    const MissingMembers& missing_;
    const Sync sync_;
    std::function<GroupStatus()> status_;
    bool exempts_own_host_ = false;
    std::deque<Waiting> waiting_;
    std::map<std::uint64_t, Waiting> syncing_;  ///< The reads that wait for a sync, by nonce.
    // These two cover the requests in `waiting_` and `syncing_`.
    std::size_t waiting_bytes_ = 0;
    std::set<std::uint64_t> nonces_;
    /// The time at which the rate limit allows the next response.
    Nanos free_at_ = base::long_ago;
    std::map<std::string, Nanos> askers_;
    std::map<std::uint64_t, ChangeRequest> change_requests_;  ///< Recent change requests, by nonce.
    /// The nonce of each client's latest change request.
    std::map<MemberId, std::uint64_t> latest_;
    Nanos last_sweep_at_ = base::long_ago;
    std::map<std::pair<MemberId, std::uint64_t>, View> views_;
};

}  // namespace quorate::group
