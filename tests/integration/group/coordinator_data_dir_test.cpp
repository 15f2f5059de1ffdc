// Tests CoordinatorOptions::data_dir.
#include "members.h"
#include "temporary_folder.h"

namespace quorate::testing {
namespace {

class CoordinatorDataDir : public ::testing::Test {
protected:
    const TemporaryFolder folder;
    const std::filesystem::path data = folder.path() / "data";
    const CoordinatorOptions options{.beacon = "", .data_dir = data};
    const GroupSpec durable{.size = 1, .durable = true};
};

TEST_F(CoordinatorDataDir, GivesEachDurableGroupASubdirectory) {
    {
        Coordinator host{options};
        ASSERT_TRUE(host.join_group("plant", "A", durable));
        ASSERT_TRUE(host.join_group("plant", "B", durable));
    }
    for (const char* name : {"plant.A", "plant.B"}) {
        const auto kept = inspect_data(data / name);
        ASSERT_TRUE(kept) << kept.error().message;
        EXPECT_EQ(kept->group, name);
    }
}

TEST_F(CoordinatorDataDir, RefusesAVolatileGroupUnlessItIsLeaderlessOrHasItsOwnOptions) {
    Coordinator host{options};
    const JoinResult refused = host.join_group("plant", "A", {.size = 1});
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, ErrorCode::bad_argument);
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "set durable", refused.error().message);
    EXPECT_TRUE(host.join_group("plant", "B", {.kind = Kind::membership}));
    EXPECT_TRUE(host.join_group("plant", "C", {.size = 1}, options.member()));
    EXPECT_FALSE(exists(data));
}

TEST_F(CoordinatorDataDir, IsUnusedWithMemberOptionsOrAnInvalidName) {
    Coordinator host{options};
    MemberOptions member = options.member();
    EXPECT_FALSE(host.join_group("plant", "A", durable, member));
    member.data_dir = folder.path() / "own";
    EXPECT_TRUE(host.join_group("plant", "A", durable, member));
    EXPECT_FALSE(host.join_group("sub/plant", "A", durable));
    EXPECT_FALSE(exists(data));
}

}  // namespace
}  // namespace quorate::testing
