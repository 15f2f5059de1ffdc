// The settings of the ZooKeeper-compatible server. Most are filled in from ServeOptions.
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
    base::Nanos least_timeout{};  ///< The minimum session timeout; 0 means 2 ticks.
    base::Nanos most_timeout{};   ///< The maximum session timeout; 0 means 20 ticks.
    /// The enabled four-letter commands; "*" enables all of them. "ruok" and "isro" are always
    /// enabled.
    std::vector<std::string> words = {"srvr"};
    /// The super user's USER:DIGEST, or empty if there is no super user.
    std::string super_digest;
    /// The initial data of /zookeeper/config: the ensemble's server.N lines. The Curator client
    /// library connects to the client addresses in them.
    std::string ensemble;
    /// Extra name-value pairs for the `conf` command.
    std::vector<std::pair<std::string, std::string>> shown;
    /// The required authentication schemes: a client is served only once it has an identity of at
    /// least one of them. If empty, no authentication is required.
    std::vector<std::string> needed_schemes;
    bool skips_access_lists = false;
    bool reconfigurable = false;  ///< True if clients may change the ensemble with `reconfig`.

    // The callbacks below are optional. They run synchronously inside calls to the Server.
    /// Receives a log message when a client is rejected, subject to the rate limit in refusals.h.
    std::function<void(const std::string& message)> on_refusal;
    /// Appends the metrics of the underlying group and of the process.
    std::function<void(std::vector<ServerMetric>& to)> add_metrics;
    /// Receives all metrics once per second.
    std::function<void(std::vector<ServerMetric>)> on_metrics;
    /// Returns the ids of the servers that are running and connected to this one, including its
    /// own. If this callback is not set, `reconfig` does not check that a majority of the new
    /// participants is connected.
    std::function<std::set<std::uint64_t>()> connected_servers;

    // Limits per connection, unless noted otherwise. Requests and responses are never split, so a
    // single one may take a total size past its limit. `most_request_bytes` is a strict limit.
    /// The maximum size of a request. A larger request closes the connection.
    std::size_t most_request_bytes = longest_frame;
    std::size_t most_under_way = 1000;           ///< The maximum number of pending requests.
    std::size_t most_bytes_under_way = 4 << 20;  ///< The maximum total size of pending requests.
    /// The maximum size of the pending requests of all connections together. Once it is reached,
    /// each connection may have only one pending request.
    std::size_t most_bytes_of_all = 256 << 20;
    /// The server delays responses while a connection has more unsent output than this.
    std::size_t most_bytes_before_answers = 1 << 20;
    /// The maximum backlog of unsent watch events. The connection is closed if a watch event takes
    /// its unsent output above this limit plus `most_request_bytes`. The addition leaves room for
    /// one response with maximal znode data.
    std::size_t most_bytes_waiting = 8 << 20;
    /// The time within which a new connection must establish a session.
    base::Nanos greet_within = std::chrono::seconds(10);

    base::Nanos shortest() const {
        return least_timeout > base::Nanos() ? least_timeout : 2 * tick;
    }
    base::Nanos longest() const { return most_timeout > base::Nanos() ? most_timeout : 20 * tick; }
};

}  // namespace quorate::zookeeper
