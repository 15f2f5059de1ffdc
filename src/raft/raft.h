// The Raft core: one member's replica of one incarnation's log. Values in, values out.
//
// No thread, clock, socket, file or log line: time comes with each input, randomness from a seed.
// The owner (GroupLoop, or a test) drives it:
//
//   Raft raft(options, now, snapshot);                  // the founding's, or one that was received
//   raft.receive(now, from, message);                   // any number of inputs …
//   raft.propose(now, payload);
//   Output out = raft.take_output(now);                 // … then one output for all of them
//   write(out.hard_state, out.snapshot, out.truncate_from, out.entries);
//   send(out.send_now);                                 // may leave before the disk is done
//   raft.persisted(now, out.last_persisting);           // when it is
//   send(out.send_after_persist);                       // only then
//   apply(out.committed);
//   wake_up_at(raft.next_deadline());
//
// Inputs accumulate: entries proposed in one turn leave in one Append a follower. take_output must
// be called after every turn, before time passes; what an owner leaves for the next turn waits for
// nothing else. Not thread-safe; never blocks; copies share payloads. What each rule is and where
// it stands: docs/internals/raft.md.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/random.h"
#include "base/send_window.h"
#include "quorate/result.h"
#include "raft/commit_notices.h"
#include "raft/former_leases.h"
#include "raft/log.h"
#include "raft/messages.h"
#include "raft/pace.h"
#include "raft/snapshot_assembly.h"
#include "raft/types.h"

namespace quorate::raft {

struct Options {
    MemberId self;
    Nanos heartbeat{};     ///< between a leader's rounds
    Nanos election_min{};  ///< shortest election timeout; also the length of a promise
    Nanos election_max{};
    double clock_drift = 0.01;  ///< leases and the age limit are election_min * (1 - this)
    /// Moment::raw until which this node votes for nobody and promises nothing: election_min
    /// after every start of a process that may have promised something, a durable member's too, as
    /// promises are not on disk; and promises carried from an earlier incarnation (rule 5).
    Nanos withhold_until = base::long_ago;
    std::uint64_t seed = 0;
    std::size_t max_append_entries = 1024;
    std::size_t max_append_bytes = 256 * 1024;
    std::size_t max_in_flight = 64;  ///< Appends with entries unacknowledged by one follower
    std::size_t max_in_flight_bytes = 8 << 20;     ///< … and their bytes
    std::size_t max_uncommitted_bytes = 64 << 20;  ///< over this a proposal would_block
    /// Bytes a second, an Entry's own included; who commits as many brings up who is behind at a
    /// pace (pace.h).
    std::size_t busy_rate = 16 << 20;
    std::size_t max_reads = 65536;  ///< waiting; over this a read would_block
    /// The upper bounds of a snapshot's base::SendWindow.
    std::size_t snapshot_chunk_bytes = 64 * 1024;
    std::size_t max_snapshot_in_flight_bytes = 512 * 1024;
    std::size_t max_snapshot_bytes = std::size_t{1} << 30;  ///< a longer state is not taken
    /// For each state that arrives: what it reads stands in the state's place from then on, and one
    /// that it can't read is not taken, as whoever sent it need not be the leader. Null: the bytes
    /// will do.
    MakeStateReader read_state;
    /// What contradicts all that is agreed (a second leader of a term, a leader without a committed
    /// entry) stops the program where senders are authenticated, since then something is broken
    /// here. Else anybody may have forged it, and it is ignored.
    bool senders_are_authenticated = true;
    /// The wish to lead: a leader hands on to a caught-up voter that has a greater one (section
    /// 3.10).
    std::uint8_t priority = 0;
    /// Identifies this process in the terms that it leads (term_history.h); 0 if it is volatile.
    std::uint32_t token = 0;
};

/// As a count of entries, or of their bytes.
inline constexpr std::size_t unbounded = std::numeric_limits<std::size_t>::max();

/// The longest disk write for which elections and leadership transfers allow.
inline constexpr Nanos max_write_time = std::chrono::seconds(3);

/// A linearizable read that may be served: from any state that holds all entries up to `index`.
struct ReadReady {
    std::uint64_t read = 0;
    Index index = 0;
};

/// What the owner has to do. Everything is given out once. On disk `snapshot` comes first, then the
/// others in their order.
struct Output {
    std::optional<HardState> hard_state;       ///< persist
    std::optional<Index> truncate_from;        ///< forget persisted entries from here on first
    Entries entries;                           ///< persist, append
    std::shared_ptr<const Snapshot> snapshot;  ///< replaces all
    Index last_persisting = 0;                 ///< hand to persisted() when all that is on disk
    std::vector<Outgoing> send_now;
    std::vector<Outgoing> send_after_persist;
    Entries committed;  ///< apply in order, each once
    std::vector<ReadReady> reads_ready;
    std::vector<std::uint64_t> reads_lost;  ///< leadership was lost under them: ask the next leader

