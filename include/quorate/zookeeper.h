// Options for serving a group's registry to ZooKeeper clients. Programs that use kazoo, Curator or
// ZooKeeper's C library can connect, unmodified, to any member that serves the registry. `quorate
// serve` is a standalone server built on this API.
//
//   const auto port = coordinator.serve_registry(plant, {.port = 2181});
//   if (!port) return report(port.error());
//   while (running()) coordinator.dispatch(10ms);   // serves the clients on this thread
//
// docs/how-to/zookeeper.md lists the supported features and the differences from ZooKeeper.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "quorate/events.h"
#include "quorate/log.h"

namespace [[gnu::visibility("default")]] quorate {

/// TLS options for clients, which connect on a separate port. The names in brackets are the
/// corresponding zoo.cfg settings.
struct ServeTls {
    std::uint16_t port = 0;  ///< the TLS port; 0 disables TLS [secureClientPort]
    /// The address to listen on, as in ServeOptions [secureClientPortAddress]
    std::string host = {};
    bool alone = false;  ///< if true and `port` is set, only TLS clients are served
    /// The file with the server's certificate and private key. Its contents must be PEM or
    /// PKCS #12, whatever its name [ssl.keyStore.location].
    std::string key_file = {};
    std::string key_password = {};  ///< the password of key_file [ssl.keyStore.password]
    /// The file with the trusted certificates that sign client certificates, in the same formats as
    /// key_file. They need not include a root CA [ssl.trustStore.location].
    std::string trust_file = {};
    std::string trust_password = {};  ///< the password of trust_file [ssl.trustStore.password]
    /// Whether a client certificate is required, optional or not requested. A client that presents
    /// one has the identity x509:SUBJECT in access lists [ssl.clientAuth: need, want, none].
    enum class Certificates : std::uint8_t { needed, asked, none } certificates = Certificates::needed;
    /// If true, new connections use key_file and trust_file as they were at most a second ago. If
    /// they are unusable, the server logs a warning and keeps the previous ones [client.certReload].
    bool reloads = false;
    /// If not empty, a file whose first line replaces key_password. It is reloaded together with
    /// key_file [ssl.keyStore.passwordPath].
    std::string key_password_file = {};
    /// If not empty, a file whose first line replaces trust_password. It is reloaded together with
    /// trust_file [ssl.trustStore.passwordPath].
    std::string trust_password_file = {};
};

/// A server metric, with the name and unit that Apache's server uses. docs/reference/metrics.md
/// lists the metrics.
struct ServerMetric {
    /// The name without a prefix. ZooKeeper's `mntr` command prints it as zk_NAME, or for a summary
    /// as zk_avg_NAME, zk_cnt_NAME and zk_sum_NAME.
    std::string name;
    std::string meaning;  ///< a one-sentence description
    /// The metric type. A counter only increases. For a summary, `value` is the sum of `count`
    /// measured durations.
    enum class Kind : std::uint8_t { gauge, counter, summary } kind = Kind::gauge;
    double value = 0;
    std::uint64_t count = 0;  ///< the number of samples in a summary
    /// Prometheus labels. MetricsServer::show() groups the metrics of the same name into one family.
    std::vector<Property> labels = {};
};

/// The current status of a server.
struct ServeStatus {
    bool serves = false;  ///< true if clients can open sessions and write
    std::string sentence;  ///< the status as text, such as the server's role and the current leader
    bool operator==(const ServeStatus&) const = default;
};

/// Options for Coordinator::serve_registry(). The names in brackets are the corresponding zoo.cfg
/// settings.
struct ServeOptions {
    /// The local address or host name to listen on. If empty, the server listens only on the loopback,
    /// because its clients need no key. With Security::trust_network, empty means all addresses,
    /// as "*" always does [clientPortAddress].
    std::string host = {};
    std::uint16_t port = 2181;  ///< 0 lets the system choose a free port [clientPort]
    /// The base unit of session timeouts [tickTime].
    Duration tick = std::chrono::seconds(3);
    /// The minimum session timeout; 0 means 2 ticks [minSessionTimeout].
    Duration least_timeout = {};
    /// The maximum session timeout; 0 means 20 ticks [maxSessionTimeout].
    Duration most_timeout = {};
    /// The maximum number of connections from one host; 0 means no limit [maxClientCnxns].
    std::size_t most_per_address = 60;
    /// The four-letter commands that are enabled in addition to `ruok` and `isro`; "*" enables
    /// all of them [4lw.commands.whitelist].
    std::vector<std::string> words = {"srvr"};
    /// The superuser, which bypasses access lists, as USER:DIGEST. If empty, there is no superuser.
    std::string super_digest = {};
    /// The data that clients read at /zookeeper/config. Curator connects to the addresses listed
    /// there. If it is empty, Curator keeps its configured addresses.
    std::string ensemble = {};
    /// The settings, as names and values, that the four-letter command `conf` prints in addition to
    /// the tick and the session timeouts.
    std::vector<std::pair<std::string, std::string>> shown = {};
    ServeTls tls = {};
    /// The maximum size of a client request, from 64 bytes to 16 MiB, which also limits a node's
    /// data. The server closes the connection on a larger request [jute.maxbuffer].
    std::size_t most_request_bytes = 1'048'575;
    /// If not empty, a client is served only after it has authenticated with one of these schemes:
    /// `digest`, `x509` or `ip` [enforce.auth.schemes]. This covers only the client ports. Protect
    /// the member's own port with MemberOptions::security, or at least `registry_needs_key`.
    std::vector<std::string> needed_schemes = {};
    bool skips_access_lists = false;  ///< if true, access lists are not checked [skipACL]
    /// If true, clients with write access to /zookeeper/config may change the server list
    /// (`ensemble`) with `reconfig` requests [reconfigEnabled]. The new list is stored in that
    /// registry node. The program is responsible for acting on it, as `quorate serve` does. If this
    /// member is named `server-N`, it rejects a request unless a majority of the new list's
    /// participants is connected. It matches members to the list's entries with server_id_of().
    bool reconfigurable = false;
    /// Options for the server's log, which is written in dispatch(). The server logs its status
    /// (category group, level info) and rejected clients (category net, level warning). Rejections
    /// are limited to ten lines per minute, plus a count of the suppressed lines.
    LogOptions log = {};
    /// A callback that dispatch() runs with the initial status and after each status change.
    std::function<void(const ServeStatus&)> on_status = {};
    /// A callback that dispatch() runs once per second with the metrics that `mntr` reports. They
    /// can be passed to MetricsServer::show().
    std::function<void(std::vector<ServerMetric>)> on_metrics = {};
};

}  // namespace quorate
