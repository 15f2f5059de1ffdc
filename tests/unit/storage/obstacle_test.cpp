// A lack of permission or resources is never damage, and root's tools leave no files that the
// member cannot use.
#include <sys/resource.h>
#include <sys/stat.h>

#include <fstream>

#include "quorate/data_directory.h"
#include "storage/real_folder.h"
#include "tests/unit/storage/sample_directory.h"

namespace quorate::storage {
namespace {

namespace fs = std::filesystem;

constexpr uid_t service_user = 65534;

/// Makes a process of root act as the service user while this object exists, because file modes do
/// not restrict root.
class WithoutPrivileges {
public:
    WithoutPrivileges() {
        EXPECT_TRUE(!is_root_ || (setegid(service_user) == 0 && seteuid(service_user) == 0));
    }
    ~WithoutPrivileges() { EXPECT_TRUE(!is_root_ || (seteuid(0) == 0 && setegid(0) == 0)); }

private:
    const bool is_root_ = geteuid() == 0;
};

class Obstacle : public SampleDirectory {
protected:
    void SetUp() override {
        if (geteuid() == 0 && !give_to_service_user()) GTEST_SKIP() << "there is no other user";
    }
    bool give_to_service_user() const {
        for (const auto& file : fs::recursive_directory_iterator(root_)) {
            if (chown(file.path().c_str(), service_user, service_user) != 0) return false;
        }
        return chown(root_.c_str(), service_user, service_user) == 0;
    }
    template <class T>
    static void expect_error(const Result<T>& result, const std::vector<std::string>& parts) {
        ASSERT_FALSE(result);
        const std::string& message = result.error().message;
        EXPECT_EQ(result.error().code, ErrorCode::unusable_data);
        for (const std::string& part : parts)
            EXPECT_NE(message.find(part), message.npos) << message;
        EXPECT_EQ(message.find("damage"), message.npos) << message;
    }
};

TEST_F(Obstacle, AnyUnreadableFileIsNamedAndNoFileChanges) {
    const WithoutPrivileges as_user;
    const auto before = sizes();
    for (const fs::path& file :
         {path_ / "member", path_ / "member-manifest", newest("log-"), newest("state-")}) {
        SCOPED_TRACE(file);
        const std::vector<std::string> parts{file, "Permission denied", "chown"};
        fs::permissions(file, fs::perms::none);
        expect_error(open(false), parts);
        expect_error(open(true), parts);
        expect_error(inspect_data(path_), parts);
        expect_error(recover_data(path_), parts);
        EXPECT_EQ(sizes(), before);
        fs::permissions(file, fs::perms::owner_read | fs::perms::owner_write);
    }
    const auto data = open(true);
    ASSERT_TRUE(data) << data.error().message;
    EXPECT_TRUE(data->stored.base);
}

TEST_F(Obstacle, AnUnreadableFileForReplaysIsKeptAndDoesNotStopAStart) {
    const WithoutPrivileges as_user;
    for (const fs::path& file :
         {path_ / name_of(FileKind::log, 1), path_ / name_of(FileKind::state, 2)}) {
        SCOPED_TRACE(file);
        std::ofstream(file) << "for replays";
        fs::permissions(file, fs::perms::none);
        expect_error(inspect_data(path_), {file, "Permission denied"});
        for (const bool auto_repair : {false, true}) {
            const auto data = open(auto_repair);
            ASSERT_TRUE(data) << data.error().message;
            EXPECT_TRUE(data->stored.base);
        }
        EXPECT_TRUE(fs::remove(file));
    }
}

TEST_F(Obstacle, AnUnreadableFileIsNamedEvenIfAnotherIsDamaged) {
    const WithoutPrivileges as_user;
    std::ofstream(path_ / "member") << "garbage";
    const fs::path state = newest("state-");
    fs::permissions(state, fs::perms::none);
    const std::vector<std::string> parts{state, "Permission denied"};
    expect_error(open(true), parts);
    expect_error(inspect_data(path_), parts);
    expect_error(recover_data(path_), parts);
}

TEST_F(Obstacle, AMarkerOfAnotherUserStopsNeitherInspectionNorStart) {
    const WithoutPrivileges as_user;
    std::ofstream(path_ / "joins") << "repaired";
    fs::permissions(path_ / "joins", fs::perms::none);
    EXPECT_TRUE(inspect_data(path_));
    EXPECT_TRUE(open());
}

TEST_F(Obstacle, ALackOfDescriptorsIsNamedAtEveryStep) {
#ifdef __SANITIZE_ADDRESS__
    GTEST_SKIP() << "this build includes UBSan, which needs free descriptors to check a vptr";
#endif
    const std::vector<std::string> parts{"Too many open files", "ulimit -n"};
    rlimit before{};
    ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
    const int first_free = io::Descriptor(dup(STDERR_FILENO)).get();
    bool has_started = false;
    for (int allowed = 0; !has_started && allowed < 20; ++allowed) {
        SCOPED_TRACE(allowed);
        const rlimit few{static_cast<rlim_t>(first_free + allowed), before.rlim_max};
        ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &few), 0);
        const auto kept = inspect_data(path_);
        const auto data = open(true);
        ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
        if (kept) {
            EXPECT_FALSE(kept->damage) << kept->damage->message;
        } else {
            expect_error(kept, parts);
        }
        has_started = data.ok();
        if (data) {
            EXPECT_TRUE(data->stored.base);
            EXPECT_GT(allowed, 2);
        } else {
            expect_error(data, parts);
        }
    }
    EXPECT_TRUE(has_started);
}