    /// Whether something is to be put on disk.
    bool persists() const { return hard_state || truncate_from || snapshot || !entries.empty(); }
    /// Whether there is nothing to do at all.
    bool idle() const {
        return !persists() && send_now.empty() && send_after_persist.empty() && committed.empty() &&
               reads_ready.empty() && reads_lost.empty();
    }
};

/// Why the node last campaigned or took leadership: for the election record.
enum class Trigger : std::uint8_t { none, timeout, leader_dead, transfer, founding };

/// Why a member counts as dead (rule 7). A refusal may be somebody else's, or another process may
/// have come to the member's address: then it may live, and hold a lease. Its own farewell ends it.
enum class Proof : std::uint8_t { refusal, farewell };

/// The progress of a snapshot, or of the committed entries that a follower lacks.
struct TransferProgress {
    bool is_snapshot = false;
    std::uint64_t done_bytes = 0;
    std::uint64_t total_bytes = 0;  ///< an estimate, unless `is_snapshot`
    double bytes_per_second = 0;
};

class Raft {
public:
    /// Starts as a follower with `base` as the state before the log and `restored` (durable
    /// members) behind it. Entries up to `applied` are known to be committed, and aren't given out
    /// to be applied. The election timer starts at `now`.
    Raft(Options options, Moment now, std::shared_ptr<const Snapshot> base,
         HardState hard_state = {}, Entries restored = {}, Index applied = 0);

