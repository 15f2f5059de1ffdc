// Calls the features through the ZooKeeper port of the subject.
#include <deque>

#include "bench/features/interfaces.h"
#include "bench/features/zookeeper_client.h"

namespace quorate::bench::features {

namespace {

using Opcode = zookeeper::Operation;

constexpr std::int32_t ephemeral_mode = 1;

Operation set_first_znode(Stage& s, ZooKeeperClient& z) {
    return [&] { z.call(Opcode::set_data, "/nodes/0", s.payload, -1); };
}

void create_znode(ZooKeeperClient& z, const std::string& path, std::int32_t mode) {
    constexpr std::int32_t all_rights = 31;
    z.call(Opcode::create, path, "", 1, all_rights, "world", "anyone", mode);
}

Operation create_and_remove_znode(ZooKeeperClient& z, const std::string& path, std::int32_t mode) {
    return [=, &z] {
        create_znode(z, path, mode);
        z.call(Opcode::remove, path, -1);
    };
}

void create_ephemeral_listeners(Stage& s, ZooKeeperClient& z) {
    create_znode(z, "/present", 0);
    for (std::size_t i = 0; i < s.sizes.listeners; ++i) {
        create_znode(z, "/present/" + std::to_string(i), ephemeral_mode);
    }
}

/// Returns an operation that changes a znode, and waits until each listener's session has the
/// event.
Operation notify_sessions(Stage& s, ZooKeeperClient& z, const char* path, bool is_recursive) {
    auto& sessions = s.make<std::deque<ZooKeeperClient>>();
    while (sessions.size() < s.sizes.listeners) {
        sessions.emplace_back(z.port()).call(Opcode::add_watch, path, is_recursive ? 1 : 0);
    }
    return [&sessions, set = set_first_znode(s, z)] {
        set();
        for (ZooKeeperClient& each : sessions) each.receive();
    };
}

Operations<ZooKeeperClient> zookeeper_operations() {
    return {
        {"set", set_first_znode},
        {"sync",
         [](Stage&, ZooKeeperClient& z) -> Operation {
             return [&] { z.call(Opcode::sync, "/"); };
         }},
        {"get",
         [](Stage&, ZooKeeperClient& z) -> Operation {
             return [&] { z.call(Opcode::get_data, "/nodes/7", false); };
         }},
        {"exists",
         [](Stage&, ZooKeeperClient& z) -> Operation {
             return [&] { z.call(Opcode::exists, "/nodes", false); };
         }},
        {"children",
         [](Stage&, ZooKeeperClient& z) -> Operation {
             return [&] { z.call(Opcode::get_children, "/nodes", false); };
         }},
        {"create",
         [](Stage&, ZooKeeperClient& z) -> Operation {
             return create_and_remove_znode(z, "/nodes/new", 0);
         }},
        {"transaction",
         [](Stage& s, ZooKeeperClient& z) -> Operation {
             std::string parts;
             for (std::size_t i = 0; i < s.sizes.state; ++i) {
                 parts += encode_fields(Opcode::set_data, false, -1, "/nodes/0", s.payload, -1);
             }
             return [&z, multi = encode_fields(Opcode::several) + parts +
                                 encode_fields(-1, true, -1)] { z.call_encoded(multi); };
         }},
        {"watch",
         [](Stage& s, ZooKeeperClient& z) -> Operation {
             return notify_sessions(s, z, "/nodes/0", false);
         }},
        {"watch-tree",
         [](Stage& s, ZooKeeperClient& z) -> Operation {
             return notify_sessions(s, z, "/nodes", true);
         }},
        {"set-beside-views",
         [](Stage& s, ZooKeeperClient& z) -> Operation {
             for (std::size_t i = 0; i < s.sizes.listeners; ++i) {
                 z.call(Opcode::add_watch, "/other/" + std::to_string(i), 0);
             }
             return set_first_znode(s, z);
         }},
        {"announce",
         [](Stage& s, ZooKeeperClient& z) -> Operation {
             create_ephemeral_listeners(s, z);
             return create_and_remove_znode(z, "/present/new", ephemeral_mode);
         }},
        {"ephemerals",
         [](Stage& s, ZooKeeperClient& z) -> Operation {
             create_ephemeral_listeners(s, z);
             return [&] { z.call(Opcode::get_ephemerals, "/"); };
         }},
        {"session",
         [](Stage& s, ZooKeeperClient& z) -> Operation {
             for (std::size_t i = 0; i < s.sizes.listeners; ++i) s.make<ZooKeeperClient>(z.port());
             return [&] { ZooKeeperClient(z.port()).call(Opcode::close_session); };
         }},
    };
}

}  // namespace

bool zookeeper_has(std::string_view feature) {
    return zookeeper_operations().contains(feature);
}

Burst start_on_zookeeper_port(Stage& stage, std::string_view feature) {
    Group& subject = stage.join();
    auto& serves = stage.make<bool>();
    const auto port = stage.subject_coordinator().serve_registry(
        subject, {.host = "127.0.0.1",
                  .port = 0,
                  .most_per_address = 0,
                  .log = {.levels = {}},
                  .on_status = [&serves](const ServeStatus& now) { serves = now.serves; }});
    if (!port) throw Failed(port.error().message);
    stage.until([&] { return serves; });
    Operation operation;
    stage.beside([&] {
        operation = zookeeper_operations().at(feature)(stage, stage.make<ZooKeeperClient>(*port));
    });
    return repeated_beside(stage, operation);
}

}  // namespace quorate::bench::features
