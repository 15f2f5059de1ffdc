// Four-letter words: what people and probes ask a server without a session, and read as text.
#pragma once

#include <string>
#include <string_view>

namespace quorate::zookeeper {

class Server;
struct Client;

class Words {
public:
    explicit Words(Server& server) : server_(server) {}

    static bool is_word(std::string_view text);
    /// Of a word that may not be asked, that it isn't.
    std::string answer(std::string_view word) const;

private:
    std::string version() const;
    std::string mode() const;
    std::string latencies() const;
    std::string state() const;                      ///< as srvr and stat end
    std::string metrics() const;                    ///< mntr
    std::string environment() const;                ///< envi
    std::string settings() const;                   ///< conf
    std::string connections(bool in_detail) const;  ///< cons, stat
    std::string watches() const;                    ///< wchs
    std::string watches_by_session() const;         ///< wchc
    std::string watches_by_path() const;            ///< wchp
    std::string sessions() const;                   ///< dump: walks through the whole tree
    void forget_figures(bool of_connections) const;

    Server& server_;
};

}  // namespace quorate::zookeeper
