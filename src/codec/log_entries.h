// Converts Raft log entries and configurations to and from Cap'n Proto, for the network. The disk
// uses the same encoding for configurations (stored.h), but has its own for entries
// (storage/stored_entries.h).
//
// The read functions treat their input as untrusted. They return false if a list of member ids is
// too long or an entry's kind is unknown, and may throw kj::Exception. This header includes Cap'n
// Proto, so include it only from source files that encode or decode, not from other headers.
#pragma once

#include <wire.capnp.h>

#include <cstddef>
#include <memory>

#include "raft/types.h"

namespace quorate::codec {

namespace capn = schema::wire;

/// Returns an upper bound on the encoded size, in 8-byte words.
std::size_t words_of(const raft::Configuration& configuration);
std::size_t words_of(const raft::Entry& entry);
std::size_t words_of(const raft::TermHistory& terms);

void write_configuration(capn::Configuration::Builder builder,
                         const raft::Configuration& configuration,
                         const raft::TermHistory& terms = {});
/// Decodes a configuration. `members` limits the length of each of its lists of member ids.
bool read_configuration(capn::Configuration::Reader reader, std::size_t members,
                        raft::Configuration& configuration);

/// Encodes `terms` into `builder`, which must have one element for each TermSpan in `terms`.
void write_terms(capnp::List<capn::TermSpan>::Builder builder, const raft::TermHistory& terms);
bool read_terms(capnp::List<capn::TermSpan>::Reader reader, raft::TermHistory& terms);

void write_entry(capn::Entry::Builder builder, const raft::Entry& entry);
/// Decodes an entry. The index is not encoded, so the caller sets `entry.index` from the entry's
/// position. `entry.data` points into the message, which `owner` keeps alive.
bool read_entry(capn::Entry::Reader reader, const std::shared_ptr<const void>& owner,
                std::size_t members, raft::Entry& entry);

}  // namespace quorate::codec
