// Encodes and decodes the sequence of Raft log entries in the content of an entries block.
//
//   put_entry(content, entry);
//
//   EntryReader entries(block.content, memory);
//   while (!entries.at_end()) {
//       if (auto entry = entries.next()) …          // nullopt if the entry is malformed
//   }
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "raft/types.h"

namespace quorate::storage {

/// Appends `entry` to `content`. The index is not stored; it follows from the entry's position.
void put_entry(std::string& content, const raft::Entry& entry);

class EntryReader {
public:
    /// `memory` must own `content`. The returned entries point into it and keep it alive.
    EntryReader(std::string_view content, std::shared_ptr<const void> memory)
        : rest_(content), memory_(std::move(memory)) {}

    bool at_end() const { return rest_.empty(); }
    std::optional<raft::Entry> next();

private:
    std::string_view rest_;
    const std::shared_ptr<const void> memory_;
};

}  // namespace quorate::storage