    // ---- inputs ----
    /// Timers that are due at `now`.
    void tick(Moment now);
    /// A message of this incarnation for this member. `from` need not be in the configuration.
    void receive(Moment now, MemberId from, const Message& message);
    /// Appends the commands as one run (leader only), and returns the index of the last entry. It
    /// appends only those that begin below max_uncommitted_bytes. An `application` entry must
    /// not be empty, and witnesses store only its term and index.
    /// Errors: not_leader; would_block if no command fits, or during a leadership transfer.
    Result<Index> propose(Moment now, base::PayloadList commands,
                          EntryKind kind = EntryKind::command);
    /// Asks for a linearizable read (section 6.4; leader only); `read` is the caller's name for it.
    /// The answer is in Output::reads_ready, or reads_lost, once: of reads that come in one turn,
    /// one round of heartbeats answers all. A lease answers none: another leader may commit while
    /// it runs. Errors: not_leader; would_block over max_reads.
    ///
    /// `confirmation` is the result of confirmation() at the member `from`, after the read began
    /// there. If that member and this leader are a quorum, the read needs no round.
    Result<> read(Moment now, std::uint64_t read, MemberId from = {},
                  const HeldEntry& confirmation = {});
    /// Returns this follower's last entry if that is of its current term, and if it would grant the
    /// leader a lease. Otherwise the result is empty.
    HeldEntry confirmation(Moment now) const;
    /// Starts a change to these voters and learners by joint consensus (section 4.3); a change of
    /// learners alone takes one entry. The joint state is left by itself. Leader only. A voter that
    /// becomes a learner leaves the configuration first: it takes a second change to name it a
    /// learner. Errors: not_leader; would_block while a change is under way or before this leader
    /// has committed an entry of its own term; bad_argument if seats would be freed (fewer voters
    /// than now, but for those beyond fewer seats) or the lists overlap.
    /// `witnesses` are those of the voters that keep no application data. `seats`: another number
    /// of them; with the same voters, one entry. More of them can stop the group: whoever asks sees
    /// to it that enough voters are there.
    Result<Index> change_configuration(Moment now, std::vector<MemberId> voters,
                                       std::vector<MemberId> learners,
                                       std::vector<MemberId> witnesses = {},
                                       std::optional<std::uint32_t> seats = {});
    /// Hands leadership to `target`, or to the best voter if none is named: stops proposals, brings
    /// the target up to date, waits until it may campaign, gives up the lease for good in this
    /// term, sends TimeoutNow. When the target is not ready within election_max, nothing has
    /// changed; when it has not taken over within another one, this leader campaigns anew. Errors:
    /// not_leader; unknown_member if the target is no voter, or declines (or there is no other).
    Result<> transfer_leadership(Moment now, MemberId target = {});
    /// Replaces Options::priority. A member that `declines` hands on to any voter that doesn't, and
    /// is not handed leadership. It still campaigns where nobody else wins: its log may be the only
    /// one that holds all that is committed.
    void set_wish(std::uint8_t priority, bool declines) {
        options_.priority = priority;
        declines_ = declines;
    }
    std::uint8_t priority() const { return options_.priority; }
    /// Reports the state of this member's application. A leader that `yields` transfers leadership
    /// to an attentive voter, whatever their priorities. The priority of a lapsed voter does not
    /// count, or leadership would return to an application that cannot use it.
    void set_attention(Attention attention, bool yields) {
        attention_ = attention;
        yields_ = yields;
    }
    bool yields() const { return yields_; }
    /// Leader: returns whether an attentive voter would take over now if this member yielded.
    bool can_yield(Moment now) const { return is_attentive(preferred(now, true)); }
    /// On the leader, reports that its application holds the lease but is silent. The core only
    /// carries that to the followers.
    void set_silent_holder(bool is_silent) { silent_holder_ = is_silent; }
    /// Returns what the present leader has reported with set_silent_holder().
    bool has_silent_holder() const {
        return role_ == Role::leader ? silent_holder_ : leader_ && following_.silent_holder;
    }
    /// Reports whether a disk write has been pending for so long that it may never complete. The
    /// member still supports its leader, but drops the messages that would have to wait for the
    /// disk.
    void set_disk_stalled(bool stalled) { disk_stalled_ = stalled; }
    /// Reports to the leader that this member is stopping, and declines leadership.
    void set_stopping(bool stopping) { stopping_ = stopping; }
    /// On the leader, sets the answer that its stopping followers get. It returns to `unknown`
    /// whenever stops_reported() grows, so that no follower gets an answer that ignores its stop.
    void set_hand_over(HandOver state);
    /// No TimeoutNow leaves before `until` (Moment::elapsed): the owner relies on its lease.
    void keep_lease_until(Nanos until) { lease_kept_until_ = until; }
    /// Campaign at once (the founder, right after a founding). Ignored unless a voter.
    void campaign(Moment now, Trigger trigger);
    /// Leads the next term without an election. Only for a founder that alone has the state of its
    /// incarnation: the others get it from this leader, so none of them can campaign in its term.
    void lead_as_founder(Moment now);
    /// Makes this member the leader and only voter without an election, and appends `command`
    /// before the new configuration. The term's parity is that of `side`, so that two members with
    /// different sides never continue in one term. The lease waits for the former leader's as
    /// usual.
    ///
    /// Returns false if the caller must repeat the call later: until the startup wait has ended and
    /// the new term is on disk. The caller must know that the log holds every committed entry,
    /// and that the other voters are not running (docs/internals/pairs.md).
    bool continue_alone(Moment now, unsigned side, Payload command);
    /// This member's process seems to be gone for good: its farewell, its endpoint refused a
    /// connection, or another id answers there (rule 7). Lifts stickiness towards it; if it led,
    /// campaigns after its place in the order of succession.
    void declare_dead(Moment now, MemberId id, Proof proof = Proof::refusal);
    /// The transport suspects `id` (its connection closed): no proof, and it lifts nothing. Nothing
    /// more is pipelined to it until it answers; if it leads, this member's patience is the
    /// shortest.
    void suspect(MemberId id);
    /// Reports that the durable member `id` has restarted.
    void on_restart_of(MemberId id) { following_.incoming.discard_from(id); }
    /// The owner's loop was late by `late`: a leader or candidate that was late by election_min or
    /// more steps down; a follower gives the others one full election timeout (rule 10).
    void stalled(Moment now, Nanos late);
    /// Reports the end of a network outage. A member without a leader then campaigns early.
    void network_restored(Moment now);
    /// The snapshot, entries and hard state of the output with this last_persisting are on disk.
    /// Once for each output, in their order (one that had nothing to persist may be left out while
    /// none before it is still waiting). `term`: term() when that output was taken.
    void persisted(Moment now, Index last_persisting, Term term = ~Term{0});
    /// What it was made with is not on disk yet, but on its way: persisted(log().last_index())
    /// tells when it is. Before the first output.
    void begins_unsaved(Moment now);
    /// While it leads: a round goes out now, and everybody that answers it knows what is decided.
    void tell_all() { leading_.round_due = role_ == Role::leader; }
    /// Whether everybody that isn't dead has answered a request of `sent` (Moment::elapsed) or
    /// later.
    bool all_have_answered(Nanos sent) const;
    /// Makes a leader send an extra heartbeat to each follower whose link is held up. It overtakes
    /// the entries in flight (is_sign_of_life()). Call it every heartbeat, because regular rounds
    /// also use the last result of `is_held_up`.
    void show_life(Moment now, const std::function<bool(MemberId)>& is_held_up);
    /// Makes a leader report the next commits without delay (commit_notices.h).
    void expedite_commit_notices() { leading_.notices.interrupt(log_.last_index()); }
    /// What this member tells its followers of the group's backing while it leads.
    void tell_backing(Backing backing) { following_.backing = backing; }
    /// Entries up to `index` (applied) are covered by `state`: forget all but the last `keep` of
    /// them. Returns the removed entries.
    Entries compact(Index index, State state, std::size_t keep);
    /// Makes a leader send its snapshot to `id`, instead of the entries that the snapshot covers.
    void send_snapshot(Moment now, MemberId id);
    /// No wait any more (a founding acknowledged by all N, rule 5).
    void stop_withholding() { options_.withhold_until = base::long_ago; }
    /// Makes that wait longer.
    void withhold(Nanos until) {
        options_.withhold_until = std::max(options_.withhold_until, until);
    }
    /// Replaces these three of the Options. Others may go by other ones meanwhile: an answer counts
    /// by the shorter election_min of the two members, and no promise that was made ends sooner.
    /// A longer promise is told only once the log is on disk up to `since`: from there a later
    /// start knows how long to wait.
    void retime(Moment now, Nanos heartbeat, Nanos election_min, Nanos election_max, Index since);
    /// Leases of former leaders may last so long, which is election_min or more.
    void expect_leases_of(Moment now, Nanos longest);

