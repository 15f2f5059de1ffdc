// Transfers a donor's state (carried_state.h) to a full member that finds no group to join, which
// then becomes an heir. The full member requests a snapshot piece by piece, so the donor needs no
// Raft role, and stays in its incarnation.
//
//   if (fetch.delays_founding()) return;   // before proposing or accepting a founding
//   fetch.serve(from, request);            // on the donor
//   fetch.take(from, piece);               // on the full member
//
// A donor delays a founding only after it has replied to a Hello, and only while its pieces keep
// arriving. Frames with a read-only key never get here.
#pragma once

#include <optional>
#include <set>

#include "base/send_window.h"
#include "consensus/state_parser.h"
#include "group/core/services.h"
#include "group/membership/quorum_watch.h"

namespace quorate::group {

class StateFetch : Services {
public:
    StateFetch(const Services& services, const QuorumWatch& watch)
        : Services(services), watch_(watch) {}

    /// Returns whether this member is fetching a state. Starts a transfer if a donor offers a newer
    /// one than any heir, and cancels it if another member has begun the same.
    bool delays_founding();
    /// Returns true if `piece` has completed the transfer, and has set GroupState::inheritance.
    bool take(MemberId from, const wire::StatePiece& piece);
    void serve(MemberId to, const wire::StateRequest& request);
    void cancel();
    /// Repeats lost requests, and ends the transfers that have failed or are no longer needed.
    void on_heartbeat();

private:
    struct Download {
        MemberId donor;
        wire::LogEnd as_of;
        Nanos progress_at{};
        std::uint64_t size = 0;  ///< 0 until the first piece has arrived
        std::uint64_t requested = 0;
        std::uint64_t received = 0;
        base::SendWindow window = {};
        consensus::StateParser parser = {};
    };
    struct Offer {
        wire::LogEnd as_of;
        raft::State snapshot;
    };

    bool may_fetch() const;
    base::SendWindow::Limits limits() const;
    void request_pieces(Download& download);
    bool finish(Download& download);
    void fail(MemberId donor, const char* why);

    const QuorumWatch& watch_;
    std::optional<Download> download_;
    std::set<MemberId> failed_;   ///< The donors that the next founding does not wait for again.
    std::optional<Offer> offer_;  ///< The snapshot that this donor serves.
};

}  // namespace quorate::group
