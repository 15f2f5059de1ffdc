// A member's process, from joining to leaving: waits for its groups, standard input, signals and a
// slow reader of its output at once, in one thread. None of them can hold up the others, and
// nothing here can hold up a group, which has a thread of its own.
#pragma once

#include <functional>
#include <string>
#include <variant>
#include <vector>

#include "apps/common/line_io.h"
#include "apps/member/member_groups.h"
#include "apps/member/service_manager.h"

namespace quorate::apps {

class MemberSession {
public:
    /// `signals` is a signalfd: SIGUSR1 has the options read again, by `read_again`; any other ends
    /// the session.
    MemberSession(const MemberCommandOptions& options, Coordinator& coordinator, int signals,
                  std::function<MemberUsage()> read_again);

    /// Joins its groups. Error: why not.
    std::optional<Error> join() { return groups_.join_all(); }
    /// Until the member has left all of them. Returns the exit code.
    int run();

private:
    void wait();
    /// Standard input is a terminal that another job of its shell reads.
    bool in_background() const;
    void take_signal();
    void change_options();
    void take_events(GroupSession& group);
    void take_lines();
    /// How many bytes there were.
    std::size_t read_input();
    void answer_what_waits();
    void take_line(const LineSplitter::Line& line);

    MemberCommandOptions options_;
    const std::function<MemberUsage()> read_again_;
    const int signals_;
    const bool terminal_;  ///< standard input is one
    LineSplitter input_;
    bool input_open_ = true;
    std::int64_t end_ms_ = never_ms;  ///< at the latest, as the input has ended
    std::uint64_t commands_ = 0;
    MemberOutput output_;
    MemberGroups groups_;
    ServiceManager manager_;
};

}  // namespace quorate::apps