    /// `used`: an earlier output that has been carried out; the room of its lists is used again.
    /// `most_committed`: bytes of entries to be applied that come with it; one entry comes however
    /// long it is, and none for 0. What is left comes with a later output.
    Output take_output(Moment now, Output&& used = {}, std::size_t most_committed = unbounded);

    // ---- observations ----
    Nanos next_deadline() const;  ///< CLOCK_MONOTONIC; base::never if none
    Role role() const { return role_; }
    Term term() const { return hard_state_.term; }
    MemberId leader() const { return leader_; }  ///< none if unknown
    Index commit_index() const { return commit_index_; }
    /// The last entry that was given out to be applied.
    Index handed_out() const { return handed_out_; }
    const Configuration& configuration() const;  ///< the latest in the log
    Index configuration_index() const;
    bool change_in_progress() const;  ///< joint, or the latest configuration not committed
    bool is_voter() const { return configuration().is_voter(options_.self); }
    /// Moment::elapsed until which this member surely holds the only lease; long_ago if it has none
    /// (rule 5). As of the last take_output().
    Nanos lease_until() const;
    /// Moment::raw until which this member has promised to back nobody else, in any
    /// incarnation.
    Nanos promised_until() const;
    MemberId promised_to() const { return promise_.to; }
    /// Leader: when `id` was last heard (CLOCK_MONOTONIC); long_ago if never in this term.
    Nanos heard_at(MemberId id) const;
    /// The same of answers that came in time to count for anything.
    Nanos heard_promptly_at(MemberId id) const;
    /// As the leader told it last; a leader's own.
    Backing backing() const { return following_.backing; }
    /// Leader: whether `id` keeps up with the log: its last round of catching up (section 4.2.1)
    /// took less than election_min, the one under way has not taken longer, and it was heard
    /// lately.
    bool caught_up(Moment now, MemberId id) const;
    /// Returns when (CLOCK_MONOTONIC) the oldest pending disk write began, or base::never.
    Nanos writing_since() const {
        return persisting_.empty() ? base::never : persisting_.front().since;
    }
    /// Returns whether the disk of `id` is stalled. A follower knows that only of its leader.
    bool is_disk_stalled(MemberId id) const;
    /// On the leader, returns whether the follower `id` has called set_stopping().
    bool is_stopping(MemberId id) const;
    /// Counts how often a follower has begun to report that it is stopping.
    std::uint64_t stops_reported() const { return stops_reported_; }
    /// Returns the value of set_hand_over(), which a follower learns only while it is stopping.
    HandOver hand_over() const { return hand_over_; }
    /// On the leader, returns whether `id` has promised in reply to a request of `sent`
    /// (Moment::elapsed) or later.
    bool has_answered(MemberId id, Nanos sent) const {
        return progress_of(id).promised_sent >= sent;
    }
    /// On the leader, returns whether `id` lacks entries that it had acknowledged.
    bool lacks_acknowledged(MemberId id) const {
        return progress_of(id).match < progress_of(id).former_match;
    }
    /// Counts how often a reply has shown that this process was reverted to an earlier state.
    std::uint64_t reverts_noticed() const { return reverts_noticed_; }
    /// On the leader, returns whether `id` has promised recently, which ends its startup wait.
    bool may_take_over(Moment now, MemberId id) const;
    /// Leader: how many reads wait for a quorum.
    std::size_t reads_waiting() const { return leading_.reads.size(); }
    /// Leader: match index of a follower.
    Index match_index(MemberId id) const;
    /// On the leader, returns the size of the entries that `id` has not yet acknowledged.
    std::size_t bytes_in_flight(MemberId id) const;
    /// Leader: whether `id` is behind, and waits for its pace (pace.h).
    bool paced(Moment now, MemberId id) const;
    /// On the leader, returns the transfer to `id`, or nullopt if that member is not catching up.
    std::optional<TransferProgress> transfer_to(Moment now, MemberId id) const;
    /// On the leader, returns the last entry that has reached all followers that keep up, whether
    /// or not it is on their disks. A follower that is already catching up does not count.
    Index delivered_index(Moment now) const;
    /// Returns the base::SendWindow delay for a transfer through the log. It is measured by
    /// delivered_index() on the leader, and by the applied entries elsewhere.
    Nanos log_transfer_delay() const;
    /// Returns whether this follower has received a part of a snapshot that it still needs.
    bool receives_snapshot() const { return following_.incoming.index() > commit_index_; }
    /// Leader: whether somebody is being sent the state.
    bool sends_state() const;
    /// Leader: what followers that answer lack of what is committed comes after this; max_index if
    /// nobody lacks any. Who cuts the log keeps it, as far as there is room: who loses the log is
    /// sent a state, and then all that came since.
    Index needed_after(Moment now) const;
    /// Returns a committed index up to which every member of the configuration held the log at a
    /// recent commit, or 0. A follower repeats its leader's value.
    Index held_by_all() const { return held_by_all_; }
    /// Whether a leader is heard: it is one itself, or had an Append within election_max.
    bool hears_leader(Moment now) const;
    /// Returns when (CLOCK_MONOTONIC) the leader first contradicted a committed entry, or `never`.
    /// A message that reaches the commit index without a conflict resets it. Only a restored disk
    /// or a forged message causes a conflict. A leader without a quorum steps down within
    /// election_max, so one that continues for longer has a quorum that agrees with it.
    Nanos contradicted_since() const {
        return role_ == Role::follower && leader_ ? following_.contradicted_since : base::never;
    }
    Trigger trigger() const { return trigger_; }
    /// Leader: whether it has committed an entry of its own term.
    bool established() const;
    bool handing_on() const { return leading_.transfer.has_value(); }
    /// Leader: the voter that should lead in its place, and can take over now; else none.
    MemberId preferred(Moment now) const { return preferred(now, yields_); }
    /// Leader: whether all that former leaders have committed was given out to be applied.
    bool is_up_to_date() const { return established() && handed_out_ >= leading_.first_own_index; }
    const Log& log() const { return log_; }

private:
    // ---- raft.cpp: terms and roles ----
    void become_follower(Moment now, Term term, MemberId leader);
    void arm_election_timer(Moment now);
    void append_own(EntryKind kind, base::PayloadList data,
                    std::shared_ptr<const Configuration> changed);
    void truncate_log(Index from);
    void send(MemberId to, Message message) { requests_.push_back({to, std::move(message)}); }
    void reply(MemberId to, Message message) { replies_.push_back({to, std::move(message)}); }
    void give_out_log(Moment now, Output& out, std::size_t most_committed);
    void give_out_messages(Moment now, Output& out);
    bool is_saving_hard_state() const;
    /// Returns the write time from which two consecutive writes endanger an election.
    Nanos slow_write() const { return options_.election_min / 4; }
    /// Returns how much longer to wait for a member whose last write took `write_time`.
    static Nanos allowance_for(Nanos write_time) {
        return 2 * std::min(write_time, max_write_time);
    }

