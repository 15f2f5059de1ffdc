// The `core` module holds the facilities that every part of a member uses: its identity, the time,
// the table of peers, and the senders of frames and events. It contains no protocol logic.
//
// Context is the state that all parts of one GroupLoop share, such as this member's id, the latest
// clock reading, the event outbox and the logger. The state of a feature belongs to that feature.
#pragma once

#include <algorithm>
#include <string>
#include <utility>

#include "base/group_time.h"
#include "base/random.h"
#include "consensus/seen_requests.h"
#include "group/core/audit_log.h"
#include "group/core/copy_budget.h"
#include "group/core/event_outbox.h"
#include "group/core/lifecycle.h"
#include "group/core/measurements.h"
#include "group/core/options.h"
#include "group/core/request_ledger.h"
#include "group/core/timers.h"
#include "io/clock.h"
#include "io/log_store.h"

namespace quorate::group {

using base::Moment;

/// How long a component's request may wait for its outcome before it fails. The value is just below
/// the 5 s within which `quorate member` guarantees a response.
inline constexpr base::Nanos request_timeout = std::chrono::milliseconds(4800);

/// The error message for a request that is made while this member is not in the roster.
inline constexpr const char* not_in_the_group =
    "this member has not joined the group: wait for the joined event";

struct Context {
    Context(LoopOptions its_options, io::Clock& its_clock, io::Mailbox& mailbox)
        : options(std::move(its_options)), clock(its_clock), outbox(mailbox), random(options.seed) {
        if (!options.retained) options.retained = std::make_shared<RetainedSettings>();
        options.member.keep_state_on_reset |= options.spec.pair;
    }

    /// The member's options. spec.size and spec.timing are updated at run time.
    LoopOptions options;
    io::Clock& clock;
    EventOutbox outbox;
    RequestLedger requests{outbox};
    DropCounters drops;
    Measurements measurements;
    AuditLog audit{*this};
    base::Random random;
    /// The data directory of a durable member, and the numbers of its last write and of the last
    /// completed one. They continue across incarnations, so that the late completion of an old
    /// write is not mistaken for that of a new one.
    io::LogStore* store = nullptr;
    std::uint64_t last_write = 0;
    std::uint64_t last_written = 0;
    void write(io::LogStore::Write&& data) { store->write(++last_write, std::move(data)); }

    MemberId self;
    /// A durable member's run: the number of times it has started. 0 for a volatile member.
    std::uint64_t run = 0;
    /// The random tokens that identify the recent process starts on this data directory, including
    /// the current start. Has no tokens if this member is volatile.
    base::Lineage lineage;
    base::Start start() const { return {run, lineage.latest().token}; }
    Lifecycle life;
    /// Returns the base from which this process numbers its requests and its Sync queries. Each run
    /// has a different base, so a restarted member never reuses a number.
    std::uint64_t numbers_before_run() const { return run << consensus::SeenRequests::run_shift; }
    Moment time{};
    base::GroupTime group_time;  ///< The latest estimate, which Timekeeper maintains.
    /// True if GroupSpec::max_voters was left at its default, so every member may become a voter.
    /// In that case options.spec.max_voters is 7 (base::exchanged_max_voters()).
    bool all_vote = false;
    std::string join_problem;  ///< why this member cannot found or join the group, or empty
    /// The time when the loop last resumed after being stalled for election_min or longer. Failure
    /// detection ignores the silence of peers before this time.
    Nanos stall_ended_at = base::long_ago;

    /// The history of timing(), which RetimingTracker maintains. It is here because a part that
    /// computes a timeout or a lease must allow for the earlier values.
    struct Retimed {
        /// The longest lease that may be left over from an earlier incarnation. A lease lasts at
        /// most election_min, which can differ between members. So this is the greatest
        /// election_min that was configured here or reported by a peer
        /// (RetimingTracker::consider()).
        Nanos configured_lease{};
        /// The number of timing changes that led to timing() (consensus::Founding::retimings).
        std::uint32_t count = 0;
        bool ever = false;          ///< True if this member has ever adopted a changed timing.
        Nanos at = base::long_ago;  ///< The time when timing() last changed.
        /// The longest duration that an unexpired lease may have, allowing for the previous timing
        /// and for unapplied Retime entries. 0 until this member becomes the leader or follows a
        /// timing change.
        Nanos former_lease{};
    } retimed{options.spec.timing.election_min};

    /// Replaces this member's id with a new random id. Call it when peers may have declared the old
    /// id dead, because they then drop its frames.
    void take_another_id() {
        self = random.id<MemberId>();
        life.on_new_id();
        status_changed();
    }

    bool is_leaderless() const { return options.spec.kind == Kind::membership; }
    bool may_hold_lease() const {
        return !is_leaderless() && options.member.role == Role::member &&
               !options.member.tie_breaker;
    }

    /// Adopts a group's durability if this member is an observer without a data directory, which
    /// may join both durable and volatile groups.
    void adopt_durability(bool durable) {
        if (options.member.role == Role::observer && run == 0) options.spec.durable = durable;
    }

