// The part of Server that reports metrics. docs/reference/metrics.md lists them.
#include <algorithm>

#include "zookeeper/server/metric_table.h"
#include "zookeeper/server/server.h"

namespace quorate::zookeeper {

std::vector<ServerMetric> Server::metrics() {
    std::size_t under_way = 0;
    std::size_t only_reading = 0;
    for (const auto& [id, client] : clients_) {
        under_way += client->under_way.size();
        only_reading += client->only_reads ? 1 : 0;
    }
    const registry::Tree& tree = store_.tree();
    ephemerals_.scan(tree);
    const auto answered = static_cast<std::int64_t>(std::max<std::uint64_t>(stats_.answered, 1));
    std::vector<ServerMetric> rows;
    MetricTable to(rows);
    to.gauge("avg_latency", stats_.total / answered, "Average request latency, in ms.");
    to.gauge("max_latency", stats_.most, "Maximum request latency, in ms.");
    to.gauge("min_latency", stats_.least, "Minimum request latency, in ms.");
    to.gauge("packets_received", stats_.received, "Requests received, including pings.");
    to.gauge("packets_sent", stats_.sent, "Responses and watch events sent.");
    to.gauge("num_alive_connections", clients_.size(), "Open client connections on this server.");
    to.gauge("outstanding_requests", under_way, "Requests awaiting a response.");
    to.gauge("znode_count", seen_.count_below(tree.root(), "/") + 1, "Number of znodes.");
    to.gauge("watch_count", watches_.size(), "Watches set by this server's clients.");
    to.gauge("ephemerals_count", ephemerals_.size(), "Number of ephemeral znodes.");
    to.gauge("approximate_data_size", tree.root().children.totals().bytes,
             "Total serialized size of all znodes except the root, in bytes.");
    to.gauge("local_sessions", only_reading, "Read-only sessions, which are local to this server.");
    to.counter("connection_request_count", counts_.greetings,
               "Connect requests received from clients.");
    to.counter("connection_rejected", counts_.turned_away,
               "Connections rejected because the client's address reached maxClientCnxns.");
    to.counter("sessionless_connections_expired", counts_.never_greeted,
               "Connections closed because they did not establish a session in time.");
    to.counter("auth_failed_count", counts_.failed_logins,
               "Clients rejected because authentication failed or was missing.");
    to.counter("bytes_received_count", counts_.bytes_received, "Bytes received from clients.");
    to.counter("response_bytes", counts_.bytes_sent, "Bytes sent to clients.");
    to.summary("updatelatency", counts_.changes.total, counts_.changes.answered,
               "Time from receiving a write until its outcome is known, in ms.");
    if (settings_.add_metrics) settings_.add_metrics(rows);
    return rows;
}

void Server::show_metrics(base::Nanos now) {
    if (now < metrics_at_) return;
    metrics_at_ = now + std::chrono::seconds(1);
    settings_.on_metrics(metrics());
}

}  // namespace quorate::zookeeper
