// Sends and receives the blocks of this member's mirrors (docs/internals/replicas.md, Mirrors).
//
// Receivers subscribe with a MirrorRequest, which also acknowledges blocks. A sender keeps only a
// few blocks unacknowledged, and always sends its newest block, so no backlog builds up in a link
// or a socket. On a slow link, a MirrorWindow divides the blocks into pieces.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "base/recycling.h"
#include "group/core/services.h"
#include "group/messages/block_assembler.h"
#include "group/messages/mirror_window.h"
#include "io/mirror_channel.h"

namespace quorate::group {

class Mirrors : Services {
public:
    explicit Mirrors(const Services& services) : Services(services) {}

    /// Sends the blocks that the component has published, and the subscriptions that are due. Call
    /// it before handling the component's requests, so that a leader's last block precedes its
    /// hand-over.
    void on_turn();
    /// Marks all mirrors as possibly out of date. Call it when the member stops.
    void stop();
    /// Returns whether the component has a mirror, or had one at the last on_turn(). The order of
    /// the tests matters, because Mailbox::mirrors() invalidates the channels in `mirrors_`.
    bool is_in_use() const { return !mirrors_.empty() || !mailbox_.mirrors().empty(); }
    /// Returns the state of the mirrors that the lease needs. It is valid until the next on_turn()
    /// or stop().
    io::MirrorsState required_state() const;
    void handle(MemberId from, const wire::MirrorRequest& request);
    void handle(MemberId from, const wire::MirrorBlock& block);

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    struct Block {
        io::BlockHeader header;
        Payload data;
    };
    struct Subscriber {
        base::BlockVersion has;  ///< the newest block that it has acknowledged or was sent
        base::RecyclingDeque<base::BlockVersion> unacknowledged;
        std::uint32_t capacity = 0;
        /// Its Moment::elapsed minus this member's, too low by the delay of its last request.
        Nanos clock_offset{};
        Nanos requested_at{};
        Nanos sent_at = base::long_ago;  ///< when the last piece of a block was sent
        /// A block of which only the first `offset` bytes were sent. It is finished before a newer
        /// one begins, or a slow link would never deliver any.
        std::optional<Block> outgoing;
        std::size_t offset = 0;
        /// True if only the peer's window keeps the next piece back.
        bool awaits_window = false;
    };
    struct OpenMirror {
        io::MirrorChannel* channel = nullptr;  ///< valid until the next Mailbox::mirrors()
        std::uint64_t id = 0;
        /// The first epoch of the incarnation that this mirror last ran in; 0 if newly opened.
        /// on_turn() compares it to detect a new incarnation.
        std::uint64_t epoch = 0;
        std::map<MemberId, Subscriber> subscribers = {};
        BlockAssembler incoming = {};
        base::BlockVersion published = {};  ///< the last own block that was offered to subscribers
        base::BlockVersion rejected = {};   ///< the last block that exceeded the capacity
        /// The size of the `rejected` block. Reset to 0 once the newest block fits into the mirror.
        std::size_t rejected_size = 0;
        std::size_t unacknowledged = 0;  ///< the blocks received since the last acknowledgement
        Nanos ask_leader_at = base::long_ago;
        Nanos ask_voters_at = base::long_ago;
        /// The members that have confirmed, in this term, that they have no newer block than this
        /// mirror.
        base::RecyclingVector<MemberId> checked = {};
        /// True if the leader has confirmed, in this term, that no voter has a newer block than
        /// this mirror (MirrorBlock::is_newest). Only a follower in a large group sets it.
        bool is_confirmed_by_leader = false;
        /// The time at which this mirror starts to query the members for their newest versions. The
        /// time lies in the future while query_delay() postpones the queries.
        Nanos checking_since = base::never;
        Nanos query_at = base::long_ago;
        /// True once this mirror knows, for the current term, that no member has a newer block, or
        /// has stopped waiting for the members that have not responded (see must_check()).
        bool is_complete = false;
        /// True if the mirror has been up to date (`is_complete`) in this or an earlier term.
        /// Cleared by stop(), and when the mirror queries the members again after rejecting an
        /// oversized block.
        bool was_complete = false;
    };

    void follow_component();
    void note_former_leader(MemberId id);
    OpenMirror* find(std::string_view name);
    base::BlockVersion newest_seen(const OpenMirror& mirror) const;
    void subscribe(OpenMirror& mirror);
    void update_current(OpenMirror& mirror);
    /// Returns whether the newest block that a peer has offered exceeds `mirror`'s capacity.
    bool is_too_small(const OpenMirror& mirror) const;
    bool knows_newest(const OpenMirror& mirror) const;
    bool may_have_newer_block(const OpenMirror& mirror, const MemberRecord& member) const;
    /// Returns whether `mirror` must learn the version of `member`'s newest block before it counts
    /// as up to date.
    bool must_check(const OpenMirror& mirror, const MemberRecord& member) const;
    /// Sends a MirrorRequest, which acknowledges `piece` unless that is 0.
    void request(const OpenMirror& mirror, MemberId to, std::uint16_t piece = 0);
    /// Returns true if `block` completes a newer block than this mirror has seen.
    bool receive(OpenMirror& mirror, MemberId from, const wire::MirrorBlock& block);

    // ---- mirrors_sending.cpp ----
    /// Returns how many blocks of `bytes` may be unacknowledged.
    static std::size_t block_window(std::uint64_t bytes);
    /// Returns whether the newest block of `mirror` is so recent that its publisher seems active.
    bool has_fresh_block(const OpenMirror& mirror) const;
    void serve(OpenMirror& mirror, MemberId from, const wire::MirrorRequest& request);
    void acknowledge_piece(const OpenMirror& mirror, MemberId from, std::uint16_t piece);
    void resume_others(const OpenMirror& mirror, MemberId to);
    void probe(const OpenMirror& mirror, MemberId to, MirrorWindow& window);
    bool begin_block(const OpenMirror& mirror, MemberId to, Subscriber& subscriber,
                     std::optional<Block>& copy);
    bool send_piece(const OpenMirror& mirror, MemberId to, Subscriber& subscriber);
    MirrorWindow* window_for(MemberId to, const Subscriber& subscriber, std::uint64_t block_bytes);
    /// Sends the newest block to `to` if it lacks the block and has room for it. `copy` caches the
    /// block between calls.
    void offer(const OpenMirror& mirror, MemberId to, Subscriber& subscriber,
               std::optional<Block>& copy);

    std::vector<OpenMirror> mirrors_;
    std::map<MemberId, MirrorWindow> windows_;  ///< All mirrors share a peer's window.
    FencingToken token_;  ///< the epoch and term in the previous iteration; zero if not joined
    MemberId leader_;     ///< the leader in the previous iteration
    /// The leaders that note_former_leader() keeps, each with the time of its replacement.
    std::map<MemberId, Nanos> former_leaders_;
};

}  // namespace quorate::group
