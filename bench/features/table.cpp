#include "bench/features/table.h"

#include "quorate/mirror.h"
#include "quorate/recipes/adverts.h"

namespace quorate::bench::features {

namespace {

namespace prepare {

/// The first peer subscribes to "topic", and to as many other topics as there are listeners.
void subscriber(Stage& s) {
    for (std::size_t i = 0; i < s.sizes.listeners; ++i) {
        s.first_peer().subscribe("other/" + std::to_string(i), s.done());
    }
    s.await(s.first_peer().subscribe("topic", s.done()));
}

/// Peer P advertises the names P/0 to P/7.
void adverts(Stage& s) {
    for (std::size_t peer = 0; peer < s.peers().size(); ++peer) {
        for (int i = 0; i < 8; ++i) {
            advertise(*s.peers()[peer], std::to_string(peer) + '/' + std::to_string(i), s.payload);
        }
    }
    s.until([&] { return discover_all(s.first_peer()).size() == 8 * s.peers().size(); });
}

void expiring_nodes(Stage& s) {
    s.fill("/leases", s.sizes.state, "", {.expires_after = std::chrono::hours(1)});
}

/// Each property of /settings is a link to a property of /defaults. /settings/main links to /nodes.
void links(Stage& s) {
    std::string settings = R"({"main ->": "/nodes")";
    std::string defaults = R"({"version": 1)";
    for (std::size_t i = 0; i < s.sizes.state; ++i) {
        settings += ", \"key" + std::to_string(i) + R"( =>": "/defaults")";
        defaults += ", \"key" + std::to_string(i) + R"(": "value")";
    }
    s.await(s.first_peer().registry().commit(
        Transaction{}.create("/settings", settings + '}').create("/defaults", defaults + '}'),
        s.done()));
}

void budget_holders(Stage& s) {
    for (Group* peer : s.peers()) {
        Budget& budget = s.make<Budget>(peer->registry(), "/budget", ample_budget);
        budget.want(10);
        s.until([&] { return budget.held() == 10; });
    }
}

void replicas(Stage& s) {
    for (Group* peer : s.peers()) {
        s.make<Replicated>(*peer, "bench", s.make<ConstantMachine>(s.sizes.state));
    }
}

void mirrors(Stage& s) {
    for (Group* peer : s.peers()) s.make<Mirror>(*peer, "bench", s.sizes.payload);
}

}  // namespace prepare

namespace vary {
constexpr Varied members{"members", &Sizes::members};
constexpr Varied nodes{"nodes", &Sizes::nodes};
constexpr Varied listeners{"listeners", &Sizes::listeners};
constexpr Varied payload{"payload", &Sizes::payload};
constexpr Varied state{"state", &Sizes::state};
}  // namespace vary

// Whatever goes through the log must reach every member, so its work grows with the members.
constexpr double constant = 1;
constexpr double linear = 10;
constexpr double quadratic = 100;

