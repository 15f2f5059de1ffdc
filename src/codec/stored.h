// Encodes Raft configurations for storage on disk. The encoding is a whole number of 8-byte words,
// and equal configurations produce equal bytes.
#pragma once

#include <optional>

#include "raft/types.h"

namespace quorate::codec {

/// Encodes `configuration`. For a snapshot, pass its term history as `terms` to encode that too.
Payload to_bytes(const raft::Configuration& configuration, const raft::TermHistory& terms = {});
/// Decodes the result of to_bytes(). Returns nullopt if `bytes` is not a valid configuration.
std::optional<raft::Configuration> configuration_of(const Payload& bytes,
                                                    raft::TermHistory* terms = nullptr);

}  // namespace quorate::codec
