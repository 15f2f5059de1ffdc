#include "bench/zookeeper_servers.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <thread>

#include "bench/bench.h"
#include "bench/member/ensemble.h"
#include "bench/process_cost.h"
#include "bench/stopwatch.h"

namespace quorate::bench {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t count = 3;
constexpr const char* jar = "/usr/share/java/zookeeper.jar";

/// Sends a four-letter command to the local server on `port`. Returns the response, or an empty
/// string if the server does not respond.
std::string ask(Port port, std::string_view word) {
    const int connection = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    std::string answer;
    if (connect(connection, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
        send(connection, word.data(), word.size(), MSG_NOSIGNAL) > 0) {
        std::array<char, 4096> piece;
        for (ssize_t got; (got = recv(connection, piece.data(), piece.size(), 0)) > 0;) {
            answer.append(piece.data(), static_cast<std::size_t>(got));
        }
    }
    close(connection);
    return answer;
}

}  // namespace

ZooKeeperServers::ZooKeeperServers(Whose whose, const std::string& where)
    : whose_(whose),
      folder_(std::filesystem::path(where) / ("quorate-bench-" + std::to_string(getpid()) +
                                              (whose == Whose::apaches ? "-apaches" : "-ours"))),
      ports_(find_free_ports(3 * count)) {
    if (whose == Whose::apaches && !std::filesystem::exists(jar)) {
        throw Failed(std::string("cannot find ") + jar + ": install the Debian package zookeeper");
    }
    std::string ensemble;
    for (std::size_t i = 0; i < count; ++i) {
        ensemble += "server." + std::to_string(i + 1) +
                    "=127.0.0.1:" + std::to_string(ports_[3 * i]) + ':' +
                    std::to_string(ports_[3 * i + 1]) + '\n';
    }
    for (std::size_t i = 0; i < count; ++i) {
        const std::filesystem::path home = folder_ / std::to_string(i + 1);
        std::filesystem::create_directories(home);
        std::ofstream(home / "myid") << i + 1 << '\n';
        std::ofstream(home / "zoo.cfg")
            << "tickTime=2000\ninitLimit=10\nsyncLimit=5\nadmin.enableServer=false\n"
            << "clientPortAddress=127.0.0.1\nclientPort=" << ports_[3 * i + 2]
            << "\ndataDir=" << home.string() << '\n'
            << ensemble;
        servers_.push_back(Process({"-c", "exit"}, "/bin/sh"));
        start(i);
    }
    for (std::size_t i = 0; i < count; ++i) {
        const std::string server = "127.0.0.1:" + std::to_string(ports_[3 * i + 2]);
        clients_.emplace_back(std::vector<std::string>{server},
                              program_beside("quorate_bench_zookeeper"));
        clients_.back().expect("connected", burst_bound);
    }
}

ZooKeeperServers::~ZooKeeperServers() {
    clients_.clear();
    servers_.clear();
    std::error_code ignored;
    std::filesystem::remove_all(folder_, ignored);
}

void ZooKeeperServers::start(std::size_t number) {
    const std::string config = (folder_ / std::to_string(number + 1) / "zoo.cfg").string();
    const std::string run = whose_ == Whose::ours
                                ? program_beside("quorate") + " serve "
                                : std::string("java -cp ") + jar +
                                      " org.apache.zookeeper.server.quorum.QuorumPeerMain ";
    servers_[number] = Process({"-c", "exec " + run + config + " > /dev/null 2>&1"}, "/bin/sh");
}

Rated ZooKeeperServers::fastest(const std::string& command) {
    Rated fastest;
    for (Process& client : clients_) {
        Rated rated;
        client.say(command);
        rated.take(client.expect("ordered", burst_bound));
        if (fastest.rates.empty() || rated.rates > fastest.rates) fastest = std::move(rated);
    }
    return fastest;
}

double ZooKeeperServers::resident_kib() const {
    double largest = 0;
    for (const Process& server : servers_) {
        largest = std::max(largest, bench::resident_kib(server.pid()));
    }
    return largest;
}

std::size_t ZooKeeperServers::find_leader() const {
    const std::int64_t deadline = monotonic_ns() + std::chrono::nanoseconds(burst_bound).count();
    while (monotonic_ns() < deadline) {
        for (std::size_t i = 0; i < count; ++i) {
            if (ask(ports_[3 * i + 2], "srvr").find("Mode: leader") != std::string::npos) return i;
        }
        std::this_thread::sleep_for(10ms);
    }
    throw Failed("timed out waiting for the servers to elect a leader");
}

std::int64_t ZooKeeperServers::kill_leader() {
    const std::size_t leader = find_leader();
    Process& client = clients_[(leader + 1) % count];
    client.say("keep 4000 256");
    client.expect("writes", burst_bound);
    servers_[leader].end();
    const std::int64_t gap = std::stoll(client.expect("gap", burst_bound));
    start(leader);
    const std::int64_t deadline = monotonic_ns() + std::chrono::nanoseconds(burst_bound).count();
    while (ask(ports_[3 * leader + 2], "srvr").find("Mode: ") == std::string::npos) {
        if (monotonic_ns() > deadline) {
            throw Failed("timed out waiting for the killed server to restart");
        }
        std::this_thread::sleep_for(10ms);
    }
    return gap;
}

}  // namespace quorate::bench
