// Tests RealFolder on a real file system, including errors and process limits.
#include "storage/real_folder.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>

#include "io/descriptor.h"

namespace quorate::storage {
namespace {

class InATemporaryFolder : public testing::Test {
protected:
    ~InATemporaryFolder() override { std::filesystem::remove_all(path_); }

    const std::string path_ =
        std::filesystem::temp_directory_path() / ("quorate-folder-" + std::to_string(getpid()));
};

/// Prevents the process from opening descriptors while this object exists.
class NoDescriptors {
public:
    NoDescriptors() {
        getrlimit(RLIMIT_NOFILE, &before_);
        const io::Descriptor next(dup(STDERR_FILENO));
        rlimit none = before_;
        none.rlim_cur = static_cast<rlim_t>(next.get());
        setrlimit(RLIMIT_NOFILE, &none);
    }
    ~NoDescriptors() { end(); }
    void end() { setrlimit(RLIMIT_NOFILE, &before_); }

private:
    rlimit before_{};
};

TEST_F(InATemporaryFolder, CreatesMissingParentDirectories) {
    EXPECT_TRUE(RealFolder::lock(path_ + "/plant/relay/"));
    EXPECT_TRUE(std::filesystem::is_directory(path_ + "/plant/relay"));
    const auto in_a_file = RealFolder::lock(path_ + "/plant/relay/lock/deeper");
    ASSERT_FALSE(in_a_file);
    EXPECT_NE(in_a_file.error().message.find("Not a directory"), std::string::npos)
        << in_a_file.error().message;
}

TEST_F(InATemporaryFolder, AForkedChildNeitherKeepsNorReleasesTheLock) {
    auto folder = RealFolder::lock(path_);
    ASSERT_TRUE(folder) << folder.error().message;
    const pid_t child = fork();
    if (child == 0) _exit(raise(SIGSTOP));
    waitpid(child, nullptr, WUNTRACED);
    EXPECT_FALSE(RealFolder::lock(path_));
    folder->reset();
    EXPECT_TRUE(RealFolder::lock(path_));
    kill(child, SIGKILL);
    waitpid(child, nullptr, 0);
}

TEST_F(InATemporaryFolder, RemovingAMissingFileSucceeds) {
    auto folder = RealFolder::lock(path_);
    ASSERT_TRUE(folder) << folder.error().message;
    ASSERT_TRUE((*folder)->create("log"));
    EXPECT_FALSE(is_gone(**folder, "log"));
    std::filesystem::remove(path_ + "/log");
    EXPECT_TRUE(is_gone(**folder, "log"));
    EXPECT_TRUE((*folder)->remove("log"));
}

/// The file is sparse, so it uses almost no disk space.
TEST_F(InATemporaryFolder, WritesAndReadsBeyondFourGibibytes) {
    constexpr std::uint64_t far = std::uint64_t{5} << 30;
    auto folder = RealFolder::lock(path_);
    ASSERT_TRUE(folder) << folder.error().message;
    ASSERT_TRUE((*(*folder)->create("state"))->write(far, "end"));
    const auto file = (*folder)->open("state");
    ASSERT_TRUE(file) << file.error().message;
    EXPECT_EQ((*file)->size(), far + 3);
    std::string text(3, '?');
    EXPECT_TRUE((*file)->read(far, text.data(), text.size()));
    EXPECT_EQ(text, "end");
}

/// Daemons commonly change their working directory to /.
TEST_F(InATemporaryFolder, RelativePathSurvivesAChangeOfWorkingDirectory) {
    const auto before = std::filesystem::current_path();
    std::filesystem::create_directory(path_);
    std::filesystem::current_path(path_);
    auto folder = RealFolder::lock("data");
    std::filesystem::current_path(before);
    ASSERT_TRUE(folder) << folder.error().message;
    ASSERT_TRUE((*folder)->create("log"));
    const auto names = (*folder)->names();
    ASSERT_TRUE(names) << names.error().message;
    EXPECT_EQ(*names, std::vector<std::string>{"log"});
}

TEST_F(InATemporaryFolder, WaitsWhenTheProcessRunsOutOfDescriptors) {
    auto folder = RealFolder::lock(path_);
    ASSERT_TRUE(folder) << folder.error().message;
    NoDescriptors short_of;
    const auto refused = (*folder)->create("log");
    ASSERT_FALSE(refused);
    EXPECT_NE(refused.error().message.find("Too many open files"), std::string::npos);
    int waits = 0;
    (*folder)->when_short([&](Shortage shortage) {
        EXPECT_EQ(shortage, Shortage::descriptors);
        if (++waits == 2) short_of.end();
        return true;
    });
    EXPECT_TRUE((*folder)->create("log"));
    EXPECT_EQ(waits, 2);
}

}  // namespace
}  // namespace quorate::storage