constexpr Row all_rows[] = {
    // ---- membership ----
    {"idle", vary::members, 3, linear},  // 100 ms without requests
    {"join", vary::members, 3, linear},  // the subject leaves and joins again
    {"join", vary::nodes, 1000, linear},
    {"transfer", vary::members, 3, linear},
    {"fencing-token", vary::members, 3, constant},
    {"lease-until", vary::members, 3, constant, prepare::adverts},
    {"roster", vary::members, 3, linear},
    {"status", vary::members, 3, linear},
    {"page", vary::members, 3, linear},                            // one second of `quorate page`
    {"set-property", vary::members, 3, linear, prepare::adverts},  // until MemberChanged
    {"property", vary::members, 3, constant, prepare::adverts},
    {"discover", vary::members, 3, constant, prepare::adverts},
    {"discover-group", vary::members, 3, constant, prepare::adverts},
    // ---- messages ----
    {"send", vary::members, 3, linear},
    {"send", vary::payload, 10'000, linear},
    {"send-ordered", vary::members, 3, linear},
    {"send-ordered", vary::payload, 10'000, linear},
    {"send-to-leader", vary::members, 3, constant},
    {"ask", vary::members, 3, constant},
    {"ask", vary::payload, 10'000, linear},
    {"publish", vary::members, 3, constant, prepare::subscriber},
    {"publish", vary::listeners, 100, constant, prepare::subscriber},
    {"sync", vary::members, 3, linear},
    // ---- votes and actions ----
    {"vote", vary::members, 3, linear},
    {"vote", vary::payload, 6000, linear},
    {"action", vary::members, 3, linear},   // is agreed on, and then cancelled
    {"action", vary::state, 50, constant},  // beside that many pending actions
    // ---- replicated state ----
    {"submit", vary::members, 3, linear, prepare::replicas},
    {"submit", vary::payload, 10'000, linear, prepare::replicas},
    {"submit", vary::state, 100'000, constant, prepare::replicas},
    {"submit-once", vary::state, 200, constant, prepare::replicas},  // that many sources
    {"propose", vary::members, 3, linear, prepare::replicas},
    {"mirror", vary::members, 3, linear, prepare::mirrors},  // one cycle of a 1 kHz loop
    {"mirror", vary::payload, 10'000, linear, prepare::mirrors},
    // ---- the registry ----
    {"get", vary::nodes, 1000, constant},
    {"get", vary::payload, 50'000, linear},
    {"exists", vary::nodes, 1000, constant},  // of /nodes
    {"exists", vary::payload, 50'000, constant},
    {"children", vary::nodes, 1000, linear},  // their names
    {"children", vary::payload, 50'000, constant},
    {"set", vary::members, 3, linear},
    {"set", vary::nodes, 1000, constant},
    {"set", vary::payload, 10'000, linear},
    {"create", vary::nodes, 1000, constant},  // and remove
    {"transaction", vary::state, 50, linear},
    {"remove-all", vary::state, 100, linear},  // that many nodes are created first
    {"export", vary::nodes, 1000, linear},
    {"import", vary::nodes, 1000, linear},  // of what the registry already holds
    {"import", vary::payload, 20'000, linear},
    {"watch", vary::nodes, 1000, constant},  // from a change until all views have it
    {"watch", vary::listeners, 20, linear},
    {"watch-tree", vary::nodes, 1000, constant},
    {"set-beside-views", vary::listeners, 500, constant},
    {"set-beside-presences", vary::listeners, 200, constant},
    {"set-beside-waiters", vary::listeners, 50, constant},
    {"announce", vary::listeners, 100, constant},  // and withdraw, beside that many presences
    {"ephemerals", vary::nodes, 1000, constant},
    {"session", vary::listeners, 20, constant},  // opens and closes, beside that many others
    {"expiry", vary::state, 2000, constant, prepare::expiring_nodes, true},  // of a 10 ms life
    // ---- recipes ----
    {"lock", vary::members, 3, linear},  // and unlock
    {"lock-hand-over", vary::listeners, 20, constant},
    {"contenders", vary::listeners, 20, linear},
    {"lease", vary::state, 100, constant, prepare::expiring_nodes},  // that many other holders
    {"update", vary::payload, 10'000, linear},
    {"add", vary::state, 10, linear},                   // that many calls at once
    {"queue", vary::state, 200, constant},              // a put and a take, behind that many items
    {"queue-consumers", vary::listeners, 2, constant},  // ten items
    {"barrier", vary::members, 3, quadratic},  // each member's arrival must reach all others
    {"partition", vary::state, 50, linear},    // until the subject owns that many items
    {"partition-owns", vary::state, 100, constant},
    {"hash-ring", vary::nodes, 10, constant},  // the owner of a key
    {"budget", vary::members, 3, linear,
     prepare::budget_holders},  // until a higher wish is granted
    {"register-server", vary::nodes, 1000, constant},
    {"resolve", vary::nodes, 1000, constant, prepare::links},
    {"properties", vary::state, 20, linear, prepare::links},  // that many links
};

}  // namespace

std::span<const Row> table() {
    return all_rows;
}

}  // namespace quorate::bench::features
