// ZooKeeper's clients: programs written for ZooKeeper (with kazoo, Curator or its C library) use a group's
// registry unchanged, through any member that serves them. `quorate serve` does this as a program of its
// own.
//
//   const auto port = coordinator.serve_registry(plant, {.port = 2181});
//   if (!port) return report(port.error());
//   while (running()) coordinator.dispatch(10ms);   // they are served meanwhile, on this thread
//
// docs/how-to/zookeeper.md says what clients can do, and what differs from ZooKeeper.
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

/// TLS for clients, on a port of its own. The names in brackets are those of zoo.cfg.
struct ServeTls {
    std::uint16_t port = 0;     ///< 0: none [secureClientPort]
    std::string host = {};      ///< as in ServeOptions [secureClientPortAddress]
    bool alone = false;         ///< serve TLS clients only
    /// The server's certificate and its key: PEM, or PKCS #12 where the name ends in .p12 or .pfx [ssl.keyStore.location].
    std::string key_file = {};
    std::string key_password = {};  ///< [ssl.keyStore.password]
    /// The certificates that must have signed those of clients, in the same formats
    /// [ssl.trustStore.location].
    std::string trust_file = {};
    std::string trust_password = {};  ///< [ssl.trustStore.password]
    /// Whether clients show a certificate. Access lists then know them as x509:SUBJECT [ssl.clientAuth: need,
    /// want, none].
    enum class Certificates : std::uint8_t { needed, asked, none } certificates = Certificates::needed;
};

/// A number of a server, by the name and in the unit that Apache's server has for it. docs/how-to/observability.md lists
/// them.
struct ServerMetric {
    std::string name;     ///< as in `mntr`, without zk_
    std::string meaning;  ///< a sentence
    /// A counter only grows. A summary is the sum of `count` times.
    enum class Kind : std::uint8_t { gauge, counter, summary } kind = Kind::gauge;
    double value = 0;
    std::uint64_t count = 0;  ///< of a summary
};

/// How a server stands.
struct ServeStatus {
    bool serves = false;   ///< clients can open sessions and write
    std::string sentence;  ///< "serves clients as follower; server-2 leads"
    bool operator==(const ServeStatus&) const = default;
};

/// The names in brackets are those of zoo.cfg.
struct ServeOptions {
    /// Where clients connect: an address or a name of this host; empty: all addresses [clientPortAddress].
    std::string host = {};
    std::uint16_t port = 2181;  ///< 0: one that the system chooses [clientPort]
    /// The unit of clients' timeouts [tickTime].
    Duration tick = std::chrono::seconds(3);
    Duration least_timeout = {};        ///< 0: 2 ticks [minSessionTimeout]
    Duration most_timeout = {};         ///< 0: 20 ticks [maxSessionTimeout]
    std::size_t most_per_address = 60;  ///< connections of one host; 0: any number [maxClientCnxns]
    /// Which four-letter words are answered, beside `ruok`; "*": all [4lw.commands.whitelist].
    std::vector<std::string> words = {"srvr"};
    /// USER:DIGEST of the user who may do anything, as in an access list; empty: nobody.
    std::string super_digest = {};
    /// The data that clients read at /zookeeper/config. Curator connects to the addresses in it. Empty: Curator
    /// keeps its own addresses.
    std::string ensemble = {};
    /// The answer to the four-letter word `conf`.
    std::vector<std::pair<std::string, std::string>> shown = {};
    ServeTls tls = {};
    /// The longest request of a client, 64 bytes to 16 MiB, and so the bound on a node's data. A longer one ends
    /// the connection [jute.maxbuffer].
    std::size_t most_request_bytes = 1'048'575;
    /// A client is served once it has authenticated by one of these schemes: `digest`, `x509`, `ip`. Empty:
    /// everybody is served [enforce.auth.schemes].
    std::vector<std::string> needed_schemes = {};
    bool skips_access_lists = false;  ///< every client may do anything [skipACL]
    /// Clients may change `ensemble` by `reconfig` requests, if they may write /zookeeper/config. The new text is
    /// that node of the registry. Acting on it is up to the program, as `quorate serve` does [reconfigEnabled].
    /// If this member is named `server-N`, it refuses a request unless a majority of the new participants is connected;
    /// it identifies them by server_id_of().
    bool reconfigurable = false;
    /// The server's own lines, written in dispatch(): its status (group, info) and clients that it has refused (net,
    /// warning; ten lines a minute at most, and how many were left out).
    LogOptions log = {};
    /// Called in dispatch(): at first, and whenever the status has changed.
    std::function<void(const ServeStatus&)> on_status = {};
    /// Called in dispatch() once a second, with what `mntr` tells: for MetricsServer::show().
    std::function<void(std::vector<ServerMetric>)> on_metrics = {};
};

}  // namespace quorate
