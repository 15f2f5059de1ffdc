// The library's sentences at the command line.
#include "apps/common/option_words.h"

#include <gtest/gtest.h>

#include "quorate/spec.h"

namespace quorate::apps {
namespace {

TEST(OptionWords, AreThoseOfTheCommandLine) {
    EXPECT_EQ(in_options("choose another port with MemberOptions::listen"),
              "choose another port with --listen");
    EXPECT_EQ(in_options("MemberOptions::beacon_interface, MemberOptions::beacon"),
              "--beacon-interface, --beacon");
    EXPECT_EQ(in_options(find_problem(GroupSpec{.size = 0})->message),
              "--size (0) must be 1 to 1000");
    EXPECT_EQ(in_options(""), "");
}

}  // namespace
}  // namespace quorate::apps
