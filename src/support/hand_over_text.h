// The texts in GroupStatus::waiting_for that the commands recognize.
#pragma once

namespace quorate::support {

/// Follows "for " and the successor's name. For a moment after stop_group(), the status still shows
/// an earlier wait instead.
inline constexpr const char* awaits_successor =
    " to catch up and take over, because this stop would cost the group its quorum";
/// Precedes the problem of a replica or mirror, which may quote the application's exception.
inline constexpr const char* awaits_data = " to become current, which it needs for the lease: ";

}  // namespace quorate::support
