// Benchmark worker that writes or reads a node's data as a ZooKeeper client. Like the member
// worker, it reads one command per line (see worker_lines.h):
//
//   quorate_bench_zookeeper 127.0.0.1:2181
//                    prints "connected"
//   set 64 250 100   writes 100 bytes repeatedly for 250 ms, with 64 requests outstanding; prints
//                    "ordered COUNT ELAPSED_NS" and the latency of each request
//   get 64 250 100   the same for reads
//   keep 4000 100    writes repeatedly for 4 s, even across a lost connection; prints "writes"
//                    after the first 100 writes, and finally "gap NS", the longest time between
//                    two successful writes
//
// Only `keep` uses Apache's C library, because that library reconnects. The other commands use
// BareSession: the C library spends more time on a request than a server does, and would dominate
// the result.
#include <zookeeper/zookeeper.h>

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <thread>

#include "bench/stopwatch.h"
#include "bench/worker_lines.h"
#include "bench/zookeeper/bare_session.h"

namespace quorate::bench {
namespace {

constexpr const char* node = "/bench";

void when_watched(zhandle_t*, int, int state, const char*, void* connected) {
    if (state != ZOO_CONNECTED_STATE) return;
    auto& flag = *static_cast<std::atomic<bool>*>(connected);
    flag = true;
    flag.notify_one();
}

void keep_writing(zhandle_t* session, std::int64_t until, std::size_t bytes) {
    constexpr int first_ones = 100;
    const std::string data(bytes, 'x');
    std::int64_t gap = 0;
    std::int64_t last = monotonic_ns();
    for (int done = 0; last < until;) {
        if (zoo_set(session, node, data.data(), static_cast<int>(data.size()), -1) != ZOK) {
            if (zoo_state(session) == ZOO_EXPIRED_SESSION_STATE) {
                std::fputs("quorate bench: ZooKeeper: the session expired\n", stderr);
                std::_Exit(EXIT_FAILURE);
            }
            std::this_thread::sleep_for(std::chrono::milliseconds(1));
            continue;
        }
        const std::int64_t now = monotonic_ns();
        if (++done == first_ones) WorkerLines::say("writes");
        if (done > first_ones) gap = std::max(gap, now - last);
        last = now;
    }
    WorkerLines::say("gap " + std::to_string(gap));
}

int run(const char* server) {
    // Silence errors about servers still starting
    zoo_set_debug_level(static_cast<ZooLogLevel>(0));
    std::atomic<bool> connected = false;
    zhandle_t* session = zookeeper_init(server, when_watched, 10'000, nullptr, &connected, 0);
    if (session == nullptr) return EXIT_FAILURE;
    connected.wait(false);
    const int made =
        zoo_create(session, node, "", 0, &ZOO_OPEN_ACL_UNSAFE, ZOO_PERSISTENT, nullptr, 0);
    if (made != ZOK && made != ZNODEEXISTS) return EXIT_FAILURE;
    BareSession bare(server);
    WorkerLines::say("connected");
    WorkerLines lines;
    while (const auto command = lines.next_command(-1)) {
        if (command->front() == "keep") {
            keep_writing(session, monotonic_ns() + number_at(*command, 1) * 1'000'000,
                         static_cast<std::size_t>(number_at(*command, 2)));
            continue;
        }
        const std::int64_t begin = monotonic_ns();
        const BareSession::Load load{
            .outstanding = static_cast<std::uint64_t>(number_at(*command, 1)),
            .until = begin + number_at(*command, 2) * 1'000'000};
        const std::string data(static_cast<std::size_t>(number_at(*command, 3)), 'x');
        const Samples took =
            command->front() == "get" ? bare.read(node, load) : bare.write(node, data, load);
        const std::int64_t elapsed = monotonic_ns() - begin;
        WorkerLines::say("ordered " + std::to_string(took.size()) + ' ' + std::to_string(elapsed) +
                         ' ' + took.text());
    }
    return EXIT_SUCCESS;
}

}  // namespace
}  // namespace quorate::bench

int main(int count, char** words) {
    return count == 2 ? quorate::bench::run(words[1]) : 64;
}
