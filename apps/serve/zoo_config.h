// Reads the configuration file of a ZooKeeper server, and tells what a member that serves in its
// place is to be. A setting that says who the servers are, where they listen or who is let in is
// obeyed, or the file is refused.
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
    std::string component;  ///< "server-1"
    GroupSpec spec;
    MemberOptions member;
    ServeOptions serve;
    EnsembleConfig ensemble;           ///< as the file has it; no servers: this one serves alone
    std::uint64_t id = 0;              ///< its own among them
    std::string metrics;               ///< HOST:PORT, or off
    std::vector<std::string> unknown;  ///< names of settings that are ignored
    /// Names of settings that the file sets to different values. The last value is used.
    std::vector<std::string> overridden;
};

/// Errors: bad_argument, with a sentence that names the line or the setting; unusable_data: its
/// dataDir holds the data of Apache's server, and none of ours.
Result<ZooConfig> read_zoo_config(const std::string& file);
/// The same of its text; `my_id`: the text of the file myid. It reads the files
/// that the text names, and doesn't look into dataDir.
Result<ZooConfig> parse_zoo_config(const std::string& text, const std::string& my_id);

/// Errors: bad_argument, if it is empty, can't be read, or is longer than 1 MiB.
Result<std::string> read_short_file(const std::string& file);
/// Whether a server's line says "any address of this host".
bool is_any_address(const std::string& host);
/// Where the other servers reach it.
std::string endpoint_of(const EnsembleServer& server);

}  // namespace quorate::apps
