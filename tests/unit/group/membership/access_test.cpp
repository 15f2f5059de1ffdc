// Access binds member ids to keys, and detects that all peers refuse this member's key.
#include "group/membership/access.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

base::PublicKey key(std::uint8_t number) {
    base::PublicKey key;
    key.bytes.fill(number);
    return key;
}

struct Guarded : AmongOthers {
    Guarded() : AmongOthers(3) { transport.own_key = key(1); }

    bool may_speak(std::uint64_t number, const base::PublicKey& with) {
        return access.may_speak_for({.bytes = {}, .key = with}, {from(number), wire::Hello{}});
    }
    /// Returns whether run `run` of the durable member 2 may send `body` with the key `with`.
    bool may_run_speak(std::uint64_t run, std::uint8_t with, wire::Body body = wire::Hello{}) {
        wire::Header header = from(2);
        header.run = run;
        return access.may_speak_for({.bytes = {}, .key = key(with)}, {header, std::move(body)});
    }
    void meet_first_run() {
        meet(2);
        peers.heard(consensus::member(2), key(2), context.now(), 1);
        pass(1h);
    }
    Access access{services};
};

TEST(Access, BindsAnIdToTheFirstKeyThatUsesIt) {
    Guarded here;
    here.peers.heard(consensus::member(2), key(2), here.context.now());
    EXPECT_TRUE(here.may_speak(2, key(2)));
    EXPECT_FALSE(here.may_speak(2, key(3)));
    EXPECT_EQ(here.context.drops[DropCause::forged_sender], 1u);
    EXPECT_EQ(here.told<SecurityNotice>().size(), 1u);
    EXPECT_FALSE(here.may_speak(2, {})) << "where there are keys, nobody speaks without one";
}

TEST(Access, KeepsAnIdForAHolderThatResponds) {
    Guarded here;
    here.meet_first_run();
    for (int i = 0; i < 10; ++i) {
        EXPECT_FALSE(here.may_run_speak(2, 3));
        ASSERT_EQ(here.peers.find_target(here.endpoint_of(2))->required_at, here.context.now());
        EXPECT_TRUE(here.may_run_speak(1, 2));
        here.pass(here.context.timing().peer_timeout / 2);
    }
    EXPECT_EQ(here.told<SecurityNotice>().size(), 1u);
}

TEST(Access, AcceptsALaterRunsKeyAfterTheHolderHasIgnoredHellosForThePeerTimeout) {
    Guarded here;
    here.meet_first_run();
    const Nanos timeout = here.context.timing().peer_timeout;
    EXPECT_FALSE(here.may_run_speak(2, 3));
    here.pass(2 * timeout);
    for (int i = 0; i < 2; ++i) {
        EXPECT_FALSE(here.may_run_speak(2, 3)) << "a pause without Hellos does not count";
        here.pass(timeout / 2);
    }
    EXPECT_TRUE(here.may_run_speak(2, 3));
    EXPECT_TRUE(here.told<SecurityNotice>().empty());
    EXPECT_FALSE(here.may_run_speak(1, 4)) << "a process never changes its key";
}

TEST(Access, AcceptsALaterRunsKeyAtOnceIfItRepliesAtTheHoldersEndpoint) {
    Guarded here;
    here.meet_first_run();
    here.peers.add_target(here.endpoint_of(2), {}).hellos.push_back({7, here.context.now()});
    here.peers.add_target("tcp://10.0.0.99:7", {}).hellos.push_back({8, here.context.now()});
    wire::HelloReply reply;
    reply.nonce = 8;
    EXPECT_FALSE(here.may_run_speak(2, 3, reply));
    reply.nonce = 7;
    EXPECT_TRUE(here.may_run_speak(2, 3, reply));
    EXPECT_TRUE(here.may_run_speak(2, 3));
}

TEST(Access, AcceptsANewKeyForAnIdWhoseKeyWasRevoked) {
    Guarded here;
    here.peers.heard(consensus::member(2), key(2), here.context.now());
    here.transport.lets_all_in = false;
    EXPECT_TRUE(here.may_speak(2, key(3)));
}

TEST(Access, ReportsPersistentRefusalByAllPeers) {
    Guarded here;
    for (int i = 0; i < 5; ++i) {
        EXPECT_FALSE(here.access.refused_by_all()) << i;
        here.access.refused("relay-2 does not know this member's key");
        here.pass(1s);
    }
    ASSERT_TRUE(here.access.refused_by_all());
    EXPECT_EQ(*here.access.refused_by_all(), "relay-2 does not know this member's key");
    EXPECT_EQ(here.told<SecurityNotice>().size(), 1u) << "the same sentence once a minute";
    EXPECT_TRUE(here.may_speak(3, key(3)));
    EXPECT_FALSE(here.access.refused_by_all()) << "one has let it in";
}

TEST(Access, WarnsOnceAboutAWeakToken) {
    const auto notices_about = [](const std::string& token) {
        Guarded here;
        here.context.options.member.security.token = token;
        here.access.warn_if_token_is_weak();
        return here.told<SecurityNotice>().size();
    };
    EXPECT_EQ(notices_about("plant 4"), 1u);
    EXPECT_EQ(notices_about("plant 4"), 0u) << "the process's next group has the same";
    EXPECT_EQ(notices_about("2026-12-22 2026-12-22"), 1u);
    EXPECT_EQ(notices_about("b1946ac92492d2347c6235b4d2611184"), 0u);
    EXPECT_EQ(notices_about(""), 0u) << "there is none";
}

TEST(Access, ARefusalThatIsNotRepeatedIsForgotten) {
    Guarded here;
    here.access.refused("relay-2 does not know this member's key");
    here.pass(6s);
    EXPECT_FALSE(here.access.refused_by_all());
}

}  // namespace
}  // namespace quorate::group
