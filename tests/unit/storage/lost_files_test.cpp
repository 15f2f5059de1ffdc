// A running member notices that files which it needs for a restart are gone, and tolerates all
// other changes to its directory.
#include <fstream>

#include "storage/metadata_file.h"
#include "storage/real_folder.h"
#include "tests/unit/storage/kept_log.h"
#include "tests/unit/storage/sample_directory.h"

namespace quorate::storage {
namespace {

namespace fs = std::filesystem;

class LostFiles : public SampleDirectory {
protected:
    LostFiles() { start(path_); }

    /// Writes a new log with several snapshots, and with several segments before and after the
    /// latest one.
    void start(const fs::path& path) {
        writer_.reset();
        fs::remove_all(root_ / "copy");
        fs::remove_all(path_);
        folder_ = std::move(*RealFolder::lock(path));
        ASSERT_TRUE(write_metadata(*folder_, {"plant.A", owner}));
        writer_.emplace(*folder_, owner, 1, LogState{},
                        JournalLimits{.file_bytes = 4096, .entries_for_replays = 1000});
        ASSERT_TRUE(writer_->begin());
        ASSERT_TRUE(
            writer_->add({.hard_state = raft::HardState{1, owner}, .received = snapshot_at(0, 0)}));
        for (last_ = 0; last_ < 30;) {
            append(900);
            if (last_ == 10 || last_ == 20) writer_->compact(snapshot_at(last_, 1));
            while (writer_->has_state()) ASSERT_TRUE(writer_->write_piece());
        }
        ASSERT_EQ(problem(), "");
    }
    void append(std::size_t bytes = 8) {
        io::LogStore::Write write;
        write.entries.push_back({.term = 1,
                                 .index = ++last_,
                                 .kind = raft::EntryKind::command,
                                 .data = Payload(std::string(bytes, 'x')),
                                 .configuration = nullptr});
        ASSERT_TRUE(writer_->add(write));
        ASSERT_TRUE(writer_->sync());
    }
    std::string problem() {
        const Result<> intact = writer_->check_files();
        return intact ? "" : intact.error().message;
    }
    void expect_problem(const std::string& part) {
        const std::string found = problem();
        EXPECT_NE(found.find(part), found.npos) << found;
    }

    const fs::path copy_ = root_ / "copy";
    std::unique_ptr<RealFolder> folder_;
    std::optional<LogWriter> writer_;
    raft::Index last_ = 0;
};

TEST_F(LostFiles, NoticesExactlyTheDeletionsThatPreventARestart) {
    int needed = 0;
    int unneeded = 0;
    for (const auto& [name, size] : sizes()) {
        SCOPED_TRACE(name);
        fs::rename(path_ / name, root_ / name);
        const bool restarts = read_metadata(*folder_, path_) && recover(*folder_, owner, nullptr);
        EXPECT_EQ(problem().empty(), restarts) << problem();
        ++(restarts ? unneeded : needed);
        fs::rename(root_ / name, path_ / name);
    }
    EXPECT_GE(needed, 5);
    EXPECT_GE(unneeded, 7);
}

TEST_F(LostFiles, NoticesADeletedDirectoryEvenIfItIsRecreated) {
    fs::copy(path_, copy_);
    fs::remove_all(path_);
    expect_problem("was deleted");
    fs::create_directory(path_);
    expect_problem("was deleted");
    fs::copy(copy_, path_);
    expect_problem("was deleted");
}

TEST_F(LostFiles, NoticesAReplacedSegment) {
    fs::copy(newest("log-"), copy_);
    fs::rename(copy_, newest("log-"));
    expect_problem("was replaced");
}

TEST_F(LostFiles, NoticesATruncatedSegment) {
    fs::resize_file(newest("log-"), 0);
    expect_problem("was truncated");
}

TEST_F(LostFiles, NoticesASegmentThatWasOverwrittenWithItsBackup) {
    for (const bool checks_before : {false, true}) {
        start(path_);
        append(3000);  // starts a segment, which the short entries do not fill
        fs::copy(newest("log-"), copy_);
        append();
        if (checks_before) {
            EXPECT_EQ(problem(), "");
        }
        fs::copy(copy_, newest("log-"), fs::copy_options::overwrite_existing);
        append();
        expect_problem("was overwritten");
    }
}

TEST_F(LostFiles, ToleratesARenamedDirectoryUntilACopyTakesItsPlace) {
    fs::rename(path_, copy_);
    append(3000);
    EXPECT_EQ(problem(), "");
    fs::create_directory(path_);
    EXPECT_EQ(problem(), "");
    ASSERT_TRUE(open());  // another member
    EXPECT_EQ(problem(), "");
    fs::remove_all(path_);
    fs::create_directory_symlink(copy_, path_);
    EXPECT_EQ(problem(), "");
    fs::remove(path_);
    fs::copy(copy_, path_);
    expect_problem("was replaced by a copy");
}

TEST_F(LostFiles, ResolvesARelativePathOnlyOnce) {
    const fs::path before = fs::current_path();
    fs::current_path(root_);
    start("data");
    fs::create_directory(copy_);
    fs::copy(path_, copy_ / "data");
    fs::current_path(copy_);
    EXPECT_EQ(problem(), "");
    fs::current_path(before);
}

}  // namespace
}  // namespace quorate::storage
