// The leader's path from a command to the Raft log. forwarder.h has that of a follower.
//
//   appender.take(command, bytes);        // a command from this member
//   appender.handle_proposals(from, p);   // commands that a follower forwarded
//   appender.append(command);             // an internal command, such as ExpirePoll
//
// Every member has an Appender, because it may become the leader. It lives as long as an
// incarnation.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/recycling.h"
#include "group/core/services.h"
#include "group/log/log_forecast.h"
#include "group/log/round_trips.h"
#include "group/voting/action_clocks.h"
#include "group/voting/poll_manager.h"

namespace quorate::group {

/// Returns the error for a request that needs the protocol `level`, which the member `name` lacks.
Error member_lacks_level(const std::string& name, std::uint16_t level);

/// The outcome for a run of commands. `error` applies to all after the first `count`, if any.
struct Accepted {
    std::size_t count = 0;
    std::optional<Error> error = {};
};

/// Appends commands to the leader's log, whether they come from the leader, its component or a
/// follower. It timestamps commands, batches the votes of a poll, and rejects commands that exceed
/// the group's limits.
class Appender : Services {
public:
    Appender(const Services& services, const ActionClocks& clocks, PollManager& polls)
        : Services(services), clocks_(clocks), polls_(polls) {}

    /// Returns whether this member is the leader and is not transferring leadership.
    bool is_open() const { return group_.leads() && !group_.raft->handing_on(); }

    /// Accepts `command` for the log, or returns the reason for rejecting it. This member must be
    /// the leader. `bytes` is the encoded command; if it is empty, take() encodes the command when
    /// needed and stores the result there.
    std::optional<Error> take(consensus::Command& command, Payload& bytes);
    /// Like take(), for the encodings of a run of ordered messages or of registry changes, which
    /// begins with `first`. The caller must have passed the changes to stamp().
    Accepted take_run(const consensus::Command& first, const base::PayloadList& run);
    /// Completes registry changes that are about to be appended in this order.
    void stamp(std::span<consensus::ChangeRegistry> changes) const;
    void handle_proposals(const wire::Header& from, const wire::Proposals& frame);
    /// Appends a command as it is, without adding a timestamp. The command may be rejected or lost
    /// without notice, so callers retry it until it takes effect. Does nothing while a
    /// byte-identical command of this term is unapplied, so `command` must be idempotent. On a slow
    /// link, retries would otherwise lengthen the log faster than it commits.
    void append(const consensus::Command& command);
    /// Raises the protocol level, and appends the commands that take() has queued and that need
    /// wait no longer. Sends the rejections to followers, and returns those of this member. Call it
    /// in every loop iteration.
    std::vector<wire::ProposalReply> on_turn();
    /// Returns the protocol level at the end of the log. This member must be the leader.
    std::uint16_t log_level() { return forecast_.level(); }
    RoundTrips& round_trips() { return round_trips_; }

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    std::size_t handle_run(MemberId sender, std::span<const wire::Proposal> proposals);
    void handle_messages(MemberId sender, const wire::Proposal& proposal);
    void reject_forwarded(MemberId sender, RequestId request, const consensus::Command& command,
                          const Error& error);
    base::PayloadList encode_forwarded(const consensus::ChangeRegistry& first,
                                       std::span<const wire::Proposal> proposals) const;
    std::optional<Error> put_in(const consensus::Command& command, Payload bytes) {
        return put_run_in(command, std::move(bytes)).error;
    }
    Accepted put_run_in(const consensus::Command& first, const base::PayloadList& run);
    Result<bool> must_defer(const consensus::Command& command);
    bool is_deferring() const;
    std::optional<Error> defer(const Payload& bytes);
    void drop_queues_of_earlier_term();
    void prune_unapplied();
    std::optional<Error> take_now(consensus::Command& command, Payload& bytes);
    bool awaits_level() const;
    void raise_level();
    std::optional<std::uint16_t> level_to_adopt(const consensus::Command& command);
    bool awaits_announcements(std::uint16_t level);
    std::optional<Error> adopt_level(std::uint16_t level);
    std::vector<MemberRecord> members_below(std::uint16_t level) const;

    const ActionClocks& clocks_;
    PollManager& polls_;
    RoundTrips round_trips_{*this};
    LogForecast forecast_{group_};
    std::deque<Payload> early_;  ///< Encoded commands that wait for the incarnation's first commit.
    std::size_t early_bytes_ = 0;
    /// Retimes that wait for samples of the round trips, in order. Other commands overtake them.
    std::vector<consensus::Retime> unmeasured_;
    /// Commands that open or cancel a timed action, and are waiting for a timestamp. The leader
    /// assigns timestamps only after it has checked its wall clock against the median of the
    /// voters' clocks. Meanwhile it appends other commands as usual.
    std::vector<consensus::Command> unstamped_;
    /// The encoded commands from append() that may not be applied yet, with their log indexes.
    base::RecyclingMap<base::RecyclingString, raft::Index> unapplied_;
    /// One iterator for each element of `unapplied_`, in log order.
    base::RecyclingDeque<decltype(unapplied_)::iterator> unapplied_by_index_;
    raft::Term early_in_ = 0;   ///< The term in which the containers above were filled.
    raft::Term raised_in_ = 0;  ///< The term in which raise_level() last succeeded.
    /// The end of the latest wait for members to announce their levels.
    Nanos announcements_due_ = base::long_ago;
};

}  // namespace quorate::group
