// The modes and owners of new directories, files and backups.
#include <sys/stat.h>

#include "quorate/data_directory.h"
#include "tests/unit/storage/sample_directory.h"

namespace quorate::storage {
namespace {

class Modes : public SampleDirectory {
protected:
    ~Modes() override { umask(umask_); }

    static struct stat about(const std::filesystem::path& path) {
        struct stat found {};
        EXPECT_EQ(stat(path.c_str(), &found), 0) << path;
        return found;
    }
    static void expect_private_below(const std::filesystem::path& top, uid_t user = geteuid()) {
        for (const auto& each : std::filesystem::recursive_directory_iterator(top)) {
            EXPECT_EQ(about(each).st_mode & ALLPERMS, each.is_directory() ? 0700U : 0600U) << each;
            EXPECT_EQ(about(each).st_uid, user) << each;
        }
    }

    const mode_t umask_ = umask(0);
    const std::string backup_ = QUORATE_FORMATS "/backup-1";
};

TEST_F(Modes, AreTheSameWithEveryUmask) {
    for (const mode_t mask : {0U, 0777U}) {
        const std::filesystem::path top = root_ / std::to_string(mask);
        ASSERT_EQ(mkdir(top.c_str(), 0755), 0);
        umask(mask);
        base::Random random(1);
        MemberOptions options;
        options.data_dir = top / "parent" / "plant.A";
        EXPECT_TRUE(open_data_directory("plant.A", options, random, [] {}));
        const std::string restored = top / "restored" / "plant.A";
        EXPECT_TRUE(restore_data(backup_, restored));
        EXPECT_TRUE(back_up_data(restored, top / "backup"));
        EXPECT_TRUE(recover_data(restored));
        EXPECT_TRUE(repair_data(restored));
        EXPECT_TRUE(undo_repair(restored));
        umask(0);
        expect_private_below(top);
    }
}

TEST_F(Modes, OfAnExistingDirectoryStay) {
    const std::filesystem::path existing = root_ / "existing";
    ASSERT_EQ(mkdir(existing.c_str(), 0755), 0);
    ASSERT_TRUE(restore_data(backup_, existing));
    EXPECT_EQ(about(existing).st_mode & ALLPERMS, 0755U);
    expect_private_below(existing);
}

TEST_F(Modes, RootRestoresForTheOwnerOfTheParent) {
    constexpr uid_t user = 4711;
    const std::filesystem::path parent = root_ / "parent";
    ASSERT_EQ(mkdir(parent.c_str(), 0700), 0);
    if (chown(parent.c_str(), user, user) != 0) GTEST_SKIP() << "needs root";
    ASSERT_TRUE(restore_data(backup_, parent / "relay" / "plant.A"));
    expect_private_below(parent, user);
}

}  // namespace
}  // namespace quorate::storage