    // ---- election.cpp: timers, campaigns, succession ----
    void tick_election(Moment now);
    void tick_succession(Moment now);
    bool is_needed() const;
    bool lets_others_first(Moment now) const;
    bool takes_turn_to_campaign(Moment now);
    bool may_campaign(Moment now, Term handed_on) const;
    void start_pre_vote(Moment now, Trigger trigger);
    void ask_for_pre_votes(Moment now);
    void ask_for_votes(const ElectionRequest& request);
    void start_candidacy(Moment now, Trigger trigger, Term handed_on);
    void prolong_candidacy(Moment now);
    void become_leader(Moment now);

    // ---- vote.cpp: who gets this member's vote, and who gave it theirs ----
    void on_election_request(Moment now, MemberId from, const ElectionRequest& request);
    void on_election_reply(Moment now, MemberId from, const ElectionReply& reply);
    VoteRefusal refusal_before_term(Moment now, MemberId from,
                                    const ElectionRequest& request) const;
    VoteRefusal refusal_within_term(MemberId from, const ElectionRequest& request) const;
    bool won(Moment now) const;
    void note_refusal(Moment now, MemberId from, const ElectionReply& reply);
    Nanos voters_write_time() const;

    // ---- promise.cpp: promises, stickiness, the age of answers, the dead ----
    bool withholding(Moment now) const { return now.raw < options_.withhold_until; }
    void promise_to(Moment now, MemberId to);
    bool bound_to_another(Moment now, MemberId candidate, Term handed_on) const;
    bool hears_another_leader(Moment now, MemberId candidate, Term handed_on) const;
    Nanos promised_for() const;
    Nanos age_limit(Nanos promised_for = {}) const;
    Nanos between_rounds(Moment now) const;
    Nanos owed(Moment now, MemberId to) const;
    void hear_owed(Moment now, Nanos owed);
    void await_former_leases(Moment now);
    bool fresh(Moment now, Nanos sent, Nanos promised_for = {}) const;
    struct Owed;
    void believe_owed(const Owed& owed);
    bool is_dead(MemberId id) const { return dead_.count(id) > 0; }
    void note_life(MemberId id, Nanos sent);
    void note_new_life(Moment now, MemberId id, const Message& message);

