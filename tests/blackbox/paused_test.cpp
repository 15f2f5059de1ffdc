// A receiver is paused but stays in the group. Its messages remain queued, even though its TCP
// window stays closed for longer than a partition would be tolerated.
#include <string>

#include "watch.h"

namespace quorate::blackbox {
namespace {

using std::chrono::seconds;
using Clock = std::chrono::steady_clock;

TEST(Paused, a_receiver_stopped_for_4_seconds_gets_every_message_in_order) {
    constexpr int count = 4000;
    const std::string filling(400, '.');  // the total exceeds the socket buffers
    // The long peer timeout prevents an eviction on a busy machine.
    GroupOfMembers group(3, {"--profile", "wan", "--peer-timeout-ms", "120000"});
    Member& sender = group.leader();
    Member& receiver = group.follower();
    Watch watch(group.others(receiver));
    receiver.process.send_signal(SIGSTOP);
    const auto stopped_at = Clock::now();
    for (int first = 0; first < count; first += 100) {
        std::string lines;
        for (int i = first; i < first + 100; ++i) {
            lines += "send " + std::to_string(i) + " " + filling + "\n";
        }
        sender.process.write(lines);
        sender.commands += 100;
        watch.listen_for(Duration(1));
    }
    EXPECT_EQ(watch.ask(sender, "send -1 the end")["ok"], true);
    for (const Json& reply : watch.told(sender, "reply")) ASSERT_EQ(reply["ok"], true) << reply;
    watch.until([&] { return Clock::now() >= stopped_at + seconds(4); });
    receiver.process.send_signal(SIGCONT);

    int next = 0;
    const Json end = receiver.process.await(
        [&](const Json& json) {
            EXPECT_NE(json["event"], "messages_lost") << json;
            EXPECT_NE(json["event"], "evicted") << json;
            if (json["event"] != "message") return false;
            const int number = std::stoi(json["data"].get<std::string>());
            if (number < 0) return true;
            EXPECT_EQ(number, next);
            next = number + 1;
            return false;
        },
        long_patience);
    EXPECT_FALSE(end.is_null());
    EXPECT_EQ(next, count);
}

}  // namespace
}  // namespace quorate::blackbox
