// Tests TreeCopy against a fake ensemble backed by an in-memory registry.
#include "zookeeper/ensemble/tree_copy.h"

#include <gtest/gtest.h>

#include <deque>
#include <random>
#include <set>
#include <string>
#include <utility>

#include "registry/path.h"
#include "registry/registry.h"

namespace quorate::ensemble {
namespace {

using registry::Create;
using registry::Remove;
using What = Read::What;

/// Responds to reads in order. Each watch fires once, on the next change.
class FakeEnsemble {
public:
    explicit FakeEnsemble(TreeCopy& copy) : copy_(copy) {}

    void change(const std::vector<registry::Part>& parts) {
        std::vector<registry::Recorded> changes;
        tree_.record_into(&changes);
        ASSERT_FALSE(tree_.apply({.session = 7, .at = ++at_, .now_ms = 1}, parts).error);
        for (const registry::Recorded& change : changes) tell(change);
    }
    /// Delivers one event or response. Returns false if none is pending.
    bool deliver() {
        for (Read& read : copy_.take_reads()) asked_.push_back(std::move(read));
        if (!events_.empty()) {
            const auto [event, path] = events_.front();
            events_.pop_front();
            copy_.hear(event, path);
            return true;
        }
        if (asked_.empty()) return false;
        const Read read = asked_.front();
        asked_.pop_front();
        copy_.take(read, answer(read));
        return true;
    }
    void deliver_all() {
        while (deliver() || !copy_.is_settled()) {
            if (asked_.empty()) copy_.begin_round();
        }
    }
    const registry::Tree& tree() const { return tree_.tree(); }

private:
    void tell(const registry::Recorded& change) {
        using Recorded = registry::Recorded;
        const auto tell_watch = [&](What what, const std::string& path, Event event) {
            if (watches_.erase({what, path}) > 0) events_.emplace_back(event, path);
        };
        if (change.what == Recorded::What::data_changed) {
            return tell_watch(What::data, change.path, Event::data_changed);
        }
        if (change.what == Recorded::What::removed) {
            tell_watch(What::data, change.path, Event::removed);
            tell_watch(What::children, change.path, Event::removed);
        }
        tell_watch(What::children, std::string(registry::parent_of(change.path)),
                   Event::children_changed);
    }
    Answer answer(const Read& read) {
        Answer answer;
        const registry::Node* node = tree_.tree().find(read.path);
        if (node == nullptr) {
            answer.error = ErrorCode::no_node;
            return answer;
        }
        if (read.what != What::access) watches_.insert(read);
        answer.data = registry::view(node->data);
        answer.stat = registry::stat_of(*node);
        for (const registry::ChildEntry& child : node->children) {
            answer.names.emplace_back(registry::view(child.name));
        }
        return answer;
    }

