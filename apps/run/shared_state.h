// Reads and writes, without blocking, the two registry nodes that `quorate run` members share:
// - The operator's "orders": the settings of `quorate maintenance` and `quorate switchover`
//   (standby/control.h).
// - The history of switch-overs (standby/switchovers.h).
//
// An in-memory group that loses its majority resets: it bootstraps again with a new log. The
// library carries the registry over (keep_state_on_reset), but only from members that take part in
// the bootstrap. A member that joins later may have newer data. Each member therefore caches both
// nodes, and writes back any data that the new registry lacks.
#pragma once

#include <deque>
#include <map>

#include "apps/run/candidacy.h"
#include "apps/standby/control.h"

namespace quorate::apps {

class SharedState {
public:
    /// Subscribes to the other members' announce() calls. `group` must outlive this object, and
    /// must deliver no events after this object's destruction.
    SharedState(Group& group, const GroupSpec& spec);

    /// Takes note of `event`. Returns true if it is internal to `quorate run` and is not printed.
    bool notice(const Event& event);
    /// Reads the nodes as of the group's last event, and sends a write if one is due.
    void update(Duration now, const GroupStatus& status);

    /// Returns this member's name, or an empty string before the event Started.
    const std::string& name() const { return name_; }
    const standby::Control& control() const { return control_; }
    /// Returns true while a volatile group is so new that another member may still join it and
    /// restore the orders from before a reset. The program must not be activated meanwhile.
    bool awaits_orders() const { return awaits_orders_; }
    /// Returns a number that identifies the last write of control(); 0 if there was none.
    std::uint64_t control_revision() const { return control_node_.changed_at; }
    /// Clears Control::chosen with the next update(), unless the node has changed by then.
    void withdraw_choice() { withdrawn_revision_ = control_revision(); }

    /// Sends the other members the reason why the activation with `token` has ended. Call it before
    /// giving up the lease. The message bypasses the log, so it does not delay the successor.
    void announce(FencingToken token, const Ending& ending);
    /// Adds this member's new activation to the history.
    void record_activation(Duration now, FencingToken token);

private:
    struct KnownNode {
        const char* path;
        std::string data = {};  ///< kept if the node disappears
        std::uint64_t created_at = 0;
        std::uint64_t changed_at = 0;
        /// The number of the registry change in which the operator wrote these settings. If the
        /// operator wrote them in change 10 and a member restored them in change 25, `ordered_at`
        /// is 10 and `changed_at` is 25.
        std::uint64_t ordered_at = 0;
        std::optional<std::uint32_t> version = {};  ///< nullopt if the node is missing
        /// True if the registry's node is missing or older than `data`, so `data` must be written
        /// back.
        bool is_outdated = false;
    };
    struct Activation {
        standby::Switchover entry;
        Duration due{};
    };

    bool read(KnownNode& node);
    void merge_history();
    void begin_wait_for_orders(Duration now, const GroupStatus& status);
    void end_wait_for_orders(Duration now, const GroupStatus& status, bool has_new_data);
    void rewrite_control(std::string_view data);
    void write(const KnownNode& node, std::string data, std::function<void()> on_success = {});
    void write_activation();
    void remember(FencingToken token, const Ending& ending, bool overwrites);

    Group& group_;
    std::string name_;
    KnownNode control_node_{standby::control_path};
    KnownNode history_node_{standby::switchovers_path};
    standby::Control control_;
    standby::Switchovers history_;
    std::optional<std::uint64_t> withdrawn_revision_;
    const bool may_lose_orders_;
    bool awaits_orders_;
    // The last time at which this member had a leader, and the incarnation and leader at that time.
    IncarnationId incarnation_;
    Duration had_leader_at_{};
    MemberId leader_;
    /// True if a group reset could mean that this member was partitioned from a majority, and so
    /// missed newer operator settings. False until this member first joins, and while the quorum is
    /// lost because the leader crashed or left.
    bool may_miss_orders_ = false;
    std::optional<Duration> has_leader_since_;
    std::optional<Duration> is_complete_since_;

    std::optional<FencingToken> leadership_;  ///< the token of the latest known leader
    std::map<FencingToken, Ending> endings_;  ///< why recent activations or leaderships ended
    std::deque<Activation> unrecorded_;
    bool is_writing_ = false;
    Duration next_write_at_{};
};

}  // namespace quorate::apps
