// The room `core` has what every part of a member uses: who it is, the time, whom it knows, and how
// frames and events leave. No part of the protocol is here.
//
// What the parts of one GroupLoop share: who this member is, the time as the present turn has read
// it, and the ways to tell the component and whoever looks on.
//
// One loop owns it, and hands it to each part when it makes it.
#pragma once

#include <algorithm>
#include <string>
#include <utility>

#include "base/random.h"
#include "group/core/copy_budget.h"
#include "group/core/event_outbox.h"
#include "group/core/measurements.h"
#include "group/core/options.h"
#include "io/clock.h"

namespace quorate::group {

using base::Moment;

/// Every request is answered within 5 s (the contract of `quorate member`).
inline constexpr base::Nanos request_timeout = std::chrono::milliseconds(4800);

/// What is asked too early is answered with it.
inline constexpr const char* not_in_the_group =
    "this member is not in the group yet: wait for joined";

struct Context {
    Context(LoopOptions its_options, io::Clock& its_clock, io::Mailbox& mailbox)
        : options(std::move(its_options)),
          clock(its_clock),
          outbox(mailbox),
          random(options.seed) {}

    LoopOptions options;  ///< spec.size and spec.timing are those that hold now
    io::Clock& clock;
    EventOutbox outbox;
    DropCounters drops;
    Measurements measurements;
    base::Random random;
    MemberId self;
    std::uint64_t run = 0;  ///< the how many-th start of a durable member; 0: it is volatile
    /// The size at start, if this member has read a size from its data directory; otherwise 0. The
    /// directory keeps an abandoned incarnation, and its size, until the member joins another.
    std::uint32_t configured_size = 0;
    Moment time{};
    bool joined = false;                    ///< in the roster, and the component knows
    bool was_joined = false;                ///< of any incarnation, ever
    bool leaving = false;                   ///< the component has asked for it
    bool only_joins = false;                ///< others have its data: it founds no group
    Lateness lateness;                      ///< of the turns, lately and at most
    Nanos stall_ended_at = base::long_ago;  ///< end of this member's own last stall (rule 10)

    /// Kept by Timings (membership/timings.h).
    struct Retimed {
        Nanos configured_lease{};   ///< the longest election_min of its start and of others' Hellos
        std::uint32_t count = 0;    ///< consensus::Founding::retimings of timing()
        bool ever = false;          ///< this member has known a timing that a group changed to
        Nanos at = base::long_ago;  ///< when timing() changed last
        Nanos former_lease{};       ///< so long one of another timing may last
    } retimed{options.spec.timing.election_min};

    /// The former one is gone for good: nobody would hear it any more.
    void take_another_id() {
        self = random.id<MemberId>();
        status_changed();
    }

    bool is_leaderless() const { return options.spec.kind == Kind::membership; }

    /// By Sizes, which knows the one that holds now.
    void set_size(std::uint32_t size) { options.spec.size = size; }
    /// By Introductions, where this member keeps nothing for the group, and so may be in either
    /// kind.
    void set_durable(bool durable) { options.spec.durable = durable; }

    // ---- what a part asks of the turn ----
    /// The component is to see it at the end of the turn (StatusBoard).
    void status_changed() { status_is_new_ = true; }
    bool status_is_new() const { return status_is_new_; }
    void status_shown() { status_is_new_ = false; }
    /// Likewise, and a leader is to look at evictions and seats at once (Admission).
    void membership_changed() {
        status_changed();
        look_at_seats();
    }
    void look_at_seats() { looks_at_seats_ = true; }
    bool looks_at_seats() const { return looks_at_seats_; }
    void looked_at_seats() { looks_at_seats_ = false; }
    CopyBudget copy_budget{options.copied_a_turn};  ///< renewed in each turn
    Nanos housekeeping_at{};
    void look_again_at(Nanos moment) { housekeeping_at = std::min(housekeeping_at, moment); }

    Nanos now() const { return time.monotonic; }
    const Timing& timing() const { return options.spec.timing; }
    Nanos longest_lease() const { return std::max(timing().election_min, retimed.former_lease); }
    /// Who has been silent for so long, unless it counts.
    Nanos forgets_after() const { return 10 * timing().peer_timeout; }

    /// What a message is stamped with when it is sent, and when it is delivered. The clock is read
    /// once for all that happens at the same now().
    std::int64_t message_time() const {
        if (!options.member.timed_messages) return 0;
        if (std::exchange(stamped_at_, now()) != now()) stamp_ = clock.realtime().count();
        return stamp_;
    }

    std::int64_t realtime_ms() const {
        return std::chrono::duration_cast<std::chrono::milliseconds>(clock.realtime()).count();
    }

    // ---- the answer to a request of the component; each gets exactly one ----
    void done(RequestId request) { outbox.post(RequestDone{request, {}, 0, {}}); }
    void failed(RequestId request, Error error) {
        outbox.post(RequestDone{request, std::move(error), 0, {}});
    }
    void failed(RequestId request, ErrorCode code, std::string message) {
        failed(request, Error{code, std::move(message)});
    }

    // ---- for whoever reads along ----
    void story(const std::string& line, LogModule module = LogModule::group) const {
        if (options.probe.story) options.probe.story(line);
        if (logs(module, LogLevel::info)) log(module, LogLevel::info, line);
    }
    /// Ask before a line is put together.
    bool logs(LogModule module, LogLevel level) const {
        return options.member.log.wants(module, level);
    }
    void log(LogModule module, LogLevel level, const std::string& text) const {
        options.member.log.sink(
            {module, level, options.group, options.name, self.hex().substr(0, 8), text});
    }

private:
    bool status_is_new_ = true;
    bool looks_at_seats_ = false;
    mutable std::int64_t stamp_ = 0;
    mutable Nanos stamped_at_ = base::long_ago;
};

}  // namespace quorate::group
