#include "wire/long_tail.h"

#include <capnp/any.h>
#include <wire.capnp.h>

#include "base/check.h"
#include "base/little_endian.h"
#include "consensus/flat_message.h"

namespace quorate::wire {

namespace {

const Payload* last_payload_of(const Body& body) {
    if (const auto* raft = std::get_if<RaftFrame>(&body)) {
        // A leader sends a long entry in an Append of its own, so only an Append with a single
        // entry needs to be considered.
        const auto* append = std::get_if<raft::Append>(&raft->message);
        const bool alone = append != nullptr && append->entries.size() == 1;
        return alone ? &append->entries.runs().front().data.stored() : nullptr;
    }
    if (const auto* proposals = std::get_if<Proposals>(&body)) {
        return proposals->each.empty() ? nullptr : &proposals->each.back().command;
    }
    if (const auto* sent = std::get_if<AppMessages>(&body)) {
        return sent->messages.empty() ? nullptr : &sent->messages.back().data;
    }
    return nullptr;
}

/// Returns the Entry, Proposal or AppMessage that holds the last payload. In each of them the
/// payload is the first pointer.
capnp::AnyStruct::Builder holder_of_tail(schema::wire::Frame::Body::Builder body) {
    const auto last_of = [](auto list) { return list[list.size() - 1]; };
    if (body.isAppend()) return last_of(body.getAppend().getEntries());
    if (body.isProposal()) return body.getProposal();
    if (body.isProposals()) return last_of(body.getProposals());
    return last_of(body.getAppMessages().getMessages());
}

}  // namespace

const Payload* find_long_tail(const Body& body) {
    const Payload* const last = last_payload_of(body);
    const bool is_long = last != nullptr && last->size() > longest_copied_payload;
    return is_long && last->owner() ? last : nullptr;
}

Body without_tail(Body body) {
    if (auto* proposals = std::get_if<Proposals>(&body)) {
        proposals->each.back().command = {};
    } else if (auto* sent = std::get_if<AppMessages>(&body)) {
        sent->messages.back().data = {};
    } else {
        auto& append = std::get<raft::Append>(std::get<RaftFrame>(body).message);
        raft::Entry entry = append.entries.front();
        entry.data = {};
        append.entries = {};
        append.entries.push_back(std::move(entry));
    }
    return body;
}

void point_to_tail(consensus::FlatBuilder& message, std::size_t bytes) {
    const auto segments = message.getSegmentsForOutput();
    QUORATE_CHECK(segments.size() == 1,
                  "a frame must fit into the segment that was reserved for it");
    auto holder = holder_of_tail(message.getRoot<schema::wire::Frame>().getBody());
    kj::byte* const pointer = holder.getDataSection().end();
    const auto between = static_cast<std::uint64_t>(segments[0].asBytes().end() - pointer);
    // Encode a Cap'n Proto list pointer. From the lowest bit, it holds the pointer kind, the offset
    // in words from the end of the pointer to the data, the element size and the element count.
    constexpr std::uint64_t list = 1;
    constexpr std::uint64_t of_bytes = 2;
    const std::uint64_t offset = between / consensus::word_bytes - 1;
    const std::uint64_t value = list | offset << 2 | of_bytes << 32 | std::uint64_t{bytes} << 35;
    base::store_le64(reinterpret_cast<char*>(pointer), value);
}

}  // namespace quorate::wire
