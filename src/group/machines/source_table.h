// Deduplicates a state machine's numbered commands (Replicated::submit_once(); Raft thesis, section
// 6.3). Each replica has its own table. The numbers in it depend only on the stored commands, not
// on what apply() did, so all replicas skip the same commands.
//
// A snapshot holds the table between the user's state and the recent replies. An empty table takes
// no bytes. Any other starts with a word of zeros, unlike a recent reply, and the number of
// sources. Each source has five little-endian words (first, last, Reply::Kind, the name's length,
// the reply's length), its name and its reply.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "group/machines/recent_replies.h"

namespace quorate::group {

class SourceTable {
public:
    using Reply = RecentReplies::Reply;
    // These limits decide which commands are applied, so they are part of protocol level 8.
    static constexpr std::size_t max_sources = 10'000;
    static constexpr std::size_t max_reply_bytes = 1024;

    /// Returns nullopt if `command` must be applied. Otherwise returns the outcome for its
    /// submitter.
    std::optional<Reply> check(const consensus::NumberedCommand& command) const;
    /// Records that `command`, which check() has accepted, was applied at `index` with `reply`.
    void add(const consensus::NumberedCommand& command, std::uint64_t index, const Reply& reply);
    /// Returns the index of the command that `command` repeats, if that is its source's last one
    /// and was added since the last read(). Otherwise returns 0.
    std::uint64_t original_index(const consensus::NumberedCommand& command) const;
    /// Returns 0 if `source` is unknown.
    std::uint64_t last_sequence(std::string_view source) const;

    std::string encode() const;
    /// Replaces the table with the one at the front of `encoded`, and removes that. Returns false,
    /// and changes nothing, if it is malformed.
    bool read(std::string_view& encoded);

private:
    struct Source {
        std::uint64_t first = 0;
        std::uint64_t last = 0;
        Reply reply;              ///< to the command `last`; without text unless its kind is `ok`
        std::uint64_t index = 0;  ///< of the command `last`; not encoded
    };
    std::map<std::string, Source, std::less<>> sources_;
};

}  // namespace quorate::group
