// Escaping and shortening of untrusted text.
#include "support/safe_text.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "base/escaping_sink.h"
#include "base/text.h"

namespace quorate::support {
namespace {

TEST(SafeText, EscapesControlsAndInvalidBytesOnlyOnce) {
    const std::pair<std::string, std::string> samples[] = {
        {std::string("a\0\n\r\t\x1b", 6), R"(a\x00\x0a\x0d\x09\x1b)"},
        {"\x7f\xc2\x85\xc2\x9b", R"(\u007f\u0085\u009b)"},
        {"\xd8\x9c\xe2\x80\x8f\xe2\x80\xa8", R"(\u061c\u200f\u2028)"},
        {"\xe2\x80\xae\xe2\x80\xac\xe2\x81\xa6\xe2\x81\xa9", R"(\u202e\u202c\u2066\u2069)"},
        {"\x9b\xc0\x9b\xed\xa0\x80\xe2\x82", R"(\x9b\xc0\x9b\xed\xa0\x80\xe2\x82)"},
        {R"(grüß 继电器 🔌 "a\b")", R"(grüß 继电器 🔌 "a\b")"}};
    for (const auto& [text, expected] : samples) {
        EXPECT_EQ(escaped(text), expected);
        EXPECT_EQ(escaped(expected), expected);
    }
    EXPECT_EQ(escaped("a\tb\r\n", "\n\t"), "a\tb\\x0d\n");
}

TEST(SafeText, ShortensTheMiddleWithoutSplittingACharacter) {
    EXPECT_EQ(shortened("0123456789abcdef", 16), "0123456789abcdef");
    EXPECT_EQ(shortened("0123456789abcdefg", 16), "012345...bcdefg");
    std::string text;
    while (text.size() < 100) text += "🔌";
    for (std::size_t limit = 16; limit < 32; ++limit) {
        EXPECT_LE(shortened(text, limit).size(), limit);
        EXPECT_TRUE(base::count_printable(shortened(text, limit)));
    }
}

TEST(EscapingSink, PassesOnOneHarmlessLine) {
    LogLine received;
    const LogSink sink = base::escaping_sink([&](const LogLine& line) { received = line; });
    sink({LogModule::net, LogLevel::warning, "a.b", "x\xe2\x80\x8f", "1234", "a\nb\x1b[2J"});
    EXPECT_EQ(received.module, LogModule::net);
    EXPECT_EQ(received.name, R"(x\u200f)");
    EXPECT_EQ(received.text, R"(a\x0ab\x1b[2J)");
}

}  // namespace
}  // namespace quorate::support
