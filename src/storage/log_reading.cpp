#include "storage/log_reading.h"

#include <algorithm>
#include <iterator>

#include "storage/file_names.h"

namespace quorate::storage {

namespace {

std::shared_ptr<raft::Snapshot> place_of(const SavedState& state) {
    auto snapshot = std::make_shared<raft::Snapshot>();
    snapshot->index = state.index;
    snapshot->term = state.term;
    return snapshot;
}

/// Returns true if a log with the terms `log` can continue `snapshot`, whose index it reaches.
bool can_continue(const raft::TermHistory& log, const raft::Snapshot& snapshot) {
    return log.term_at(snapshot.index).value_or(snapshot.term) == snapshot.term &&
           log.term_at(snapshot.index + 1).value_or(snapshot.term) >= snapshot.term &&
           !log.conflicts_with(snapshot.terms, snapshot.index);
}

}  // namespace

Result<> LogReading::read(const raft::MakeStateReader& read) {
    if (auto log = read_to_end(); !log) return log;
    return put_together(read);
}

Result<std::vector<LogReading::Discard>> LogReading::outline() {
    is_outline_ = true;
    if (auto log = read_to_end(); !log) return log.error();
    return discards_;
}

/// Updates the outline after take() has accepted `block`.
void LogReading::note_outline(const Block& block) {
    replay_->forget_entries();
    if (!block.replaces_log() && block.kind != Block::Kind::truncation) return;
    const raft::Index last_kept = block.replaces_log() ? 0 : replay_->last_index();
    std::erase_if(discards_, [&](const Discard& each) { return each.last_kept >= last_kept; });
    discards_.push_back({block.number, last_kept});
}

Result<> LogReading::read_to_end() {
    // Read the manifest before the log, because inspect_data() may read a directory while a member
    // writes to it. In the opposite order, the member could append and sync blocks between the two
    // reads. The manifest would then record blocks that this reader never saw, so the log would
    // appear damaged.
    auto manifest = read_manifest(folder_, owner_);
    if (auto found = find_files(); !found) return found;
    skip_covered();
    if (auto log = read_log(); !log) return log;
    if (!manifest) return manifest.error();
    LogState& log_state = found_.log_state;
    if (log_state.last_block < manifest->last_block) {
        return Error{
            ErrorCode::unusable_data,
            "the end of the log is damaged or missing: " + std::to_string(manifest->last_block) +
                " blocks were synced, but the segments (log-*) end with block " +
                std::to_string(log_state.last_block)};
    }
    discard_torn_identity(manifest->last_block);
    log_state.manifest = std::move(*manifest);
    return Done{};
}

std::size_t LogReading::read_from(std::size_t place, const raft::MakeStateReader& read,
                                  std::set<std::uint64_t>& damaged) {
    first_to_read_ = reached_ = place;
    keeps_covered_ = true;
    (void)read_log();
    if (replay_ && precedes_new_incarnation()) {
        (void)replay_->take(Base{place_of({}), true});
        found_.log_state.end.applied = found_.log_state.end.last = 0;
    }
    note_end();
    // Build the term history from the entries, so that it exists even if no snapshot is readable.
    if (replay_) {
        for (const raft::Entry& entry : replay_->entries())
            found_.log_state.terms.extend({entry.term, entry.index, entry.token()});
    }
    find_state(read, damaged);
    return reached_ + 1;
}

/// Returns true if the member entered a new incarnation after the blocks that were read, so that
/// their entries are void. A later snapshot with index 0 shows that, even if its data is damaged.
bool LogReading::precedes_new_incarnation() const {
    return std::ranges::any_of(states_, [this](std::uint64_t number) {
        if (number <= found_.log_state.end.state.file) return false;
        const auto later = read_state_header(folder_, owner_, number);
        return later && later->index == 0;
    });
}

std::tuple<bool, raft::Term, raft::Index> LogReading::extent() const {
    if (!found_.stored.base) return {false, 0, found_.log_state.end.last};
    return {true, replay_->last_term(), replay_->last_index()};
}

Result<> LogReading::find_files() {
    auto names = folder_.names();
    if (!names) return names.error();
    LogState& log_state = found_.log_state;
    logs_ = numbers_in(*names, FileKind::log);
    states_ = numbers_in(*names, FileKind::state);
    std::ranges::copy_if(*names, std::back_inserter(log_state.spares), is_spare);
    std::ranges::copy_if(*names, std::back_inserter(log_state.leftovers), is_unfinished);
    for (const auto* numbers : {&logs_, &states_}) {
        if (!numbers->empty())
            log_state.next_file = std::max(log_state.next_file, numbers->back() + 1);
    }
    // A member creates a segment before any snapshot or spare, and never removes its newest
    // segment. Snapshots or spares without any segment therefore indicate damage.
    if (logs_.empty() && !(states_.empty() && log_state.spares.empty())) {
        return Error{ErrorCode::unusable_data, "all log segments (log-*) are missing"};
    }
    return Done{};
}

/// Returns the index of the latest snapshot according to the newest segment, or 0 if that segment
/// names no snapshot. Returns nullopt if the segment cannot be opened or its first block is
/// malformed.
std::optional<raft::Index> LogReading::find_covered() {
    auto newest = open(logs_.back());
    if (!newest) return std::nullopt;
    raft::Index covered = 0;
    while (const auto block = newest->next()) {
        if (block->kind == Block::Kind::beginning) {
            const auto before = LogEnd::read(block->content);
            if (!before) return std::nullopt;
            covered = before->state.index;
        } else if (block->kind == Block::Kind::base && block->content.size() >= 2 * word) {
            covered = std::max(covered, word_at(block->content, 1));
        }
    }
    return covered;
}

/// Finds the first segment that must be read. Earlier segments are fully covered by the latest
/// snapshot and serve only replays, so they are listed but their entries are not read.
void LogReading::skip_covered() {
    if (logs_.empty()) return;
    const auto covered = find_covered();
    for (std::size_t place = logs_.size(); place > 0; --place) {
        first_to_read_ = place - 1;
        const auto beginning = BlockReader::peek(folder_, owner_, logs_[first_to_read_]);
        if (!beginning || !covered) return;  // read_log() will report the damage
        if (beginning->before.last <= *covered) {
            found_.log_state.last_block = beginning->block - 1;
            return skip_files_before(first_to_read_, *beginning);
        }
    }
}

/// Adds the segments before position `first` in logs_ to the result's file list, reading only their
/// first blocks. `next` describes the segment at `first`. If a segment's first block is unreadable,
/// schedules that segment and all older segments for removal. Also schedules the removal of a
/// segment that Journal::begin() has replaced with a copy.
void LogReading::skip_files_before(std::size_t first, BlockReader::Beginning next) {
    LogState& log_state = found_.log_state;
    bool leads_on = true;
    while (first-- > 0) {
        const std::uint64_t number = logs_[first];
        const auto beginning = leads_on ? BlockReader::peek(folder_, owner_, number) : std::nullopt;
        leads_on = beginning.has_value();
        if (!leads_on || beginning->block == next.block) {
            log_state.leftovers.push_back(name_of(FileKind::log, number));
        } else {
            log_state.files.push_front(
                {number, beginning->block, next.before.last, beginning->file_bytes});
        }
        if (beginning) next = *beginning;
    }
}

/// Reads the segments in order; each ends at the block where the next begins. If two consecutive
/// segments start at the same block, the second is a copy made by Journal::begin(), and the first
/// is scheduled for removal.
Result<> LogReading::read_log() {
    std::optional<Result<BlockReader>> next;
    for (std::size_t i = first_to_read_; i < logs_.size(); ++i) {
        reached_ = i;
        auto file = next ? std::move(*next) : open(logs_[i]);
        next.reset();
        if (!file) return file.error();
        std::uint64_t end = 0;  // the next segment's first block; 0 if unknown
        if (i + 1 < logs_.size()) {
            next = open(logs_[i + 1]);
            if (*next) end = (*next)->number();
        }
        if (file->number() == end) {
            found_.log_state.leftovers.push_back(name_of(FileKind::log, logs_[i]));
        } else if (auto read = read_file(*file, logs_[i], end); !read) {
            return read;
        }
    }
    return Done{};
}

Result<> LogReading::read_file(BlockReader& file, std::uint64_t number, std::uint64_t end) {
    LogState& log_state = found_.log_state;
    if (!log_state.files.empty() && file.number() != log_state.last_block + 1) {
        return damage_at(number, 0, "the preceding log segment is missing");
    }
    log_state.files.push_back({number, file.number(), 0, file.file_bytes()});
    while (end == 0 || file.number() < end) {
        const std::uint64_t at = file.offset();
        const auto block = file.next();
        if (!block) {
            // The newest segment may end in a torn write from a power loss, which is discarded.
            if (end == 0 && file.is_torn()) break;
            return damage_at(number, at, "a block that was already synced is missing or corrupt");
        }
        if (!take(*block, file.memory())) {
            return damage_at(number, at, "the block is inconsistent with the preceding log");
        }
        if (is_outline_) note_outline(*block);
        log_state.last_block = block->number;
    }
    log_state.files.back().last = log_state.end.last;
    return Done{};
}

bool LogReading::take_beginning(const LogEnd& before) {
    LogEnd& end = found_.log_state.end;
    if (replay_) return before.hard_state == end.hard_state && before.last == end.last;
    end = before;
    replay_.emplace(place_of(before.state), before.last);
    return replay_->take(before.hard_state) && replay_->take(Applied{before.applied});
}

bool LogReading::take(const Block& block, const std::shared_ptr<const void>& memory) {
    if (block.kind != Block::Kind::hard_state) before_identity_.reset();
    if (block.kind == Block::Kind::beginning) {
        const auto before = LogEnd::read(block.content);
        return before && take_beginning(*before);
    }
    if (!replay_) return false;
    const bool taken = take_record(block, memory);
    stopped_ = block.kind == Block::Kind::stop;
    found_.log_state.end.last = replay_->last_index();
    return taken;
}

bool LogReading::take_record(const Block& block, const std::shared_ptr<const void>& memory) {
    LogEnd& end = found_.log_state.end;
    std::string_view content = block.content;
    Truncation truncation;
    Acted acted;
    switch (block.kind) {
        case Block::Kind::hard_state:
            return unpack(content, end.hard_state.term, end.hard_state.voted_for) &&
                   replay_->take(end.hard_state);
        case Block::Kind::truncation:
            return unpack(content, truncation.from) && replay_->take(truncation);
        case Block::Kind::base:
            return take_state(content);
        case Block::Kind::entries:
            return take_entries(EntryReader(content, memory));
        case Block::Kind::identity:
            before_identity_ = {block.number - 1, end.self, end.hard_state};
            return unpack(content, end.self);
        case Block::Kind::applied:
            if (!unpack(content, end.applied)) return false;
            if (std::uint64_t count = 0; unpack(content, count)) {
                if (count > content.size() / (2 * word)) return false;
                for (PollId& poll : end.settled_actions.emplace(static_cast<std::size_t>(count)))
                    unpack(content, poll);
            }
            return replay_->take(Applied{end.applied});
        case Block::Kind::acted:
            if (!unpack(content, acted.at)) return false;
            end.note_act(acted.at);
            return true;
        case Block::Kind::run:
            if (!unpack(content, end.run)) return false;
            if (!unpack(content, end.boot)) end.boot = 0;
            return true;
        case Block::Kind::stop:
        case Block::Kind::mark:
            return true;
        case Block::Kind::beginning:
            break;
    }
    return false;
}

bool LogReading::take_state(std::string_view content) {
    LogEnd& end = found_.log_state.end;
    bool received = false;
    if (!unpack(content, end.state.file, end.state.index, end.state.term, received)) return false;
    if (received) end.applied = 0;
    if (keeps_covered_ && !received) return true;
    return replay_->take(Base{place_of(end.state), received});
}

bool LogReading::take_entries(EntryReader entries) {
    while (!entries.at_end()) {
        auto entry = entries.next();
        if (!entry) return false;
        entry->index = replay_->last_index() + 1;
        if (!replay_->take(std::move(*entry))) return false;
    }
    return true;
}

/// Discards a member id and hard state at the end of the log if no snapshot follows them.
///
/// A member that enters a new incarnation (lifetime) of its group writes a new id, a hard state and
/// a snapshot, in that order. After a crash before the snapshot, the member would combine the new
/// id with the old snapshot, in which that id is not a voter.
///
/// Does nothing if the new id is known to be synced, that is, if its block number is at most
/// `last_synced_block`. Changes no file: Journal::begin() later removes the discarded blocks.
void LogReading::discard_torn_identity(std::uint64_t last_synced_block) {
    if (!before_identity_ || before_identity_->last_block < last_synced_block) return;
    LogState& log_state = found_.log_state;
    log_state.last_block = before_identity_->last_block;
    log_state.end.self = before_identity_->self;
    log_state.end.hard_state = before_identity_->hard_state;
    // The rollback may lower the term. `replay_` accepts a lower term only after an empty hard
    // state has reset it.
    (void)replay_->take(raft::HardState{});
    (void)replay_->take(log_state.end.hard_state);
}

Result<> LogReading::put_together(const raft::MakeStateReader& read) {
    const LogState& log_state = found_.log_state;
    find_earlier_states();
    note_end();
    if (log_state.end.state.file == 0) return Done{};
    auto state = read_state(folder_, owner_, log_state.end.state.file, read);
    if (!state) return state.error();
    if (!replay_->is_whole()) {
        return damage_at(log_state.files.front().number, 0,
                         "entries between the snapshot and this segment are missing");
    }
    keep(std::move(*state));
    return Done{};
}

/// Lists the older snapshots that a replay can start from: those whose subsequent entries are still
/// in the segments. Schedules all other snapshots, except the latest, for removal.
void LogReading::find_earlier_states() {
    LogState& log_state = found_.log_state;
    const auto beginning = log_state.files.empty()
                               ? std::nullopt
                               : BlockReader::peek(folder_, owner_, log_state.files.front().number);
    for (const std::uint64_t number : states_) {
        if (number == log_state.end.state.file) continue;
        const auto state = read_state_header(folder_, owner_, number);
        const raft::Index behind = log_state.earlier.empty() ? 0 : log_state.earlier.back().index;
        if (state && beginning && number < log_state.end.state.file && state->index >= behind &&
            state->index >= beginning->before.last && state->index < log_state.end.state.index) {
            log_state.earlier.push_back(*state);
        } else {
            log_state.leftovers.push_back(name_of(FileKind::state, number));
        }
    }
}

void LogReading::find_state(const raft::MakeStateReader& read, std::set<std::uint64_t>& damaged) {
    for (auto newest = states_.rbegin(); newest != states_.rend(); ++newest) {
        const std::uint64_t number = *newest;
        if (damaged.contains(number)) continue;
        auto state = read_state(folder_, owner_, number, read);
        if (!state) {
            damaged.insert(number);
            continue;
        }
        const SavedState saved{number, (*state)->index, (*state)->term};
        if (!replay_) replay_.emplace(place_of(saved), saved.index);
        // The block that records a later snapshot is unreadable, so Raft's rule decides whether the
        // snapshot has replaced the log (thesis section 5.1).
        const bool replaces =
            saved.index > replay_->last_index() || (number > found_.log_state.end.state.file &&
                                                    !can_continue(found_.log_state.terms, **state));
        if (!replay_->take(Base{place_of(saved), replaces}) || !replay_->is_whole()) continue;
        found_.log_state.end.state = saved;
        found_.log_state.end.last = replay_->last_index();
        keep(std::move(*state));
        return;
    }
}

void LogReading::note_end() {
    const LogEnd& end = found_.log_state.end;
    found_.stored.self = end.self;
    found_.stored.run = end.run;
    found_.stored.acted = end.acted;
    found_.stored.settled_actions = end.settled_actions;
}

/// Stores the snapshot `base` in the result, with the hard state and entries that were read.
void LogReading::keep(std::shared_ptr<const raft::Snapshot> base) {
    found_.stored.base = std::move(base);
    found_.stored.hard_state = replay_->hard_state();
    found_.stored.entries = replay_->entries();
    found_.stored.applied = replay_->applied();
}

}  // namespace quorate::storage
