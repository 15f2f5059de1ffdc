// Rewriting the library's error messages for the command line.
#include "apps/common/option_words.h"

#include <gtest/gtest.h>

#include "quorate/spec.h"

namespace quorate::apps {
namespace {

TEST(OptionWords, TranslateFieldNamesToCommandLineOptions) {
    EXPECT_EQ(translate_option_names("choose another port with MemberOptions::listen"),
              "choose another port with --listen");
    EXPECT_EQ(translate_option_names("MemberOptions::beacon_interface, MemberOptions::beacon"),
              "--beacon-interface, --beacon");
    EXPECT_EQ(translate_option_names(find_problem(GroupSpec{.size = 1001})->message),
              "--size (1001) must be 1 to 1000");
    EXPECT_EQ(translate_option_names(""), "");
}

}  // namespace
}  // namespace quorate::apps
