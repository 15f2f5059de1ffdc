// Drives this member's Raft replica: persists and sends Raft's output, applies committed entries,
// and compacts the log.
//
//   driver.begin_turn();
//   driver.process_output();         // until Raft is idle or the budget is spent
//   if (!disk.take(written)) …       // a write failed, so this member must stop
//   driver.writes().done(number);    // a write completed: send the messages that waited for it
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "group/log/proposer.h"
#include "group/log/syncs.h"
#include "io/log_store.h"
#include "raft/raft.h"

namespace quorate::group {

/// Tracks pending disk writes. A message that depends on a write is sent when the write completes,
/// and only then does the leader's own copy of an entry count towards a commit. A volatile member
/// writes nothing, so nothing waits. Raft::give_out_messages() decides which messages must wait. If
/// the disk is slow, Raft also sends early replies that acknowledge only the entries already on
/// disk. Lives as long as an incarnation.
class Writes : Services {
public:
    using Send = std::function<void(const std::vector<raft::Outgoing>&)>;

    Writes(const Services& services, Send send) : Services(services), send_(std::move(send)) {}

    /// Writes this member's id and the initial snapshot. Call it first after founding or joining an
    /// incarnation, but not after recovering one from disk.
    void begin();
    void add(raft::Output& output);
    /// Persists the applied index at shutdown, so that events are not redelivered after a restart.
    void persist_applied(raft::Index applied);
    /// Persists the applied index, and `moment` as a high-water mark: timed actions scheduled at or
    /// before it must not run after a restart.
    void note_act(Nanos moment, PollId performed = {});
    /// Sends the messages that have waited for the writes up to `number`.
    void done(std::uint64_t number);
    /// Passes `state`, the snapshot that replaces the compacted entries, to the store.
    void compact(std::shared_ptr<const raft::Snapshot> state) {
        if (context_.store != nullptr) context_.store->compact(std::move(state));
    }
    /// Returns the highest applied index that has been passed to the store.
    raft::Index stored_applied() const { return stored_applied_; }
    bool under_way() const { return !waiting_.empty(); }

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    struct Waiting {
        std::uint64_t number = 0;  ///< The number of the write that must complete first.
        raft::Index last_persisting = 0;
        raft::Term term = 0;
        std::vector<raft::Outgoing> after;
        /// How many times to call Raft::persisted() when the write completes: once for each
        /// raft::Output that this record represents. An Output with nothing to write or send gets
        /// no record of its own, and increments this count in the newest record instead.
        std::size_t outputs = 1;
    };
    Send send_;
    std::deque<Waiting> waiting_;
    raft::Index stored_applied_ = 0;
};

/// Tracks the state of a durable member's disk and reports changes to the component.
class DiskWatch {
public:
    explicit DiskWatch(Context& context) : context_(context) {}

    /// Handles the result of a write. Returns false if the disk has failed; the member must then
    /// stop, because its votes and acknowledgements would not be durable.
    bool take(const io::Written& written);
    /// Returns whether the disk is full. The member then takes no part in Raft, as if it were
    /// partitioned, because its replies would only queue up behind the blocked writes.
    bool is_full() const { return is_full_; }
    /// Reports the disk as stalled if a write has been pending for too long, and as usable once the
    /// write completes. `raft` may be null. Call it every heartbeat.
    void check_progress(Raft* raft);
    bool is_stalled() const { return is_stalled_; }
    bool is_usable() const { return !is_full_ && !has_failed_; }

private:
    void report(DiskState state, const std::string& what);

    Context& context_;
    bool is_full_ = false;
    bool is_stalled_ = false;
    Nanos full_at_ = base::long_ago;
    bool has_failed_ = false;
};

/// Processes the output of the Raft core. Lives as long as an incarnation.
class RaftDriver : Services {
public:
    struct Steps {
        std::function<void()> before_output;  ///< Called before Raft builds its outgoing messages.
        /// Called before messages are sent, so that the lease can be withdrawn before a message
        /// lets another member become the leader.
        std::function<void()> before_sending;
        Writes::Send send;
        /// Handles an effect of an applied entry; may move from it.
        std::function<void(consensus::Effect&)> take_effect;
        /// Installs a snapshot from the leader.
        std::function<void(const raft::Snapshot&)> take_state;
        /// Returns true while the committed entries must wait. May be empty.
        std::function<bool()> delays_apply = {};
    };
    RaftDriver(const Services& services, Proposer& proposer, Syncs& syncs, Steps steps)
        : Services(services), proposer_(proposer), syncs_(syncs), steps_(std::move(steps)) {}

