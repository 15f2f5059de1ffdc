// The room `status` has what a member shows of itself. Nothing here changes what it does, but that
// others may have it change the registry (inspections.h).
//
// What the component can ask for at any moment: GroupStatus (quorate/events.h), filled by write()
// and published when it changes.
//
//   board.withdraw_lease(until);   // before a word goes out that lets another lead
//   board.publish();               // at the end of a turn
//
// One loop owns it.
#pragma once

#include "group/core/post.h"
#include "group/log/replica.h"
#include "group/membership/leadership.h"
#include "group/membership/quorum_watch.h"
#include "group/status/seat_watch.h"
#include "io/mailbox.h"

namespace quorate::group {

/// What this member is now, in its group.
State state_of(const Context& context, const GroupState& group);

class StatusBoard {
public:
    StatusBoard(Context& context, const GroupState& group, const io::Transport& transport,
                const QuorumWatch& watch, SeatWatch& seats, Leadership& leadership,
                const DiskWatch& disk, io::Mailbox& mailbox)
        : context_(context),
          group_(group),
          transport_(transport),
          watch_(watch),
          seats_(seats),
          leadership_(leadership),
          disk_(disk),
          mailbox_(mailbox) {}

    GroupStatus status() const;
    void publish();
    /// Before a word goes out: the log may hold another configuration.
    void on_configuration() { seats_.on_configuration(); }
    /// The component must not read a lease any more that lasts beyond `until`.
    void withdraw_lease(Nanos until = base::long_ago);

private:
    void write(GroupStatus& status) const;
    void notice_other_token();
    void show_registry();
    void show_lease(Nanos until);
    void show();

    Context& context_;
    const GroupState& group_;
    const io::Transport& transport_;
    const QuorumWatch& watch_;
    SeatWatch& seats_;
    Leadership& leadership_;
    const DiskWatch& disk_;
    io::Mailbox& mailbox_;
    GroupStatus shown_;   ///< the last one
    GroupStatus former_;  ///< the one before; its room is used again
    bool has_shown_ = false;
    raft::Role role_{};
    raft::Term term_ = 0;
    MemberId leader_;
    raft::Index configuration_ = 0;
    Nanos lease_ = base::long_ago;
    std::uint64_t commit_ = 0;
    const registry::Tree nothing_;
    registry::Tree registry_;
};

}  // namespace quorate::group
