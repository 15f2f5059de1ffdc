#include "apps/common/transfer_output.h"

#include <cmath>

namespace quorate::apps {

nlohmann::ordered_json describe_transfer(const TransferStatus& transfer) {
    return {{"kind", to_string(transfer.kind)},
            {"id", transfer.id ? nlohmann::ordered_json(transfer.id.hex()) : nullptr},
            {"name", transfer.name},
            {"done_bytes", transfer.done_bytes},
            {"total_bytes", transfer.total_bytes},
            {"bytes_per_second", std::llround(transfer.bytes_per_second)}};
}

std::string readable_transfer(const TransferStatus& transfer) {
    const std::string what = transfer.kind == TransferKind::upload
                                 ? "snapshot of " + transfer.name + " to all members"
                                 : std::string(to_string(transfer.kind)) + " to " + transfer.name;
    return what + ": " + std::to_string(transfer.done_bytes) + " of " +
           (transfer.kind == TransferKind::log ? "about " : "") +
           std::to_string(transfer.total_bytes) + " bytes, " +
           std::to_string(std::llround(transfer.bytes_per_second / 1000)) + " kB/s";
}

}  // namespace quorate::apps
