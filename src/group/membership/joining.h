// The newcomer's side of joining an existing incarnation (docs/internals/members.md, Joining).
//
//   joining.on_turn();             // finds an incarnation with a quorum and requests to join it
//   joining.ask_again();           // after an eviction, or after losing contact with the leader
//   joining.answered(from, reply);
//   joining.take_state(from, …);   // the newcomer enters with the leader's snapshot
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "codec/snapshot_image.h"
#include "group/core/services.h"
#include "group/reconfiguration/resize_tracker.h"
#include "raft/snapshot_assembly.h"

namespace quorate::group {

/// Parses a snapshot incrementally as it arrives from another member. The input is untrusted. The
/// snapshot must belong to `incarnation`, pass is_of_our_group(), and contain no command beyond its
/// own index; otherwise it is counted as garbage. If this member is a witness, the reader discards
/// the registry, which the leader sends to witnesses that have no seat yet.
class ReceivedStateReader final : public raft::StateReader {
public:
    ReceivedStateReader(Context& context, IncarnationId incarnation)
        : context_(context), incarnation_(incarnation) {}

    bool add(std::string_view piece) override {
        if (parser_.add(piece)) return true;
        ++context_.drops[DropCause::garbage];
        return false;
    }
    std::optional<raft::State> finish(const raft::Snapshot& snapshot) override {
        std::optional<consensus::StateMachine> read = parser_.take();
        if (!read || read->founding().incarnation != incarnation_ ||
            read->applied() > snapshot.index || !is_of_our_group(read->founding())) {
            ++context_.drops[DropCause::garbage];
            return std::nullopt;
        }
        if (context_.options.member.role == Role::witness) read->forget_registry();
        return raft::State(std::make_shared<const codec::LoadedImage>(std::move(*read)));
    }

private:
    /// Returns whether the snapshot's spec matches this member's. The size may differ. So may the
    /// timing, if the snapshot or this member has seen a run-time timing change.
    bool is_of_our_group(const consensus::Founding& founding) const {
        GroupSpec spec = founding.spec;
        if (founding.retimings > 0 || context_.retimed.ever) spec.timing = context_.timing();
        return differ_in_size_alone(spec, context_.options.spec);
    }

    Context& context_;
    const IncarnationId incarnation_;
    consensus::StateParser parser_;
};

class Joining : Services {
public:
    Joining(const Services& services, Enter enter) : Services(services), enter_(std::move(enter)) {}

    /// Picks an incarnation to join and sends a JoinRequest every heartbeat. Returns true if this
    /// call picked a new incarnation.
    bool on_turn();
    bool is_under_way() const { return target_.has_value(); }
    /// Returns whether this heir does not join an incarnation with a quorum, because that would
    /// adopt its state (adoption.h). It must not found another meanwhile.
    bool awaits_adoption() const;
    /// Returns whether a leader may have admitted this member, even if stop() was called since.
    bool has_asked() const { return has_asked_; }
    bool asks(IncarnationId incarnation) const {
        return target_ && target_->incarnation == incarnation;
    }
    /// Returns the endpoint that JoinRequests are sent to, or null if no join is in progress.
    const std::string* asked_endpoint() const { return target_ ? &target_->endpoint : nullptr; }
    void ask(IncarnationId incarnation, const std::string& endpoint);
    void ask_again();
    void stop() { target_.reset(); }
    /// Handles a HelloReply from `endpoint`. If that is the presumed leader's endpoint and the last
    /// JoinRequest could not be sent there, the next request becomes due immediately.
    void reached(const std::string& endpoint);

    /// Records the size that the group requires of newcomers, if this member adopts it. The sender
    /// of `reply` must have a quorum, and its spec may differ from this member's only in size.
    void note_size(const wire::HelloReply& reply, bool same_but_size);

    /// Handles a JoinReply. Returns the reason if this member is refused for good, otherwise
    /// nullopt.
    std::optional<std::string> answered(const wire::Header& from, const wire::JoinReply& reply);

    // ---- Raft messages from an incarnation that has admitted this member, before it enters ----
    void take_state(const wire::Header& from, const raft::InstallSnapshot& install);
    void on_restart_of(MemberId id) { arriving_.discard_from(id); }
    /// Returns whether a snapshot has made progress within peer_timeout. Its incarnation then
    /// lives and holds the group's state, so this member must take part in no other founding.
    bool receives_state() const;
    /// Returns whether the leader has answered `pending` for over peer_timeout, and still does. It
    /// may be unable to commit the Join until other members have received its snapshot.
    bool is_queued() const;
    /// Returns the bytes of that snapshot that have arrived.
    std::size_t received_bytes() const { return arriving_.received(arriving_.index()); }
    /// Answers an Append with needs_snapshot, so that the leader sends its snapshot.
    void request_snapshot(const wire::Header& from, const raft::Append& append);

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    /// The incarnation that this member is trying to join.
    struct Target {
        IncarnationId incarnation;
        std::string endpoint;  ///< The presumed leader's endpoint.
        std::uint64_t nonce = 0;
        Nanos since{};
        Nanos ask_at{};
        /// True if the last JoinRequest was sent to `endpoint`; false if it was sent to another
        /// member or not at all.
        bool asked_there = false;
        Nanos began_at{};  ///< when this member, as a newcomer, chose the incarnation
        Nanos pending_since = base::never;  ///< the first of the latest run of `pending` answers
    };
    bool decides(const Peer& peer) const;
    bool awaits_adoption_by(const Peer& peer) const;
    void check_timeouts();
    const Peer* find_best() const;
    void take_another_id();
    std::string find_leader_endpoint() const;
    void send_request();
    bool waits_after(const wire::JoinReply& reply);

    Enter enter_;
    std::optional<Target> target_;
    bool has_asked_ = false;
    /// The group size to put in JoinRequests, as reported by the group. 0 if it is unknown or
    /// it adopts no size; this member's own size is then used.
    std::uint32_t wanted_size_ = 0;
    /// True if `wanted_size_` is from a peer whose spec otherwise equals this member's.
    bool has_matching_peer_ = false;
    raft::SnapshotAssembly arriving_;  ///< The snapshot that is being received.
    /// The incarnation that is sending `arriving_`. A snapshot from another incarnation must start
    /// afresh, because terms of different incarnations are not comparable.
    IncarnationId arriving_from_;
    MemberId state_sender_;
    Nanos state_progress_at_ = base::long_ago;
};

}  // namespace quorate::group
