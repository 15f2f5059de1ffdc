// The LogStore of a durable member. It runs a LogWriter on a dedicated disk thread, so that the
// group's loop never blocks on I/O.
//
//   auto disk = Disk::open(std::move(folder), owner, seed, std::move(found->log_state), {}, wake);
//   GroupLoop loop(…, disk->get(), found->stored);
//   if (const auto written = (*disk)->take()) inputs.written.push_back(*written);   // once woken
//
// Only one thread may call a Disk. Snapshots passed to compact() are destroyed on that calling
// thread, because they share registry nodes whose reference counts are not atomic
// (registry/shared.h).
//
// The caller may have a higher priority than the disk thread, so the mutex uses priority
// inheritance. malloc's arena locks lack it, and free() locks the arena of the allocating thread,
// so the disk thread could stall the caller by freeing a write. Finished writes are therefore also
// freed on the calling thread.
#pragma once

#include <atomic>
#include <functional>
#include <list>
#include <mutex>

#include "base/recycling.h"
#include "io/mutex.h"
#include "io/thread.h"
#include "storage/action_markers.h"
#include "storage/log_writer.h"

namespace quorate::storage {

class Disk final : public io::LogStore {
public:
    /// Opens the log and starts the disk thread. Blocks until the log on disk records that the
    /// member has started. The disk thread calls `wake` whenever take() has a new result. Returns
    /// unusable_data on failure.
    static Result<std::unique_ptr<Disk>> open(std::unique_ptr<Folder> folder, MemberId owner,
                                              std::uint64_t seed, LogState log_state,
                                              const JournalLimits& limits,
                                              std::function<void()> wake,
                                              LogWriter::SetAside set_aside = {});
    /// Blocks until all queued writes are synced. Gives up on them if a write fails or if disk
    /// space or descriptors run out.
    ~Disk() override;

    void write(std::uint64_t number, Write write) override;
    void compact(std::shared_ptr<const raft::Snapshot> state) override;
    void store_age(const io::Age& age) override;
    /// Returns the disk thread's latest report: its write progress, a shortage of space or
    /// descriptors, or the error that stopped it. Returns nullopt if there is no new report since
    /// the last call. Also frees the writes and snapshots that the disk thread has finished with.
    std::optional<io::Written> take();
    bool has_news();
    /// Returns the ticket of a new request for a confirmation (write_progress.h), or 0 if there is
    /// none. The disk thread calls `wake` for each.
    std::uint64_t take_ticket() { return requested_ticket_.exchange(0); }
    /// Publishes `ticket` once all writes that are queued now are on disk.
    void confirm(std::uint64_t ticket);
    /// Returns the duration of the most recent log write, including its fsync.
    base::Nanos sync_took() const { return sync_took_.load(std::memory_order_relaxed); }
    /// Returns how many times the member has been started, including this start.
    std::uint64_t run() const { return lineage_.run; }
    const base::Lineage& lineage() const { return lineage_; }
    /// Returns true if the machine has rebooted since the last executed timed action or, if there
    /// was none, since the previous run; see LogEnd::is_before().
    bool rebooted() const { return rebooted_; }
    /// Returns the timed actions (see action_markers.h) that this member performed before it
    /// restarted, but could not log because the disk was full.
    const std::vector<PollId>& marked_actions() const { return marked_actions_; }

private:
    Disk(std::unique_ptr<Folder> folder, MemberId owner, std::uint64_t seed, LogState log_state,
         const JournalLimits& limits, std::function<void()> wake, LogWriter::SetAside set_aside);
    struct Waiting {
        std::uint64_t number = 0;
        Write write;
    };
    /// A list of writes. Its nodes are spliced between the threads, so the disk thread never
    /// allocates or frees a node.
    using Queue = std::list<Waiting, base::RecyclingAllocator<Waiting>>;
    void work();
    void report_progress(std::unique_lock<io::Mutex>& lock, bool wrote_log);
    bool is_quiet(std::unique_lock<io::Mutex>& lock);
    void publish(std::unique_lock<io::Mutex>& lock, io::Written written);
    bool wait_for(Shortage shortage);
    Result<> work_ahead();
    Result<> write_log(std::unique_lock<io::Mutex>& lock);
    Result<> append_and_sync(const Queue& writes);

    const std::unique_ptr<Folder> folder_;
    LogWriter log_writer_;  ///< used only by the disk thread
    const base::Nanos mark_after_;
    const base::Nanos check_every_;
    /// When the files are checked next, on the monotonic clock. Disk thread only.
    base::Nanos check_at_;
    std::uint64_t progress_ = 0;  ///< see write_progress.h; disk thread only
    base::Nanos next_round_at_ = base::long_ago;
    std::uint64_t round_ticket_ = 0;  ///< to publish when the current round ends; disk thread only
    std::atomic<std::uint64_t> requested_ticket_{0};
    const std::function<void()> wake_;
    /// The snapshots passed to compact(). These references ensure that a snapshot is destroyed on
    /// the thread that calls the Disk, never on the disk thread.
    std::vector<std::shared_ptr<const raft::Snapshot>> lent_;
    base::Lineage lineage_;
    bool rebooted_ = false;
    std::vector<PollId> marked_actions_;
    ActionMarkers markers_{*folder_};  ///< used only by the disk thread

    io::Mutex mutex_;
    io::Signal wanted_;
    Queue waiting_;
    Queue finished_;  ///< completed writes, which take() frees
    /// Timed actions that were performed but may not be recorded on disk yet. If a full disk blocks
    /// the log write, wait_for() records each of them in an empty marker file (action_markers.h).
    /// An empty file needs no data block, so it usually still fits.
    std::vector<PollId> unrecorded_;
    /// The sequence number of the pending write that records the last action in `unrecorded_`. When
    /// that write completes, `unrecorded_` and the marker files are cleared.
    std::optional<std::uint64_t> action_write_;
    std::shared_ptr<const raft::Snapshot> state_;
    std::optional<io::Age> age_;          ///< the age that is waiting to be stored
    std::uint64_t confirmed_ticket_ = 0;  ///< waits for the next round; 0 if there is none
    std::optional<io::Written> written_;
    std::atomic<base::Nanos> sync_took_{base::Nanos{0}};
    DurationHistogram syncs_;  ///< durations of log writes; used only by the disk thread
    bool full_ = false;
    /// True if the current background work ran out of space or descriptors. Disk thread only.
    bool no_room_ahead_ = false;
    bool ends_ = false;
    io::Thread thread_;
};

}  // namespace quorate::storage