    // ---- replication_leader.cpp ----
    struct Progress;
    /// Returns the progress of the follower `id`, or the defaults if this member has none for it.
    const Progress& progress_of(MemberId id) const;
    void tick_leader(Moment now);
    void flush_leader(Moment now);
    bool flush_follower(Moment now, MemberId id, Progress& progress);
    Index end_for_witnesses() const;
    bool flush_replicating(Moment now, MemberId id, Progress& progress);
    bool is_behind(MemberId id, const Progress& progress) const;
    bool waits_for_pace(Moment now, MemberId id, const Progress& progress) const;
    /// Longer than a turn of a loaded leader takes, and than its commits are apart.
    Nanos quiet() const {
        return std::max<Nanos>(options_.heartbeat / 10, std::chrono::milliseconds(2));
    }
    base::SendWindow::Limits catch_up_limits(const Progress& progress) const;
    bool is_overdue(Moment now, const Progress& progress) const;
    bool send_overtaking_heartbeat(Moment now, MemberId id, Progress& progress);
    bool knows_voters(const Progress& progress) const;
    void send_append(Moment now, MemberId id, Progress& progress, Index prev, Term prev_term,
                     Entries entries, bool commit_only = false);
    void rank_successors(Moment time);
    void on_append_reply(Moment now, MemberId from, const AppendReply& reply);
    void on_accepted(Moment now, Progress& progress, const AppendReply& reply);
    void note_round(Moment now, Progress& progress);
    void on_rejected(Moment now, Progress& progress, const AppendReply& reply);
    void evaluate_commit(Moment now);
    void advance_commit_as_leader(Moment now, Index index);
    Nanos quorum_heard_at(Moment now) const;

    // ---- replication_follower.cpp ----
    void on_append(Moment now, MemberId from, const Append& append);
    void hear_of_group(Moment now, const Append& append);
    bool follow(Moment now, MemberId from, Term term);
    /// `fork`: the previous entry has the leader's term, but another checksum.
    enum class Taken : std::uint8_t { all, mismatch, fork, contradiction };
    Taken take_entries(Moment now, MemberId from, const Append& append, Index fork);
    bool agrees_with_committed(Moment now, MemberId from, Index index, Term term,
                               bool has_diverged);
    void reply_to_leader(Moment now, MemberId from, AppendReply answer, bool may_promise = true);
    bool disk_is_slow(Moment now) const;
    void answer_ahead_of_disk(std::vector<Outgoing>& send_now);

    // ---- forks.cpp ----
    std::uint32_t next_checksum(const Run& run) const;
    HeldEntry held_entry(Index index) const;
    bool is_fork_of_log(const HeldEntry& theirs) const;
    Index find_fork(const Append& append) const;
    bool notices_revert(Moment now, MemberId from, const HeldEntry& theirs);

    // ---- snapshot.cpp ----
    void begin_snapshot(Moment now, Progress& progress);
    bool flush_snapshot(Moment now, MemberId id, Progress& progress);
    std::size_t state_bytes_for(MemberId id, const Snapshot& snapshot) const;
    bool answers(Moment now, const Progress& progress) const;
    base::SendWindow::Limits snapshot_limits() const;
    void send_chunk(Moment now, MemberId id, Progress& progress, std::size_t max_bytes);
    void rewind_snapshot(Progress& progress, std::size_t offset) const;
    void on_snapshot_reply(Moment now, MemberId from, const SnapshotReply& reply);
    void on_install_snapshot(Moment now, MemberId from, const InstallSnapshot& install);
    void install(std::shared_ptr<const Snapshot> snapshot);

    // ---- reads.cpp ----
    void confirm_reads(Moment now);
    void lose_reads();

    // ---- membership.cpp ----
    enum class Start : std::uint8_t { replicate, probe };
    void sync_progress(Start newcomers);
    void leave_joint_if_committed(Moment now);
    void step_down_if_removed(Moment now);

    // ---- transfer.cpp ----
    void on_timeout_now(Moment now, MemberId from, const TimeoutNow& order);
    Nanos transfer_timeout(MemberId target) const;
    /// How much a member wants to lead: its priority, or less than any if it declines.
    int wish_of(MemberId id) const;
    void hand_on_if_ready(Moment now);
    void tick_transfer(Moment now);
    void hand_on_to_preferred(Moment now);
    MemberId preferred(Moment now, bool yields) const;
    bool is_attentive(MemberId id) const;

    /// For the exploration, which must tell whether it has been somewhere before
    /// (tests/exploration/fingerprint.h).
    friend struct Fingerprinting;

