// Serves a group's registry to ZooKeeper clients, by connecting the sockets, the protocol server
// and the store that is backed by the group.
//
// All calls must come from the component's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "group/component/server_interface.h"
#include "quorate/group.h"
#include "quorate/zookeeper.h"
#include "zookeeper/server/sockets.h"
#include "zookeeper/serving/client_store.h"
#include "zookeeper/serving/serving_mode.h"
#include "zookeeper/serving/tls_reloader.h"

namespace quorate::serving {

class ServedRegistry final : public group::ServerInterface {
public:
    /// `name` is the group's name and `component` is this member's name, as shown in log records.
    ServedRegistry(group::ServingBackend group, std::string name, std::string component,
                   const ServeOptions& options);

    /// Opens the listening sockets. Returns the plaintext port, or the TLS port if only TLS is
    /// served. Returns an error if a port cannot be bound or the TLS files cannot be loaded.
    Result<std::uint16_t> listen(const ServeOptions& options, bool trusts_network);
    int descriptor() const override { return sockets_.descriptor(); }
    void turn() override;

private:
    zookeeper::Settings settings_of(const ServeOptions& options);
    void sync(const std::function<void(bool)>& done);
    std::optional<ServingMode::Mode> mode();
    std::set<std::uint64_t> connected_servers(std::uint64_t own_id) const;
    void notice_status(base::Nanos now);
    void reload_tls(base::Nanos now);
    void add_metrics(std::vector<ServerMetric>& rows);
    void log(LogModule module, LogLevel level, const std::string& text) const;

    const group::ServingBackend group_;
    const std::string name_;
    const std::string component_;
    const LogOptions log_;
    const std::function<void(const ServeStatus&)> on_status_;
    const base::Nanos began_;
    /// The group status and serving mode as of the last turn. The status message in `reported_` is
    /// rebuilt only when one of these two changes.
    std::shared_ptr<const GroupStatus> seen_status_;
    std::optional<ServingMode::Mode> seen_mode_;
    ServeStatus reported_;
    std::uint64_t led_term_ = 0;  ///< The last term in which this member was seen as leader.
    base::Nanos leads_since_{};
    ServingMode mode_;
    ClientStore store_;
    zookeeper::Server server_;
    zookeeper::Sockets sockets_;
    std::optional<TlsReloader> reloader_;  ///< Set if ServeTls::reloads is.
};

}  // namespace quorate::serving