    /// Publishes and logs a change of `join_problem`. `is_fault` is false for a wait that a healthy
    /// start-up can cause.
    void set_join_problem(std::string_view problem, bool is_fault = false) {
        if (problem == join_problem) return;
        join_problem = problem;
        status_changed();
        if (problem.empty()) return;
        is_fault ? log_warning("waiting: " + join_problem) : log_info("waiting: " + join_problem);
    }

    // ---- work that a part schedules for the loop ----
    /// Reports a change that any subsystem may depend on, such as one of the roster or the quorum.
    /// All of them run, and the status is published at the end of this loop iteration.
    void status_changed() { status_is_new_ = has_news_ = true; }
    bool has_news() const { return has_news_; }
    bool take_news() { return std::exchange(has_news_, false); }
    bool status_is_new() const { return status_is_new_; }
    void status_shown() { status_is_new_ = false; }
    /// Republishes the status. If this member is the leader, also makes Admission check at once
    /// whether to evict members or reassign seats.
    void membership_changed() {
        status_changed();
        request_seat_check();
    }
    void request_seat_check() { seat_check_due_ = true; }
    bool seat_check_due() const { return seat_check_due_; }
    void clear_seat_check() { seat_check_due_ = false; }
    CopyBudget copy_budget{options.copied_a_turn};  ///< Reset at the start of each loop iteration.
    TimerTable timers;
    /// Arms `timer` for a time that is `left` away on Moment::raw or Moment::elapsed. A time daemon
    /// may slow the timers' clock by a tenth, so the deferrable timer `watch` covers an earlier
    /// arrival.
    void arm_unslewed(Timer timer, Timer watch, Nanos left) {
        timers.arm(timer, now() + left);
        timers.arm(watch, now() + left - left / 8);
    }
    /// Brings the next heartbeat forward to `moment`, and with it a run of every subsystem.
    void wake_at(Nanos moment) { timers.arm(Timer::heartbeat, moment); }

    Nanos now() const { return time.monotonic; }
    /// Returns whether `next_at` has come, and if so, moves it to `interval` from now.
    bool may_repeat(Nanos& next_at, Nanos interval) const {
        if (now() < next_at) return false;
        next_at = now() + interval;
        return true;
    }
    const Timing& timing() const { return options.spec.timing; }
    Nanos longest_lease() const { return std::max(timing().election_min, retimed.former_lease); }
    /// Returns how long a peer may be silent before it is removed from the peer table. Members of
    /// the roster or of the Raft configuration are not removed for silence.
    Nanos forgets_after() const { return 10 * timing().peer_timeout; }

    /// Returns the wall-clock timestamp in ns for a message that is sent or delivered now, or 0 if
    /// timed_messages is off. Reads the clock only once for each value of now().
    std::int64_t message_time() const {
        if (!options.member.timed_messages) return 0;
        if (std::exchange(stamped_at_, now()) != now()) stamp_ = clock.realtime().count();
        return stamp_;
    }

    std::int64_t realtime_ms() const {
        return std::chrono::duration_cast<std::chrono::milliseconds>(clock.realtime()).count();
    }

    // ---- completion of the component's requests ----
    void done(RequestId request) { requests.complete(RequestDone{request, {}, 0, {}}); }
    void failed(RequestId request, Error error) {
        requests.complete(RequestDone{request, std::move(error), 0, {}});
    }
    /// Fails the requests from `first` up to, and excluding, `end`.
    void failed(RequestId first, RequestId end, const Error& error) {
        for (; first != end; ++first) failed(first, error);
    }
    void failed(RequestId request, ErrorCode code, std::string message) {
        failed(request, Error{code, std::move(message)});
    }

    // ---- logging ----
    /// Logs `line` at level info and passes it to the test probe, if there is one.
    void log_info(const std::string& line, LogModule module = LogModule::group) const {
        if (options.probe.log_info) options.probe.log_info(line);
        log(module, LogLevel::info, line);
    }
    void log_warning(const std::string& line) const {
        if (options.probe.log_info) options.probe.log_info(line);
        log(LogModule::group, LogLevel::warning, line);
    }
    void log_error(const std::string& line) const {
        if (options.probe.log_info) options.probe.log_info(line);
        log(LogModule::group, LogLevel::error, line);
    }
    /// Returns whether `level` is enabled for `module`. Check this before formatting a log line.
    bool logs(LogModule module, LogLevel level) const {
        return options.member.log.wants(module, level);
    }
    void log(LogModule module, LogLevel level, const std::string& text) const {
        if (!logs(module, level)) return;
        options.member.log.sink(
            {module, level, options.group, options.name, self.hex().substr(0, 8), text});
    }

private:
    bool status_is_new_ = true;
    bool has_news_ = true;
    bool seat_check_due_ = false;
    mutable std::int64_t stamp_ = 0;
    mutable Nanos stamped_at_ = base::long_ago;
};

}  // namespace quorate::group
