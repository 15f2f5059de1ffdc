// Computes Message::age and its counterparts. A message carries a *stamp*: the group time at which
// it was sent, in microseconds modulo 2^48, which fits into spare bits of an ordered message.
//
// Only the component knows when it dispatches an event. So the worker posts the age minus its own
// reading of CLOCK_BOOTTIME, and Group::Impl::deliver_next() adds the reading at the dispatch.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "group/core/context.h"

namespace quorate::group {

inline constexpr std::uint64_t message_stamp_mask = (std::uint64_t{1} << 48) - 1;

/// Returns the stamp of a message that is sent now. Returns 0 if this member has no group time, or
/// timed_messages is off.
inline std::uint64_t message_stamp(const Context& context) {
    const base::GroupTime& group_time = context.group_time;
    if (!context.options.member.timed_messages || !group_time.has_begun()) return 0;
    const auto microseconds =
        static_cast<std::uint64_t>(group_time.read(context.time.raw).count() / 1000);
    return std::max<std::uint64_t>(microseconds & message_stamp_mask, 1);
}

/// Returns the `age` with which the worker posts a message that it delivers now.
inline Duration age_to_post(const Context& context, std::int64_t sent_ns, std::uint64_t stamp) {
    const std::int64_t received_ns = context.message_time();
    if (received_ns == 0) return {};
    Nanos age{sent_ns > 0 && sent_ns < received_ns ? received_ns - sent_ns : 0};
    if (const std::uint64_t now = stamp != 0 ? message_stamp(context) : 0) {
        // The shifts extend the sign of the 48-bit difference.
        const std::chrono::microseconds passed(static_cast<std::int64_t>((now - stamp) << 16) >>
                                               16);
        // A stamp far in the future is from before the group clock restarted.
        // Without an error bound, as after a suspend, this member's group time may be far behind.
        const bool is_bounded = context.group_time.error_at(context.time).has_value();
        if (passed > -base::GroupTime::longest_standstill)
            age = std::max<Nanos>(passed, is_bounded ? Nanos{} : age);
    }
    return std::min(age, base::never) - io::boottime_at(context.time);
}

}  // namespace quorate::group
