// Implements ZooKeeper's four-letter commands, which operators and health checks send without a
// session and which return plain text.
#pragma once

#include <string>
#include <string_view>

namespace quorate::zookeeper {

class Server;
struct Client;

class FourLetterCommands {
public:
    explicit FourLetterCommands(Server& server) : server_(server) {}

    static bool is_command(std::string_view text);
    /// Executes a command and returns its response, or a rejection if it is not in the whitelist.
    std::string answer(std::string_view word) const;

private:
    std::string version() const;
    std::string mode() const;
    std::string latencies() const;
    std::string state() const;                      ///< The final lines of srvr and stat.
    std::string metrics() const;                    ///< mntr
    std::string environment() const;                ///< envi
    std::string settings() const;                   ///< conf
    std::string connections(bool in_detail) const;  ///< cons, stat
    std::string watches() const;                    ///< wchs
    std::string watches_by_session() const;         ///< wchc
    std::string watches_by_path() const;            ///< wchp
    std::string sessions() const;                   ///< dump, which scans the whole tree
    void reset_stats(bool of_connections) const;

    Server& server_;
};

}  // namespace quorate::zookeeper
