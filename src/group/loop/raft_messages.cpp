// The part of GroupLoop that receives and sends Raft's messages, and chooses how each one travels.
#include "group/loop/loop_impl.h"

#include <algorithm>

namespace quorate::group {

namespace {
/// Returns whether a commit waits for `outgoing`: an acknowledgement, or the Append that ends a
/// batch at `last_index`. Earlier Appends of the batch are flushed together with the last Append.
bool is_awaited_by_commit(const raft::Outgoing& outgoing, raft::Index last_index) {
    const auto* append = std::get_if<raft::Append>(&outgoing.message);
    if (append != nullptr)
        return !append->entries.empty() &&
               append->prev_index + append->entries.size() == last_index;
    return std::holds_alternative<raft::AppendReply>(outgoing.message);
}

/// Returns whether `append` should overtake the unreplicated application messages that are queued
/// for `follower`. All of these conditions must hold:
/// - The backlog of such messages is large.
/// - This leader is not leaving. Its Leave entry must arrive after its application messages.
/// - Few bytes of entries are unacknowledged. `append` may overtake earlier Appends too, and Raft
///   must then resend those entries.
bool overtakes_bulk(const Context& context, const Raft& raft, FrameSender& sender,
                    MemberId follower, const raft::Append& append) {
    constexpr std::size_t short_pipeline = 128 << 10;
    return sender.weigh_against_bulk(follower, append) && !context.life.is_leaving() &&
           raft.bytes_in_flight(follower) <= short_pipeline;
}
}  // namespace

RaftDriver::Steps GroupLoop::Impl::raft_steps() {
    RaftDriver::Steps steps;
    steps.before_output = [this] {
        status_.seats().on_configuration();
        messages_.direct().note_leader();
    };
    steps.before_sending = [this] {
        lease_.leadership().withdraw(group_.raft->lease_until());
        voting_.timekeeper().on_raft_step();
    };
    steps.send = [this](const std::vector<raft::Outgoing>& messages) { send_raft(messages); };
    steps.take_effect = [this](consensus::Effect& effect) { route(effect); };
    steps.take_state = [this](const raft::Snapshot& snapshot) { install(snapshot); };
    return steps;
}

void GroupLoop::Impl::receive_raft(const wire::Header& from, const wire::RaftFrame& frame) {
    if (!log_.ignores(frame.message) && membership_.screen_raft(from, frame.message)) {
        status_.diagnostics().arrived(from.sender, frame.message);
        log_.receive(from, frame);
        status_.diagnostics().on_raft_step();
        membership_.verify_claim_of_death(frame.message);
    }
    voting_.timekeeper().hear(from.sender, frame);
}

/// Consecutive Appends with the same entries are encoded only once, unless they are flat.
void GroupLoop::Impl::send_raft(const std::vector<raft::Outgoing>& messages) {
    if (messages.empty()) return;
    std::optional<wire::FrameEncoder> shared;
    const raft::Append* built = nullptr;
    bool built_with_tick = false;
    const bool is_stuck = log_.is_stuck();
    const std::uint16_t log_level = log_.log_level();
    for (const raft::Outgoing& outgoing : messages) {
        if (!membership_.may_send_to(outgoing.to, log_level, is_stuck)) continue;
        status_.diagnostics().sent(outgoing.to, outgoing.message);
        // A leaving leader has usually drained its messages already.
        if (!membership_.has_drained() && messages_.holds_back(outgoing)) continue;
        const auto* append = std::get_if<raft::Append>(&outgoing.message);
        if (append != nullptr && !raft::is_sign_of_life(outgoing.message) &&
            overtakes_bulk(context_, *group_.raft, sender_, outgoing.to, *append)) {
            wire::RaftFrame frame = voting_.timekeeper().frame_for(outgoing);
            frame.is_packed = true;
            sender_.stream_ahead(
                sender_.endpoint_of(outgoing.to),
                wire::encode_for_sending(sender_.frame_to(outgoing.to, std::move(frame))));
            continue;
        }
        if (append == nullptr || append->entries.empty()) {
            sender_.send_to(outgoing.to, voting_.timekeeper().frame_for(outgoing));
            continue;
        }
        const std::string& endpoint = sender_.endpoint_of(outgoing.to);
        if (endpoint.empty()) continue;
        const std::optional<wire::Tick> tick = voting_.timekeeper().tick_for(outgoing.to, true);
        if (auto flat = sender_.encode_flat(outgoing.to, *append, tick)) {
            sender_.send_bytes(endpoint, std::move(*flat));
            continue;
        }
        const bool is_same = built != nullptr && raft::differ_in_receiver_alone(*built, *append);
        if (!is_same || built_with_tick != tick.has_value()) {
            shared.emplace(sender_.frame_to(
                outgoing.to,
                wire::RaftFrame{.message = outgoing.message, .tick = tick, .is_packed = true}));
            built = append;
            built_with_tick = tick.has_value();
        }
        sender_.send_bytes(endpoint, shared->append_for(outgoing.to, append->successor_rank, tick));
    }
    // A durable member does not flush the transport here. It first passes the entries to its disk,
    // because the disk takes longer than the network. Also, one fsync releases many
    // acknowledgements, which should share one socket write.
    if (context_.store != nullptr) return;
    // Flush now, so that the peers process these frames while this member applies entries.
    const auto is_awaited = [this](const raft::Outgoing& outgoing) {
        return is_awaited_by_commit(outgoing, group_.raft->log().last_index());
    };
    if (std::any_of(messages.begin(), messages.end(), is_awaited)) transport_.flush();
}

}  // namespace quorate::group
