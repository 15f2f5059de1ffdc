// Runs the C++ snippets of docs/how-to/registry.md in a group of one, and checks the documented
// behaviour.
#include <gtest/gtest.h>

#include <algorithm>

#include "registry_manual.h"

namespace {

quorate::Coordinator& own_coordinator() {
    static quorate::Coordinator own{{.component = "anna", .beacon = ""}};
    return own;
}

/// The calls that the snippets made to the component, and the condition that ends go_on().
std::vector<std::string> told;
std::function<bool()> is_enough;
bool was_enough = false;

}  // namespace

quorate::Coordinator& coordinator = own_coordinator();
quorate::Group& plant = coordinator.join_group("plant", "A", {.size = 1});
quorate::Registry& registry = plant.registry();

void use(std::string_view name, std::string_view data) {
    told.push_back("use " + std::string(name) + " " + std::string(data));
}
void apply(std::string_view data) {
    told.push_back("apply " + std::string(data));
}
void report(const quorate::Error& why) {
    told.push_back("report " + why.message);
}
void write(std::uint64_t token) {
    told.emplace_back(token > 0 ? "write" : "write without a token");
}
void greet(std::string_view name) {
    told.push_back("greet " + std::string(name));
}
void start() {
    told.emplace_back("start");
}
void lead() {
    told.emplace_back("lead");
}
void follow() {
    told.emplace_back("follow");
}
void careful(bool yes) {
    told.emplace_back(yes ? "careful" : "carefree");
}
bool running() {
    return false;
}
void go_on() {
    const auto end = std::chrono::steady_clock::now() + 15s;
    while (!(was_enough = is_enough()) && std::chrono::steady_clock::now() < end) {
        coordinator.dispatch(10ms);
    }
}

namespace {

bool was_told(const std::string& what) {
    return std::find(told.begin(), told.end(), what) != told.end();
}

/// Runs the only snippet that contains `text`, until `enough` returns true.
void run(const std::string& text, const std::function<bool()>& enough) {
    told.clear();
    is_enough = enough;
    was_enough = false;
    int found = 0;
    for (const Piece& piece : pieces()) {
        if (piece.text.find(text) == piece.text.npos) continue;
        ++found;
        piece.run();
    }
    EXPECT_EQ(found, 1) << text;
    EXPECT_TRUE(was_enough) << text << testing::PrintToString(told);
}
void run_until_told(const std::string& text, const std::string& what) {
    run(text, [&] { return was_told(what); });
}
/// Creates a node, replacing one that an earlier test has left.
void make(const std::string& path, const std::string& data = "") {
    if (registry.find(path)) {
        EXPECT_TRUE(plant.await(registry.remove(path)));
    }
    const auto made = plant.await(registry.create(path, data, {.make_parents = true}));
    EXPECT_TRUE(made) << made.error().message;
}

TEST(RegistryManual, AnnouncesAndDiscoversServers) {
    run("registry.announce(\"/web", [] { return registry.find("/web/10.0.0.7:8080").exists(); });
    make("/web/other", "its data");
    run_until_told("registry.watch(\"/web\"", "use other its data");
    run_until_told("/night-shift", "greet web-7");
}

TEST(RegistryManual, SharesAConfiguration) {
    make("/config", "level=info\n");
    run_until_told("quorate::update", "apply level=info\nthreads=2\n");
}

TEST(RegistryManual, AcquiresALockAndElectsALeader) {
    run_until_told("quorate::Lock disk", "write");
    run_until_told("lead();", "lead");
    quorate::Lock chief(registry, "/chief", {.name = "web-7"});
    chief.acquire();
    run("quorate::contenders", [&] { return chief.held(); });
    run_until_told("quorate::contenders", "greet web-7");
}

TEST(RegistryManual, CommitsATransaction) {
    make("/config");
    for (int i = 0; i < 3; ++i) EXPECT_TRUE(plant.await(registry.set("/config", "")));
    make("/c");
    run(".held(chief)", [] { return registry.find("/b").exists() || !told.empty(); });
    EXPECT_TRUE(told.empty()) << testing::PrintToString(told);
    EXPECT_FALSE(registry.find("/c"));
}

TEST(RegistryManual, StartsWaitingWorkWhenTheGateNodeIsCreated) {
    run_until_told("registry.create(\"/go\")", "start");
}

TEST(RegistryManual, ReportsTheSessionState) {
    run_until_told("registry.on_session", "carefree");
}

}  // namespace
