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
    /// Executes a command and returns its response. Returns an error text instead if the command is
    /// not in the whitelist or the server is not serving. "ruok" is exempt from both checks, and
    /// "isro" from the second.
    std::string answer(std::string_view word) const;

private:
    std::string mode() const;
    /// Returns the final lines of the responses to `srvr` and `stat`.
    std::string state() const;
    // Each of these functions builds the response to the four-letter command named beside it.
    std::string metrics() const;                    ///< mntr
    std::string settings() const;                   ///< conf
    std::string connections(bool in_detail) const;  ///< cons; also the client list of stat
    std::string watches() const;                    ///< wchs
    std::string watches_by_session() const;         ///< wchc
    std::string watches_by_path() const;            ///< wchp
    std::string sessions() const;                   ///< dump, which scans the whole tree

    Server& server_;
};

}  // namespace quorate::zookeeper
