// Construction, the dispatch of inputs, terms and roles, and what goes out.
#include "raft/raft.h"

#include <algorithm>

#include "base/check.h"
#include "raft/entry_bytes.h"
#include "raft/validate.h"

namespace quorate::raft {

namespace {

/// Returns whether `entries` are large enough to be a piece of an upload.
bool is_bulk_data(const Entries& entries) {
    return entries.data_bytes() >= base::SendWindow::smallest_piece_bytes;
}

void check_usable(const Options& options) {
    QUORATE_CHECK(options.self, "the node id must be set");
    QUORATE_CHECK(options.heartbeat > Nanos{0} && options.heartbeat < options.election_min,
                  "the heartbeat interval must be positive and shorter than election_min");
    QUORATE_CHECK(options.election_min <= options.election_max,
                  "election_min must not exceed election_max");
    QUORATE_CHECK(options.clock_drift >= 0 && options.clock_drift < 1,
                  "clock_drift must be at least 0 and less than 1");
    QUORATE_CHECK(options.max_append_entries > 0 && options.max_in_flight > 0,
                  "max_append_entries and max_in_flight must be positive");
    QUORATE_CHECK(options.snapshot_chunk_bytes > 0, "snapshot_chunk_bytes must be positive");
}

}  // namespace

Raft::Raft(Options options, Moment now, std::shared_ptr<const Snapshot> base, HardState hard_state,
           Entries restored, Index applied)
    : options_(std::move(options)),
      random_(options_.seed),
      log_(std::move(base)),
      hard_state_(hard_state),
      given_hard_state_(hard_state) {
    check_usable(options_);
    for (const Run& run : restored.runs()) following_.lacks_data |= run.withheld();
    log_.append(restored);
    // A received state may be of a later term than anything this member has voted in.
    if (log_.last_term() > hard_state_.term) hard_state_ = {log_.last_term(), {}};
    commit_index_ = handed_out_ = std::clamp(applied, log_.snapshot()->index, log_.last_index());
    persisted_ = log_.last_index();
    unsaved_from_ = log_.last_index() + 1;
    arm_election_timer(now);
}

void Raft::tick(Moment now) {
    if (role_ == Role::leader) {
        tick_leader(now);
    } else {
        tick_election(now);
    }
}

void Raft::receive(Moment now, MemberId from, const Message& message) {
    if (!from || from == options_.self || !is_sound(message)) return;
    const Term term = std::visit([](const auto& each) { return each.term; }, message);
    if (term > hard_state_.term + max_term_leap) return;
    note_new_life(now, from, message);
    if (const auto* answer = std::get_if<ElectionReply>(&message)) {
        on_election_reply(now, from, *answer);
    } else if (const auto* acknowledgement = std::get_if<AppendReply>(&message)) {
        on_append_reply(now, from, *acknowledgement);
    } else if (const auto* arrived = std::get_if<SnapshotReply>(&message)) {
        on_snapshot_reply(now, from, *arrived);
    } else if (is_dead(from)) {
        // What a dead member sent in life says nothing about the present; only an answer to a later
        // question would (note_life).
    } else if (const auto* vote = std::get_if<ElectionRequest>(&message)) {
        on_election_request(now, from, *vote);
    } else if (const auto* append = std::get_if<Append>(&message)) {
        on_append(now, from, *append);
    } else if (const auto* install = std::get_if<InstallSnapshot>(&message)) {
        on_install_snapshot(now, from, *install);
    } else if (const auto* order = std::get_if<TimeoutNow>(&message)) {
        on_timeout_now(now, from, *order);
    }
}

Result<Index> Raft::propose(Moment now, base::PayloadList commands, EntryKind kind) {
    QUORATE_CHECK(
        kind == EntryKind::command || (kind == EntryKind::application && commands.bytes() > 0),
        "only commands and non-empty application data can be proposed");
    if (role_ != Role::leader) {
        return Error{ErrorCode::not_leader,
                     "this member is not the leader: send the command to the leader"};
    }
    if (leading_.transfer) {
        return Error{ErrorCode::would_block,
                     "a leadership transfer is in progress: retry with the next leader"};
    }
    if (leading_.uncommitted_bytes >= options_.max_uncommitted_bytes) {
        return Error{ErrorCode::would_block,
                     "too much uncommitted data in the leader's log: retry when some of it has "
                     "been committed"};
    }
    const std::size_t room = options_.max_uncommitted_bytes - leading_.uncommitted_bytes;
    std::size_t count = commands.count();
    while (counted_bytes(count - 1, commands.bytes(0, count - 1)) >= room) --count;
    if (count < commands.count()) commands = commands.part(0, count);
    leading_.notices.note_proposal(now.monotonic);
    append_own(kind, std::move(commands), nullptr);
    return log_.last_index();
}

/// The leader only appends to its log (section 3.5, Leader Append-Only).
void Raft::append_own(EntryKind kind, base::PayloadList data,
                      std::shared_ptr<const Configuration> changed) {
    Run run{hard_state_.term, log_.last_index() + 1, kind, 0, std::move(data), std::move(changed)};
    run.checksum = next_checksum(run);
    leading_.uncommitted_bytes += counted_bytes(run.size(), run.data.bytes());
    // Followers must react to votes, timed actions and membership changes at once.
    if (kind != EntryKind::application) leading_.notices.interrupt(run.last_index());
    log_.append(std::move(run));
}

void Raft::become_follower(Moment now, Term term, MemberId leader) {
    QUORATE_CHECK(term >= hard_state_.term, "the current term must not decrease");
    if (term > hard_state_.term) hard_state_ = {term, {}};
    // A leader has no election timer; who waits already goes on waiting (section 3.4).
    if (role_ == Role::leader) arm_election_timer(now);
    role_ = Role::follower;
    leader_ = leader;
    if (leader) following_.last_leader = leader;
    if (leader && leader == leading_.preferred) leading_.preferred = {};
    following_.succession.reset();
    following_.contradicted_since = base::never;
    following_.leaders_disk_stalled = following_.silent_holder = false;
    hand_over_ = HandOver::unknown;
    campaign_.grants.clear();
    leading_.progress.clear();
    leading_.transfer.reset();
    lose_reads();
    leading_.round_due = false;
}

void Raft::arm_election_timer(Moment now) {
    // A candidate stays unnoticed until it has saved its vote. After a failed election, the
    // timeouts
    // must therefore differ by more than that write, or the vote splits again.
    const Nanos spread = leader_ ? Nanos{}
                                 : write_time_ * static_cast<int>(std::min<std::size_t>(
                                                     configuration().voters.size() / 2, 8));
    following_.election_deadline =
        now.monotonic + random_.between(options_.election_min, options_.election_max + spread);
}

void Raft::stalled(Moment now, Nanos late) {
    if (role_ == Role::follower) {
        // What it has not heard may wait unread: the others get a full timeout to be heard in.
        arm_election_timer(now);
    } else if (late >= options_.election_min) {
        become_follower(now, hard_state_.term, MemberId{});
        arm_election_timer(now);
    }
}

void Raft::truncate_log(Index from) {
    QUORATE_CHECK(from > commit_index_, "committed entries must not be removed");
    log_.truncate_from(from);
    persisted_ = std::min(persisted_, from - 1);
    if (from >= unsaved_from_) return;
    truncate_from_ = truncate_from_ ? std::min(*truncate_from_, from) : from;
    unsaved_from_ = from;
}

void Raft::persisted(Moment now, Index last_persisting, Term term) {
    // A lone voter has its own vote on disk before it leads: else it could lead twice in a term.
    if (role_ == Role::candidate && term >= hard_state_.term && won(now)) become_leader(now);
    const auto done = std::ranges::find(persisting_, last_persisting, &Persisting::last);
    if (done == persisting_.end()) return;
    if (done->idle_outputs == 0) {
        const Nanos took = now.monotonic - done->since;
        last_write_took_ = took;
        write_time_ = took < slow_write() ? Nanos{} : std::min(took, max_write_time);
    }
    // Outputs reach the disk in their order, so the earlier ones are there too.
    persisted_ = last_persisting;
    const bool stays = done->idle_outputs > 1;
    if (stays) --done->idle_outputs;
    persisting_.erase(persisting_.begin(), stays ? done : done + 1);
    if (campaign_.repeat_until <= now.monotonic && !is_saving_hard_state())
        campaign_.repeat_at = base::never;
    // What a later output takes back doesn't count, though it is on disk at the moment.
    for (const Persisting& later : persisting_) persisted_ = std::min(persisted_, later.keeps);
    if (truncate_from_) persisted_ = std::min(persisted_, *truncate_from_ - 1);
    if (received_snapshot_) persisted_ = 0;
    persisted_ = std::min(persisted_, log_.last_index());
    if (role_ == Role::leader) evaluate_commit(now);
}

void Raft::begins_unsaved(Moment now) {
    QUORATE_CHECK(persisting_.empty(),
                  "the initial state must be written before any other write starts");
    persisted_ = 0;
    persisting_.push_back({log_.last_index(), 0, true, now.monotonic});
}

Output Raft::take_output(Moment now, Output&& used, std::size_t most_committed) {
    Output out;
    if (role_ == Role::leader) flush_leader(now);
    // Most calls find nothing, because the owner repeats the call until the output is idle.
    out.last_persisting = log_.last_index();
    const bool has_log = received_snapshot_ || truncate_from_ || !persisting_.empty() ||
                         unsaved_from_ <= out.last_persisting ||
                         (commit_index_ > handed_out_ && most_committed > 0);
    if (!has_log && hard_state_ == given_hard_state_ && requests_.empty() && replies_.empty() &&
        reads_ready_.empty() && reads_lost_.empty())
        return out;
    if (hard_state_ != given_hard_state_) out.hard_state = given_hard_state_ = hard_state_;
    give_out_log(now, out, most_committed);
    give_out_messages(now, out);
    out.reads_ready = std::exchange(reads_ready_, {});
    out.reads_lost = std::exchange(reads_lost_, {});
    used.send_now.clear();
    used.send_after_persist.clear();
    requests_ = std::move(used.send_now);
    replies_ = std::move(used.send_after_persist);
    return out;
}

void Raft::give_out_log(Moment now, Output& out, std::size_t most_committed) {
    Persisting record;
    record.since = now.monotonic;
    if (received_snapshot_) {
        out.snapshot = std::exchange(received_snapshot_, nullptr);
        truncate_from_.reset();
        record.keeps = 0;
    } else {
        out.truncate_from = std::exchange(truncate_from_, std::nullopt);
        record.keeps = out.truncate_from ? *out.truncate_from - 1 : max_index;
    }
    out.entries = log_.slice(unsaved_from_, unbounded, unbounded);
    unsaved_from_ = log_.last_index() + 1;
    if (commit_index_ > handed_out_ && most_committed > 0) {
        out.committed = log_.slice(handed_out_ + 1, commit_index_ - handed_out_, most_committed);
        handed_out_ += out.committed.size();
    }
    record.last = out.last_persisting;
    record.hard_state = out.hard_state.has_value();
    const bool empty =
        !out.hard_state && !out.snapshot && !out.truncate_from && out.entries.empty();
    if (empty && persisting_.empty()) return;
    if (!empty || persisting_.back().idle_outputs == 0) persisting_.push_back(record);
    if (empty) ++persisting_.back().idle_outputs;
}

/// A leader's requests need not wait for its own disk (section 10.2.1), but they do for its term
/// and vote: after a crash it must not lead that term a second time with other entries.
void Raft::give_out_messages(Moment now, Output& out) {
    if (is_saving_hard_state()) {
        out.send_after_persist = std::move(requests_);
        out.send_after_persist.insert(out.send_after_persist.end(),
                                      std::make_move_iterator(replies_.begin()),
                                      std::make_move_iterator(replies_.end()));
    } else {
        out.send_now = std::move(requests_);
        // The leader sizes a transfer's window by the time until the reply. That time must not
        // include a noticeable write, which the leader cannot distinguish from a queue on the link.
        const bool skews_window =
            last_write_took_ >= base::transfer_delay(options_.election_min) / 10 &&
            is_bulk_data(out.entries);
        if (disk_is_slow(now) || skews_window) answer_ahead_of_disk(out.send_now);
        out.send_after_persist = std::move(replies_);
    }
    if (disk_stalled_) out.send_after_persist.clear();  // They would accumulate without a limit.
    requests_.clear();
    replies_.clear();
}

bool Raft::is_saving_hard_state() const {
    return std::ranges::any_of(persisting_, &Persisting::hard_state);
}

bool Raft::is_disk_stalled(MemberId id) const {
    if (id == options_.self) return disk_stalled_;
    return id == leader_ ? following_.leaders_disk_stalled : progress_of(id).disk_stalled;
}

Entries Raft::compact(Index index, State state, std::size_t keep) {
    QUORATE_CHECK(index <= handed_out_, "a snapshot must cover only applied entries");
    if (index <= log_.snapshot()->index) return {};
    auto covered = std::make_shared<Snapshot>();
    covered->index = index;
    covered->term = *log_.term_at(index);
    covered->checksum = log_.checksum_at(index);
    covered->configuration = log_.configuration_at(index);
    covered->state = std::move(state);
    if (log_.terms().has_tokens()) covered->terms = log_.terms().up_to(index);
    return log_.compact(std::move(covered), keep);
}

Nanos Raft::next_deadline() const {
    if (role_ == Role::leader) {
        Nanos next = std::min(leading_.heartbeat_deadline, leading_.quorum_deadline);
        if (leading_.held_back) next = std::min(next, leading_.pace.quiet_at());
        next = std::min({next, leading_.former_leases_end, leading_.notices.deadline()});
        return leading_.transfer ? std::min(next, leading_.transfer->deadline) : next;
    }
    Nanos next = following_.election_deadline;
    if (role_ == Role::candidate) next = std::min({next, campaign_.end, campaign_.repeat_at});
    if (following_.succession) next = std::min(next, following_.succession->next);
    return next;
}

const Configuration& Raft::configuration() const {
    return log_.configuration();
}

Index Raft::configuration_index() const {
    return log_.configuration_index();
}

bool Raft::hears_leader(Moment now) const {
    if (role_ == Role::leader) return true;
    return leader_ && now.monotonic - following_.leader_heard < options_.election_max;
}

bool Raft::established() const {
    return role_ == Role::leader && commit_index_ >= leading_.first_own_index;
}

const Raft::Progress& Raft::progress_of(MemberId id) const {
    const auto found = leading_.progress.find(id);
    return found == leading_.progress.end() ? no_progress_ : found->second;
}

Nanos Raft::heard_at(MemberId id) const {
    return progress_of(id).heard;
}

Nanos Raft::heard_promptly_at(MemberId id) const {
    return progress_of(id).heard_promptly;
}

Index Raft::match_index(MemberId id) const {
    if (role_ == Role::leader && id == options_.self) return persisted_;
    return progress_of(id).match;
}

std::size_t Raft::bytes_in_flight(MemberId id) const {
    return progress_of(id).in_flight_bytes;
}

bool Raft::paced(Moment now, MemberId id) const {
    const auto found = leading_.progress.find(id);
    return role_ == Role::leader && found != leading_.progress.end() &&
           waits_for_pace(now, id, found->second);
}

bool Raft::caught_up(Moment now, MemberId id) const {
    const Progress& progress = progress_of(id);
    // Under load it is always a few entries behind: what counts is that it closes its rounds.
    const bool closes_rounds =
        progress.round_was_quick && now.monotonic - progress.round_began <
                                        options_.election_min + allowance_for(progress.write_time);
    return closes_rounds && now.monotonic - progress.heard < options_.election_max;
}

}  // namespace quorate::raft
