// A member's output: events and replies go to standard output, and diagnostics to standard error. A
// slow or broken stream neither blocks nor terminates the member. A failure of standard output is
// reported on standard error.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "apps/common/event_output.h"
#include "apps/common/line_io.h"

namespace quorate::apps {

class MemberOutput {
public:
    /// `group` is the group name that appears in this object's own `events_lost` lines.
    MemberOutput(Style style, std::string group, std::string subcommand = "member");

    /// Queues an event or reply of `group`. Readable output uses `members` to show names next to
    /// ids.
    void write(const std::string& group, const Json& described,
               const std::vector<MemberInfo>& members = {});
    /// Queues human-readable text for standard output, verbatim.
    void write_text(const std::string& lines);
    /// Writes "quorate SUBCOMMAND: MESSAGE" to standard error without blocking. Drops the message
    /// if the queue for standard error is full.
    void complain(const std::string& message);

    /// Writes as much queued output as possible without blocking.
    void flush();
    /// If 2 MiB or more are queued for standard output, drops the queued lines and counts them as
    /// lost. Intended for callers that cannot postpone their events.
    void drop_backlog();
    /// Writes the remaining output at shutdown. Stops waiting once standard output has accepted
    /// nothing for one second, or after 30 s in total.
    void finish();

    Style style() const { return style_; }
    const LineWriter& events() const { return events_; }
    const LineWriter& errors() const { return errors_; }

private:
    using Clock = std::chrono::steady_clock;

    void try_again();
    void notice_failure();

    const Style style_;
    const std::string group_;
    const std::string subcommand_;
    LineWriter events_;
    LineWriter errors_;
    /// The part of events_.dropped() that the next `events_lost` event must not count.
    std::uint64_t accounted_ = 0;
    /// Set when a failure of standard output is reported, and cleared when writing succeeds again.
    bool failing_ = false;
    Clock::time_point again_at_;
};

}  // namespace quorate::apps
