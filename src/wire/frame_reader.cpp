#include "wire/frame_reader.h"

namespace quorate::wire {

base::Nanos FrameReader::time(std::int64_t ns) {
    require(valid_time(ns), "time value out of range");
    return base::Nanos{ns};
}

Payload FrameReader::payload(capnp::Data::Reader bytes) const {
    return Payload(consensus::view(bytes), owner_);
}

Proposal FrameReader::proposal(capn::Proposal::Reader source) const {
    return {source.getRequest(), payload(source.getCommand()), consensus::view(source.getStarts())};
}

Proposals FrameReader::proposals(::capnp::List<capn::Proposal>::Reader source) const {
    require(source.size() > 0 && source.size() <= limits_.messages,
            "the batch of proposals is empty or too long");
    Proposals read;
    read.each.reserve(source.size());
    for (const auto each : source) read.each.push_back(proposal(each));
    return read;
}

AppMessages FrameReader::app_messages(capn::AppMessages::Reader source) const {
    AppMessages read;
    read.sequence = source.getSequence();
    read.before = source.getBefore();
    read.filter_query = source.getFilterQuery();
    read.from_leader = source.getFromLeader();
    read.epoch = source.getEpoch();
    require(read.epoch <= consensus::max_epoch, "epoch out of range");
    read.term = source.getTerm();
    const auto messages = source.getMessages();
    require(messages.size() <= limits_.messages, "too many messages in one frame");
    read.messages.reserve(messages.size());
    for (const auto message : messages) {
        read.messages.push_back({enumerator(message.getAddress(), AppMessage::Address::news),
                                 message.getSentNs(), payload(message.getData()),
                                 message.getQuestion(), message.getStamp()});
    }
    return read;
}

void FrameReader::read_body(capn::Frame::Body::Reader source, Body& body) const {
    if (RaftFrame raft; raft_frame(source, raft)) {
        body = std::move(raft);
    } else if (source.isProposal()) {
        body = Proposals{{proposal(source.getProposal())}};
    } else if (source.isProposals()) {
        body = proposals(source.getProposals());
    } else if (source.isAppMessages()) {
        body = app_messages(source.getAppMessages());
    } else {
        consensus::read_record(source, owner_, body, limits_);
    }
}

}  // namespace quorate::wire
