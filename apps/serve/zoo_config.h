// Reads a ZooKeeper configuration file (zoo.cfg), and converts it to the options of `quorate
// serve`. The file is rejected if ignoring an unsupported setting would affect the set of servers,
// their addresses or access control.
//
//   const auto read = read_zoo_config("/etc/zookeeper/conf/zoo.cfg");
//   if (!read) return complain("serve", read.error().message);
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "quorate/quorate.h"
#include "quorate/zookeeper_servers.h"

namespace quorate::apps {

struct ZooConfig {
    std::string component;  ///< the component name, such as "server-1"
    GroupSpec spec;
    MemberOptions member;
    ServeOptions serve;
    /// The server.N lines of zoo.cfg or its dynamicConfigFile; empty for a standalone server
    EnsembleConfig ensemble;
    std::uint64_t id = 0;  ///< this server's id, from `myid`; 0 for a standalone server
    std::string metrics;   ///< where to serve Prometheus metrics: HOST:PORT, or "off"
    /// One warning for each setting that has doubtful syntax, is ignored, or is set more than once.
    std::vector<std::string> warnings;
};

/// Reads and parses `file`. Errors:
/// - bad_argument, with a message that names the file and any faulty line or setting.
/// - unusable_data, if there is no Quorate data yet, but dataDir or dataLogDir holds Apache
/// ZooKeeper's data or cannot be checked for it.
Result<ZooConfig> read_zoo_config(const std::string& file);
/// Parses the text of a zoo.cfg. `my_id` is the text of the file myid. Reads the files that
/// dynamicConfigFile and the passwordPath settings name, but does not look for data in dataDir.
Result<ZooConfig> parse_zoo_config(const std::string& text, const std::string& my_id);

/// Returns the names that `file` sets, in lower case. The result is empty if it is unreadable.
std::vector<std::string> read_setting_names(const std::string& file);
/// Returns true if `host` is a wildcard address, such as 0.0.0.0.
bool is_any_address(const std::string& host);
/// Returns the endpoint at which the other servers connect to `server`.
std::string endpoint_of(const EnsembleServer& server);

}  // namespace quorate::apps
