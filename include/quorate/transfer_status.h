// Describes the bulk transfers that a member is sending, for monitoring. Group::metrics() and
// Inspector::status() return these values.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "quorate/id.h"

namespace [[gnu::visibility("default")]] quorate {

enum class TransferKind : std::uint8_t {
    snapshot,  ///< the leader sends the group's whole state to one member
    log,       ///< the leader sends one member the committed entries that it lacks
    upload,    ///< a replica sends its state machine's snapshot to all members
};
std::string_view to_string(TransferKind kind);

struct TransferStatus {
    TransferKind kind = TransferKind::snapshot;
    MemberId id;       ///< the receiver's id; none for an upload
    std::string name;  ///< the receiver's name, or the state machine's for an upload
    std::uint64_t done_bytes = 0;
    std::uint64_t total_bytes = 0;  ///< for the log, an estimate from the entries in flight
    double bytes_per_second = 0;    ///< the mean since the transfer began
};

}  // namespace quorate
