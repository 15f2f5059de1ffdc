// Clients from outside of the group, and the members that serve them: each keeps a node, by changes
// of which one builds on the other, and goes on at another member when its own says nothing.
//
// Rules: what a client asks for is done once and in its order; no session ends while its client may
// believe that it goes on; what the log can't take is refused in its turn.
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
    /// A process has had a turn: who is served there is told its news.
    void turned(Process& process);

private:
    struct Client {
        std::string path;
        zookeeper::Session session;  ///< id 0: it needs a new one
        IncarnationId incarnation;   ///< that has given it the session
        std::uint64_t since = 0;     ///< index: who has applied that knows the session
        Life server = 0;             ///< 0: it looks for one
        bool is_served = false;      ///< the server has let it in
        bool waits = false;          ///< for what it has asked for
        bool has_node = false;
        std::int64_t version = 0;  ///< of that
        Nanos heard_at{};          ///< simulated time: it was told something
        std::uint64_t visit = 0;   ///< counts its servers: late answers are those of a former one
        std::uint64_t writes = 0;
        /// From then on it knows that the session may be over.
        Nanos believes_until() const { return heard_at + 2 * timeout / 3; }
    };
    static constexpr Nanos timeout = std::chrono::seconds(2);

    void act_later(Client& client);
    void act(Client& client);
    void look_for_server(Client& client);
    void let_in(Client& client, const serving::ClientStore& store,
                const zookeeper::Session& session);
    /// Whether a server may tell it something now.
    bool is_confirmed(const Client& client, const serving::ClientStore& store);
    void write(Client& client, serving::ClientStore& store);
    void look_at_sessions(const Process& process) const;
    /// Null: no component runs there.
    serving::ClientStore* store_of(Life life);

    World& world_;
    base::Random random_;
    std::vector<std::unique_ptr<Client>> clients_;
    std::map<Life, std::unique_ptr<serving::ClientStore>> stores_;
};

}  // namespace quorate::sim
