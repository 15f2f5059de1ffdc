// How KeyRing judges each key file, and what a read-only key gets from a transport.
#include "net/security/key_ring.h"

#include "net/security/key_search.h"
#include "tests/integration/net/key_box.h"
#include "tests/integration/net/node.h"

namespace quorate::net::test {
namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;

class KeyDirectory : public testing::Test {
protected:
    void SetUp() override {
        fs::create_directory(path("readers"));
        box_.let_in("ann", ann_);
        box_.let_in("readers/display", display_);
        ring_ = std::move(*KeyRing::open(path("")));
    }
    std::string path(const std::string& name) const { return box_.folder().path(name); }
    bool has(const KeyPair& pair) const {
        return ring_->keys()->contains(*parse_key(pair.public_key));
    }
    bool may_join(const KeyPair& pair) const {
        return is_member_key(*ring_->keys(), *parse_key(pair.public_key));
    }
    /// Replaces `name` with a link to itself. Unlike a file mode, that stops root from reading it.
    void make_unreadable(const std::string& name) const {
        fs::remove_all(path(name));
        fs::create_symlink(path(name), path(name));
    }

    KeyBox box_;
    const KeyPair ann_ = box_.make();
    const KeyPair display_ = box_.make();
    std::unique_ptr<KeyRing> ring_;
};

TEST_F(KeyDirectory, ADeletedFileOrDanglingLinkRevokesAtOnce) {
    box_.remove("ann");
    box_.remove("readers/display");
    fs::create_symlink(path("missing"), path("readers/display.pub"));
    const auto changes = ring_->refresh(1s).changes;
    EXPECT_TRUE(ring_->keys()->empty());
    EXPECT_EQ(std::set(changes.begin(), changes.end()),
              (std::set{"revoked the key " + ann_.public_key + " (key file \"ann.pub\")",
                        "revoked the read-only key " + display_.public_key +
                            " (key file \"readers/display.pub\")"}));
}

TEST_F(KeyDirectory, AnEmptyOrInvalidFileRevokesAfterTenSeconds) {
    box_.folder().write("ann.pub", "");
    box_.folder().write("readers/display.pub", "public-key = ab");
    EXPECT_EQ(ring_->refresh(1s).problems.size(), 2U);
    EXPECT_TRUE(ring_->refresh(10s).changes.empty());
    box_.let_in("ann", ann_);
    EXPECT_EQ(ring_->refresh(11s).changes.size(), 1U);
    EXPECT_FALSE(has(display_));
    box_.folder().write("ann.pub", "");
    ring_->refresh(20s);
    EXPECT_TRUE(may_join(ann_)) << "the next copy gets the whole time again";
}

TEST_F(KeyDirectory, AnUnreadableFileOrSubdirectoryRevokesNothingAndBlocksNoOtherChange) {
    make_unreadable("ann.pub");
    make_unreadable("readers");
    const KeyPair bob = box_.make();
    box_.let_in("bob", bob);
    EXPECT_EQ(ring_->refresh(1s).problems.size(), 2U);
    EXPECT_TRUE(may_join(bob));
    box_.remove("bob");
    ring_->refresh(1h);
    EXPECT_TRUE(may_join(ann_) && has(display_));
    EXPECT_FALSE(has(bob));
}

TEST_F(KeyDirectory, AKeyInBothPlacesKeepsItsRightsUntilItIsOnlyAReader) {
    EXPECT_FALSE(may_join(display_));
    box_.let_in("readers/ann", ann_);
    EXPECT_EQ(ring_->refresh(1s).problems.size(), 1U);
    EXPECT_TRUE(may_join(ann_));
    box_.remove("ann");
    EXPECT_EQ(ring_->refresh(2s).changes.size(), 2U);
    EXPECT_TRUE(has(ann_) && !may_join(ann_));
}

TEST_F(KeyDirectory, TheDigestCoversKeysAndRightsButNotNamesOrTheOwnFile) {
    const auto digest = [&] {
        return (*KeyRing::open(path(""), *parse_key(ann_.public_key)))->digest();
    };
    const std::uint64_t first = digest();
    box_.remove("ann");
    fs::rename(path("readers/display.pub"), path("readers/hmi.pub"));
    EXPECT_EQ(digest(), first);
    fs::rename(path("readers/hmi.pub"), path("hmi.pub"));
    EXPECT_NE(digest(), first);
}

TEST_F(KeyDirectory, OnlyAResponseReachesTheHolderOfAReadOnlyKey) {
    Node member(box_.options(ann_));
    Node reader(box_.options(display_));
    const PublicKey key = *parse_key(display_.public_key);
    ASSERT_TRUE(reader.send(member.endpoint(), "query"));
    ASSERT_TRUE(eventually({&member, &reader}, [&] { return !member.frames.empty(); }));
    EXPECT_TRUE(member.frames[0].read_only);
    EXPECT_EQ(member.transport->key_file(key), "readers/display.pub");

    member.transport->learn_key(reader.endpoint(), key);
    const auto respond = [&](const std::string& endpoint) {
        return member.transport->send_to_reader(endpoint, key, Payload(std::string("response")));
    };
    ASSERT_TRUE(respond(reader.endpoint()));
    ASSERT_TRUE(eventually({&member, &reader}, [&] { return !reader.frames.empty(); }));
    ASSERT_TRUE(member.send(reader.endpoint(), "log entry"));
    ASSERT_TRUE(eventually({&member, &reader},
                           [&] { return member.transport->no_key_fits(reader.endpoint()); }));
    ASSERT_TRUE(respond(reader.endpoint()));
    ASSERT_TRUE(eventually({&member, &reader}, [&] { return reader.frames.size() > 1; }));
    EXPECT_EQ(texts(reader), (std::vector<std::string>{"response", "response"}));

    // The member takes no further turn, so it dials none of these endpoints.
    for (int port = 1; port <= 3000; ++port) respond("tcp://127.0.0.1:" + std::to_string(port));
    EXPECT_TRUE(member.send("tcp://127.0.0.1:3001", "to a new member"));
}

TEST_F(KeyDirectory, TheSourceOfAFrameIsKnownEvenIfItsConnectionHasClosed) {
    Node member(box_.options(ann_));
    Node client(box_.options(ann_));
    ASSERT_TRUE(client.send(member.endpoint(), "change"));
    ASSERT_TRUE(eventually({&client, &member}, [&] { return !member.frames.empty(); }));
    client.transport.reset();
    ASSERT_TRUE(eventually({&member}, [&] {
        return std::ranges::count(member.closed, member.frames[0].connection) > 0;
    }));
    EXPECT_EQ(member.transport->source_of(member.frames[0].connection), "127.0.0.1");
}

TEST_F(KeyDirectory, ADiallerFindsOneKeyAmongManyWithTwoConnections) {
    for (int i = 0; i < 300; ++i) box_.let_in("other" + std::to_string(i), box_.make());
    const KeyPair bobs = box_.make();
    box_.let_in("bob", bobs);
    Node ann(box_.options(ann_));
    Node bob(box_.options(bobs));
    ASSERT_TRUE(ann.send(bob.endpoint(), "hello"));
    ASSERT_TRUE(eventually({&ann, &bob}, [&] { return !bob.frames.empty(); }));
    EXPECT_LE(bob.frames[0].connection, 2U);
}

TEST_F(KeyDirectory, AGreetingWithoutAFingerprintRulesOutNoKey) {
    KeySearch search;
    search.narrow(*ring_->keys(), std::string(31, '\0'));
    search.narrow(*ring_->keys(), "");
    EXPECT_EQ(search.next(*ring_->keys(), 1s), parse_key(ann_.public_key));
}

}  // namespace
}  // namespace quorate::net::test
