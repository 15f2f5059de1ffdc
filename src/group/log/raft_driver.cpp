#include "group/log/raft_driver.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <utility>

#include "base/variants.h"
#include "codec/snapshot_image.h"

namespace quorate::group {

namespace {

/// Returns io::LogStore::Write::level for the snapshot and the entries that `output` persists.
std::uint16_t level_of(const raft::Output& output) {
    // The encoding is deterministic, so the other entries need not be decoded.
    static const auto* const raises = [] {
        auto* encoded = new std::map<std::uint16_t, std::string>();
        for (auto level = consensus::level_of_exactly_once; level <= consensus::newest_level;
             ++level)
            encoded->emplace(level, consensus::encode(consensus::RaiseLevel{level}).view());
        return encoded;
    }();
    std::uint16_t highest = 0;
    if (output.snapshot) highest = codec::LoadedImage::in(*output.snapshot).machine().level();
    for (auto entry = output.entries.begin(); entry != output.entries.end(); ++entry) {
        if (entry.run().kind != raft::EntryKind::command) continue;
        for (const auto& [level, raise] : *raises) {
            if (entry->data.view() == raise) highest = std::max(highest, level);
        }
    }
    return highest;
}

/// Returns the bytes of log entries or snapshot data that `message` carries.
std::size_t log_bytes_in(const raft::Message& message) {
    std::size_t bytes = 0;
    if (const auto* append = std::get_if<raft::Append>(&message)) {
        bytes = append->entries.data_bytes();
    } else if (const auto* install = std::get_if<raft::InstallSnapshot>(&message)) {
        bytes = install->snapshot->state.size();
    }
    return bytes;
}

/// Returns whether a member loses nothing if it installs a snapshot instead of applying the entry
/// with this effect. A message or a poll's result exists only in the log.
bool is_covered_by_snapshot(const consensus::Effect& effect) {
    return base::is_one_of<consensus::CommandStored, consensus::Repeated,
                           consensus::RegistryChanged, consensus::RosterJoined,
                           consensus::RosterLeft, consensus::RosterMoved, consensus::RosterChanged>(
        effect);
}

/// Returns whether applying the entry with this effect again would repeat an event. That includes a
/// registry change, because views report the stored tree if a restarted member finds no quorum.
bool is_reported_to_component(const consensus::Effect& effect) {
    return base::is_one_of<consensus::Ordered, consensus::PollOpened, consensus::PollClosed,
                           consensus::ActionOff, consensus::RosterJoined, consensus::RosterLeft,
                           consensus::RosterChanged, consensus::RegistryChanged>(effect);
}

/// How long before a crash an event may have been posted, and still be repeated after the restart.
constexpr Nanos repeats_events_for = std::chrono::milliseconds(500);

}  // namespace

void RaftDriver::process_output() {
    // Compacted entries are freed gradually, so that malloc reuses their memory instead of
    // returning it to the system, which would cause page faults later. Normally carry_out() frees
    // about as many as it applies. Free some here too if the log is idle or a backlog has built up.
    constexpr std::size_t freed_per_call = 512;
    constexpr Nanos idle_after = std::chrono::milliseconds(10);
    if (context_.now() >= applied_at_ + idle_after || compacted_.size() > 1) {
        free_compacted(freed_per_call, 0);
    }
    while (may_send_ > 0) {
        steps_.before_output();
        // Convert this loop iteration's remaining budget (`may_apply_`) into bytes of committed
        // entries. The next entries are not known yet, so assume that they are like the last one,
        // and limit the error.
        const std::size_t slice =
            std::min((may_apply_ + last_cost_ - 1) / last_cost_,
                     cost_of_others / cost_of_message * context_.options.applied_a_turn);
        is_delayed_ = steps_.delays_apply && steps_.delays_apply();
        raft::Output output = group_.raft->take_output(context_.time, std::move(used_output_),
                                                       is_delayed_ ? 0 : slice);
        const bool idle = output.idle();
        // While a disk write is pending, Raft expects a persisted() call for every output, so
        // process even an empty one.
        if (idle && !writes_.under_way()) return;
        carry_out(output);
        // Release the contents, but keep the vectors' memory for the next output.
        output.entries.clear();
        output.committed.clear();
        output.send_now.clear();
        output.send_after_persist.clear();
        output.reads_ready.clear();
        output.reads_lost.clear();
        used_output_ = std::move(output);
        if (idle) return;
    }
}

void RaftDriver::carry_out(raft::Output& output) {
    steps_.before_sending();
    steps_.send(output.send_now);
    for (const raft::Outgoing& outgoing : output.send_now) {
        may_send_ -= std::min(may_send_, log_bytes_in(outgoing.message));
    }
    writes_.add(output);
    syncs_.answer(output);
    if (output.snapshot) {
        applied_index_ = compacted_index_ = last_event_index_ = output.snapshot->index;
        steps_.take_state(*output.snapshot);
    }
    if (output.committed.empty()) return;
    applied_at_ = context_.now();
    apply_all(output.committed);
    free_compacted(output.committed.runs().size(), output.committed.data_bytes());
    compact_log();
}

void RaftDriver::apply_all(const raft::Entries& entries) {
    const auto& probe = context_.options.probe.applied;
    for (const raft::Run& run : entries.runs()) {
        const consensus::RunTail tail(run.data);
        for (std::size_t first = 0; first < run.size(); first += 1 + tail.size()) {
            for (std::size_t i = first; probe && i <= first + tail.size(); ++i)
                probe(run.index + i, run.at(i));
            apply(run.at(first), tail);
        }
    }
}

/// Applies `entry`, and the entries that continue its run.
void RaftDriver::apply(const raft::Entry& entry, const consensus::RunTail& tail) {
    applied_index_ = entry.index + tail.size();
    const std::size_t cost =
        consensus::is_ordered_message(entry.data.view()) ? cost_of_message : cost_of_others;
    may_apply_ -= std::min(may_apply_, cost * entry.data.size() + tail.encoded_bytes());
    last_cost_ = tail.empty() ? cost : 1;
    first_term_ = std::min(first_term_, group_.term());
    if (entry.term > applied_term_) {
        applied_term_ = entry.term;
        proposer_.term_began(entry.term);
    }
    const bool command =
        entry.kind == raft::EntryKind::command || entry.kind == raft::EntryKind::application;
    if (!command) context_.request_seat_check();
    if (entry.kind == raft::EntryKind::configuration) context_.status_changed();
    if (!codec::changes_state(entry, context_.options.member.role)) return;
    applied_bytes_ += entry.data.size() + tail.encoded_bytes();
    const std::uint16_t level = group_.machine->level();
    for (consensus::Effect& effect : group_.machine->apply(entry.index, entry.data, tail)) {
        if (!is_covered_by_snapshot(effect)) last_event_index_ = applied_index_;
        if (is_reported_to_component(effect)) note_event(applied_index_);
        const auto* left = std::get_if<consensus::RosterLeft>(&effect);
        if (left != nullptr && left->reason != Departure::left) evicted_at_ = applied_index_;
        steps_.take_effect(effect);
    }
    if (group_.machine->level() != level) context_.status_changed();
}

void RaftDriver::note_event(raft::Index index) {
    last_reported_index_ = index;
    if (context_.run > 0 && unstored_event_.index <= writes_.stored_applied())
        unstored_event_ = {index, context_.now() + repeats_events_for};
}

void RaftDriver::store_event_index() {
    if (writes_.stored_applied() < last_reported_index_) persist_applied();
    unstored_event_ = {};
}

/// Returns whether to drop the entries that all members hold, which must be most of those since the
/// last compaction. A member that is absent or was evicted may still need them.
bool RaftDriver::may_trim() const {
    // The new snapshot encodes each member, client and poll.
    constexpr std::size_t bytes_per_session = 4096;
    const CompactionLimits& limits = context_.options.compaction;
    const std::size_t sessions = group_.roster().size() + group_.machine->clients().size() +
                                 group_.machine->open_polls().size();
    const std::size_t due =
        std::min(limits.trim_after_bytes + sessions * bytes_per_session, limits.after_bytes / 4);
    if (applied_bytes_ < due || context_.options.spec.durable) return false;
    const Raft& raft = *group_.raft;
    // A newcomer enters the configuration only after its Join is applied, and held_by_all() counts
    // it only after the next commit. A snapshot in between would skip its first messages.
    const auto is_configured = [&raft](const MemberRecord& member) {
        return raft.configuration().contains(member.id);
    };
    return raft.held_by_all() > std::midpoint(compacted_index_, applied_index_) &&
           raft.held_by_all() >= raft.configuration_index() &&
           evicted_at_ < raft.log().first_index() &&
           group_.machine->deployed() >= context_.options.spec.size &&
           std::ranges::all_of(group_.roster(), is_configured);
}

void RaftDriver::compact_log() {
    const Raft& raft = *group_.raft;
    const raft::Index applied = applied_index_;
    if (may_trim()) return compact_keeping(applied - std::min(applied, raft.held_by_all()));
    const raft::Log& log = raft.log();
    const CompactionLimits& limits = context_.options.compaction;
    const bool is_long = applied - compacted_index_ >= limits.after_entries;
    // When a user state machine gets a large new snapshot, the log's snapshot still holds the old
    // one and its commands. Compacting frees them, and spares a newcomer their transfer.
    const std::uint64_t replacing =
        group_.machine->user_machines().snapshot_bytes_since(compacted_index_);
    if (!is_long && applied_bytes_ < limits.after_bytes && replacing <= limits.after_bytes / 4)
        return;
    // A durable member writes the whole snapshot at each compaction. Wait until the applied entries
    // amount to a quarter of the registry and user state machines, so that the write is worth its
    // cost.
    const bool writes = context_.options.spec.durable;
    const std::size_t snapshot_threshold = writes ? state_bytes() / 4 : 0;
    // The byte limit on the entries kept for lagging followers. In a durable group it grows with
    // the state, because more entries accumulate while a larger snapshot is transferred.
    const std::size_t most_needed = std::max(limits.keep_bytes_needed, 2 * snapshot_threshold);
    if (applied_bytes_ + replacing < snapshot_threshold) return;
    const raft::Index needed_after = raft.needed_after(context_.time);
    // For a member that is absent, entries up to the size of the state are the smaller transfer.
    const std::size_t kept_for_absent = group_.machine->deployed() < context_.options.spec.size
                                            ? std::min(state_bytes(), limits.keep_bytes_needed)
                                            : 0;
    std::size_t keep = 0;
    std::size_t bytes = 0;
    auto entry = log.find(applied + 1);
    for (raft::Index index = applied; index >= log.first_index(); --index) {
        bytes += (--entry).data_bytes();
        const bool needed = index > needed_after || bytes < kept_for_absent;
        if (keep >= (needed ? limits.keep_entries_needed : limits.keep_entries)) break;
        if (bytes > (needed ? most_needed : limits.keep_bytes)) break;
        ++keep;
    }
    compact_keeping(keep);
}

/// Takes a snapshot, and drops all applied entries but the last `keep`.
void RaftDriver::compact_keeping(std::size_t keep) {
    applied_bytes_ = 0;
    compacted_index_ = applied_index_;
    const raft::State state(std::make_shared<codec::SnapshotImage>(*group_.machine));
    compacted_.push_back(group_.raft->compact(applied_index_, state, keep));
    writes_.compact(group_.raft->log().snapshot());
}

std::size_t RaftDriver::state_bytes() const {
    return group_.machine->registry().tree().bytes() +
           static_cast<std::size_t>(group_.machine->user_machines().bytes());
}

void RaftDriver::shorten_catch_up(MemberId member) {
    Raft& raft = *group_.raft;
    const raft::Log& log = raft.log();
    // A newcomer starts from the log's snapshot, and gets no events from before its Join.
    const bool is_new = !group_.counts(member);
    const raft::Index has = is_new ? log.snapshot()->index : raft.match_index(member);
    if ((!is_new && (has == 0 || has < last_event_index_)) || has + 1 < log.first_index() ||
        raft.sends_state())
        return;
    // The margin covers the roster and the other state that state_bytes() omits. A newcomer needs a
    // snapshot in any case.
    const std::size_t margin = context_.options.compaction.chunk_bytes;
    const std::size_t new_bytes = state_bytes() * 9 / 8;
    const std::size_t worthwhile = is_new ? margin : new_bytes + 4 * margin;
    // The state may have shrunk since the log's snapshot, as it does at the end of a checkpoint.
    const std::size_t old_bytes = is_new && has < applied_index_ ? log.snapshot()->state.size() : 0;
    std::size_t bytes = old_bytes - std::min(old_bytes, new_bytes);
    auto entry = log.find(has + 1);
    for (raft::Index index = has; index < applied_index_ && bytes <= worthwhile; ++index, ++entry)
        bytes += entry.data_bytes();
    if (bytes <= worthwhile) return;
    // Keep all entries, which other followers may need. The disk keeps its older snapshot.
    raft.compact(applied_index_,
                 raft::State(std::make_shared<codec::SnapshotImage>(*group_.machine)),
                 static_cast<std::size_t>(applied_index_ + 1 - log.first_index()));
    if (!is_new) raft.send_snapshot(context_.time, member);
}

void RaftDriver::free_compacted(std::size_t count, std::size_t bytes) {
    if (compacted_.empty()) return;
    raft::Entries& oldest = compacted_.front();
    // Free at most `most_extra` runs beyond `count`, to keep the call short. If the runs are small,
    // freeing `bytes` bytes could take a very large number of them.
    constexpr std::size_t most_extra = 4096;
    const std::size_t most = std::min(count + most_extra, oldest.runs().size());
    std::size_t kept = oldest.size();
    auto run = oldest.runs().end();
    for (std::size_t freed = 0; freed < most && (freed < count || bytes > 0); ++freed) {
        const base::PayloadList& data = (--run)->data;
        // Prefetch the payload's reference count, which shorten_to() will decrement.
        __builtin_prefetch(data.stored().owner().get());
        bytes -= std::min(bytes, data.bytes());
        kept -= run->size();
    }
    oldest.shorten_to(kept);
    if (oldest.empty()) compacted_.erase(compacted_.begin());
}

// ---- disk writes ----

void Writes::begin() {
    if (context_.store == nullptr) return;
    Raft& raft = *group_.raft;
    context_.write({.self = context_.self,
                    .hard_state = raft::HardState{},
                    .received = raft.log().snapshot(),
                    .incarnation = group_.incarnation(),
                    .level = group_.machine->level()});
    raft.begins_unsaved(context_.time);
    waiting_.push_back({context_.last_write, raft.log().last_index(), 0, {}});
}

void Writes::add(raft::Output& output) {
    Raft& raft = *group_.raft;
    const bool persists = output.persists();
    if (context_.store == nullptr || (!persists && waiting_.empty())) {
        if (persists) raft.persisted(context_.time, output.last_persisting);
        return send_(output.send_after_persist);
    }
    if (!persists && output.send_after_persist.empty()) {
        ++waiting_.back().outputs;
        return;
    }
    if (persists) {
        const raft::Index applied_index = raft.handed_out() - output.committed.size();
        stored_applied_ = std::max(stored_applied_, applied_index);
        const std::uint16_t level = level_of(output);
        context_.write({.hard_state = output.hard_state,
                        .received = output.snapshot,
                        .truncate_from = output.truncate_from,
                        .entries = std::move(output.entries),
                        .applied = applied_index,
                        .level = level});
    }
    waiting_.push_back({context_.last_write, output.last_persisting, raft.term(),
                        std::exchange(output.send_after_persist, {})});
}

void Writes::persist_applied(raft::Index applied) {
    stored_applied_ = std::max(stored_applied_, applied);
    if (context_.store != nullptr) context_.write({.applied = applied});
}

void Writes::note_act(Nanos moment, PollId performed) {
    if (context_.store == nullptr) return;
    context_.write({.applied = group_.machine->applied(), .acted = moment, .performed = performed});
}

void Writes::done(std::uint64_t number) {
    while (!waiting_.empty() && waiting_.front().number <= number) {
        const Waiting done = std::move(waiting_.front());
        waiting_.pop_front();
        for (std::size_t i = 0; i < done.outputs; ++i)
            group_.raft->persisted(context_.time, done.last_persisting, done.term);
        send_(done.after);
    }
}

bool DiskWatch::take(const io::Written& written) {
    if (written.failure) {
        has_failed_ = true;
        report(DiskState::failed,
               "cannot write to the data directory: " + written.failure->message);
        return false;
    }
    if (std::exchange(is_full_, written.full) == written.full) return true;
    context_.status_changed();
    if (!written.full) {
        report(DiskState::usable, "the data directory is writable again");
    } else if (written.no_descriptor) {
        report(DiskState::full,
               "cannot write to the data directory: the process has no free file descriptor; this "
               "member resumes when one is available");
    } else {
        report(DiskState::full,
               "the disk is full, or a disk quota is exceeded: this member resumes when space is "
               "available");
    }
    return true;
}

void DiskWatch::check_progress(Raft* raft) {
    // After a write has been pending this long, every request that depends on it has timed out.
    constexpr Nanos stalled_after = std::chrono::seconds(5);
    if (is_full_) full_at_ = context_.now();
    const Nanos since = raft != nullptr ? raft->writing_since() : base::never;
    // If the whole process was paused, time the write from the end of the pause, because the disk
    // thread could not run either. A disk that is already marked as stalled gets no extra time.
    const Nanos resumed_at = is_stalled_ ? base::long_ago : context_.stall_ended_at;
    const bool is_stalled =
        std::max({since, full_at_, resumed_at}) <= context_.now() - stalled_after;
    if (raft != nullptr) raft->set_disk_stalled(is_stalled);
    context_.measurements.values().disk_stalled = is_stalled;
    if (std::exchange(is_stalled_, is_stalled) == is_stalled || is_full_) return;
    if (is_stalled) {
        report(DiskState::stalled,
               "a write to the data directory has been pending for 5 s, so this member cannot vote "
               "or store entries: check or replace its disk");
    } else {
        report(DiskState::usable, "the data directory is writable again");
    }
}

void DiskWatch::report(DiskState state, const std::string& what) {
    context_.outbox.post(DiskChanged{state, what});
    context_.log_error(what);
}

}  // namespace quorate::group
