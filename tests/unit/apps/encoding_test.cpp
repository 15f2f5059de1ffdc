// TextLines reads text files in common encodings and line endings.
#include "apps/common/encoding.h"

#include <gtest/gtest.h>

#include <sstream>

#include "support/base64.h"

namespace quorate::apps {
namespace {

using Lines = std::vector<std::string>;

/// Returns the lines of `text`, or only the message of the first error.
Lines lines_of(const std::string& text, std::size_t longest = 100) {
    std::istringstream input(text);
    TextLines lines(input, longest);
    Lines all;
    while (!lines.at_end()) {
        const auto line = lines.next();
        if (!line) return {line.error().message};
        all.push_back(*line);
    }
    EXPECT_EQ(lines.bytes_read(), text.size());
    return all;
}

/// Encodes ASCII text as UTF-16, without a byte order mark.
std::string as_utf16(const std::string& text, bool little_endian) {
    std::string wide;
    for (const char c : text) wide += little_endian ? std::string{c, '\0'} : std::string{'\0', c};
    return wide;
}

TEST(TextLines, SplitAtLfCrLfAndCrInEachEncoding) {
    const std::string text = "a\nb\r\n\r\nc\rd";
    const Lines lines = {"a", "b", "", "c", "d"};
    EXPECT_EQ(lines_of(text), lines);
    EXPECT_EQ(lines_of(text + "\r\n"), lines);
    EXPECT_EQ(lines_of("\xEF\xBB\xBF" + text), lines);
    EXPECT_EQ(lines_of("\xFF\xFE" + as_utf16(text, true)), lines);
    EXPECT_EQ(lines_of("\xFE\xFF" + as_utf16(text, false)), lines);
    EXPECT_EQ(lines_of(""), Lines{});
    EXPECT_EQ(lines_of("\xFF\xFE"), Lines{});
    EXPECT_EQ(lines_of("\n\r"), (Lines{"", ""}));
}

TEST(TextLines, SplitALongInputWhereverItsLineEndsFall) {
    // Three units per line and three offsets put a CR and an LF at the end of some read block.
    for (const std::size_t first : {20'000U, 20'001U, 20'002U}) {
        Lines lines{std::string(first, 'x')};
        lines.resize(10'000, "a");
        std::string text;
        for (const std::string& line : lines) text += line + "\r\n";
        EXPECT_EQ(lines_of(text, 30'000), lines);
        EXPECT_EQ(lines_of("\xFF\xFE" + as_utf16(text, true), 30'000), lines);
        EXPECT_EQ(lines_of("\xFE\xFF" + as_utf16(text, false), 30'000), lines);
    }
}

TEST(TextLines, PreserveNonAsciiCharacters) {
    EXPECT_EQ(lines_of("\xC3\xA9\n\xE9"), (Lines{"\xC3\xA9", "\xE9"}));
    // U+010A contains the byte of a line feed, and U+1F600 is a surrogate pair.
    EXPECT_EQ(lines_of(std::string("\xFF\xFE\x0A\x01\x3D\xD8\x00\xDE", 8)),
              Lines{"\xC4\x8A\xF0\x9F\x98\x80"});
}

TEST(TextLines, NameTheCauseIfTheInputIsNotText) {
    const std::string little = as_utf16("a\n", true);
    const std::string big = as_utf16("a\n", false);
    const std::pair<std::string, const char*> inputs[] = {
        {little, "UTF-16 without a byte order mark"},
        {big, "UTF-16 without a byte order mark"},
        {std::string("\xFF\xFE\0\0", 4) + as_utf16(little, true), "UTF-32"},
        {std::string("\0\0\xFE\xFF", 4) + as_utf16(big, false), "UTF-32"},
        {"\xFF\xFE" + little + 'b', "ends within a character"},
        {"\xFF\xFE\x3D\xD8" + little, "unpaired surrogate"},
        {"\xFE\xFF" + big + "\xDC\x01", "unpaired surrogate"},
    };
    for (const auto& [input, cause] : inputs)
        EXPECT_PRED_FORMAT2(::testing::IsSubstring, cause, lines_of(input).at(0));
}

TEST(Base64, AcceptsOnlyTheCanonicalForm) {
    EXPECT_EQ(support::to_base64("\xFF\x01"), "/wE=");
    EXPECT_EQ(support::from_base64("/wE="), "\xFF\x01");
    EXPECT_EQ(support::from_base64(""), "");
    for (const char* text :
         {"/wE", "/wE==", "/wF=", "/wE=\n", "/w E=", "/wE=AAAA", "_wE=", "AA\xC3\xA9"})
        EXPECT_FALSE(support::from_base64(text)) << text;
}

TEST(TextLines, AreSplitAtTheLengthLimit) {
    EXPECT_EQ(lines_of("abcde\nfg", 2), (Lines{"ab", "cd", "e", "fg"}));
}

}  // namespace
}  // namespace quorate::apps
