// The text by which GroupStatus::waiting_for reports a hand-over. The commands recognize it,
// because for a moment after stop_group() the status still shows an earlier wait.
#pragma once

namespace quorate::support {

/// Follows "for " and the successor's name.
inline constexpr const char* awaits_successor =
    " to catch up and take over, because this stop would cost the group its quorum";

}  // namespace quorate::support
