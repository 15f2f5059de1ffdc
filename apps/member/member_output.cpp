#include "apps/member/member_output.h"

#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "apps/common/subcommand.h"

namespace quorate::apps {

namespace {

/// How long to wait after a failed write to standard output before trying again.
constexpr std::chrono::seconds until_tried_again{1};
/// How long shutdown waits for a stalled reader of standard output and of standard error.
constexpr int last_events_ms = 1000;
constexpr int last_errors_ms = 100;

}  // namespace

MemberOutput::MemberOutput(Style style, std::string group, std::string subcommand)
    : style_(style),
      group_(std::move(group)),
      subcommand_(std::move(subcommand)),
      events_(STDOUT_FILENO),
      errors_(STDERR_FILENO) {}

void MemberOutput::write(const std::string& group, const Json& described,
                         const std::vector<MemberInfo>& members) {
    write_text(format_line(style_, group, described, members));
}

void MemberOutput::write_text(const std::string& lines) {
    if (failing_ && Clock::now() >= again_at_) try_again();
    events_.add(lines);
}

/// Tries to resume standard output after a failure. The first line written is `events_lost`, which
/// marks the gap and gives the number of lost lines.
void MemberOutput::try_again() {
    const std::uint64_t dropped = events_.dropped();
    const std::uint64_t lost = dropped - accounted_;
    events_.resume();
    events_.add(format_line(style_, group_, {{"event", "events_lost"}, {"count", lost}}));
    events_.flush();
    if (events_.failure() != 0) {
        // The retry failed. If the `events_lost` line was itself dropped, exclude it from the next
        // count of lost lines. If it was partly written, it will be completed later, so the `lost`
        // lines count as reported.
        accounted_ += events_.dropped() > dropped ? 1 : lost;
        return notice_failure();
    }
    failing_ = false;
    accounted_ += lost;
    complain("standard output is writable again; lines lost: " + std::to_string(lost));
}

void MemberOutput::notice_failure() {
    again_at_ = Clock::now() + until_tried_again;
    if (failing_) return;
    failing_ = true;
    complain("cannot write to standard output (" +
             std::generic_category().message(events_.failure()) +
             "): this member keeps running, but its events and replies are lost");
}

void MemberOutput::complain(const std::string& message) {
    errors_.resume();
    if (!errors_.full()) errors_.add(error_line(subcommand_, message));
    errors_.flush();
}

void MemberOutput::flush() {
    events_.flush();
    if (events_.failure() != 0 && !failing_) notice_failure();
    errors_.flush();
}

void MemberOutput::drop_backlog() {
    if (events_.overfull()) events_.give_up(ENOBUFS);
}

void MemberOutput::finish() {
    if (failing_) try_again();
    events_.flush_for(last_events_ms);
    if (!events_.empty() && !failing_) {
        complain("standard output is not being read: exiting without writing the last lines");
    }
    errors_.flush_for(last_errors_ms);
}

}  // namespace quorate::apps
