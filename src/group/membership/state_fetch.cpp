#include "group/membership/state_fetch.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "codec/snapshot_image.h"
#include "group/membership/carried_state.h"
#include "group/membership/discovery_rules.h"

namespace quorate::group {

namespace {
/// The loser of a split may have the later founding, but the winner has the higher tokens.
bool is_newer_copy(const wire::LogEnd& one, const std::optional<wire::LogEnd>& other) {
    if (!other) return true;
    if (one.epoch == other->epoch) return *other < one;
    return std::max(other->epoch, other->token_epoch) < std::max(one.epoch, one.token_epoch);
}
}  // namespace

bool StateFetch::may_fetch() const {
    const MemberOptions& member = context_.options.member;
    return !group_.raft && !context_.options.spec.durable && member.role == Role::member &&
           member.keep_state_on_reset && may_found(context_) && !context_.life.is_leaving();
}

base::SendWindow::Limits StateFetch::limits() const {
    const std::size_t piece = context_.options.compaction.chunk_bytes;
    return {.delay = base::transfer_delay(context_.timing().election_min),
            .max_piece_bytes = piece,
            .max_bytes = 8 * piece};
}

bool StateFetch::delays_founding() {
    if (!may_fetch()) return false;
    std::optional<wire::LogEnd> newest;
    if (group_.inheritance) newest = group_.inheritance->as_of;
    for (const auto& [id, peer] : peers_.all()) {
        const std::optional<wire::LogEnd>& claim = peer.standing.inheritance;
        if (!claim || !may_found(context_, peers_, peer)) continue;
        if (is_newer_copy(*claim, newest)) newest = claim;
        if (download_ && (*claim == download_->as_of ? id < context_.self
                                                     : is_newer_copy(*claim, download_->as_of)))
            cancel();
        // The heir may have replied after the transfer, and the order of heirs ignores the tokens.
        const std::optional<CarriedState>& own = group_.inheritance;
        if (own && !own->donor.empty() && *claim < own->as_of && is_newer_copy(*claim, own->as_of))
            group_.inheritance.reset();
    }
    if (download_) return true;
    MemberId donor;
    for (const auto& [id, peer] : peers_.all()) {
        const std::optional<wire::LogEnd>& claim = peer.standing.inheritance;
        if (claim && is_donor(peer) && peer.same_but_size && answers(context_, peers_, peer) &&
            !failed_.contains(id) && is_newer_copy(*claim, newest)) {
            newest = claim;
            donor = id;
        }
    }
    if (!donor || !newest) return false;
    context_.log_info("fetching the group's state from " + sender_.name_of(donor));
    group_.awaited_inheritance = newest;
    request_pieces(download_.emplace(Download{donor, *newest, context_.now()}));
    return true;
}

void StateFetch::cancel() {
    download_.reset();
    group_.awaited_inheritance.reset();
}

void StateFetch::request_pieces(Download& download) {
    while (download.requested < std::max<std::uint64_t>(download.size, 1)) {
        const std::size_t bytes = download.window.next_piece(context_.now(), limits());
        if (bytes == 0) return;
        const auto length = static_cast<std::uint32_t>(
            download.size == 0
                ? bytes
                : std::min<std::uint64_t>(bytes, download.size - download.requested));
        sender_.send_to(download.donor,
                        wire::StateRequest{download.as_of, download.requested, length});
        download.requested += length;
        download.window.sent(context_.now(), download.requested, length);
    }
}

void StateFetch::serve(MemberId to, const wire::StateRequest& request) {
    if (!offer_ || offer_->as_of != request.as_of) {
        if (!group_.raft || may_found(context_) ||
            carry_over_claim(context_, group_, peers_, watch_) != request.as_of) {
            ++context_.drops[DropCause::stale];
            return;
        }
        offer_ = {
            request.as_of,
            raft::State(std::make_shared<const codec::SnapshotImage>(state_at_end_of_log(group_)))};
    }
    const raft::State& snapshot = offer_->snapshot;
    if (request.offset >= snapshot.size()) return;
    const std::size_t bytes = std::min<std::size_t>(request.bytes, limits().max_piece_bytes);
    sender_.send_to(
        to, wire::StatePiece{request.as_of, request.offset, snapshot.size(),
                             snapshot.read(static_cast<std::size_t>(request.offset), bytes)});
}

bool StateFetch::take(MemberId from, const wire::StatePiece& piece) {
    if (!download_ || !may_fetch() || from != download_->donor || piece.as_of != download_->as_of ||
        piece.offset != download_->received || piece.data.size() == 0) {
        ++context_.drops[DropCause::stale];
        return false;
    }
    Download& download = *download_;
    if (piece.size > context_.options.max_state_bytes || !download.parser.add(piece.data.view())) {
        fail(from, "the snapshot is invalid or too large");
        return false;
    }
    download.size = piece.size;
    download.received += piece.data.size();
    download.requested = std::max(download.requested, download.received);
    download.progress_at = context_.now();
    download.window.acknowledge(context_.now(), download.received, limits());
    if (download.received == download.size) return finish(download);
    request_pieces(download);
    return false;
}

bool StateFetch::finish(Download& download) {
    std::optional<consensus::StateMachine> machine = download.parser.take();
    const wire::LogEnd as_of = download.as_of;
    if (!machine || machine->founding().epoch != as_of.epoch || machine->applied() > as_of.index ||
        machine->level() > context_.options.level) {
        fail(download.donor, "the snapshot is invalid, or needs a newer protocol level");
        return false;
    }
    // The next incarnation's change numbers must exceed those in the state.
    hold_off_.heard_of(consensus::epoch_covering_log(machine->epoch(), as_of.index));
    if (group_.inheritance) report_if_lost(context_, *group_.inheritance, as_of);
    CarriedState& state = group_.inheritance.emplace(carried_part_of(std::move(*machine), as_of));
    state.donor = sender_.name_of(download.donor);
    cancel();
    return true;
}

void StateFetch::fail(MemberId donor, const char* why) {
    context_.log_warning("cannot fetch the group's state from " + sender_.name_of(donor) + ": " +
                         why);
    failed_.insert(donor);
    cancel();
}

void StateFetch::on_heartbeat() {
    if (!group_.raft || watch_.has_quorum()) offer_.reset();
    if (!may_fetch()) {
        cancel();
        failed_.clear();
    }
    if (!download_) return;
    Download& download = *download_;
    const Nanos now = context_.now();
    const Timing& timing = context_.timing();
    const Nanos delivery_time = download.window.delivery_time();
    const Nanos silent_since = std::max(download.progress_at, context_.stall_ended_at);
    if (peers_.is_dead(download.donor) ||
        silent_since + base::retry_timeout(timing.peer_timeout, 2 * delivery_time) < now)
        return fail(download.donor, "it has stopped responding");
    if (download.window.oldest_sent_at() >
        now - base::retry_timeout(timing.election_min, delivery_time))
        return;
    download.window.clear();
    download.requested = download.received;
    request_pieces(download);
}

}  // namespace quorate::group
