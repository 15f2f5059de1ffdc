// LogEnd summarizes the member's persistent state at one position in the log. The first block of
// each segment stores the LogEnd of all preceding segments.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "raft/types.h"
#include "storage/state_file.h"

namespace quorate::storage {

struct LogEnd {
    static constexpr std::size_t words = 14;
    /// The minimum length in words that read() accepts: a LogEnd without `boot` and `acted_boot`.
    static constexpr std::size_t fewest_words = 12;
    raft::HardState hard_state;
    SavedState state;
    raft::Index last = 0;  ///< index of the last log entry
    MemberId self;
    std::uint64_t run = 0;  ///< how many times the member has been started
    /// The last index recorded as delivered to the component. It may lag behind the delivery, and
    /// is reset to 0 when a snapshot is received from the leader.
    raft::Index applied = 0;
    base::Nanos acted{};     ///< actions scheduled up to this time must not run again
    std::uint64_t boot = 0;  ///< the machine's boot id when the last run started; 0 if unknown
    std::uint64_t acted_boot = 0;  ///< the machine's boot id when `acted` was recorded
    /// The timed actions that a restart must not schedule again: those recorded as missed,
    /// performed or about to be performed.
    ///
    /// This list is not part of LogEnd's fixed-size encoding. A new segment stores it in a separate
    /// `applied` block.
    std::optional<std::vector<PollId>> settled_actions = {};

    void note_act(base::Nanos at);
    /// Returns true if the machine has rebooted since the last executed action, that is, if
    /// `this_boot` differs from `acted_boot`. This matters because `acted` may come from a clock
    /// that restarts at boot. If no action was ever executed, compares with `boot` instead. Returns
    /// false if either of the compared ids is unknown (0).
    bool is_before(std::uint64_t this_boot) const;

    std::string text() const;
    static std::optional<LogEnd> read(std::string_view text);
};

}  // namespace quorate::storage
