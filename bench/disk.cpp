// wal-append and recovery: benchmarks of a durable member's log, run by quorate_bench_disk. The
// files are in /var/tmp, because /tmp is a memory file system on many machines.
#include <unistd.h>

#include <filesystem>

#include "bench/measurements.h"
#include "bench/process.h"
#include "bench/rated.h"

namespace quorate::bench {

namespace {

constexpr int bursts = 8;
constexpr std::chrono::seconds bound{60};

class DiskWorker {
public:
    DiskWorker() : process_({folder_}, program_beside("quorate_bench_disk")) {}
    ~DiskWorker() {
        process_.end();
        std::error_code ignored;
        std::filesystem::remove_all(folder_, ignored);
    }
    DiskWorker(const DiskWorker&) = delete;
    DiskWorker& operator=(const DiskWorker&) = delete;

    std::string ask(const std::string& command, const char* answer) {
        process_.say(command);
        return process_.expect(answer, bound);
    }

private:
    const std::string folder_ = "/var/tmp/quorate-bench-" + std::to_string(getpid());
    Process process_;
};

}  // namespace

void measure_wal_append(const Profile&, const Report& report) {
    DiskWorker disk;
    for (const int batch : {1, 16, 64}) {
        Rated ours;
        Rated bare;
        const std::string loop = ' ' + std::to_string(batch) + " 250";
        for (int i = 0; i <= bursts; ++i) {
            Rated with;
            Rated without;
            with.take(disk.ask("append" + loop, "synced"));
            without.take(disk.ask("bare" + loop, "synced"));
            if (i == 0) continue;  // The first burst is the warm-up.
            ours.add(with);
            bare.add(without);
        }
        Figure figure{.name = "wal-append/" + std::to_string(batch),
                      .baseline = "appending the same bytes to a file with write and fdatasync"};
        describe(ours, bare, figure);
        report(figure);
    }
}

void measure_recovery(const Profile&, const Report& report) {
    DiskWorker disk;
    Samples samples;
    for (int i = 0; i < 5; ++i) {
        samples.add(Samples::parse(disk.ask("recover 1000000", "read")).at(1));
    }
    Figure figure{.name = "recovery", .baseline = "none"};
    samples.describe(figure);
    report(figure);
}

}  // namespace quorate::bench
