// This member's replica of the group's log: what Raft puts out is written and sent, what is agreed
// on is applied, and the log is cut.
//
//   replica.begin_turn();
//   replica.go_on();             // until Raft has nothing more, or enough for this turn
//   if (!disk.take(written)) …   // the disk's answer: it has failed, and with it this member
//   replica.written(written);    // … or messages may leave
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "group/core/context.h"
#include "group/log/proposer.h"
#include "group/log/syncs.h"
#include "io/log_store.h"
#include "raft/raft.h"

namespace quorate::group {

/// What waits for the disk: messages that stand on a write leave when it is done, and a leader's
/// own copy counts from then on. A volatile member writes nothing, and nothing waits. Which
/// messages wait is Raft's to say (give_out_messages()): where the disk is slow, it answers early,
/// for what is on disk. Lives as long as an incarnation.
class Writes {
public:
    using Send = std::function<void(const std::vector<raft::Outgoing>&)>;

    /// `store`: null for a volatile member. `number` goes on from one incarnation to the next, so a
    /// late Written matches no new write.
    Writes(raft::Raft& raft, io::LogStore* store, std::uint64_t& number, Send send)
        : raft_(raft), store_(store), number_(number), send_(std::move(send)) {}

    /// In a new incarnation, first of all: who this member is there, and what it begins with.
    void begin(base::Moment now, MemberId self);

    void add(base::Moment now, raft::Output& output);
    /// The member stops: what it was told until now isn't told again.
    void note_told(raft::Index applied);
    /// An action was done at that moment: whoever starts again doesn't do it once more.
    void note_act(base::Nanos moment, raft::Index applied);
    void done(base::Moment now, const io::Written& written);
    /// The log was cut: this is what stands for its beginning.
    void compact(std::shared_ptr<const raft::Snapshot> state) {
        if (store_ != nullptr) store_->compact(std::move(state));
    }
    bool under_way() const { return !waiting_.empty(); }

private:
    struct Waiting {
        std::uint64_t number = 0;  ///< of the write that it stands on
        raft::Index last_persisting = 0;
        raft::Term term = 0;
        std::vector<raft::Outgoing> after;
    };
    raft::Raft& raft_;
    io::LogStore* store_;
    std::uint64_t& number_;
    Send send_;
    std::deque<Waiting> waiting_;
};

/// How a durable member's disk is, as its component is told.
class DiskWatch {
public:
    explicit DiskWatch(Context& context) : context_(context) {}

    /// False: it can't be written to, so nothing that this member says could be relied on.
    bool take(const io::Written& written);
    /// Without room a member takes no part in what the group decides, as if it were cut off: what
    /// it would say waits for its disk, and would only pile up.
    bool is_full() const { return is_full_; }

private:
    void tell(DiskState state, const std::string& what);

    Context& context_;
    bool is_full_ = false;
};

/// Lives as long as an incarnation.
class Replica {
public:
    struct Steps {
        std::function<void()> before_output;   ///< Raft is about to write what it tells others
        std::function<void()> before_sending;  ///< a word may go out that lets another lead
        Writes::Send send;
        std::function<void(consensus::Effect&)> take_effect;    ///< may move out what is in it
        std::function<void(const raft::Snapshot&)> take_state;  ///< a given one, instead of entries
    };
    /// `store` and `last_write`: as Writes has them.
    Replica(Context& context, const GroupState& group, Proposer& proposer, SyncKeeper& sync_keeper,
            io::LogStore* store, std::uint64_t& last_write, Steps steps);

    /// In a new incarnation, first of all: what it begins with goes to the disk.
    void begin() { writes_.begin(context_.time, context_.self); }
    void machine_started_anew() { first_term_ = ~raft::Term{0}; }

    void begin_turn() {
        may_apply_ = context_.options.applied_a_turn;
        may_send_ = context_.options.sent_a_turn;
    }
    void go_on();
    /// To be applied or sent, and left for the next turn.
    bool has_more() const {
        return may_send_ == 0 || group_.raft->handed_out() < group_.raft->commit_index();
    }
    void written(const io::Written& written) { writes_.done(context_.time, written); }
    /// Before the member stops.
    void note_told() { writes_.note_told(applied_index_); }
    /// An action was done, or never will be, at that moment: no later start does it again.
    void note_act(Nanos moment) { writes_.note_act(moment, group_.machine->applied()); }

    raft::Index applied_index() const { return applied_index_; }
    /// Of the entry at applied_index().
    raft::Term applied_term() const { return applied_term_; }
    /// Whether the entry that is being applied may be older than the machine's last start.
    bool is_before_start() const { return applied_term_ < first_term_; }

private:
    void carry_out(raft::Output& output);
    void apply(const raft::Entry& entry);
    void compact_log(raft::Index applied);
    void free_compacted(std::size_t count);

    Context& context_;
    const GroupState& group_;
    Proposer& proposer_;
    SyncKeeper& sync_keeper_;
    const Steps steps_;
    Writes writes_;
    raft::Output used_output_;   ///< its room is used again
    std::size_t may_apply_ = 0;  ///< in this turn: bytes of entries
    std::size_t may_send_ = 0;   ///< … and of what others lack
    raft::Index applied_index_ = 0;
    raft::Term applied_term_ = 0;
    /// On a machine that was started anew: the term in which this member was told of the first
    /// entry since. Else 0.
    raft::Term first_term_ = 0;
    std::size_t applied_bytes_ = 0;  ///< since the log was cut
    /// Entries that compaction removed. Freeing 200,000 at once takes longer than a lease of the
    /// profile `rt`, so go_on() frees a few, and one more for each entry that it applies.
    raft::Entries compacted_;
};

}  // namespace quorate::group
