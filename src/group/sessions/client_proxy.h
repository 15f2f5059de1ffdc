// Serves the sessions of the external clients (such as ZooKeeper clients) that are connected to
// this member. It proposes the clients' requests to the current leader, and passes the results and
// all registry changes back to the server that holds the client connections (io/clients.h).
//
//   proxy.asked(requests);   // requests from the server
//   proxy.on_turn();         // proposes them
//   proxy.publish();         // at the end of the iteration
//
// The state machine applies each client request once and in order (consensus/clients.h), so after a
// possible loss it is safe to propose all outstanding requests again, in order. Session keepalives
// are also resent until the leader confirms them. A command that would be dropped on every attempt
// must never be proposed, because it would block its session forever.
//
// Does nothing until the first call to asked().
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "group/core/services.h"
#include "io/clients.h"

namespace quorate::group {

class ClientProxy : Services {
public:
    /// Appends a command to the log or forwards it to the leader. Returns false if there is no
    /// capacity for it now.
    using Propose = std::function<bool(std::uint64_t request, consensus::Command& command)>;
    /// Handles a keepalive request locally, when this member is the leader.
    using Keep = std::function<void(const wire::KeepClients& ask)>;

    ClientProxy(const Services& services, Propose propose, Keep keep)
        : Services(services), propose_(std::move(propose)), keep_(std::move(keep)) {}

    void asked(io::ClientRequests& requests);
    /// Discards all pending requests and has the server resynchronise. Call when the state machine
    /// has been replaced or removed, because this member may then never apply the entries that
    /// would produce those requests' results.
    void reset();

    // ---- results ----
    void take(const consensus::ClientOpened& effect);
    void take(const consensus::ClientChanged& effect);
    void take(const consensus::ClientEnded& effect);
    /// Schedules a retry of a proposal that the leader rejected or that could not be sent. Returns
    /// false if `request` does not belong to this class.
    bool refused(std::uint64_t request);
    void kept(const wire::ClientsKept& kept);

    void on_turn();
    void publish();

private:
    /// The queue of unapplied commands of one session, or a single pending OpenClient.
    struct RequestQueue {
        std::deque<consensus::Command> waiting;
        /// The number of commands at the front of `waiting` that have been proposed.
        std::size_t sent = 0;
        bool is_unsent = false;  ///< True if this queue's key is in unsent_.
        Nanos progress_at{};
        /// The number of times that the queue has timed out and been resent since one of its
        /// commands was last applied.
        int resends = 0;
        /// How long the link to the leader has been seen to hold up the queue since `progress_at`.
        Nanos delivery_time{};
        /// The errors of the requests that replace_if_refused() replaced, by sequence number.
        std::map<std::uint64_t, registry::Outcome> refusals;
    };

    /// Returns true if the request identified by `turn` came from its session's current connection,
    /// according to this member's state machine.
    bool is_served(const consensus::Turn& turn) const;
    void replace_if_refused(consensus::ChangeRegistry& change, RequestQueue& queue) const;
    void send_again(std::uint64_t key, RequestQueue& queue);
    void has_more(std::uint64_t key, RequestQueue& queue);
    void notice_losses();
    void notice_other_leader();
    void send();
    void send_keepalives();
    void disconnect(std::uint64_t session, std::uint64_t link, bool is_over);

    const Propose propose_;
    const Keep keep_;
    bool serves_ = false;

    std::unordered_map<std::uint64_t, RequestQueue> queues_;
    std::deque<std::uint64_t> unsent_;  ///< The keys of the queues that have commands to send.
    MemberId leader_;                   ///< The leader to which the outstanding commands were sent.
    raft::Term term_ = 0;
    /// The earliest time for the next send. A rejected or failed proposal postpones it.
    Nanos send_at_{};
    Nanos next_check_at_{};  ///< The time of the next check for lost requests.

    /// The sessions that were active since this member last sent keepalives to the leader.
    std::vector<std::uint64_t> heard_;
    /// The sessions whose keepalive the leader has not confirmed yet.
    std::unordered_set<std::uint64_t> unconfirmed_;
    Nanos ask_again_at_{};

    std::vector<registry::Recorded> records_;
    io::ClientNews news_;
    /// The sequence number of the latest registry change that was published to the server.
    std::uint64_t changed_at_ = 0;
};

}  // namespace quorate::group
