// Writes the entries of an Append as PackedEntries (schema/wire.capnp). A poll has one ballot per
// member, and the leader sends each ballot to every follower, so their size limits a large group.
//
// Packing loses nothing: FrameReader::unpack_entries() restores each entry's bytes and checksum.
// These functions have no shared state and may be called from any thread.
#pragma once

#include <wire.capnp.h>

#include "raft/messages.h"

namespace quorate::wire {

/// Like `body.initAppend()`, but adds the pointer to PackedEntries.
schema::wire::Append::Builder init_packed_append(schema::wire::Frame::Body::Builder body);
/// Writes the entries of `append` to the result of init_packed_append(). If is_worth_packing(),
/// they fit into the sum of their codec::words_of(), which is the space that the encoder reserves.
void write_packed_entries(schema::wire::Append::Builder to, const raft::Append& append);

}  // namespace quorate::wire
