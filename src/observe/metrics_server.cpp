#include "quorate/metrics_server.h"

#include <CivetServer.h>
#include <prometheus/collectable.h>
#include <prometheus/exposer.h>
#include <signal.h>
#include <strings.h>
#include <sys/socket.h>

#include <chrono>
#include <condition_variable>
#include <exception>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>

#include "base/endpoint.h"
#include "base/hidden.h"
#include "io/blocked_signals.h"
#include "io/fork_watch.h"
#include "io/mutex.h"
#include "io/spare.h"
#include "io/standard_descriptors.h"
#include "net/addresses/address.h"
#include "net/addresses/listening.h"
#include "net/addresses/resolver.h"
#include "observe/foreign_port.h"
#include "observe/metrics_text.h"

namespace quorate {

namespace {

/// Asked by the server's threads, for each request anew.
class Groups final : public prometheus::Collectable {
public:
    explicit Groups(std::vector<const Group*> groups) : groups_(std::move(groups)) {}

    std::vector<prometheus::MetricFamily> Collect() const override {
        std::vector<observe::NamedMetrics> all;
        for (const Group* group : groups_) all.push_back({group->name(), group->metrics()});
        auto families = observe::describe_metrics(all);
        std::lock_guard lock(mutex_);
        for (const ServerMetric& each : shown_) {
            prometheus::MetricFamily family = observe::describe_metric(each);
            if (!families.empty() && families.back().name == family.name) {
                families.back().metric.push_back(std::move(family.metric.front()));
            } else {
                families.push_back(std::move(family));
            }
        }
        return families;
    }
    void show(std::vector<ServerMetric> metrics) {
        std::lock_guard lock(mutex_);
        shown_.swap(metrics);
    }

private:
    std::vector<const Group*> groups_;
    mutable io::Mutex mutex_;
    std::vector<ServerMetric> shown_;  ///< guarded by mutex_
};

constexpr std::size_t workers = 2;

/// civetweb's threads take the host's signals, and each has the whole process ignore SIGPIPE when
/// it starts. While this lives they are started without the one, and at its end the other is as it
/// was.
class HostsSignals {
public:
    HostsSignals() : one_at_a_time_(starting_) {
        sigaction(SIGPIPE, nullptr, &broken_pipe_);
        std::lock_guard lock(mutex_);
        started_ = 0;
    }
    ~HostsSignals() { sigaction(SIGPIPE, &broken_pipe_, nullptr); }
    HostsSignals(const HostsSignals&) = delete;
    HostsSignals& operator=(const HostsSignals&) = delete;

    /// Called by each thread once it has done that.
    static CivetCallbacks callbacks() {
        CivetCallbacks callbacks;
        callbacks.init_thread = [](const mg_context*, int) -> void* {
            std::lock_guard lock(mutex_);
            ++started_;
            changed_.notify_one();
            return nullptr;
        };
        return callbacks;
    }
    /// The workers, and the one that accepts connections. Where the machine had no thread for one
    /// of them, civetweb goes on without.
    static void await_threads() {
        std::unique_lock lock(mutex_);
        changed_.wait_for(lock, std::chrono::seconds(1), [] { return started_ > workers; });
    }

private:
    inline static std::mutex starting_;
    inline static std::mutex mutex_;
    inline static std::condition_variable changed_;
    inline static std::size_t started_ = 0;  ///< guarded by mutex_

