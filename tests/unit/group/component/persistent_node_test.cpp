// PersistentNode maintains a component's node despite failed requests and unknown outcomes.
#include "group/component/persistent_node.h"

#include <gtest/gtest.h>

#include "registry/registry.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

/// A component with a valid session. The test chooses the outcome of each request.
struct NodeOwner {
    NodeOwner() {
        published.session().show(7, base::never);
        node->want();
    }
    std::shared_ptr<PersistentNode> add(registry::Create how) {
        const std::uint64_t number = all.size();
        return all[number] = std::make_shared<PersistentNode>(
                   backend, all, number, std::move(how),
                   [this](const PartDone& done) { told.push_back(done); });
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
    registry::Part last;  ///< the most recently requested operation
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
                                                          .is_defunct = [] { return false; },
                                                          .monotonic = [this] { return now; }});
    PersistentNode::List all;
    std::shared_ptr<PersistentNode> node =
        add({.path = "/here", .lifetime = registry::Lifetime::ephemeral});
};

TEST(PersistentNode, RequestsCreationAgainIfTheFirstAttemptWasRolledBack) {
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

TEST(PersistentNode, IsNotRequestedAgainAfterAPermanentErrorUntilItsDataChanges) {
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

TEST(PersistentNode, IsRemovedIfDroppedWhileItsCreationIsUnconfirmed) {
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

/// A fixture for node creations whose outcome stays unknown even after a retry. PersistentNode must
/// then find its node in the registry and adopt it.
class UnconfirmedNode : public ::testing::Test, protected NodeOwner {
protected:
    static registry::Create sequential(std::string prefix) {
        return {
            .path = std::move(prefix), .lifetime = registry::Lifetime::ephemeral, .numbered = true};
    }
    std::shared_ptr<PersistentNode> request(registry::Create how) {
        auto added = add(std::move(how));
        added->want();
        added->follow();
        return added;
    }
    void apply(const registry::Part& part) {
        ASSERT_FALSE(applied_.apply({.session = 7, .at = ++at_}, std::span(&part, 1)).error);
        published.show_registry(applied_.tree());
        published.registry().follow();
    }
    void lose_outcome() {
        end_request(ErrorCode::unknown_outcome);
        dispatch();
        end_request(ErrorCode::too_late);
    }
    void create_and_lose_outcome() {
        dispatch();
        apply(last);
        lose_outcome();
    }

    registry::Registry applied_;
    std::uint64_t at_ = 0;
};

TEST_F(UnconfirmedNode, IsAdoptedInsteadOfRecreatedIfItsParentIsTheRoot) {
    create_and_lose_outcome();
    dispatch();
    EXPECT_EQ(node->path(), "/here");
    EXPECT_NE(node->find(), nullptr);
    EXPECT_EQ(asked, 1);
}

TEST_F(UnconfirmedNode, IsRemovedOnceFoundIfItsOwnerHasDroppedIt) {
    create_and_lose_outcome();
    node->drop();
    dispatch();
    const auto* removal = std::get_if<registry::Remove>(&last);
    ASSERT_NE(removal, nullptr);
    EXPECT_EQ(removal->path, "/here");
}

TEST_F(UnconfirmedNode, IsUpdatedOnceFoundIfItsOwnerHasSetNewData) {
    create_and_lose_outcome();
    node->set("new");
    dispatch();
    const auto* update = std::get_if<registry::Set>(&last);
    ASSERT_NE(update, nullptr);
    EXPECT_EQ(update->data.view(), "new");
}

TEST_F(UnconfirmedNode, IsAdoptedIfItsNameIsOnlyASequenceNumber) {
    node = request(sequential("/"));
    create_and_lose_outcome();
    dispatch();
    EXPECT_EQ(node->path(), "/0000000000");
    EXPECT_EQ(asked, 1);
}

TEST_F(UnconfirmedNode, IsNotCreatedTwiceIfTheTreeLagsBehindTheResponse) {
    node = request(sequential("/n-"));
    std::exchange(open, {})(made_as("/n-0000000000", 1));
    dispatch();
    ASSERT_EQ(asked, 1);
    ASSERT_EQ(asked_again, 1);
    apply(last);
    end_request(ErrorCode::too_late);
    dispatch();
    EXPECT_NE(node->find(), nullptr);
    EXPECT_EQ(asked, 1);
}

TEST_F(UnconfirmedNode, IsNotConfusedWithAnOlderNodeOrALongerPrefix) {
    apply(sequential("/n-"));
    node = request(sequential("/n-"));
    apply(sequential("/n-0"));
    create_and_lose_outcome();
    dispatch();
    EXPECT_EQ(node->path(), "/n-0000000002");
}

TEST_F(UnconfirmedNode, IsNotConfusedWithANodeThatAnotherPersistentNodeCreated) {
    node = request(sequential("/n-"));
    lose_outcome();
    const auto other = request(sequential("/n-"));
    apply(last);
    dispatch();
    EXPECT_EQ(asked, 2) << "the node's owner is not known yet";
    std::exchange(open, {})(made_as("/n-0000000000", at_));
    dispatch();
    EXPECT_EQ(node->find(), nullptr);
    EXPECT_NE(other->find(), nullptr);
    EXPECT_EQ(asked, 3);
    EXPECT_TRUE(std::holds_alternative<registry::Create>(last));
}

}  // namespace
}  // namespace quorate::group
