// Connects one group of a member process to standard input and output. GroupSession prints the
// group's events, turns commands into requests, and prints their replies. No method blocks.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "apps/common/deadline.h"
#include "apps/common/event_output.h"
#include "apps/member/lookup.h"
#include "apps/member/member_commands.h"
#include "apps/member/member_options.h"
#include "apps/member/member_output.h"
#include "apps/member/ordered_reads.h"
#include "apps/member/registry_handler.h"
#include "apps/member/slow_stop.h"

namespace quorate::apps {

class GroupSession {
public:
    GroupSession(const GroupOptions& options, Coordinator& coordinator, Group& group,
                 MemberOutput& output);
    GroupSession(const GroupSession&) = delete;
    GroupSession& operator=(const GroupSession&) = delete;

    const GroupOptions& options() const { return options_; }
    Group& group() const { return group_; }
    /// Sets the URL for the `metrics` event, which is printed directly after `started`.
    void set_metrics_url(const std::string& url) { metrics_url_ = url; }

    /// Returns the group's next event, or nullopt if none is pending. Left is the last event. The
    /// caller passes each event to report().
    std::optional<Event> next_event();
    /// Prints `event` and reacts to it, for example by replying to the command that it completes.
    void report(const Event& event);
    /// Returns true once the `started` event has been printed. It must precede all replies.
    bool started() const { return started_; }

    /// Returns true if the next command may be executed. Returns false while too many requests are
    /// outstanding, but only for 3 s, after which commands are executed and may fail. Always
    /// returns true while the member is leaving.
    bool has_capacity();
    /// Returns true while input is held back because too many requests are outstanding.
    bool lines_wait() const { return !is_past(room_deadline_ms_) && room_deadline_ms_ != never_ms; }
    /// Returns true if a `get` command is waiting for earlier registry changes or `sync` commands
    /// to complete.
    bool reads_wait() const { return reads_.size() > 0; }
    /// Parses and executes the command in `line`. Its reply is printed now or when its request
    /// completes.
    void execute(const CommandName& name, const std::string& line);
    void fail(const CommandName& name, const Error& error);
    /// Sends the pending automatic votes (--vote). A vote that fails with would_block is retried by
    /// a later call.
    void vote();
    /// Fails the `announce`, `withdraw` and `unlock` commands that have timed out. A `get` command
    /// that has timed out is answered from the registry's current state.
    void answer_overdue();
    /// Returns the time at which the event loop must wake up for this session even without an
    /// event, or never_ms.
    std::int64_t next_wake_up_ms() const;

    /// Starts to shut the member down. A volatile member leaves the group; a durable member only
    /// stops, and keeps its membership.
    void stop();
    /// Reports a stop that waits for a successor, and keeps it from timing out.
    void follow_stop();
    /// Returns what such a stop waits for, or an empty string.
    const std::string& stop_waits_for() const { return slow_stop_.reason(); }
    /// Returns true if the member is leaving the group or has already left.
    bool leaving() const { return left_ || leave_deadline_ms_ != never_ms; }
    /// Returns true if the member has left the group, or if the timeout for leaving has expired.
    bool gone() const { return left_ || is_past(leave_deadline_ms_); }
    /// Returns the exit status that the process would have if this were its only group.
    int exit_code() const;

private:
    /// A command whose request has not completed yet.
    struct Awaited {
        CommandName name;
        Duration at{};  ///< for request-action: the scheduled time
        PollId poll{};  ///< for vote: the poll that was voted on
    };

    struct Execution;

    void begin_to_leave(const Request& request);
    void reply(const CommandName& name, const Result<>& done);
    void write_reply(const CommandName& name, const Json& reply);
    void answer_reads();
    /// Replies to all pending announce, withdraw, unlock and get commands, because the member has
    /// left.
    void answer_all();
    void answer(const OrderedReads::Read& read);
    void reply_when_done(const Awaited& awaited, const RequestDone& done);
    void write(const Json& described);
    void complain(const std::string& message);

    const GroupOptions options_;
    Coordinator& coordinator_;
    Group& group_;
    MemberOutput& output_;
    const bool omits_messages_;
    bool started_ = false;
    std::map<RequestId, Awaited> awaited_;
    std::deque<PollId> unsent_votes_;
    RecentIds<PollId> polls_{"poll", ErrorCode::unknown_poll};
    RecentIds<PollId> open_polls_ = polls_;
    RecentIds<QuestionId> questions_{"question", ErrorCode::too_late};
    RegistryHandler registry_;
    OrderedReads reads_;
    std::string name_;  ///< this member's name, as its peers see it
    std::string metrics_url_;
    std::int64_t room_deadline_ms_ = never_ms;   ///< when to stop holding input back
    std::int64_t leave_deadline_ms_ = never_ms;  ///< when to stop waiting for Left
    RequestId leave_request_ = 0;
    SlowStop slow_stop_;
    bool abandoned_hand_over_ = false;
    bool left_ = false;
    bool refused_ = false;
    bool disk_failed_ = false;
};

}  // namespace quorate::apps
