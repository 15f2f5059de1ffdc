// The filter through which standard output reaches a terminal.
#include "apps/common/terminal.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <sstream>
#include <thread>

namespace quorate::apps {
namespace {

TEST(Terminal, KeepsACarriageReturnOnlyBeforeALineFeed) {
    EXPECT_EQ(for_terminal("a\r\nb\rc\r\r\n"), "a\r\nb\\x0dc\\x0d\r\n");
}

TEST(Terminal, LosesNothingWhileAnotherThreadFlushes) {
    constexpr int count = 300'000;
    std::ostringstream screen;
    {
        const TerminalFilter filter(screen);
        std::ostream& stream = screen;
        std::thread flusher([&] {
            for (int i = 0; i < count; ++i) stream.rdbuf()->pubsync();
        });
        for (int i = 0; i < count; ++i) stream.put('x');
        flusher.join();
    }
    EXPECT_EQ(std::ranges::count(screen.str(), 'x'), count);
}

}  // namespace
}  // namespace quorate::apps
