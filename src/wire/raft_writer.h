// Encodes Raft's messages. raft_reader.cpp decodes them.
#pragma once

#include <wire.capnp.h>

#include <cstddef>

#include "wire/frame.h"

namespace quorate::wire {

/// Returns an upper bound on the words of the message's lists, payloads and clock samples.
std::size_t raft_words(const RaftFrame& frame);
void write_raft(schema::wire::Frame::Body::Builder body, const RaftFrame& frame);
/// These write the fields that need no pointer. They set every one, so `to` can be used again.
void write_flat_fields(schema::wire::Frame::Builder to, const Header& header);
void write_flat_fields(schema::wire::Append::Builder to, const raft::Append& append);
void write_flat_fields(schema::wire::AppendReply::Builder to, const raft::AppendReply& reply,
                       const RaftFrame& frame);
void write_tick(schema::wire::Tick::Builder to, const Tick& tick);

}  // namespace quorate::wire
