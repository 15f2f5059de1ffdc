// What can be set of a server for ZooKeeper's clients. config.h reads it from a zoo.cfg.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "quorate/zookeeper.h"
#include "zookeeper/server/protocol.h"

namespace quorate::zookeeper {

struct Settings {
    base::Nanos tick = std::chrono::seconds(3);
    base::Nanos least_timeout{};  ///< 0: 2 ticks
    base::Nanos most_timeout{};   ///< 0: 20 ticks
    /// Four-letter words that are answered, with "ruok"; "*": all.
    std::vector<std::string> words = {"srvr"};
    /// USER:DIGEST of who may do all; empty: nobody.
    std::string super_digest;
    /// What clients read at /zookeeper/config. Curator connects to the addresses in it.
    std::string ensemble;
    /// For whoever asks for `conf`, and what only some machine knows for `envi`.
    std::vector<std::pair<std::string, std::string>> shown;
    std::vector<std::pair<std::string, std::string>> environment;
    /// A client is served once it has an identity of one of them; empty: everybody is.
    std::vector<std::string> needed_schemes;
    bool skips_access_lists = false;
    bool reconfigurable = false;  ///< clients may change the ensemble

    // Each of them may be empty. They are called in the server's own calls.
    /// Told why a client was refused, as often as refusals.h says.
    std::function<void(const std::string& sentence)> on_refusal;
    /// Adds the metrics of what the server stands on: its group, and its process.
    std::function<void(std::vector<ServerMetric>& to)> add_metrics;
    /// Told all metrics once a second.
    std::function<void(std::vector<ServerMetric>)> on_metrics;
    /// Returns the ids of the servers that are running and connected to this one, including its
    /// own. If it is empty, `reconfig` does not check for a quorum.
    std::function<std::set<std::uint64_t>()> connected_servers;

    // Of each connection. A request is taken and answered whole, so one may go beyond the bounds
    // that follow the first.
    std::size_t most_request_bytes = longest_frame;  ///< more: the connection is closed
    std::size_t most_under_way = 1000;               ///< requests
    std::size_t most_bytes_under_way = 4 << 20;      ///< of these
    /// Of all connections together: then each has one request under way, and no more.
    std::size_t most_bytes_of_all = 256 << 20;
    std::size_t most_bytes_before_answers = 1 << 20;  ///< as many wait: no request is answered
    /// More events wait, beside the answer with a node's longest data: the connection is closed.
    std::size_t most_bytes_waiting = 8 << 20;
    /// So long a connection may be without a session.
    base::Nanos greet_within = std::chrono::seconds(10);

    base::Nanos shortest() const {
        return least_timeout > base::Nanos() ? least_timeout : 2 * tick;
    }
    base::Nanos longest() const { return most_timeout > base::Nanos() ? most_timeout : 20 * tick; }
};

}  // namespace quorate::zookeeper
