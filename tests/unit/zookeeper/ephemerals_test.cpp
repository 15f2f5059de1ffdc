// getEphemerals, which scans the tree only once.
#include "tests/unit/zookeeper/caller.h"

namespace quorate::zookeeper {
namespace {

using EphemeralPaths = std::vector<std::string>;

void create_ephemeral(Caller& caller, std::string_view path) {
    caller.ask(Operation::create, create_body(path, "", 1));
}

/// Creates /m and 25,000 children, which take three turns to scan.
void create_many_znodes(Plant& plant, const Caller& caller) {
    std::vector<registry::Part> parts;
    for (int i = 0; i < 25'000; ++i) {
        parts.emplace_back(
            registry::Create{.path = "/m/" + std::to_string(i), .make_parents = true});
        if (parts.size() == 1000)
            plant.store.change({caller.session.id, {}}, std::exchange(parts, {}),
                               [](const Changed&) {});
    }
    plant.turn();
}

void ask_for_ephemerals(Caller& caller, std::string_view prefix) {
    std::string body;
    RecordWriter(body).bytes(prefix);
    caller.ask(Operation::get_ephemerals, body);
}

/// Runs the server until it has a response, and returns the number of turns.
int turns_until_response(Plant& plant, const Caller& caller) {
    int turns = 0;
    for (; turns < 100 && plant.server.output(caller.id(), plant.now).bytes.empty(); ++turns)
        plant.server.turn(plant.now);
    return turns;
}

EphemeralPaths next_paths(Caller& caller) {
    const Heard heard = caller.next();
    RecordReader reader = heard.reader();
    EphemeralPaths paths(static_cast<std::size_t>(reader.number()));
    for (std::string& path : paths) path = reader.string();
    return paths;
}

EphemeralPaths ephemerals_of(Plant& plant, Caller& caller, std::string_view prefix) {
    caller.text();  // discards the earlier responses
    ask_for_ephemerals(caller, prefix);
    turns_until_response(plant, caller);
    return next_paths(caller);
}

TEST(GetEphemerals, ScansTheTreeOnceAndInSteps) {
    Plant plant;
    Caller caller(plant);
    caller.greet();
    create_many_znodes(plant, caller);
    create_ephemeral(caller, "/z");
    caller.text();
    ask_for_ephemerals(caller, "/");
    EXPECT_GE(turns_until_response(plant, caller), 2);
    EXPECT_EQ(next_paths(caller), EphemeralPaths{"/z"});

    create_ephemeral(caller, "/a");
    caller.text();
    ask_for_ephemerals(caller, "/");
    EXPECT_LE(turns_until_response(plant, caller), 1);
    EXPECT_EQ(next_paths(caller), (EphemeralPaths{"/a", "/z"}));
}

TEST(GetEphemerals, IncludesChangesBehindAnUnfinishedScan) {
    Plant plant;
    Caller owner(plant);
    Caller scanner(plant);
    owner.greet();
    scanner.greet();
    create_many_znodes(plant, owner);
    create_ephemeral(owner, "/a");
    plant.turn();
    ask_for_ephemerals(scanner, "/");
    plant.server.turn(plant.now);
    ASSERT_TRUE(plant.server.output(scanner.id(), plant.now).bytes.empty());
    owner.ask(Operation::remove, remove_body("/a"));
    create_ephemeral(owner, "/b");
    create_ephemeral(owner, "/z");
    EXPECT_EQ(ephemerals_of(plant, owner, "/"), (EphemeralPaths{"/b", "/z"}));
}

TEST(GetEphemerals, ListsOnlyTheSessionsZnodesWithThePrefix) {
    Plant plant;
    Caller first(plant);
    Caller second(plant);
    first.greet();
    second.greet();
    for (const char* path : {"/a", "/ab", "/b"}) create_ephemeral(first, path);
    create_ephemeral(second, "/ac");
    EXPECT_EQ(ephemerals_of(plant, first, "/a"), (EphemeralPaths{"/a", "/ab"}));

    // /ab changes its owner within one turn.
    first.ask(Operation::remove, remove_body("/ab"));
    create_ephemeral(second, "/ab");
    EXPECT_EQ(ephemerals_of(plant, first, "/"), (EphemeralPaths{"/a", "/b"}));
    EXPECT_EQ(ephemerals_of(plant, second, "/"), (EphemeralPaths{"/ab", "/ac"}));

    plant.store.has_lists = false;
    first.ask(Operation::remove, remove_body("/a"));
    plant.turn();
    plant.store.has_lists = true;
    EXPECT_EQ(ephemerals_of(plant, first, "/"), EphemeralPaths{"/b"});
}

}  // namespace
}  // namespace quorate::zookeeper