    TreeCopy& copy_;
    registry::Registry tree_;
    std::uint64_t at_ = 0;
    std::set<Read> watches_;
    std::deque<std::pair<Event, std::string>> events_;
    std::deque<Read> asked_;
};

void expect_same(const registry::Node& here, const registry::Node& there) {
    EXPECT_EQ(registry::view(here.data), registry::view(there.data));
    EXPECT_EQ(here.created_at, there.created_at);
    EXPECT_EQ(here.changed_at, there.changed_at);
    EXPECT_EQ(here.children_at, there.children_at);
    EXPECT_EQ(here.children_ever, there.children_ever);
    EXPECT_EQ(here.version, there.version);
    EXPECT_EQ(here.session, there.session);
    ASSERT_EQ(here.children.size(), there.children.size());
    for (const registry::ChildEntry& child : there.children) {
        const registry::Node* same = here.children.find(registry::view(child.name));
        ASSERT_NE(same, nullptr) << registry::view(child.name);
        expect_same(*same, *child.node);
    }
}

TEST(TreeCopy, matches_the_ensemble_once_all_reads_complete) {
    TreeCopy copy("");
    FakeEnsemble ensemble(copy);
    ensemble.change({Create{.path = "/a", .data = Payload("1")}, Create{.path = "/a/b"},
                     Create{.path = "/a/b/c", .lifetime = registry::Lifetime::ephemeral}});
    copy.begin();
    ensemble.deliver_all();
    expect_same(copy.tree().root(), ensemble.tree().root());
    EXPECT_EQ(copy.tree().find("/a/b/c")->lifetime, registry::Lifetime::ephemeral);

    ensemble.change({registry::Set{"/a", Payload("2")}, Remove{"/a/b/c"}, Remove{"/a/b"}});
    ensemble.change({Create{.path = "/a/b", .data = Payload("another")}});
    ensemble.deliver_all();
    expect_same(copy.tree().root(), ensemble.tree().root());
}

TEST(TreeCopy, OmitsZnodesBelowTheMaximumDepth) {
    TreeCopy copy("");
    copy.begin();
    std::string path;
    for (std::size_t depth = 0; depth <= registry::max_depth; ++depth, path += "/a")
        copy.take({What::children, path.empty() ? "/" : path}, {.names = {"a"}});
    EXPECT_EQ(copy.tree().find(path), nullptr);
    EXPECT_NE(copy.tree().find(registry::parent_of(path)), nullptr);
}

TEST(TreeCopy, converges_if_the_tree_changes_during_reads) {
    for (unsigned seed = 0; seed < 300; ++seed) {
        std::mt19937 random(seed);
        TreeCopy copy("");
        FakeEnsemble ensemble(copy);
        copy.begin();
        for (int step = 0; step < 60; ++step) {
            const std::string parent = "/" + std::to_string(random() % 3);
            const std::string path = random() % 2 == 0 ? parent : parent + "/x";
            const registry::Node* node = ensemble.tree().find(path);
            if (node == nullptr) {
                ensemble.change({Create{.path = path, .make_parents = true}});
            } else if (random() % 2 == 0 || !node->children.empty()) {
                ensemble.change({registry::Set{path, Payload(std::to_string(step))}});
            } else {
                ensemble.change({Remove{path}});
            }
            for (auto some = random() % 6; some > 0; --some) {
                if (!ensemble.deliver()) copy.begin_round();
            }
        }
        ensemble.deliver_all();
        expect_same(copy.tree().root(), ensemble.tree().root());
        if (HasFailure()) FAIL() << "with seed " << seed;
    }
}

TEST(TreeCopy, repeats_reads_interrupted_by_connection_loss) {
    TreeCopy copy("");
    copy.begin();
    for (const Read& read : copy.take_reads()) {
        copy.take(read, {.error = ErrorCode::unknown_outcome});
    }
    EXPECT_FALSE(copy.is_settled());
    copy.begin_round();
    EXPECT_EQ(copy.take_reads().size(), 3u);
}

TEST(TreeCopy, includes_the_stat_of_a_node_whose_data_it_may_not_read) {
    TreeCopy copy("");
    copy.begin();
    copy.take({What::children, "/"}, {.names = {"secret"}});
    copy.take_reads();
    copy.take({What::data, "/secret"}, {.error = ErrorCode::no_access});
    EXPECT_EQ(copy.take_reads(), (std::vector<Read>{{What::stat, "/secret"}}));
    copy.take({What::stat, "/secret"}, {.stat = {.created_at = 5, .session = 7}});
    EXPECT_EQ(copy.tree().find("/secret")->created_at, 5u);
    EXPECT_EQ(copy.tree().find("/secret")->session, 7u);
    EXPECT_TRUE(copy.is_settled());
    copy.retry_denied_reads();
    EXPECT_FALSE(copy.is_settled()) << "this component has said who it is";
}

TEST(TreeCopy, hides_the_servers_reserved_subtree) {
    TreeCopy copy("zookeeper");
    copy.begin();
    copy.take({What::children, "/"}, {.names = {"zookeeper", "app"}});
    EXPECT_EQ(copy.tree().root().children.size(), 1u);
    EXPECT_NE(copy.tree().find("/app"), nullptr);
}

TEST(TreeCopy, derives_a_nodes_lifetime_from_its_ephemeral_owner) {
    TreeCopy copy("");
    copy.begin();
    copy.take({What::data, "/"}, {.stat = {.created_at = 1, .session = std::uint64_t{1} << 63}});
    EXPECT_EQ(copy.tree().root().lifetime, registry::Lifetime::container);
    EXPECT_EQ(copy.tree().root().session, 0u);
    copy.take({What::data, "/"},
              {.stat = {.created_at = 1, .session = (std::uint64_t{0xff} << 56) + 1500}});
    EXPECT_EQ(copy.tree().root().lifetime, registry::Lifetime::expiring);
    EXPECT_EQ(copy.tree().root().expires_after_ms, 1500u);
}

}  // namespace
}  // namespace quorate::ensemble
