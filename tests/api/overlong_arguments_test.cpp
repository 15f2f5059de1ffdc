// An error shortens and escapes the argument that it repeats.
#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "quorate/quorate.h"
#include "quorate/zookeeper_servers.h"

namespace quorate::testing {
namespace {

TEST(OverlongArguments, AreShortenedAndEscapedInErrors) {
    const std::string argument = "\x1b[2J" + std::string(100'000, 'x');
    const auto expect_excerpt = [](const std::optional<Error>& error) {
        const std::string message = error.value_or(Error{}).message.substr(0, 2000);
        EXPECT_LT(message.size(), 600U) << message;
        EXPECT_PRED_FORMAT2(::testing::IsSubstring, R"(\x1b[2Jxxx)", message);
    };
    for (const auto option :
         {&MemberOptions::listen, &MemberOptions::advertise, &MemberOptions::beacon,
          &MemberOptions::beacon_interface, &MemberOptions::application}) {
        MemberOptions options;
        options.*option = argument;
        expect_excerpt(find_problem(options));
    }
    for (const auto option : {&MemberOptions::seeds, &MemberOptions::also_advertise}) {
        MemberOptions options;
        options.*option = {argument};
        expect_excerpt(find_problem(options));
    }
    expect_excerpt(find_problem_in_name(argument));
    expect_excerpt(parse_log_levels(argument).error());
    expect_excerpt(load_secret_key(argument).error());
    expect_excerpt(load_token(argument).error());
    expect_excerpt(address(argument).error());
    expect_excerpt(parse_ensemble(argument).error());
    expect_excerpt(parse_ensemble("server.1=" + argument).error());
}

}  // namespace
}  // namespace quorate::testing
