// Simulates external clients and the members that serve them. Each client updates one node with
// versioned writes, and moves to another member when its server stops responding.
//
// Invariants: a client's requests are applied once and in order. No session ends while its client
// may still consider it valid. Invalid requests are rejected in request order.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/world/world.h"
#include "zookeeper/serving/client_store.h"

namespace quorate::sim {

class OutsideClients {
public:
    OutsideClients(World& world, std::uint64_t seed) : world_(world), random_(seed) {}

    void begin();
    /// Delivers pending responses to the clients of `process`. Call it after each loop iteration.
    void turned(Process& process);

private:
    struct Client {
        std::string path;
        zookeeper::Session session;  ///< id 0 if the client needs a new session
        IncarnationId incarnation;   ///< the incarnation that granted the session
        std::uint64_t since = 0;     ///< the server's applied index when it accepted the session
        Life server = 0;             ///< 0 while the client has no server
        bool is_served = false;      ///< the server has accepted the session
        bool waits = false;          ///< a request is outstanding
        bool has_node = false;
        std::int64_t version = 0;  ///< the expected version of the client's registry node
        Nanos heard_at{};          ///< simulated time of the last response
        std::uint64_t visit = 0;   ///< counts connections, to detect a former server's responses
        std::uint64_t writes = 0;
        /// Returns the time from which the client knows that its session may have expired.
        Nanos believes_until() const { return heard_at + 2 * timeout / 3; }
    };
    static constexpr Nanos timeout = std::chrono::seconds(2);

    void act_later(Client& client);
    void act(Client& client);
    void look_for_server(Client& client);
    void let_in(Client& client, const serving::ClientStore& store,
                const zookeeper::Session& session);
    /// Returns true if the session was confirmed recently enough for the server to respond.
    bool is_confirmed(const Client& client, const serving::ClientStore& store);
    void write(Client& client, serving::ClientStore& store);
    void look_at_sessions(const Process& process) const;
    /// Returns the store of `life`, or null if that process has ended or is leaving.
    serving::ClientStore* store_of(Life life);

    World& world_;
    base::Random random_;
    std::vector<std::unique_ptr<Client>> clients_;
    std::map<Life, std::unique_ptr<serving::ClientStore>> stores_;
};

}  // namespace quorate::sim
