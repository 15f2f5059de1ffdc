// ZeroMQ's protocol as members use it: greetings, commands and headers.
#include <gtest/gtest.h>

#include "net/security/null_mechanism.h"

namespace quorate::net::zmtp {
namespace {

using State = Handshake::State;
using Part = Handshake::Part;

Handshake in_clear(Part part) {
    return {std::make_unique<NullMechanism>(part == Part::dials), part};
}

/// Returns all bytes that a dialler sends during the handshake.
std::string all_words() {
    Handshake dialler = in_clear(Part::dials);
    std::string words = dialler.initial_bytes();
    const std::string greeting = in_clear(Part::listens).initial_bytes();
    std::string_view heard = greeting;
    EXPECT_EQ(dialler.take(heard, words), State::incomplete);
    return words;
}

State hear(std::string_view bytes) {
    std::string answer;
    return in_clear(Part::listens).take(bytes, answer);
}

TEST(Handshake, ParsesInputOfAnyChunkSize) {
    const std::string whole = all_words() + "and a frame";
    for (std::size_t piece = 1; piece <= whole.size(); ++piece) {
        Handshake opening = in_clear(Part::listens);
        State state = State::incomplete;
        std::string answer;
        std::size_t taken = 0;
        while (state == State::incomplete && taken < whole.size()) {
            std::string_view part = std::string_view(whole).substr(taken, piece);
            const std::size_t before = part.size();
            state = opening.take(part, answer);
            taken += before - part.size();
        }
        EXPECT_EQ(state, State::whole) << piece;
        EXPECT_EQ(whole.substr(taken), "and a frame") << "what follows is not its own";
    }
}

TEST(Handshake, RejectsAnIncompatiblePeerEarly) {
    EXPECT_EQ(hear("G"), State::broken) << "ET / HTTP/1.1";
    std::string old = all_words().substr(0, 11);
    EXPECT_EQ(hear(old), State::incomplete);
    old[10] = 1;
    EXPECT_EQ(hear(old), State::broken);

    std::string secured = all_words();
    secured.replace(12, 5, "CURVE");
    EXPECT_EQ(hear(secured), State::other_mechanism);
    std::string nonsense = all_words();
    nonsense.replace(12, 8, "NONSENSE");
    EXPECT_EQ(hear(nonsense), State::broken);
    const std::string greeting = all_words().substr(0, 64);
    EXPECT_EQ(hear(greeting + std::string("\0\1x", 3)), State::broken) << "it isn't ready yet";
    std::string ready;
    put_command(ready, NullMechanism(false).begin());
    EXPECT_EQ(hear(greeting + ready), State::broken) << "both would wait";
}

TEST(Handshake, IgnoresTheCaseOfPropertyNamesButNotOfValues) {
    std::string words = all_words();
    words.replace(words.find("Socket-Type"), 11, "sOCKET-tYPE");
    EXPECT_EQ(hear(words), State::whole);
    words.back() = static_cast<char>(words.back() - 'A' + 'a');
    EXPECT_EQ(hear(words), State::broken);
}

TEST(Header, SurvivesARoundTripForEachSize) {
    constexpr std::size_t huge = std::size_t{1} << (sizeof(std::size_t) < 8 ? 31 : 40);
    for (const std::size_t size : std::vector<std::size_t>{0, 1, 255, 256, 65'536, huge}) {
        char bytes[longest_header] = {};
        const std::size_t length = write_header(bytes, size);
        for (std::size_t part = 0; part < length; ++part) {
            EXPECT_FALSE(read_header({bytes, part}));
        }
        const auto header = read_header({bytes, length});
        ASSERT_TRUE(header);
        EXPECT_EQ(header->size, size);
        EXPECT_EQ(header->length, length);
        EXPECT_FALSE(header->more || header->command);
    }
}

}  // namespace
}  // namespace quorate::net::zmtp
