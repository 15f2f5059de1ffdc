// A local ensemble of three servers, either Apache ZooKeeper or `quorate serve`, with one client
// process per server. Building the client requires the Debian package libzookeeper-mt-dev. Running
// Apache's servers requires the package zookeeper.
//
//   ZooKeeperServers apaches(ZooKeeperServers::Whose::apaches, "/var/tmp");
//   const Rated rated = apaches.fastest("set 64 250 256");
//
// Not thread-safe. Like Process, the methods block and throw Failed.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "bench/ports.h"
#include "bench/process.h"
#include "bench/rated.h"

namespace quorate::bench {

class ZooKeeperServers {
public:
    enum class Whose : std::uint8_t { apaches, ours };

    /// Starts the servers and clients. The servers store their data below the folder `where`.
    ZooKeeperServers(Whose whose, const std::string& where);
    ~ZooKeeperServers();
    ZooKeeperServers(const ZooKeeperServers&) = delete;
    ZooKeeperServers& operator=(const ZooKeeperServers&) = delete;

    /// Runs `command` (see zookeeper/client.cpp) on each client in turn. Returns the result with
    /// the highest rate.
    Rated fastest(const std::string& command);
    /// Returns the resident memory of the largest server process.
    double resident_kib() const;
    /// Kills the leader while a client of another server writes, then restarts the killed server.
    /// Returns the longest time between two successful writes, in nanoseconds.
    std::int64_t kill_leader();

private:
    void start(std::size_t number);
    std::size_t find_leader() const;

    const Whose whose_;
    const std::filesystem::path folder_;
    std::vector<Port> ports_;  ///< three per server: quorum port, election port and client port
    std::vector<Process> servers_;
    std::vector<Process> clients_;
};

}  // namespace quorate::bench