TEST_F(Obstacle, AMissingFileIsStillDamage) {
    fs::remove(newest("state-"));
    const auto kept = inspect_data(path_);
    ASSERT_TRUE(kept) << kept.error().message;
    EXPECT_TRUE(kept->damage);
    const auto data = open(true);
    ASSERT_TRUE(data) << data.error().message;
    EXPECT_TRUE(data->stored.remains);
}

TEST_F(Obstacle, FilesThatRootCreatesBelongToTheMembersUser) {
    if (geteuid() != 0) GTEST_SKIP() << "this test needs root";
    fs::remove(path_ / "lock");  // as in a backup
    for (const auto tool : {recover_data, repair_data, undo_repair}) {
        ASSERT_TRUE(tool(path_));
        for (const auto& file : fs::recursive_directory_iterator(path_)) {
            struct stat about {};
            ASSERT_EQ(stat(file.path().c_str(), &about), 0);
            EXPECT_EQ(about.st_uid, service_user) << file.path();
            EXPECT_EQ(about.st_gid, service_user) << file.path();
        }
        const WithoutPrivileges as_user;
        EXPECT_TRUE(open());
    }
}

TEST_F(Obstacle, RootDoesNotCreateTheTargetOfALockLink) {
    if (geteuid() != 0) GTEST_SKIP() << "this test needs root";
    {
        const WithoutPrivileges as_user;
        fs::remove(path_ / "lock");
        fs::create_symlink(root_ / "other", path_ / "lock");
    }
    for (const auto tool : {recover_data, repair_data, undo_repair})
        expect_error(tool(path_), {"lock is a symbolic link"});
    EXPECT_FALSE(fs::exists(root_ / "other"));
}

TEST_F(Obstacle, ALinkInPlaceOfTheStagingDirectoryIsNotFollowed) {
    const fs::path other = root_ / "other";
    fs::create_directory(other);
    fs::create_directory_symlink(other, path_ / "staging");
    EXPECT_FALSE(RealFolder::lock_subdirectory(path_ / "staging"));
    EXPECT_TRUE(fs::is_empty(other));
}

TEST_F(Obstacle, RootGivesAwayNoFileThatALinkLeadsTo) {
    if (geteuid() != 0) GTEST_SKIP() << "this test needs root";
    const fs::path other = root_ / "other";
    std::ofstream(other) << "of root";
    fs::create_symlink(other, path_ / "new-joins");
    ASSERT_TRUE(repair_data(path_));
    struct stat about {};
    ASSERT_EQ(stat(other.c_str(), &about), 0);
    EXPECT_EQ(about.st_uid, 0U);
    EXPECT_EQ(about.st_size, 7);
}

}  // namespace
}  // namespace quorate::storage
