// Encodes a frame into one allocation. The bodies that carry every commit and message are written
// by hand, here and in raft_writer.cpp. frame_fields.cpp describes the others.
#include "base/recycling.h"
#include "consensus/flat_message.h"
#include "wire/codec.h"
#include "wire/frame_fields.h"
#include "wire/long_tail.h"
#include "wire/prefix.h"
#include "wire/raft_writer.h"

namespace quorate::wire {

namespace {

using consensus::as_data;
using consensus::as_text;
using consensus::count_of;
using consensus::to_schema;
using consensus::write_id;

/// The frame's own fields, and the fixed part of any hand-written body.
constexpr std::size_t frame_words = 64;
/// What is each receiver's own stands before all lists and payloads, so well within that.
constexpr std::size_t own_bytes = 4096;
constexpr std::size_t message_words = 4;
constexpr std::size_t proposal_words = 3;

std::size_t words_of(std::string_view bytes) {
    return bytes.size() / 8 + 2;
}

/// Returns an upper bound on the words of a frame with `body`, apart from the group's name.
std::size_t words_with_body(const Body& body) {
    if (const auto* raft = std::get_if<RaftFrame>(&body)) return frame_words + raft_words(*raft);
    std::size_t words = frame_words + 1;
    if (const auto* proposals = std::get_if<Proposals>(&body)) {
        for (const Proposal& each : proposals->each)
            words += proposal_words + words_of(each.command.view()) + each.starts.size() / 8;
    } else if (const auto* sent = std::get_if<AppMessages>(&body)) {
        for (const AppMessage& each : sent->messages)
            words += message_words + words_of(each.data.view());
    } else {
        // A group has the size of its struct, so this includes the frame's own fields.
        words = 1 + consensus::record_words<capn::Frame::Body>(body, DecodeLimits{});
    }
    return words;
}

void write_proposal(capn::Proposal::Builder to, const Proposal& proposal) {
    to.setRequest(proposal.request);
    if (!proposal.starts.empty()) to.setStarts(as_data(proposal.starts));
    to.setCommand(as_data(proposal.command.view()));
}

void write_proposals(capn::Frame::Body::Builder body, const Proposals& m) {
    if (m.each.size() == 1) return write_proposal(body.initProposal(), m.each.front());
    auto proposals = body.initProposals(count_of(m.each.size()));
    for (unsigned i = 0; i < m.each.size(); ++i) write_proposal(proposals[i], m.each[i]);
}

void write_messages(capn::AppMessages::Builder to, const AppMessages& m) {
    to.setSequence(m.sequence);
    to.setBefore(m.before);
    to.setFilterQuery(m.filter_query);
    to.setEpoch(m.epoch);
    to.setTerm(m.term);
    to.setFromLeader(m.from_leader);
    auto messages = to.initMessages(count_of(m.messages.size()));
    for (unsigned i = 0; i < m.messages.size(); ++i) {
        messages[i].setSentNs(m.messages[i].sent_ns);
        messages[i].setAddress(to_schema<capn::AppMessage::Address>(m.messages[i].address));
        messages[i].setData(as_data(m.messages[i].data.view()));
        messages[i].setQuestion(m.messages[i].question);
        messages[i].setStamp(m.messages[i].stamp);
    }
}

void write_body(capn::Frame::Body::Builder to, const Body& body) {
    if (const auto* raft = std::get_if<RaftFrame>(&body)) return write_raft(to, *raft);
    if (const auto* batch = std::get_if<Proposals>(&body)) return write_proposals(to, *batch);
    if (const auto* sent = std::get_if<AppMessages>(&body))
        return write_messages(to.initAppMessages(), *sent);
    consensus::write_record(to, body, DecodeLimits{});
}

}  // namespace

FrameEncoder::FrameEncoder(const Frame& frame) {
    const Payload* const tail = find_long_tail(frame.body);
    if (tail == nullptr) {
        build(frame);
        return;
    }
    tail_ = *tail;
    build({frame.header, without_tail(frame.body)});
    point_to_tail(*message_, tail_.size());
}

void FrameEncoder::build(const Frame& frame) {
    message_.reset(new (base::take_block(sizeof(consensus::FlatBuilder))) consensus::FlatBuilder(
        words_of(frame.header.group) + words_with_body(frame.body),
        prefix_bytes / consensus::word_bytes));
    auto root = message_->initRoot<capn::Frame>();
    root.setGroup(as_text(frame.header.group));
    write_flat_fields(root, frame.header);
    write_body(root.getBody(), frame.body);
}

FrameEncoder::FrameEncoder() = default;
FrameEncoder::~FrameEncoder() = default;

void FrameEncoder::Release::operator()(consensus::FlatBuilder* message) const {
    message->~FlatBuilder();
    base::give_block_back(message, sizeof *message);
}

base::OutgoingFrame FrameEncoder::bytes_for(MemberId receiver) {
    write_id(message_->getRoot<capn::Frame>().getReceiver(), receiver);
    if (tail_.size() > 0) {
        // The tail is the shared part, so each receiver gets its own copy of all that precedes it.
        const std::size_t built = message_->sizeInWords() * consensus::word_bytes;
        return with_tail(message_->copy(prefix, built).first);
    }
    auto [own, shared] = message_->copy(prefix, own_bytes);
    return {std::move(own), std::move(shared)};
}

base::OutgoingFrame FrameEncoder::messages_for(MemberId receiver, std::uint64_t run,
                                               std::uint64_t before) {
    message_->getRoot<capn::Frame>().setReceiverRun(run);
    message_->getRoot<capn::Frame>().getBody().getAppMessages().setBefore(before);
    return bytes_for(receiver);
}

base::OutgoingFrame FrameEncoder::append_for(MemberId receiver, std::uint32_t successor_rank,
                                             const std::optional<Tick>& tick) {
    auto append = message_->getRoot<capn::Frame>().getBody().getAppend();
    append.setSuccessorRank(successor_rank);
    if (tick && append.hasTick()) write_tick(append.getTick(), *tick);
    return bytes_for(receiver);
}

base::OutgoingFrame FrameEncoder::with_tail(Payload built) const {
    const std::size_t padded = consensus::words_for(tail_.size()) * consensus::word_bytes;
    return {std::move(built), tail_, padded - tail_.size()};
}

Payload encode(const Frame& frame) {
    FrameEncoder encoder;
    encoder.build(frame);
    return encoder.message_->finish(prefix);
}

base::OutgoingFrame encode_for_sending(const Frame& frame) {
    const FrameEncoder encoder(frame);
    return encoder.with_tail(encoder.message_->finish(prefix));
}

}  // namespace quorate::wire
