// A durable member's disk in the simulator: the library's own LogWriter (storage/log_writer.h) on
// a folder whose power can be cut (cut_folder.h). What is written reaches the system at once and
// the disk after a while, now and then after a long one.
//
// It can be full: what comes then waits, and the loop is told. A sync can fail: nothing is written
// any more, and what was not synced is lost as in a power cut.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "storage/log_writer.h"
#include "testing/sim/cut_folder.h"
#include "testing/sim/scheduler.h"

namespace quorate::sim {

struct SimDiskSettings {
    /// Small files, because the folder copies a file whenever it is synced.
    storage::JournalLimits limits{.file_bytes = 32 * 1024, .entries_for_replays = 300};
    bool stalls = true;  ///< whether some syncs take from 1 ms to 3 s
};

class SimDisk final : public io::LogStore {
public:
    /// `owner`: of the folder's files. `written` is told what the loop is to be told.
    SimDisk(Scheduler& scheduler, CutFolder& folder, MemberId owner, std::uint64_t seed,
            storage::LogState log_state, std::function<void(io::Written)> written,
            const SimDiskSettings& settings = {});

    void write(std::uint64_t number, Write write) override;
    void compact(std::shared_ptr<const raft::Snapshot> state) override;
    void store_age(const io::Age& age) override {
        if (works()) log_writer_.store_age(age);
    }
    std::uint64_t run() const { return log_writer_.run(); }
    const base::Lineage& lineage() const { return log_writer_.lineage(); }
    /// Syncs all writes immediately, as a real member does before it reports that it left the
    /// group.
    void flush() { (void)is_done(log_writer_.sync()); }
    /// Syncs all writes and records a clean stop. Returns false if the disk is full, has failed, or
    /// is stalled by hold_for().
    bool stop() { return works() && is_done(log_writer_.stop()); }
    bool works() const { return !failed_ && !fails_ && !full_ && scheduler_.now() >= held_until_; }
    /// Returns whether the disk works, and has synced all writes.
    bool is_idle() const { return works() && !syncing_; }
    /// Returns null after a failure or a power cut, which may have interrupted the writer.
    const storage::LogWriter* intact_writer() const {
        return failed_ || folder_.is_off() ? nullptr : &log_writer_;
    }

    // ---- what can happen to it ----
    void fill() { full_ = true; }
    void make_room();
    void fail_next_sync() { fails_ = true; }
    /// Stalls the disk: no sync completes until `time` has passed.
    void hold_for(Nanos time) { held_until_ = scheduler_.now() + time; }
    /// Makes every subsequent sync take `time` longer than normal.
    void set_sync_time(Nanos time) { sync_time_ = time; }
    /// Undoes fill(), fail_next_sync() and hold_for(). A disk that has already failed stays failed.
    void mend();

private:
    void put(std::uint64_t number, Write write);
    void plan_sync();
    void sync();
    void fail();
    /// False: the power has gone meanwhile.
    bool is_done(const Result<>& outcome) const;

    Scheduler& scheduler_;
    CutFolder& folder_;
    const bool stalls_;
    base::Random random_;
    storage::LogWriter log_writer_;
    const std::function<void(io::Written)> written_;
    std::uint64_t last_ = 0;  ///< write
    bool syncing_ = false;
    struct Waiting {
        std::uint64_t number = 0;
        Write write;
    };
    std::vector<Waiting> waiting_;  ///< for room
    bool full_ = false;
    bool fails_ = false;
    bool failed_ = false;
    Nanos held_until_{};
    Nanos sync_time_{};
    /// What is planned ends with the process.
    const std::shared_ptr<SimDisk*> alive_ = std::make_shared<SimDisk*>(this);
};

}  // namespace quorate::sim