    /// To whom this member's backing belongs, and for how long (Moment::raw; rule 5).
    struct Promise {
        MemberId to;
        Term term = 0;
        Nanos until = base::long_ago;
    };
    /// A (pre-)vote given to this member, for a request of that time (Moment::elapsed).
    struct Grant {
        MemberId voter;
        Nanos sent{};
        Nanos promised_for{};
    };
    /// After the proven death of the leader: when to ask for pre-votes, and until when to insist.
    struct Succession {
        Nanos next{};
        Nanos until{};
    };
    struct Transfer {
        MemberId target;
        Nanos deadline{};
        bool ordered = false;  ///< TimeoutNow was sent
    };
    /// What the leader knows of a follower or learner (thesis, section 3.5; section 10.2.1).
    struct Progress {
        enum class State : std::uint8_t {
            replicate,  ///< next is optimistic, Appends are pipelined
            probe,      ///< one empty Append at a time, until one is accepted
            snapshot,   ///< the state is on its way
        } state = State::replicate;
        Index match = 0;
        Index next = 1;
        Nanos matched_at = base::long_ago;  ///< Moment::elapsed at which `match` last grew
        Index former_match = 0;  ///< `match` before the follower turned out to lack those entries
        Nanos heard = base::long_ago;           ///< CLOCK_MONOTONIC
        Nanos heard_promptly = base::long_ago;  ///< … of an answer young enough to count
        Nanos promised_sent = base::long_ago;   ///< Moment::elapsed of the newest promised request
        Nanos promised_for{};                   ///< as told with the answer to that
        bool promises = false;                  ///< by its last answer
        Nanos probe_sent = base::long_ago;  ///< Moment::elapsed; rejections of older ones are stale
        bool probe_due = false;
        /// The state on its way, held until it is there, though the log may have moved on.
        std::shared_ptr<const Snapshot> snapshot;
        std::size_t chunks_sent = 0;  ///< bytes of it
        std::size_t chunks_acknowledged = 0;
        bool last_chunk_sent = false;
        Nanos snapshot_answered = base::long_ago;  ///< Moment::elapsed of the newest answered chunk
        /// Limits the snapshot, by byte offsets, and the entries while it is behind, by indexes. It
        /// uses Moment::elapsed, like the times that replies echo.
        base::SendWindow window;
        /// The last entry that has arrived. It is at least `match` while replicating.
        Index delivered = 0;
        Index commit_told = 0;
        std::uint32_t rank = 0;
        std::uint8_t priority = 0;
        bool declines = false;
        Attention attention = Attention::unknown;
        bool disk_stalled = false;
        bool stopping = false;
        Nanos write_time{};  ///< AppendReply::write_time
        struct InFlight {
            Index before = 0;
            Index last = 0;
            std::size_t bytes = 0;
            Nanos sent_at{};  ///< Moment::elapsed
        };
        std::vector<InFlight> in_flight;  ///< unacknowledged Appends with entries
        std::size_t in_flight_bytes = 0;
        bool is_held_up = false;  ///< The link had a backlog at the last show_life().
        /// When entries or a heartbeat last queued behind `in_flight`, on the monotonic clock.
        Nanos ordered_at = base::long_ago;
        /// True if a round's heartbeat has overtaken `in_flight` since the last show_life().
        bool round_overtook = false;
        Pace::Position resume_at = 0;  ///< while it is behind
        unsigned states = 0;           ///< begun to be sent since it was last not behind
        /// Rounds of catching up (section 4.2.1): up to the log's end as it was when one began.
        Index round_end = 0;
        Nanos round_began = base::long_ago;
        bool round_was_quick = false;

        void forget_in_flight() {
            in_flight.clear();
            in_flight_bytes = 0;
            delivered = match;
            window.clear();
        }
    };
    struct PendingRead {
        std::uint64_t read = 0;
        Nanos since{};  ///< Moment::elapsed: requests sent from here on count
    };
    /// An output whose persisting has not been confirmed yet.
    struct Persisting {
        Index last = 0;
        Index keeps = 0;  ///< what was on disk stays valid up to here
        bool hard_state = false;
        Nanos since{};  ///< CLOCK_MONOTONIC: when it was given out
        /// If not 0, the record stands for this many consecutive outputs with nothing to persist. A
        /// long write outlasts thousands of them, and every output scans all records.
        std::size_t idle_outputs = 0;
    };

    Options options_;
    base::Random random_;
    Log log_;
    HardState hard_state_;
    HardState given_hard_state_;  ///< as last given out
    Role role_ = Role::follower;
    MemberId leader_;
    Index commit_index_ = 0;
    Index held_by_all_ = 0;
    Trigger trigger_ = Trigger::none;
    bool declines_ = false;
    Attention attention_ = Attention::unknown;
    bool yields_ = false;
    bool silent_holder_ = false;
    Nanos lease_kept_until_ = base::long_ago;
    Promise promise_;
    FormerLeases former_leases_;
    Nanos longest_lease_ = options_.election_min;
    /// What somebody said is owed for longer than that, and when (Moment::raw).
    struct Owed {
        Nanos heard_at = base::long_ago;
        Nanos length{};
    } doubted_;
    /// What promises are told to last while the log is not on disk up to `index`.
    struct OnDisk {
        Index index = 0;
        Nanos promise{};
    } before_retiming_;
    /// When somebody was proven dead (Moment::elapsed), and in which term of this member's.
    struct Death {
        Nanos since{};
        Term term = 0;
    };
    std::map<MemberId, Death> dead_;

