// Sets every option of the table through the C interface.
#include "c/options.h"

#include <gtest/gtest.h>

#include "tests/unit/option_samples.h"

namespace quorate {
namespace {

TEST(COptions, StoreEveryOptionInItsField) {
    for (const support::Option& option : support::option_table) {
        const std::string name(option.c);
        if (name.empty()) continue;
        for (const samples::Sample& sample : samples::valid_samples(option)) {
            SCOPED_TRACE(name + " = " + sample.text);
            quorate_options* options = nullptr;
            ASSERT_EQ(quorate_options_create(&options), QUORATE_OK);
            const int as_int =
                quorate_options_set_int(options, name.c_str(), sample.number.value_or(0));
            const int as_string =
                quorate_options_set_string(options, name.c_str(), sample.text.c_str());
            EXPECT_EQ(as_int, sample.number ? QUORATE_OK : QUORATE_BAD_ARGUMENT);
            EXPECT_EQ(as_string, sample.number ? QUORATE_BAD_ARGUMENT : QUORATE_OK);
            EXPECT_EQ(samples::value_of(option, options->spec, options->member), sample.stored);
            quorate_options_destroy(options);
        }
    }
}

TEST(COptions, RejectAnEmptyName) {
    quorate_options* options = nullptr;
    ASSERT_EQ(quorate_options_create(&options), QUORATE_OK);
    EXPECT_EQ(quorate_options_set_int(options, "", 1), QUORATE_BAD_ARGUMENT);
    quorate_options_destroy(options);
}

}  // namespace
}  // namespace quorate
