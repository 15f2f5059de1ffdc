// A node that a component keeps, whatever becomes of its requests.
#include "group/component/persistent_node.h"

#include <gtest/gtest.h>

#include "group/component/persistent_node.h"
#include "registry/registry.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

/// Whose member is in, and whose requests end as the test says.
struct NodeOwner {
    NodeOwner() {
        published.session().show(7, base::never);
        node->want();
    }
    void dispatch() {
        now += 1s;
        node->follow();
    }
    void end_request(ErrorCode code) {
        std::exchange(open, {})(RequestDone{1, Error{code, "as the test says"}, 0, {}});
    }

    Published published;
    int asked = 0;
    int asked_again = 0;
    Completion open;
    registry::Part last;  ///< that was asked for
    base::Nanos now{};
    std::vector<PartDone> told;
    const std::shared_ptr<const RegistryBackend> backend =
        std::make_shared<RegistryBackend>(RegistryBackend{.published = published,
                                                          .ask =
                                                              [this](auto parts, Completion done) {
                                                                  ++asked;
                                                                  last = parts.back();
                                                                  open = std::move(done);
                                                                  return Request(RequestId{1});
                                                              },
                                                          .retry =
                                                              [this](RequestId, Completion done) {
                                                                  ++asked_again;
                                                                  open = std::move(done);
                                                                  return Request(RequestId{2});
                                                              },
                                                          .wake = [] {},
                                                          .never = [] { return std::nullopt; },
                                                          .in_child = [] { return false; },
                                                          .monotonic = [this] { return now; }});
    const std::shared_ptr<PersistentNode> node = std::make_shared<PersistentNode>(
        backend, registry::Create{.path = "/here", .lifetime = registry::Lifetime::ephemeral},
        [this](const PartDone& done) { told.push_back(done); });
};

TEST(PersistentNode, IsAskedForAnewWhereNobodyRemembersWhyItWasRefused) {
    NodeOwner owner;
    EXPECT_EQ(owner.asked, 0) << "in dispatch() alone";
    owner.dispatch();
    EXPECT_EQ(owner.asked, 1);
    owner.end_request(ErrorCode::unknown_outcome);
    owner.dispatch();
    EXPECT_EQ(owner.asked_again, 1);
    owner.end_request(ErrorCode::rolled_back);
    owner.dispatch();
    EXPECT_EQ(owner.asked, 2);
    EXPECT_TRUE(owner.told.empty());
}

TEST(PersistentNode, IsNotAskedForAnewWhereItCannotBe) {
    NodeOwner owner;
    owner.dispatch();
    owner.end_request(ErrorCode::no_access);
    owner.dispatch();
    EXPECT_EQ(owner.asked, 1);
    ASSERT_EQ(owner.told.size(), 1u);
    owner.node->set("something else");
    owner.dispatch();
    EXPECT_EQ(owner.asked, 2);
    owner.end_request(ErrorCode::no_access);
    EXPECT_EQ(owner.told.size(), 2u);
}

RequestDone made_as(const std::string& path, std::uint64_t created_at) {
    RequestDone done{1, {}, created_at, {}};
    done.parts.push_back({.error = {}, .path = path, .created_at = created_at});
    return done;
}

TEST(PersistentNode, IsRemovedThoughNobodySaidThatItWasMade) {
    NodeOwner owner;
    owner.dispatch();
    registry::Registry made;
    ASSERT_FALSE(made.apply({.session = 7, .at = 3}, std::span(&owner.last, 1)).error);
    owner.published.show_registry(made.tree());
    owner.published.registry().follow();
    owner.end_request(ErrorCode::unknown_outcome);
    owner.node->drop();
    owner.dispatch();
    EXPECT_EQ(owner.asked, 1) << "nothing else is asked for before somebody knows";
    ASSERT_EQ(owner.asked_again, 1);
    std::exchange(owner.open, {})(made_as("/here", 3));
    ASSERT_EQ(owner.asked, 2);
    const auto* removal = std::get_if<registry::Remove>(&owner.last);
    ASSERT_NE(removal, nullptr);
    EXPECT_EQ(removal->path, "/here");
    EXPECT_FALSE(owner.node->is_over());
    std::exchange(owner.open, {})(RequestDone{3, {}, 4, {}});
    EXPECT_TRUE(owner.node->is_over());
}

/// The node was created, but neither the request nor its retry reported the node's path.
class UnconfirmedNode : public testing::Test, protected NodeOwner {
protected:
    void SetUp() override {
        dispatch();
        registry::Registry applied;
        ASSERT_FALSE(applied.apply({.session = 7, .at = 3}, std::span(&last, 1)).error);
        published.show_registry(applied.tree());
        published.registry().follow();
        end_request(ErrorCode::unknown_outcome);
        dispatch();
        end_request(ErrorCode::too_late);
    }
};

TEST_F(UnconfirmedNode, IsAdoptedDirectlyUnderTheRoot) {
    dispatch();
    EXPECT_EQ(node->path(), "/here");
    EXPECT_NE(node->find(), nullptr);
    EXPECT_EQ(asked, 1);
}

TEST_F(UnconfirmedNode, IsRemovedOnAdoptionIfItWasDropped) {
    node->drop();
    dispatch();
    const auto* removal = std::get_if<registry::Remove>(&last);
    ASSERT_NE(removal, nullptr);
    EXPECT_EQ(removal->path, "/here");
}

TEST_F(UnconfirmedNode, IsUpdatedOnAdoptionIfItsDataChanged) {
    node->set("new");
    dispatch();
    const auto* update = std::get_if<registry::Set>(&last);
    ASSERT_NE(update, nullptr);
    EXPECT_EQ(update->data.view(), "new");
}

}  // namespace
}  // namespace quorate::group