    /// A follower's, or a candidate's: whom it hears, and when it goes to ask for votes.
    struct Following {
        Nanos election_deadline = base::never;
        Nanos pre_vote_dropped_at = base::long_ago;  ///< by network_restored()
        Nanos leader_heard = base::long_ago;  ///< CLOCK_MONOTONIC of the last Append or snapshot
        Nanos contradicted_since = base::never;
        bool leaders_disk_stalled = false;
        bool silent_holder = false;
        MemberId last_leader;  ///< outlives leader_, for succession
        /// Term and Moment::elapsed of the leader that said the two below, and when that was heard:
        /// a sign of life may overtake what was said before it.
        std::pair<Term, Nanos> told{0, base::long_ago};
        Nanos told_at = base::long_ago;
        std::uint32_t successor_rank = 0;
        std::uint32_t timeouts = 0;       ///< election timeouts since `leader_heard`
        bool outranks_candidate = false;  ///< true if the last candidate had a less up-to-date log
        Backing backing;
        std::optional<Succession> succession;
        SnapshotAssembly incoming;  ///< a state that arrives in chunks
        bool lacks_data = false;    ///< entries were withheld from it, and no state has come since
    } following_;
    /// A candidate's, and who rehearses it.
    struct Campaign {
        std::vector<Grant> grants;
        std::vector<MemberId> opponents;  ///< voters that have refused it in this term
        Nanos end = base::long_ago;
        ElectionRequest request;
        /// The longest write time that each voter has reported since the last pre-vote began,
        /// unless it has since refused its vote. A transfer's estimate has the null id.
        std::map<MemberId, Nanos> write_times;
        Nanos repeat_at = base::never;        ///< when prolong_candidacy() runs next
        Nanos repeat_until = base::long_ago;  ///< when the voters should have saved their votes
    } campaign_;
    struct Leading {
        explicit Leading(Pace its_pace) : pace(its_pace) {}

        std::map<MemberId, Progress> progress;
        std::vector<MemberId> ranking;  ///< scratch
        Index first_own_index = 0;      ///< the no-op of this term
        Moment since;
        Nanos own_sent = base::long_ago;    ///< Moment::elapsed of the newest own round or Append
        Nanos own_promised_for{};           ///< with that
        Nanos last_asked = base::long_ago;  ///< Moment::elapsed of the newest request to anybody
        Nanos heartbeat_deadline = base::never;
        Nanos quorum_deadline = base::never;  ///< when to look whether a quorum is still heard
        bool round_due = false;
        bool handed_on = false;             ///< TimeoutNow was sent in this term: no lease any more
        bool awaits_former_leases = false;  ///< … no lease yet
        Nanos former_leases_end = base::never;  ///< CLOCK_MONOTONIC: when to look again
        std::optional<Transfer> transfer;
        MemberId preferred;    ///< the last one that was handed on to, until it leads
        Nanos preferred_at{};  ///< CLOCK_MONOTONIC: when
        Nanos prefer_pause{};  ///< from then until the next try
        std::size_t uncommitted_bytes = 0;
        CommitNotices notices;
        Pace pace;
        bool held_back = false;  ///< somebody, by the pace, when everybody was last sent something
        std::deque<PendingRead> reads;  ///< in the order of their times
    } leading_{Pace(options_.busy_rate, quiet())};
    Progress no_progress_;  ///< The defaults, which progress_of() returns.
    std::vector<ReadReady> reads_ready_;
    std::vector<std::uint64_t> reads_lost_;

    // what take_output gives out
    Index unsaved_from_ = 1;              ///< first entry not given out to be persisted
    std::optional<Index> truncate_from_;  ///< of what was given out
    std::shared_ptr<const Snapshot> received_snapshot_;
    Index handed_out_ = 0;  ///< committed entries given out to be applied
    std::vector<Outgoing> requests_;
    std::vector<Outgoing> replies_;  ///< wait for the disk
    Index persisted_ = 0;
    std::deque<Persisting> persisting_;
    Nanos write_time_{};       ///< of the last write, or 0 if that took less than slow_write()
    Nanos last_write_took_{};  ///< the same, even if it was fast
    bool disk_stalled_ = false;
    bool stopping_ = false;
    std::uint64_t stops_reported_ = 0;
    HandOver hand_over_ = HandOver::unknown;
    /// The last term that this process has led, or 0 once it has followed another leader.
    Term led_term_ = 0;
    std::uint64_t reverts_noticed_ = 0;
};

}  // namespace quorate::raft
