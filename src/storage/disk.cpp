#include "storage/disk.h"

#include <chrono>
#include <utility>

#include "io/monotonic_clock.h"
#include "io/timespec.h"
#include "storage/write_progress.h"

namespace quorate::storage {

namespace {
/// The delay before retrying an operation that failed for lack of disk space or descriptors.
constexpr auto pause = std::chrono::milliseconds(250);

timespec deadline_after(base::Nanos delay) {
    return io::to_timespec(io::read_monotonic() + delay);
}
}  // namespace

Disk::Disk(std::unique_ptr<Folder> folder, MemberId owner, std::uint64_t seed, LogState log_state,
           const JournalLimits& limits, std::function<void()> wake, LogWriter::SetAside set_aside)
    : folder_(std::move(folder)),
      log_writer_(*folder_, owner, seed, std::move(log_state), limits, std::move(set_aside)),
      mark_after_(limits.mark_after),
      check_every_(limits.check_every),
      check_at_(check_every_ == base::Nanos{} ? base::never : io::read_monotonic() + check_every_),
      wake_(std::move(wake)) {}

Result<std::unique_ptr<Disk>> Disk::open(std::unique_ptr<Folder> folder, MemberId owner,
                                         std::uint64_t seed, LogState log_state,
                                         const JournalLimits& limits, std::function<void()> wake,
                                         LogWriter::SetAside set_aside) {
    std::unique_ptr<Disk> disk(new Disk(std::move(folder), owner, seed, std::move(log_state),
                                        limits, std::move(wake), std::move(set_aside)));
    if (auto begun = disk->log_writer_.begin(); !begun) return begun.error();
    disk->lineage_ = disk->log_writer_.lineage();
    disk->rebooted_ = disk->log_writer_.rebooted();
    auto marked = disk->markers_.load();
    if (!marked) return marked.error();
    disk->marked_actions_ = std::move(*marked);
    disk->folder_->when_short(
        [each = disk.get()](Shortage shortage) { return each->wait_for(shortage); });
    disk->thread_ = io::Thread(io::Stack::full, [each = disk.get()] { each->work(); });
    return disk;
}

Disk::~Disk() {
    {
        const std::lock_guard lock(mutex_);
        ends_ = true;
    }
    wanted_.notify();
    thread_.join();
}

void Disk::write(std::uint64_t number, Write write) {
    const PollId performed = write.performed;
    Queue added;
    added.push_back({number, std::move(write)});
    {
        const std::lock_guard lock(mutex_);
        waiting_.splice(waiting_.end(), added);
        if (performed) {
            unrecorded_.push_back(performed);
            action_write_ = number;
        }
    }
    wanted_.notify();
}

void Disk::compact(std::shared_ptr<const raft::Snapshot> state) {
    lent_.push_back(state);
    {
        const std::lock_guard lock(mutex_);
        state_ = std::move(state);
    }
    wanted_.notify();
}

void Disk::store_age(const io::Age& age) {
    {
        const std::lock_guard lock(mutex_);
        age_ = age;
    }
    wanted_.notify();
}

std::optional<io::Written> Disk::take() {
    // Release each snapshot whose only remaining reference is in lent_. The disk thread has dropped
    // its own reference, so it no longer uses that snapshot.
    std::erase_if(lent_, [](const auto& state) { return state.use_count() == 1; });
    Queue finished;  // declared before the lock, so that it is freed after the unlock
    const std::lock_guard lock(mutex_);
    finished.swap(finished_);
    return std::exchange(written_, std::nullopt);
}

bool Disk::has_news() {
    const std::lock_guard lock(mutex_);
    return written_.has_value() || requested_ticket_ != 0;
}

void Disk::confirm(std::uint64_t ticket) {
    {
        const std::lock_guard lock(mutex_);
        confirmed_ticket_ = ticket;
    }
    wanted_.notify();
}

/// Runs the disk thread. It alternates between log writes and background work (preallocating a
/// segment, writing a snapshot). Log writes do not get priority, because under load some are always
/// pending: the snapshot would never be finished, and no old segment could be released.
void Disk::work() {
    Result<> outcome = Done{};
    bool wrote_log = false;
    folder_->publish_confirmation(0);
    std::unique_lock lock(mutex_);
    while (outcome) {
        if (const base::Nanos now = io::read_monotonic(); now >= check_at_) {
            check_at_ = now + check_every_;
            lock.unlock();
            outcome = log_writer_.check_files();
            lock.lock();
            if (!outcome) break;
        }
        report_progress(lock, wrote_log);
        if (const auto age = std::exchange(age_, std::nullopt)) {
            lock.unlock();
            log_writer_.store_age(*age);
            no_room_ahead_ = false;
            lock.lock();
        }
        // A snapshot may cover entries that are still queued, and must not reach the log before
        // them. While writes are queued, write_log() takes the snapshot together with them.
        if (state_ && waiting_.empty()) log_writer_.compact(std::exchange(state_, nullptr));
        // On shutdown, wait only for the log writes. An unfinished snapshot can be abandoned,
        // because the log still has its entries.
        if (ends_ && waiting_.empty()) break;
        const bool ahead = (log_writer_.needs_preallocation() || log_writer_.has_state()) &&
                           !ends_ && (waiting_.empty() || wrote_log);
        if (!ahead && waiting_.empty() && !is_quiet(lock)) continue;
        wrote_log = !ahead && !waiting_.empty();
        if (wrote_log) {
            outcome = write_log(lock);
        } else {
            lock.unlock();
            outcome = ahead ? work_ahead() : log_writer_.mark();
            lock.lock();
        }
        // The step returned no error, so clear any shortage that was reported earlier.
        if (outcome && std::exchange(full_, false))
            publish(lock, {written_ ? written_->number : 0});
    }
    if (!outcome) return publish(lock, {0, outcome.error()});
    lock.unlock();
    // A failure to write the stop block is harmless: all earlier writes are already synced.
    (void)log_writer_.stop();
}

/// Begins and ends the rounds of write_progress.h. Must be called between two steps, when no write
/// is in progress. `wrote_log` is true if the last step was write_log(), which takes the whole
/// queue.
void Disk::report_progress(std::unique_lock<io::Mutex>& lock, bool wrote_log) {
    bool is_written = wrote_log;
    if (!is_in_round(progress_)) {
        const base::Nanos now = io::read_monotonic();
        const bool is_due = now >= next_round_at_;
        if (!is_due && confirmed_ticket_ == 0) return;
        next_round_at_ = now + min_round_interval;
        round_ticket_ = std::exchange(confirmed_ticket_, 0);
        is_written = false;
        lock.unlock();
        folder_->publish_progress(++progress_);
        if (is_due && folder_->is_confirmation_requested()) {
            requested_ticket_ = progress_;
            wake_();
        }
        lock.lock();
    }
    if (!is_written && !waiting_.empty()) return;
    lock.unlock();
    folder_->publish_progress(++progress_);
    if (round_ticket_ != 0) folder_->publish_confirmation(round_ticket_);
    lock.lock();
}

/// Waits for work or shutdown. Returns true if neither came within mark_after_, so that a sync
/// marker (Journal::mark()) is due. If no marker is needed, waits at most until the next check of
/// the files, and returns false.
bool Disk::is_quiet(std::unique_lock<io::Mutex>& lock) {
    const auto comes = [this] {
        return ends_ || state_ || age_ || confirmed_ticket_ != 0 || !waiting_.empty();
    };
    if (!log_writer_.is_marked())
        return !wanted_.wait_until(lock, deadline_after(mark_after_), comes);
    if (check_at_ == base::never) {
        wanted_.wait(lock, comes);
    } else {
        wanted_.wait_until(lock, io::to_timespec(check_at_), comes);
    }
    return false;
}

/// Publishes `written` for take() and calls wake_. Releases the mutex during the call, so that the
/// woken thread does not block on it.
void Disk::publish(std::unique_lock<io::Mutex>& lock, io::Written written) {
    written.syncs = syncs_;
    written_ = std::move(written);
    lock.unlock();
    wake_();
    lock.lock();
}

/// Handles a shortage of disk space or descriptors, on the disk thread. Returns true if the failed
/// operation should be retried. Background work is never retried. For a log write, reports the
/// shortage once and pauses before the retry; pending writes stay queued, as on a slow disk.
/// Returns false if the Disk is shutting down.
bool Disk::wait_for(Shortage shortage) {
    if (markers_.is_adding()) return false;
    if (log_writer_.works_ahead()) {
        no_room_ahead_ = true;
        return false;
    }
    std::unique_lock lock(mutex_);
    if (!std::exchange(full_, true)) {
        io::Written report = written_.value_or(io::Written{});
        report.full = true;
        report.no_descriptor = shortage == Shortage::descriptors;
        publish(lock, std::move(report));
    }
    wanted_.wait_until(lock, deadline_after(pause),
                       [this] { return ends_ || !unrecorded_.empty(); });
    while (!unrecorded_.empty()) {
        const PollId action = unrecorded_.back();
        unrecorded_.pop_back();
        lock.unlock();
        markers_.add(action);
        lock.lock();
    }
    return !ends_;
}

/// Does one step of background work: preallocates part of the next segment, or writes one chunk of
/// a snapshot. If space or descriptors run out, abandons that work so that log writes can continue.
Result<> Disk::work_ahead() {
    const bool makes_room = log_writer_.needs_preallocation();
    const auto done = makes_room ? log_writer_.preallocate() : log_writer_.write_piece();
    if (done || !std::exchange(no_room_ahead_, false)) return done;
    makes_room ? log_writer_.skip_preallocation() : log_writer_.drop_state();
    return Done{};
}

/// Appends all queued writes to the log, syncs them together (group commit), and publishes the
/// result on success. Releases `lock` during the I/O.
Result<> Disk::write_log(std::unique_lock<io::Mutex>& lock) {
    Queue writes;
    writes.swap(waiting_);
    if (state_) log_writer_.compact(std::exchange(state_, nullptr));
    const std::uint64_t number = writes.back().number;
    lock.unlock();
    const auto begun = std::chrono::steady_clock::now();
    auto outcome = append_and_sync(writes);
    const base::Nanos took = std::chrono::steady_clock::now() - begun;
    sync_took_.store(took, std::memory_order_relaxed);
    syncs_.add(took);
    lock.lock();
    finished_.splice(finished_.end(), writes);
    if (!outcome) return outcome;
    full_ = false;
    publish(lock, {number});
    if (action_write_ && *action_write_ <= number) {
        action_write_.reset();
        unrecorded_.clear();
        lock.unlock();
        markers_.clear();
        lock.lock();
    }
    return outcome;
}

Result<> Disk::append_and_sync(const Queue& writes) {
    for (const Waiting& each : writes) {
        if (auto added = log_writer_.add(each.write); !added) return added;
    }
    return log_writer_.sync();
}

}  // namespace quorate::storage
