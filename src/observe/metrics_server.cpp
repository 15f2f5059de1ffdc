#include "quorate/metrics_server.h"

#include <strings.h>

#include <mutex>

#include "base/endpoint.h"
#include "base/hidden.h"
#include "http/server.h"
#include "io/fork_watch.h"
#include "io/mutex.h"
#include "net/addresses/address.h"
#include "net/addresses/listening.h"
#include "net/addresses/resolver.h"
#include "observe/metrics_text.h"
#include "observe/scrape_handler.h"
#include "support/safe_text.h"

namespace quorate {

class QUORATE_HIDDEN MetricsServer::Impl {
public:
    Impl(base::HostPort where, std::vector<const Group*> groups)
        : groups_(std::move(groups)), where_(std::move(where)) {}

    Result<> serve(net::Fd listener) {
        if (const auto bound = net::local_address(listener.get())) where_.port = bound->port();
        std::vector<http::Socket> listeners;
        listeners.push_back(std::move(listener));
        // Most descriptors are left to the host program and its groups. Connections are not kept
        // alive, because simple scripts read a response until the end of the stream.
        auto started = http::Server::start(std::move(listeners),
                                           observe::ScrapeHandler([this] { return collect(); }),
                                           {.name = "MetricsServer::start",
                                            .max_connections = 128,
                                            .descriptor_divisor = 8,
                                            .keep_alive = false});
        if (!started) return started.error();
        server_ = std::move(*started);
        return Done{};
    }
    bool in_child() const { return fork_.in_child(); }
    std::string url() const { return "http://" + where_.text() + "/metrics"; }
    void show(std::vector<ServerMetric> metrics) {
        std::lock_guard lock(mutex_);
        shown_.swap(metrics);
    }

private:
    /// The server's thread calls this for each request.
    std::string collect() {
        observe::Exposition all;
        for (const Group* group : groups_)
            observe::describe_group(all, group->name(), group->metrics());
        std::lock_guard lock(mutex_);
        for (const ServerMetric& each : shown_) observe::describe_metric(all, each);
        return all.text();
    }

    const io::ForkWatch fork_;
    const std::vector<const Group*> groups_;
    io::Mutex mutex_;
    std::vector<ServerMetric> shown_;       ///< guarded by mutex_
    base::HostPort where_;                  ///< as it was given
    std::unique_ptr<http::Server> server_;  ///< destroyed first, because it reads `groups_`
};

Result<std::unique_ptr<MetricsServer>> MetricsServer::start(const std::string& address,
                                                            std::vector<const Group*> groups) {
    auto where = base::parse_host_port(address);
    if (!where) {
        return Error{ErrorCode::bad_argument,
                     "invalid address \"" + support::excerpt(address) +
                         "\" for MetricsServer::start: expected HOST:PORT"};
    }
    if (auto padded = base::find_padded_host("the address for MetricsServer::start", address))
        return *padded;
    auto addresses = net::resolve_all_blocking(*where);
    // localhost means 127.0.0.1, even if a hosts file lists only ::1 for it. The URL must then
    // contain the address that is bound.
    if (strcasecmp(where->host.c_str(), "localhost") == 0 &&
        (addresses.empty() || addresses.front().family() != AF_INET)) {
        where->host = "127.0.0.1";
        addresses = net::resolve_all_blocking(*where);
    }
    base::HostPort bound = *where;
    if (!addresses.empty() && !net::numeric_address(bound)) bound.host = addresses.front().host();
    auto listener = net::listen_on(bound, {where->text(), "MetricsServer::start"});
    if (!listener) return listener.error();
    auto impl = std::make_unique<Impl>(*where, std::move(groups));
    if (auto serving = impl->serve(std::move(*listener)); !serving) return serving.error();
    return std::unique_ptr<MetricsServer>(new MetricsServer(std::move(impl)));
}

MetricsServer::MetricsServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
MetricsServer::~MetricsServer() {
    if (impl_->in_child()) io::leave_to_parent(std::move(impl_));
}

std::string MetricsServer::url() const {
    return impl_->url();
}

void MetricsServer::show(std::vector<ServerMetric> metrics) {
    // A thread that the child doesn't have may hold the lock.
    if (!impl_->in_child()) impl_->show(std::move(metrics));
}

}  // namespace quorate
