// Benchmark worker that runs a member's log storage alone on a real disk. It reads one command per
// line (see worker_lines.h):
//
//   quorate_bench_disk FOLDER   FOLDER is a scratch folder on the file system to measure
//   append 16 250               for 250 ms, repeatedly appends 16 entries of 256 bytes and syncs;
//                               prints "synced COUNT ELAPSED_NS" and the duration of each batch
//   bare 16 250                 appends the same bytes to a plain file with write and fdatasync
//   recover 1000000             writes that many entries, reads them back, and prints
//                               "read ENTRIES NS"
#include <fcntl.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "base/check.h"
#include "bench/samples.h"
#include "bench/stopwatch.h"
#include "bench/worker_lines.h"
#include "storage/log_writer.h"
#include "storage/real_folder.h"
#include "storage/recovery.h"

namespace quorate::bench {
namespace {

const MemberId owner{1, 1};

class Log {
public:
    explicit Log(const std::string& path) {
        std::filesystem::remove_all(path);
        auto folder = storage::RealFolder::lock(path);
        if (!folder) throw Failed(folder.error().message);
        folder_ = std::move(*folder);
        log_writer_.emplace(*folder_, owner, 1, storage::LogState{});
        require(log_writer_->begin());
        io::LogStore::Write first;
        first.hard_state = raft::HardState{1, owner};
        first.received = std::make_shared<raft::Snapshot>();
        require(log_writer_->add(first));
    }
    void append(std::uint64_t entries) {
        io::LogStore::Write write;
        for (; entries > 0; --entries) {
            write.entries.push_back({.term = 1,
                                     .index = ++last_,
                                     .kind = raft::EntryKind::command,
                                     .data = data_,
                                     .configuration = nullptr});
        }
        require(log_writer_->add(write));
    }
    void sync() { require(log_writer_->sync()); }

private:
    static void require(const Result<>& outcome) {
        if (!outcome) throw Failed(outcome.error().message);
    }

    std::unique_ptr<storage::RealFolder> folder_;
    std::optional<storage::LogWriter> log_writer_;
    const Payload data_{std::string(256, 'x')};
    raft::Index last_ = 0;
};

class BareFile {
public:
    explicit BareFile(const std::string& path)
        : file_(open(path.c_str(), O_CREAT | O_TRUNC | O_WRONLY | O_CLOEXEC, 0600)) {}
    ~BareFile() { close(file_); }
    void append(std::uint64_t entries) {
        const std::string bytes(entries * 256, 'x');
        if (write(file_, bytes.data(), bytes.size()) < 0) {
            throw Failed("cannot write the baseline file");
        }
    }
    void sync() { fdatasync(file_); }

private:
    const int file_;
};

template <class Target>
void run(Target& target, const Words& command) {
    const auto batch = static_cast<std::uint64_t>(number_at(command, 1));
    const std::int64_t begin = monotonic_ns();
    const std::int64_t end = begin + number_at(command, 2) * 1'000'000;
    Samples samples;
    for (std::int64_t now = begin; now < end;) {
        target.append(batch);
        target.sync();
        const std::int64_t then = monotonic_ns();
        samples.add(then - now);
        now = then;
    }
    WorkerLines::say("synced " + std::to_string(samples.size() * batch) + ' ' +
                     std::to_string(monotonic_ns() - begin) + ' ' + samples.text());
}

void recover(const std::string& path, std::uint64_t entries) {
    {
        Log log(path);
        for (std::uint64_t written = 0; written < entries; written += 1000) log.append(1000);
        log.sync();
    }
    auto folder = storage::RealFolder::lock(path);
    const std::int64_t begin = monotonic_ns();
    const auto found = storage::recover(**folder, owner, nullptr);
    if (!found) throw Failed(found.error().message);
    WorkerLines::say("read " + std::to_string(found->stored.entries.size()) + ' ' +
                     std::to_string(monotonic_ns() - begin));
}

int run(const std::string& folder) {
    std::filesystem::create_directories(folder);
    Log log(folder + "/log");
    BareFile bare(folder + "/bare");
    WorkerLines lines;
    while (const auto command = lines.next_command(-1)) {
        if (command->front() == "append") run(log, *command);
        if (command->front() == "bare") run(bare, *command);
        if (command->front() == "recover") {
            recover(folder + "/recovered", static_cast<std::uint64_t>(number_at(*command, 1)));
        }
    }
    return EXIT_SUCCESS;
}

}  // namespace
}  // namespace quorate::bench

int main(int count, char** words) {
    if (count != 2) return 64;
    try {
        return quorate::bench::run(words[1]);
    } catch (const std::exception& problem) {
        std::fprintf(stderr, "quorate bench: %s\n", problem.what());
        return EXIT_FAILURE;
    }
}
