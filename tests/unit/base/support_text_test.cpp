// The text utilities of src/support.
#include <gtest/gtest.h>

#include "quorate/metrics.h"
#include "support/enum_names.h"
#include "support/hex.h"
#include "support/host_text.h"
#include "support/milliseconds.h"

namespace quorate::support {
namespace {

enum class Phase : std::uint8_t { l1, line_2, neutral };

TEST(EnumNames, FollowTheDeclaration) {
    static_assert(enum_names<Phase>.size() == 3);
    EXPECT_STREQ(enum_name(Phase::l1).data(), "l1");
    EXPECT_STREQ(enum_name(Phase::line_2).data(), "line_2");
    EXPECT_EQ(enum_name(static_cast<Phase>(3)), "unknown");
    EXPECT_EQ(to_string(ErrorCode::reply_lost), "reply_lost");
    EXPECT_EQ(to_string(DropCause::stale_leader), "stale_leader");
}

TEST(Hex, PadsToTheWidthAndNeverTruncates) {
    std::string text;
    append_hex(text, 0, 1);
    append_hex(text += ' ', 0xa, 4);
    append_hex(text += ' ', UINT64_MAX, 1);
    append_hex(text += ' ', 0x2f, 2, upper_case_hex);
    EXPECT_EQ(text, "0 000a ffffffffffffffff 2F");
}

TEST(InMs, TruncatesWholeMillisecondsAndRoundsDecimals) {
    const std::chrono::nanoseconds time(1'999'600);
    EXPECT_EQ(in_ms(time), "1 ms");
    EXPECT_EQ(in_ms(time, 3), "2.000 ms");
    EXPECT_EQ(in_ms(-time, 4), "-1.9996 ms");
}

TEST(HostIn, RemovesTheSchemeThePortAndBrackets) {
    EXPECT_EQ(host_in("tcp://relay:5600"), "relay");
    EXPECT_EQ(host_in("tcp://[fe80::1%eth0]:5600"), "fe80::1%eth0");
    EXPECT_EQ(host_in("10.0.0.7:0"), "10.0.0.7");
    EXPECT_EQ(host_in(""), "");
}

TEST(IsLoopback, AcceptsEveryNotationAndNoSimilarName) {
    for (const char* host : {"localhost", "127.9.0.1", "::1", "[::1]", "::ffff:127.0.0.1"})
        EXPECT_TRUE(is_loopback(host)) << host;
    for (const char* host : {"", "*", "0.0.0.0", "::", "128.0.0.1", "::ffff:10.0.0.7",
                             "127.0.0.1.example", "::ffff:127.example", "localhost.example"})
        EXPECT_FALSE(is_loopback(host)) << host;
}

}  // namespace
}  // namespace quorate::support