    const std::lock_guard<std::mutex> one_at_a_time_;
    const io::BlockedSignals blocked_;
    struct sigaction broken_pipe_ {};
};

/// civetweb looks whether it is to end when somebody connects, or after two seconds. While this
/// lives, somebody does.
class Visitor {
public:
    explicit Visitor(const net::SocketAddress& where) : where_(where) {
        const io::BlockedSignals blocked;
        try {
            thread_ = std::thread([this] { visit(); });
        } catch (const std::system_error&) {
            // Without a thread to spare it takes those two seconds.
        }
    }
    ~Visitor() {
        {
            std::lock_guard lock(mutex_);
            ended_ = true;
        }
        changed_.notify_one();
        if (thread_.joinable()) thread_.join();
    }
    Visitor(const Visitor&) = delete;
    Visitor& operator=(const Visitor&) = delete;

private:
    void visit() {
        constexpr auto pause = std::chrono::milliseconds(5);
        std::unique_lock lock(mutex_);
        while (!ended_) {
            const net::Fd socket([&] {
                return ::socket(where_.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
            });
            if (socket) (void)connect(socket.get(), where_.get(), where_.length);
            changed_.wait_for(lock, pause, [this] { return ended_; });
        }
    }

    const net::SocketAddress where_;
    std::mutex mutex_;
    std::condition_variable changed_;
    bool ended_ = false;  ///< guarded by mutex_
    std::thread thread_;
};

/// What prometheus-cpp throws says nothing of the reason: the same is tried again.
Error find_why_not(const base::HostPort& where, bool is_ipv6 = false) {
    const net::ConfiguredAddress given{where.text(), "MetricsServer::start"};
    const auto listening = net::listen_on(where, given);
    if (!listening) return listening.error();
    if (is_ipv6) {
        return net::cannot_bind(given,
                                "this is an IPv6 address, and the installed HTTP server library "
                                "(civetweb) supports only IPv4, such as 127.0.0.1 or 0.0.0.0");
    }
    return net::cannot_bind(
        given,
        "the host is not an IP address or a resolvable name, or the HTTP server failed to start");
}

}  // namespace

class QUORATE_HIDDEN MetricsServer::Impl {
public:
    /// `address` in digits.
    Impl(const base::HostPort& where, const net::SocketAddress& address,
         std::vector<const Group*> groups)
        : groups_(std::make_shared<Groups>(std::move(groups))),
          callbacks_(HostsSignals::callbacks()),
          exposer_(base::HostPort{address.host(), address.port()}.text(), workers, &callbacks_),
          where_(where),
          address_(address) {
        HostsSignals::await_threads();
        exposer_.RegisterCollectable(groups_);
        if (const auto ports = exposer_.GetListeningPorts(); !ports.empty()) {
            where_.port = static_cast<std::uint16_t>(ports.front());
            address_ = net::with_port(address_, where_.port);
        }
        port_.emplace(address_);
    }
    bool in_child() const { return fork_.in_child(); }
    std::string url() const { return "http://" + where_.text() + "/metrics"; }
    const net::SocketAddress& address() const { return address_; }
    Groups& groups() { return *groups_; }

private:
    const io::ForkWatch fork_;
    std::shared_ptr<Groups> groups_;
    const CivetCallbacks callbacks_;
    prometheus::Exposer exposer_;
    base::HostPort where_;  ///< as it was given
    net::SocketAddress address_;
    std::optional<observe::ForeignPort> port_;
};

Result<std::unique_ptr<MetricsServer>> MetricsServer::start(const std::string& address,
                                                            std::vector<const Group*> groups) {
    auto where = base::parse_host_port(address);
    if (!where) {
        return Error{
            ErrorCode::bad_argument,
            "invalid address \"" + address + "\" for MetricsServer::start: expected HOST:PORT"};
    }
    auto addresses = net::resolve_all_blocking(*where);
    // Debian builds civetweb without IPv6. IPv4 addresses come first, but a hosts file may list
    // only ::1 for localhost. The URL must then contain the address that is bound.
    if (strcasecmp(where->host.c_str(), "localhost") == 0 &&
        (addresses.empty() || addresses.front().family() != AF_INET)) {
        where->host = "127.0.0.1";
        addresses = net::resolve_all_blocking(*where);
    }
    if (addresses.empty()) return find_why_not(*where);
    const io::ForkDelay until_the_port_is_registered;
    const HostsSignals stay_as_they_are;
    if (auto threads = io::try_threads(workers + 1, "MetricsServer::start"); !threads) {
        return threads.error();
    }
    io::hold_standard_descriptors();
    try {
        auto impl = std::make_unique<Impl>(*where, addresses.front(), std::move(groups));
        return std::unique_ptr<MetricsServer>(new MetricsServer(std::move(impl)));
    } catch (const std::exception&) {
        return find_why_not(*where, addresses.front().family() == AF_INET6);
    }
}

MetricsServer::MetricsServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
MetricsServer::~MetricsServer() {
    if (impl_->in_child()) {
        io::leave_to_parent(std::move(impl_));
    } else {
        const io::ForkDelay until_the_port_is_closed;
        const Visitor visitor(impl_->address());
        impl_.reset();
    }
}

std::string MetricsServer::url() const {
    return impl_->url();
}

void MetricsServer::show(std::vector<ServerMetric> metrics) {
    // A thread that the child doesn't have may hold the lock.
    if (!impl_->in_child()) impl_->groups().show(std::move(metrics));
}

}  // namespace quorate
