// What a member tells: events and replies on standard output, sentences on standard error. Neither
// holds it up, and neither ends it: what becomes of the one is told on the other.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "apps/common/event_output.h"
#include "apps/common/line_io.h"

namespace quorate::apps {

class MemberOutput {
public:
    /// `group`: whose line tells that lines were lost.
    MemberOutput(Style style, std::string group, std::string subcommand = "member");

    /// A line of that group. `members`: whom readable lines name.
    void write(const std::string& group, const Json& described,
               const std::vector<MemberInfo>& members = {});
    /// For people, as it is.
    void write_text(const std::string& lines) { tell(lines); }
    /// "quorate SUBCOMMAND: SENTENCE" on standard error.
    void complain(const std::string& sentence);

    /// Writes what goes without waiting.
    void flush();
    /// For who can't let events wait: the lines of a reader that is far behind count as lost.
    void drop_backlog();
    /// The last that is written: what waits, for a second at most.
    void finish();

    Style style() const { return style_; }
    const LineWriter& events() const { return events_; }
    const LineWriter& errors() const { return errors_; }

private:
    using Clock = std::chrono::steady_clock;

    void tell(const std::string& lines);
    void try_again();
    void notice_failure();

    const Style style_;
    const std::string group_;
    const std::string subcommand_;
    LineWriter events_;
    LineWriter errors_;
    std::uint64_t accounted_ = 0;  ///< of the lines that events_ dropped
    bool failing_ = false;         ///< and that was told
    Clock::time_point again_at_;
};

}  // namespace quorate::apps
