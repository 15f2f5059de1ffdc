// The part of Server that reports metrics. docs/how-to/observability.md lists them.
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
    const auto answered = static_cast<std::int64_t>(std::max<std::uint64_t>(figures_.answered, 1));
    std::vector<ServerMetric> rows;
    MetricTable to(rows);
    to.gauge("avg_latency", figures_.total / answered, "From a request to its answer, in ms.");
    to.gauge("max_latency", figures_.most, "The longest of these times.");
    to.gauge("min_latency", figures_.least, "The shortest of these times.");
    to.gauge("packets_received", figures_.received, "Requests, pings among them.");
    to.gauge("packets_sent", figures_.sent, "Answers and events.");
    to.gauge("num_alive_connections", clients_.size(), "Connections of clients to this server.");
    to.gauge("outstanding_requests", under_way, "Requests that wait for their answer.");
    to.gauge("znode_count", seen_.count_below(tree.root(), "/") + 1, "Nodes.");
    to.gauge("watch_count", watches_.size(), "Watches of this server's clients.");
    to.gauge("ephemerals_count", ephemerals_.of(tree), "Nodes that go with a session.");
    to.gauge("approximate_data_size", tree.root().children.totals().bytes,
             "Bytes of all nodes, as they are written to disk.");
    to.gauge("local_sessions", only_reading, "Read-only sessions, which only this server knows.");
    to.counter("connection_request_count", counts_.greetings, "Clients that asked for a session.");
    to.counter("connection_rejected", counts_.turned_away, "Connections beyond maxClientCnxns.");
    to.counter("sessionless_connections_expired", counts_.never_greeted,
               "Connections that were closed as they got no session in time.");
    to.counter("auth_failed_count", counts_.failed_logins, "Logins that failed, or were missing.");
    to.counter("bytes_received_count", counts_.bytes_received, "Bytes from clients.");
    to.counter("response_bytes", counts_.bytes_sent, "Bytes to clients.");
    to.summary("updatelatency", counts_.changes.total, counts_.changes.answered,
               "From a client's change to its outcome, in ms.");
    if (settings_.add_metrics) settings_.add_metrics(rows);
    return rows;
}

void Server::show_metrics(base::Nanos now) {
    if (now < metrics_at_) return;
    metrics_at_ = now + std::chrono::seconds(1);
    settings_.on_metrics(metrics());
}

}  // namespace quorate::zookeeper
