// The two ways into the log.
//
//   appender.take(command, bytes);        // at the leader: this member's
//   appender.handed_in(from, proposal);   // … another one's
//   appender.append(command);             // … what a leader itself has to say
//
//   forwarder.add(request, command);      // at the others
//   forwarder.flush();                    // … at the end of a turn
//
// Every member has both, since anybody may lead next. They live as long as an incarnation.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "group/core/post.h"
#include "group/voting/action_clocks.h"
#include "group/voting/poll_keeper.h"

namespace quorate::group {

/// A leader's way, whoever asks: itself, its component, or another member. A command gets the
/// leader's time here, a vote waits for others of its poll, and what the group has no room for is
/// refused.
class Appender {
public:
    Appender(Context& context, const GroupState& group, Post& post, const ActionClocks& clocks,
             PollKeeper& polls)
        : context_(context), group_(group), post_(post), clocks_(clocks), polls_(polls) {}

    /// This member leads, and hands leadership on to nobody.
    bool is_open() const { return group_.leads() && !group_.raft->handing_on(); }

    /// Only while this member leads. `bytes`: the command, encoded; empty: it is encoded where that
    /// is needed, and stands there then.
    std::optional<Error> take(consensus::Command& command, Payload& bytes);
    void handed_in(const wire::Header& from, const wire::Proposal& proposal);
    /// All that has to stand in it does. It may be refused, or get lost.
    void append(const consensus::Command& command);
    /// Every turn: what was said before the group had decided anything.
    void take_early();

private:
    bool is_too_early(const consensus::Command& command) const;
    std::optional<Error> take_now(consensus::Command& command, Payload& bytes);
    bool put_time_on(consensus::Command& command) const;
    std::optional<Error> put_in(const consensus::Command& command, Payload bytes);

    Context& context_;
    const GroupState& group_;
    Post& post_;
    const ActionClocks& clocks_;
    PollKeeper& polls_;
    std::deque<Payload> early_;  ///< encoded
    raft::Term early_in_ = 0;    ///< the term that they were taken in
};

/// Any other member's way: to the leader that it follows, all of a turn in one frame, unless that
/// grows too long. Questions to the leader (Sync, KeepSession, KeepClients) are no commands, and
/// have frames of their own.
class Forwarder {
public:
    /// Told of each command that has not left, because the link to the leader is full.
    using Stuck = std::function<void(std::uint64_t request)>;

    Forwarder(const GroupState& group, Post& post, Stuck stuck)
        : group_(group), post_(post), stuck_(std::move(stuck)) {}

    /// `request`: the leader names it where it refuses the command.
    void add(std::uint64_t request, Payload command);
    /// For whoever has a lot: sends early what fills a frame. False: the link is full.
    bool send_if_long();
    /// False: the link is full.
    bool flush();

private:
    bool send(wire::Proposals together, bool has_room);

    const GroupState& group_;
    Post& post_;
    const Stuck stuck_;
    std::vector<wire::Proposals> frames_;  ///< to be sent
    std::size_t bytes_ = 0;                ///< in the last of them
};

}  // namespace quorate::group
