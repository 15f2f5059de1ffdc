// Groups' metrics for Prometheus. In the library quorate::observe. Nothing
// runs until you start it.
//
//   auto server = quorate::MetricsServer::start("127.0.0.1:9464", {&feeder});
//   if (!server) return report(server.error());
//   std::cout << "metrics at " << (*server)->url() << '\n';     // http://127.0.0.1:9464/metrics
//
// The numbers and their names: docs/reference/metrics.md. They tell who is in a group, and anybody who
// can reach the address can read them: choose one that only your monitoring reaches.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "quorate/group.h"
#include "quorate/metrics.h"
#include "quorate/result.h"
#include "quorate/zookeeper.h"

namespace [[gnu::visibility("default")]] quorate {

class MetricsServer {
public:
    /// Answers HTTP requests for /metrics, on a thread of its own. `address` is HOST:PORT; port 0
    /// picks one. The groups must outlive it. Blocks for milliseconds.
    /// Errors: bad_argument (no address), cannot_bind, not_permitted (no threads or file descriptors
    /// are left).
    static Result<std::unique_ptr<MetricsServer>> start(const std::string& address,
                                                        std::vector<const Group*> groups);
    /// Waits up to a second for requests under way.
    ~MetricsServer();
    MetricsServer(const MetricsServer&) = delete;
    MetricsServer& operator=(const MetricsServer&) = delete;

    std::string url() const;  ///< where Prometheus asks, with the port that was bound
    /// Shows these beside the groups' metrics, until the next call: ServeOptions::on_metrics has them. Any thread.
    void show(std::vector<ServerMetric> metrics);

private:
    class Impl;
    explicit MetricsServer(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

/// The text that the server answers with, for programs that publish it in another way. Any thread.
std::string prometheus_text(const std::string& group, const GroupMetrics& metrics);

}  // namespace quorate
