// Reads and writes, without blocking, the two registry nodes that the programs of a group share:
// - The operator's "orders": the settings of `quorate maintenance` and `quorate switchover`
//   (standby/control.h).
// - The history of switch-overs (standby/switchovers.h).
//
// An in-memory group that loses its majority resets: it bootstraps again with a new log. The
// library carries the registry over (keep_state_on_reset), but only from members that take part in
// the bootstrap. A member that joins later may have newer data. Each member therefore caches both
// nodes, and writes back any data that the new registry lacks. Maintenance orders also outlast the
// member's process (kept_orders.h).
#pragma once

#include <deque>
#include <map>

#include "standby/control.h"
#include "standby/host.h"
#include "standby/kept_orders.h"
#include "standby/stall_watch.h"
#include "standby/switchovers.h"

namespace quorate::standby {

/// The topic on which a member announces why its activation has ended.
inline constexpr std::string_view ending_topic = "quorate.run.ended";

class SharedState {
public:
    /// `file` stores the maintenance orders, or is null. It and `host` must outlive this object.
    SharedState(Host& host, const GroupSpec& spec, support::AsyncFile* file);

    /// Sets this member's name, and applies the stored orders. Call it once.
    void set_name(std::string name);
    void on_leader_elected(FencingToken token, ElectionTrigger trigger);
    /// Handles the data of another member's message on `ending_topic`.
    void on_ending(std::string_view data);
    /// Reads the nodes, and sends a write if one is due. A write is repeated until the registry
    /// shows it. Allocates nothing while the nodes stay the same. Call it at least once per
    /// heartbeat. `now` must include suspensions of the machine.
    void update(Duration now, const GroupStatus& status);

    /// Returns this member's name, or an empty string before set_name().
    const std::string& name() const { return name_; }
    /// Returns true if a switch-over has chosen this member.
    bool is_chosen() const { return control_.chooses(name_, id_); }
    const Control& control() const { return control_; }
    bool is_in_maintenance() const { return control_.maintenance.contains(name_); }
    OrderStorage storage() const {
        OrderStorage result = kept_.storage();
        if (is_durable_ && result.kind != OrderStorage::Kind::none)
            result.kind = OrderStorage::Kind::log;
        return result;
    }
    /// Returns true while a volatile group is so new that another member may still join it and
    /// restore the orders from before a reset. The program must not be activated meanwhile.
    bool awaits_orders() const { return awaits_orders_; }
    /// Returns a number that identifies the last write of control(); 0 if there was none.
    std::uint64_t control_revision() const { return control_node_.changed_at; }
    /// Returns the revision of the last write that this member has seen from `quorate switchover`;
    /// 0 if there was none. A write that merely carries an earlier choice along does not count.
    std::uint64_t choice_revision() const { return choice_revision_; }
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
        /// It is 0 if a member has created the node from its file.
        std::uint64_t ordered_at = 0;
        std::int64_t changed_ms = 0;
        std::optional<std::uint32_t> version = {};  ///< nullopt if the node is missing
        /// True if the registry's node is missing or older than `data`, so `data` must be written
        /// back.
        bool is_outdated = false;
    };
    struct Activation {
        Switchover entry;
        Duration due{};
    };

    bool read(KnownNode& node);
    void merge_control();
    void merge_history();
    void begin_wait_for_orders(Duration now, const GroupStatus& status);
    void end_wait_for_orders(Duration now, const GroupStatus& status, bool has_new_data);
    void rewrite_control(Duration now, std::string_view data);
    void write(Duration now, const KnownNode& node, std::string data);
    bool needs_no_record(const Switchover& entry) const;
    void write_activations(Duration now);
    void write_history(Duration now, std::string data);
    bool was_reactivated(FencingToken token) const;
    void remember(FencingToken token, const Ending& ending, bool overwrites);

    Host& host_;
    std::string name_;
    MemberId id_;
    KnownNode control_node_{control_path};
    KnownNode history_node_{switchovers_path};
    KeptOrders kept_;
    Control written_;            ///< the orders of `control_node_` alone
    Control control_;            ///< the orders of `control_node_` and `kept_`
    bool lacks_orders_ = false;  ///< true if `control_node_` lacks some of `control_`
    Switchovers history_;
    std::uint64_t choice_revision_ = 0;
    std::optional<std::uint64_t> withdrawn_revision_;
    const bool is_durable_;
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
    StallWatch stalls_;
    Duration next_write_at_{};
    Duration history_pause_{};
    Duration next_history_write_at_{};
};

}  // namespace quorate::standby
