// On a lagging member, `sync` replies only after the member has caught up.
#include <string>

#include "watch.h"

namespace quorate::blackbox {
namespace {

std::uint64_t index_of(const Json& reply) {
    EXPECT_EQ(reply["ok"], true) << reply;
    return reply.value("index", std::uint64_t{0});
}

TEST(Sync, replies_after_all_earlier_commits_are_delivered) {
    GroupOfMembers group(3, {"--profile", "wan", "--peer-timeout-ms", "20000"});
    Member& leader = group.leader();
    Member& follower = group.follower();
    follower.process.send_signal(SIGSTOP);
    std::uint64_t last = 0;
    for (int i = 0; i < 20; ++i) {
        last = index_of(leader.ask("send-ordered " + std::to_string(i)));
    }
    follower.write_command("sync");
    follower.process.send_signal(SIGCONT);
    // All 20 messages must precede the reply.
    int heard = 0;
    const Json reply = follower.process.await([&](const Json& json) {
        if (json["event"] == "message") ++heard;
        return json["event"] == "reply";
    });
    EXPECT_EQ(heard, 20);
    EXPECT_GE(index_of(reply), last);
    EXPECT_GE(index_of(leader.ask("sync")), last);
}

TEST(Sync, fails_without_a_quorum) {
    Member alone("alone", {"--size", "3"});
    const Json reply = alone.ask("sync");
    EXPECT_EQ(reply["ok"], false);
    EXPECT_EQ(reply["error"], "no_quorum");
}

}  // namespace
}  // namespace quorate::blackbox
