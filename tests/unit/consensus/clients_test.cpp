// The sessions of external clients: ordering, deduplication, moves between servers, and closing.
#include "consensus/clients.h"

#include "tests/unit/consensus/group_story.h"

namespace quorate::consensus {
namespace {

constexpr Password secret = {'s', 'e', 'c', 'r', 'e', 't'};

struct ClientStory : GroupStory {
    ClientStory() : GroupStory(3) {}

    ClientOpened open(std::uint64_t server, std::uint64_t session = 0, Password password = secret) {
        const auto effects =
            apply(OpenClient{member(server), ++request, session, password, 10'000});
        const auto* opened = only<ClientOpened>(effects);
        return opened != nullptr ? *opened : ClientOpened{};
    }
    Effects create(const ClientOpened& client, std::uint64_t number, const std::string& path) {
        return apply(ChangeRegistry{
            .from = client.server,
            .parts = {registry::Create{.path = path, .lifetime = registry::Lifetime::ephemeral}},
            .client = Turn{client.session, client.link, number}});
    }
    bool has(const std::string& path) const {
        return machine.registry().tree().find(path) != nullptr;
    }

    std::uint64_t request = 0;
};

TEST(Clients, GetSessionIdsDistinctFromThoseOfMembers) {
    ClientStory group;
    const ClientOpened client = group.open(1);
    const ClientOpened other = group.open(1);
    EXPECT_NE(client.session, other.session);
    for (const auto& [member, session] : group.machine.sessions()) {
        EXPECT_NE(client.session, session);
        EXPECT_NE(other.session, session);
    }
}

TEST(Clients, HaveTheirChangesAppliedOnceAndInOrder) {
    ClientStory group;
    const ClientOpened client = group.open(1);
    EXPECT_TRUE(group.create(client, 2, "/second").empty()) << "the first is missing";
    EXPECT_NE(only<ClientChanged>(group.create(client, 1, "/first")), nullptr);
    EXPECT_TRUE(group.create(client, 1, "/again").empty());
    EXPECT_NE(only<ClientChanged>(group.create(client, 2, "/second")), nullptr);
    EXPECT_TRUE(group.has("/first") && group.has("/second"));
    EXPECT_FALSE(group.has("/again"));
}

TEST(Clients, UseUpASequenceNumberForARejectedChange) {
    ClientStory group;
    const ClientOpened client = group.open(1);
    group.create(client, 1, "/a");
    const auto effects = group.create(client, 2, "/a");
    const auto* refused = only<ClientChanged>(effects);
    ASSERT_NE(refused, nullptr);
    EXPECT_EQ(refused->outcome.error->code, ErrorCode::node_exists);
    EXPECT_EQ(refused->at, group.machine.registry_changed_at());
    EXPECT_NE(only<ClientChanged>(group.create(client, 3, "/b")), nullptr);
}

TEST(Clients, KeepTheirEphemeralNodesWhenMovingToAnotherServer) {
    ClientStory group;
    const ClientOpened client = group.open(1);
    group.create(client, 1, "/mine");
    const ClientOpened moved = group.open(2, client.session);
    EXPECT_EQ(moved.session, client.session);
    EXPECT_EQ(moved.former_server, member(1));
    EXPECT_TRUE(group.create(client, 2, "/late").empty()) << "by the link before";
    EXPECT_NE(only<ClientChanged>(group.create(moved, 1, "/next")), nullptr);
    EXPECT_TRUE(group.has("/mine"));
}

TEST(Clients, ResumeASessionOnlyWithItsPassword) {
    ClientStory group;
    const ClientOpened client = group.open(1);
    EXPECT_EQ(group.open(2, client.session, {'x'}).session, 0u);
    EXPECT_EQ(group.open(2, client.session + 1).session, 0u);
    EXPECT_NE(only<ClientChanged>(group.create(client, 1, "/a")), nullptr);
}

TEST(Clients, LoseTheirEphemeralNodesWhenTheSessionCloses) {
    ClientStory group;
    const ClientOpened client = group.open(1);
    group.create(client, 1, "/mine");
    const auto effects = group.apply(CloseClient{member(1), {client.session, client.link, 2}});
    ASSERT_NE(only<ClientEnded>(effects), nullptr);
    EXPECT_FALSE(group.has("/mine"));
    EXPECT_EQ(group.machine.clients().size(), 0u);
    EXPECT_EQ(group.open(1, client.session).session, 0u);
}

TEST(Clients, AreNotExpiredByALeaderUnawareThatTheyMovedToAnotherServer) {
    ClientStory group;
    const ClientOpened client = group.open(1);
    const ClientOpened moved = group.open(2, client.session);
    EXPECT_TRUE(group.apply(CloseClient{member(3), {client.session, client.link, 0}}).empty());
    EXPECT_FALSE(group.apply(CloseClient{member(3), {client.session, moved.link, 0}}).empty());
}

TEST(Clients, OutliveTheMemberThatServesThem) {
    ClientStory group;
    const ClientOpened client = group.open(1);
    group.create(client, 1, "/mine");
    group.leave(1);
    EXPECT_TRUE(group.has("/mine"));
    EXPECT_EQ(group.open(2, client.session).session, client.session);
}

TEST(Clients, AreRefusedAtTheSessionLimitAndSurviveASnapshot) {
    ClientStory group;
    for (std::size_t i = 0; i < Clients::most; ++i) group.open(1);
    EXPECT_TRUE(group.open(1).is_refused);
    auto again = StateMachine::restore(group.machine.serialize());
    ASSERT_TRUE(again);
    EXPECT_EQ(again->clients().all(), group.machine.clients().all());
}

}  // namespace
}  // namespace quorate::consensus
