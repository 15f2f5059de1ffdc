// A join whose options lack the Coordinator's keys.
#include "members.h"
#include "temporary_keys.h"

namespace quorate::testing {
namespace {

class OmittedKeys : public ::testing::Test {
protected:
    const TemporaryKeys keys;
    const CoordinatorOptions options{.beacon = "", .security = keys.security()};
    Coordinator host{options};
};

TEST_F(OmittedKeys, RefuseTheJoin) {
    const JoinResult joined = host.join_group("room", "A", spec_of(1), {.beacon = ""});
    ASSERT_FALSE(joined);
    EXPECT_EQ(joined.error().code, ErrorCode::bad_argument);
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "CoordinatorOptions::member()",
                        joined.error().message);
    EXPECT_EQ(host.get_group("room", "A"), nullptr);
}

TEST_F(OmittedKeys, AreAllowedWithOwnKeysOrTrustNetwork) {
    const TemporaryKeys own;
    EXPECT_TRUE(host.join_group("room", "A", spec_of(1), options.member()));
    EXPECT_TRUE(
        host.join_group("room", "B", spec_of(1), {.beacon = "", .security = own.security()}));
    EXPECT_TRUE(host.join_group("room", "C", spec_of(1),
                                {.beacon = "", .security = {.trust_network = true}}));
}

}  // namespace
}  // namespace quorate::testing
