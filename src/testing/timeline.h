// Records what happened in a simulated cluster, one readable line per election, fault or vote.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <string>

#include "io/mailbox.h"
#include "testing/sim/scheduler.h"

namespace quorate::kit {

using base::Nanos;

/// Formats a time as "250 ms" or "1.5 s".
std::string format_time(Nanos time);

class Timeline {
public:
    /// With `echo`, each line is also printed to standard error.
    Timeline(const sim::Scheduler& scheduler, bool echo) : scheduler_(scheduler), echo_(echo) {}

    /// `host` is empty for a line about the whole cluster.
    void add(const std::string& host, std::string text);
    /// Returns the last `most` lines.
    std::string text(std::size_t most = kept_lines) const;

private:
    static constexpr std::size_t kept_lines = 10'000;
    struct Line {
        Nanos time{};
        std::string host;
        std::string text;
        std::size_t repeats = 1;
    };
    static std::string format(const Line& line);

    const sim::Scheduler& scheduler_;
    const bool echo_;
    std::deque<Line> lines_;
    std::size_t dropped_ = 0;
};

/// Describes the events and requests of one member. Each function returns an empty string for one
/// that does not belong in the timeline. Events that all members receive, such as an election, are
/// described only at one of them.
class MemberNarrator {
public:
    std::string describe(const Event& event);
    std::string describe(const io::Command& command) const;

private:
    struct Events;
    struct Poll {
        std::string topic;  ///< quoted and shortened
        bool own = false;   ///< true if this member requested it
    };

    MemberId self_;
    bool leads_ = false;
    std::map<PollId, Poll> open_polls_;
};

}  // namespace quorate::kit
