// Creates runs of ordered messages, as a member posts them to its component.
#pragma once

#include <string>
#include <vector>

#include "base/check.h"
#include "io/message_run.h"

namespace quorate::group {

/// Returns a run with one message for each element of `data`. It begins with the fields of `first`.
/// `request` is the number of the first message's request, or 0 for a run without outcomes.
inline io::MessageRun run_of(const std::vector<std::string>& data, RequestId request = 0,
                             Message first = {.from = {1, 2}, .data = {}, .index = 100}) {
    std::size_t bytes = 0;
    for (const std::string& each : data) bytes += consensus::ordered_size(each.size());
    consensus::OrderedMessage message{first.from, 1, 0, {}};
    consensus::RunEncoder encoder(message, data.size(), bytes);
    for (const std::string& each : data) encoder.add(each);
    const base::PayloadList encoded = std::move(encoder).finish();
    const consensus::RunTail tail(encoded);
    const bool is_run =
        consensus::read_ordered_bytes(encoded.at(0), message) && tail.size() + 1 == data.size();
    QUORATE_CHECK(is_run, "the messages of one RunEncoder form a run");
    first.data = message.data;
    return {std::move(first), tail, request};
}

/// Returns "+REQUEST " if the next event of `run` is an outcome, and otherwise "DATA ".
inline std::string describe_next(const io::MessageRun& run) {
    if (run.starts_with_outcome()) return "+" + std::to_string(run.outcome().request) + " ";
    return run.message().data.str() + " ";
}

}  // namespace quorate::group
