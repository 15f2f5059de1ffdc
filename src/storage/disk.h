// A durable member's disk: a log writer on a thread of its own, so that the group's loop never
// waits.
//
//   auto disk = Disk::open(std::move(folder), owner, seed, std::move(found->standing), {}, wake);
//   GroupLoop loop(…, disk->get(), found->stored);
//   if (const auto written = (*disk)->take()) inputs.written.push_back(*written);   // once woken
//
// One thread uses it, and it alone lets go of the states that it has handed over: what they share
// with others is counted without atomics (registry/shared.h).
//
// The caller may have a higher priority than the disk's thread, so their mutex inherits priority.
// malloc's arena locks do not, and free() takes the lock of the thread that allocated. Therefore
// the caller also frees its own writes.
#pragma once

#include <atomic>
#include <functional>
#include <list>
#include <mutex>
#include <thread>

#include "base/recycling.h"
#include "io/mutex.h"
#include "storage/log_writer.h"

namespace quorate::storage {

class Disk final : public io::LogStore {
public:
    /// Blocks until this start is on disk. `wake` is called on the disk's thread whenever there is
    /// something to take. Errors: unusable_data.
    static Result<std::unique_ptr<Disk>> open(std::unique_ptr<Folder> folder, MemberId owner,
                                              std::uint64_t seed, Standing standing,
                                              const JournalLimits& limits,
                                              std::function<void()> wake);
    /// Waits until all that was asked for is on disk, or there is no room for it.
    ~Disk() override;

    void write(std::uint64_t number, Write write) override;
    void compact(std::shared_ptr<const raft::Snapshot> state) override;
    /// How far it is, if that has changed; or why it has stopped. Frees the finished writes.
    std::optional<io::Written> take();
    bool has_news();
    /// The last sync of the log, with the writing before it.
    base::Nanos sync_took() const { return sync_took_.load(std::memory_order_relaxed); }
    /// The how many-th start this is.
    std::uint64_t run() const { return run_; }
    /// As Stored has it.
    bool rebooted() const { return rebooted_; }

private:
    Disk(std::unique_ptr<Folder> folder, MemberId owner, std::uint64_t seed, Standing standing,
         const JournalLimits& limits, std::function<void()> wake);
    struct Waiting {
        std::uint64_t number = 0;
        Write write;
    };
    /// Writes change hands by splicing, so only the caller allocates and frees them.
    using Queue = std::list<Waiting, base::RecyclingAllocator<Waiting>>;
    void work();
    bool is_quiet(std::unique_lock<io::Mutex>& lock);
    void tell(std::unique_lock<io::Mutex>& lock, io::Written written);
    bool wait_for(Shortage shortage);
    Result<> work_ahead();
    Result<> write_log(std::unique_lock<io::Mutex>& lock);
    Result<> carry_out(const Queue& writes);

    const std::unique_ptr<Folder> folder_;
    LogWriter log_writer_;  ///< its thread's
    const base::Nanos mark_after_;
    const std::function<void()> wake_;
    /// The states passed to compact(). The caller holds the last reference to each.
    std::vector<std::shared_ptr<const raft::Snapshot>> lent_;
    std::uint64_t run_ = 0;
    bool rebooted_ = false;

    io::Mutex mutex_;
    io::Signal wanted_;
    Queue waiting_;
    Queue finished_;  ///< freed by take()
    std::shared_ptr<const raft::Snapshot> state_;
    std::optional<io::Written> written_;
    std::atomic<base::Nanos> sync_took_{base::Nanos{0}};
    DurationHistogram syncs_;  ///< its thread's
    bool full_ = false;
    bool no_room_ahead_ = false;  ///< its thread's
    bool ends_ = false;
    std::thread thread_;
};

}  // namespace quorate::storage
