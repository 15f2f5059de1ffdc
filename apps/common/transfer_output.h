// Formats a member's bulk transfers for `quorate status` and `quorate page`.
#pragma once

#include <string>

#include <nlohmann/json.hpp>

#include "quorate/transfer_status.h"

namespace quorate::apps {

nlohmann::ordered_json describe_transfer(const TransferStatus& transfer);
/// Returns the transfer's content, receiver, progress and rate, without a newline.
std::string readable_transfer(const TransferStatus& transfer);

}  // namespace quorate::apps
