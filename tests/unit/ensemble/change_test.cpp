// Tests registry writes to a ZooKeeper ensemble, especially the creation of missing parent nodes
// while other clients modify the tree.
#include "zookeeper/ensemble/change.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace quorate::ensemble {
namespace {

using registry::Create;

registry::Tree tree_with(const std::vector<std::string>& names) {
    registry::Tree tree;
    for (const std::string& name : names) {
        tree.change("/", [&](registry::Node& root) {
            registry::Node node;
            node.created_at = 9;
            root.children = root.children.with(registry::make_text(name),
                                               registry::Shared<registry::Node>::make(node));
        });
    }
    return tree;
}

std::vector<std::string> paths(const std::vector<Operation>& operations) {
    std::vector<std::string> all;
    for (const Operation& each : operations) {
        all.push_back(std::visit([](const auto& one) { return one.path; }, each.part));
    }
    return all;
}

/// Returns a response in which operation `which` failed with `code` and the rest were rolled back.
Answer failed(std::size_t count, std::size_t which, ErrorCode code) {
    Answer answer{.error = code, .operations = std::vector<DoneOperation>(count)};
    for (std::size_t i = which; i < count; ++i) answer.operations[i].error = ErrorCode::rolled_back;
    answer.operations[which].error = code;
    return answer;
}

using Paths = std::vector<std::string>;

TEST(ChangeOnAnEnsemble, creates_missing_parents) {
    Change change(1, {Create{.path = "/a/b/c", .make_parents = true},
                      Create{.path = "/a/b/d", .make_parents = true}});
    EXPECT_EQ(paths(change.operations(tree_with({"a"}))), (Paths{"/a/b", "/a/b/c", "/a/b/d"}));
}

TEST(ChangeOnAnEnsemble, retries_if_another_client_created_or_removed_a_parent) {
    Change change(1, {Create{.path = "/a/b", .make_parents = true}});
    const registry::Tree empty;
    auto operations = change.operations(empty);
    ASSERT_EQ(paths(operations), (Paths{"/a", "/a/b"}));
    EXPECT_FALSE(change.is_decided(operations, failed(2, 0, ErrorCode::node_exists)));
    operations = change.operations(empty);
    ASSERT_EQ(paths(operations), Paths{"/a/b"});
    EXPECT_FALSE(change.is_decided(operations, failed(1, 0, ErrorCode::no_node)));
    operations = change.operations(tree_with({"a"}));
    ASSERT_EQ(paths(operations), (Paths{"/a", "/a/b"})) << "whatever the copy still shows";
    Answer done{.operations = std::vector<DoneOperation>(2)};
    done.operations[1] = {.path = "/a/b", .stat = {.created_at = 12}};
    EXPECT_TRUE(change.is_decided(operations, done));
    const RequestDone outcome = change.outcome(operations, done, empty);
    ASSERT_EQ(outcome.parts.size(), 1u) << "parents are nobody's part";
    EXPECT_EQ(outcome.parts[0].path, "/a/b");
    EXPECT_EQ(outcome.parts[0].created_at, 12u);
}

TEST(ChangeOnAnEnsemble, stops_retrying_if_parents_keep_changing) {
    Change change(1, {Create{.path = "/a/b", .make_parents = true}});
    int tries = 0;
    bool missing = false;
    while (true) {
        const auto operations = change.operations(registry::Tree());
        missing = !missing;
        const ErrorCode code = missing ? ErrorCode::node_exists : ErrorCode::no_node;
        if (change.is_decided(operations, failed(operations.size(), 0, code))) break;
        ASSERT_LT(++tries, 100);
    }
}

TEST(ChangeOnAnEnsemble, reports_which_operation_of_a_transaction_failed) {
    Change change(3, {Create{.path = "/a"}, Create{.path = "/b"}, registry::Remove{"/c"}});
    const auto operations = change.operations(registry::Tree());
    const Answer answer = failed(3, 2, ErrorCode::no_node);
    ASSERT_TRUE(change.is_decided(operations, answer));
    const RequestDone done = change.outcome(operations, answer, registry::Tree());
    EXPECT_EQ(done.request, 3u);
    EXPECT_EQ(done.error->code, ErrorCode::no_node);
    ASSERT_EQ(done.parts.size(), 3u);
    EXPECT_EQ(done.parts[0].error->code, ErrorCode::rolled_back);
    EXPECT_EQ(done.parts[2].error->code, ErrorCode::no_node);
}

TEST(ChangeOnAnEnsemble, creates_the_parents_of_a_container_in_a_separate_request) {
    Change change(
        1,
        {Create{.path = "/a/b", .lifetime = registry::Lifetime::container, .make_parents = true}});
    auto operations = change.operations(registry::Tree());
    ASSERT_EQ(paths(operations), Paths{"/a"});
    EXPECT_FALSE(change.is_decided(operations, {.operations = std::vector<DoneOperation>(1)}));
    operations = change.operations(registry::Tree());
    EXPECT_EQ(paths(operations), Paths{"/a/b"});
}

TEST(ChangeOnAnEnsemble, rejects_invalid_changes_before_sending) {
    const auto refusal = [](std::vector<registry::Part> parts) {
        const auto refused = Change(1, std::move(parts)).find_refusal();
        return refused ? refused->error->code : ErrorCode::internal;
    };
    EXPECT_EQ(refusal({Create{.path = "/"}}), ErrorCode::node_exists);
    EXPECT_EQ(refusal({Create{.path = "a"}}), ErrorCode::bad_argument);
    EXPECT_EQ(refusal({registry::Remove{"/"}}), ErrorCode::bad_argument);
    EXPECT_EQ(refusal({registry::Set{"/a", Payload(std::string(1'000'001, 'x'))}}),
              ErrorCode::too_large);
    // As a signed 32-bit version, 0xffffffff would become -1, which matches any version.
    EXPECT_EQ(refusal({registry::Remove{"/a", 0xffffffff}}), ErrorCode::bad_version);
    const Create container{.path = "/a", .lifetime = registry::Lifetime::container};
    EXPECT_EQ(refusal({container, Create{.path = "/b"}}), ErrorCode::bad_argument);
    EXPECT_EQ(refusal({container}), ErrorCode::internal) << "it is not refused";
    EXPECT_EQ(refusal({Create{.path = "/queue/", .numbered = true}}), ErrorCode::internal);
}

}  // namespace
}  // namespace quorate::ensemble
