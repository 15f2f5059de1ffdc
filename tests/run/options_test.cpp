// The options for failure detection and limits take effect in a running member.
#include "pair.h"

namespace quorate::blackbox {
namespace {

using OperatorOptions = StandbyPair;

TEST_F(OperatorOptions, MembersWithLowLimitsAndTrustRefusalsOffFailOverByTimeout) {
    std::ofstream(file("small.conf"))
        << "trust_refusals = off\nmailbox-commands = 64\nmailbox-events = 256\nmessage-bytes = "
           "64K\n"
           "link-messages = 256\nlink-bytes = 1M\nuncommitted-bytes = 1M\nkept-entries = 100\n"
           "kept-bytes = 1M\nopen-polls = 1\npeers = 16\nclock-drift-ppm = 1000\n";
    start_third("--trust-refusals false");
    start_pair("--config $dir/small.conf", "--config $dir/small.conf");
    ASSERT_EQ(switchover(1), ">anna start");
    member("anna").kill();
    EXPECT_EQ(switchover(2), "anna>bert partition");
}

TEST_F(OperatorOptions, MessageBytesSetsTheMaximumMessageSize) {
    for (const std::size_t kibibytes : {1, 1100}) {
        Process alone(shell("exec $quorate member $alone --message-bytes " +
                            std::to_string(kibibytes) + 'K'));
        ASSERT_FALSE(alone.await_event("leader_elected").is_null());
        for (const std::size_t excess : {1, 0}) {
            alone.write_line("send " + std::string(kibibytes * 1024 + excess, 'x'));
            EXPECT_EQ(alone.await_event("reply")["ok"], excess == 0) << kibibytes;
        }
    }
}

TEST_F(OperatorOptions, InvalidValueIsRejectedWithTheOptionsName) {
    for (const std::string option :
         {"--kept-bytes 63K", "--kept-bytes M", "--kept-bytes ''", "--link-bytes 17179869185G",
          "--peers 1K", "--peers 16 --size 9", "--open-polls 1025", "--mailbox-commands 63",
          "--message-bytes 63K", "--trust-refusals maybe", "--clock-drift-ppm 200001"}) {
        Process refused(
            shell("exec $quorate run --group test.A --beacon off " + option + " -- true"));
        ASSERT_EQ(refused.await_exit(), 64) << option;
        EXPECT_PRED_FORMAT2(testing::IsSubstring, option.substr(0, option.find(' ')),
                            refused.errors());
    }
}

}  // namespace
}  // namespace quorate::blackbox