    Writes& writes() { return writes_; }
    void note_reboot() { first_term_ = ~raft::Term{0}; }

    void begin_turn() {
        may_apply_ = cost_of_others * context_.options.applied_a_turn;
        may_send_ = context_.options.sent_a_turn;
        if (context_.now() >= unstored_event_.store_at) store_event_index();
    }
    void process_output();
    /// Returns whether process_output() should run again at once: committed entries remain to be
    /// applied, or this loop iteration has used up its budget for sending.
    bool has_more() const {
        return may_send_ == 0 ||
               (!is_delayed_ && group_.raft->handed_out() < group_.raft->commit_index());
    }
    /// Makes the leader send `member` a new snapshot, if that is much smaller than the entries that
    /// the member lacks. Call it when the member requests to join.
    void shorten_catch_up(MemberId member);
    /// Persists the applied index. Call it before the member stops.
    void persist_applied() { writes_.persist_applied(applied_index_); }

    raft::Index applied_index() const { return applied_index_; }
    /// Returns the term of the last entry that this RaftDriver applied, or 0 if it has applied
    /// none. Installing a snapshot does not change it.
    raft::Term applied_term() const { return applied_term_; }
    /// Returns whether the entry that is being applied may predate the host's last reboot.
    bool is_before_start() const { return applied_term_ < first_term_; }

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    /// The costs of a byte against the budget `may_apply_`. Those that follow the first entry of a
    /// run (consensus::RunTail) cost 1.
    static constexpr std::size_t cost_of_message = 4;  ///< an ordered message or a command
    static constexpr std::size_t cost_of_others = 16;

    void carry_out(raft::Output& output);
    void apply(const raft::Entry& entry, const consensus::RunTail& tail);
    void apply_all(const raft::Entries& entries);
    void note_event(raft::Index index);
    void store_event_index();
    void compact_log();
    bool may_trim() const;
    void compact_keeping(std::size_t keep);
    /// Returns the size of the registry and the user state machines.
    std::size_t state_bytes() const;
    /// Frees compacted entries until both `count` runs and `bytes` of data have been freed. May
    /// stop earlier, to keep the call short.
    void free_compacted(std::size_t count, std::size_t bytes);

    Proposer& proposer_;
    Syncs& syncs_;
    const Steps steps_;
    Writes writes_{*this, steps_.send};
    std::size_t last_cost_ = cost_of_others;  ///< of a byte of the last applied entry
    bool is_delayed_ = false;                 ///< The last result of Steps::delays_apply.
    raft::Output used_output_;                ///< The previous output, kept to reuse its memory.
    /// The cost of the entries that this loop iteration may still apply.
    std::size_t may_apply_ = cost_of_others * context_.options.applied_a_turn;
    /// The bytes of entries and snapshots that this loop iteration may still send.
    std::size_t may_send_ = context_.options.sent_a_turn;
    Nanos applied_at_ = base::long_ago;
    raft::Index applied_index_ = group_.raft->handed_out();
    /// The index of the last compaction. shorten_catch_up() may have made a newer snapshot.
    raft::Index compacted_index_ = group_.raft->log().snapshot()->index;
    /// No applied entry after this index has an event that a snapshot would skip.
    raft::Index last_event_index_ = applied_index_;
    /// An applied entry whose events a restart may repeat. Every log write stores the applied
    /// index, so only an idle member needs a write of its own at `store_at`.
    struct {
        raft::Index index = 0;
        Nanos store_at = base::never;
    } unstored_event_;
    raft::Index last_reported_index_ = 0;  ///< The last applied entry that caused an event.
    raft::Index evicted_at_ = 0;           ///< The last applied entry that evicted a member.
    raft::Term applied_term_ = 0;
    /// Entries with a lower term than this may predate the host's last reboot. It is 0 unless
    /// note_reboot() was called. That call sets it to the maximum value, and applying the next
    /// entry lowers it to Raft's current term.
    raft::Term first_term_ = 0;
    std::size_t applied_bytes_ = 0;  ///< The bytes applied since the last compaction.
    /// Entries that compaction has removed from the log. free_compacted() frees them in batches:
    /// freeing 200,000 at once would block the worker for longer than a lease of the `rt` profile.
    std::vector<raft::Entries> compacted_;
};

}  // namespace quorate::group
