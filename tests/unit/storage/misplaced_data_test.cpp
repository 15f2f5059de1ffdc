// A path that is one level above or below the member's data directory.
#include "quorate/data_directory.h"
#include "tests/unit/storage/sample_directory.h"

namespace quorate::storage {
namespace {

/// The sample of the group plant.A is in `path_`, a subdirectory of `root_`.
class MisplacedData : public SampleDirectory {
protected:
    static Result<DataDirectory> start(const std::filesystem::path& where,
                                       const std::string& group = "plant.A") {
        base::Random random(1);
        MemberOptions options;
        options.data_dir = where;
        return open_data_directory(group, options, random, [] {});
    }
    template <class T>
    static void expect_named(const Result<T>& result, const std::string& part) {
        ASSERT_FALSE(result) << part;
        EXPECT_EQ(result.error().code, ErrorCode::unusable_data);
        EXPECT_PRED_FORMAT2(testing::IsSubstring, part, result.error().message);
    }

    const std::string backup_ = QUORATE_FORMATS "/backup-1";
};

TEST_F(MisplacedData, StopsAMemberThatWouldStartEmpty) {
    const auto before = sizes();
    const std::string holds = path_.string() + " holds the data of plant.A";
    for (const char* appended : {"plant.A", "plant.A/", "quorate", "0", "plant"})
        expect_named(start(path_ / appended), holds);
    expect_named(start(root_), holds);
    EXPECT_EQ(sizes(), before);

    std::filesystem::rename(path_, root_ / "plant.A");
    expect_named(start(root_ / "quorate"), "plant.A holds the data");
}

TEST_F(MisplacedData, DoesNotStopOtherGroupsOrMembers) {
    EXPECT_TRUE(start(path_ / "plant.B", "plant.B"));
    EXPECT_TRUE(start(root_ / "sibling"));
    const auto running = open();
    EXPECT_TRUE(start(path_ / "second"));
}

TEST_F(MisplacedData, DoesNotStopAMemberAfterARepairOrARestore) {
    ASSERT_TRUE(restore_data(backup_, path_ / "plant.A"));
    EXPECT_TRUE(start(path_ / "plant.A"));
    expect_named(back_up_data(path_, root_ / "backup"), (path_ / "plant.A").string());
    ASSERT_TRUE(repair_data(path_ / "plant.A"));
    EXPECT_TRUE(start(path_ / "plant.A"));
    ASSERT_TRUE(repair_data(path_));
    EXPECT_TRUE(start(path_ / "other"));
    EXPECT_TRUE(start(path_));
}

TEST_F(MisplacedData, DoesNotStopARepairedMemberBesideASavedCopy) {
    std::filesystem::copy(path_, root_ / "saved");
    ASSERT_TRUE(repair_data(path_));
    std::filesystem::rename(root_ / "saved", path_ / "plant.A");
    expect_named(start(path_), "plant.A holds the data");
    std::filesystem::rename(path_ / "plant.A", path_ / "saved");
    EXPECT_TRUE(start(path_));
}

TEST_F(MisplacedData, MakesEveryToolNameTheRightPath) {
    const auto before = sizes();
    const std::string right = "own directory, " + path_.string();
    for (const std::filesystem::path& wrong : {root_, path_ / "plant.A"}) {
        expect_named(inspect_data(wrong), right);
        expect_named(back_up_data(wrong, root_ / "backup"), right);
        expect_named(repair_data(wrong), right);
        expect_named(recover_data(wrong), right);
        expect_named(undo_repair(wrong), right);
    }
    EXPECT_EQ(sizes(), before);
    EXPECT_EQ(std::distance(std::filesystem::directory_iterator(root_), {}), 1);

    ASSERT_TRUE(repair_data(path_));
    expect_named(undo_repair(root_), right);
    EXPECT_TRUE(undo_repair(path_));
}

TEST_F(MisplacedData, MakesARestoreNameTheSubdirectory) {
    expect_named(restore_data(backup_, root_), "restore into " + path_.string());
    std::filesystem::rename(path_, root_ / "plant.A");
    expect_named(restore_data(backup_, root_, "plant.B"),
                 "restore into " + (root_ / "plant.B").string());
    std::filesystem::rename(root_ / "plant.A", root_ / "quorate");
    ASSERT_TRUE(repair_data(root_ / "quorate"));
    expect_named(restore_data(backup_, root_), "restore into " + (root_ / "quorate").string());
    EXPECT_TRUE(restore_data(backup_, root_ / "quorate"));
}

}  // namespace
}  // namespace quorate::storage
