// Moving a data directory's files to a backup folder, or replacing them, must tolerate an error or
// a crash at any step.
#include "storage/replaced_files.h"

#include <glob.h>
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "storage/log_writer.h"
#include "storage/metadata_file.h"
#include "storage/real_folder.h"

namespace quorate::storage {
namespace {

namespace fs = std::filesystem;
using Listing = std::map<std::string, std::string>;

/// A Folder that injects one failure: after `change` modifications, the next one calls `then` and
/// returns an error.
class Interrupted final : public Folder {
public:
    Interrupted(Folder& folder, int change, std::function<void()> then)
        : folder_(folder), changes_left_(change), then_(std::move(then)) {}

    Result<std::vector<std::string>> names() const override { return folder_.names(); }
    Result<std::unique_ptr<File>> open(const std::string& name) override {
        return folder_.open(name);
    }
    Result<std::unique_ptr<File>> create(const std::string& name) override {
        if (fails()) return failure_;
        return folder_.create(name);
    }
    Result<> rename(const std::string& from, const std::string& to) override {
        if (fails()) return failure_;
        return folder_.rename(from, to);
    }
    Result<> remove(const std::string& name) override {
        if (fails()) return failure_;
        return folder_.remove(name);
    }
    Result<> sync() override {
        if (fails()) return failure_;
        return folder_.sync();
    }

private:
    bool fails() {
        if (changes_left_-- != 0) return false;
        then_();
        return true;
    }

    Folder& folder_;
    int changes_left_;
    const std::function<void()> then_;
    const Error failure_{ErrorCode::unusable_data, "it is broken"};
};

void write(const fs::path& file, const std::string& text) {
    std::ofstream(file) << text;
}

class ReplacedData : public testing::Test {
protected:
    ReplacedData() { begin(); }
    ~ReplacedData() override { fs::remove_all(path_); }

    /// Recreates the directory with a member's files and some unrelated files.
    void begin() {
        folder_.reset();
        fs::remove_all(path_);
        folder_ = std::move(*RealFolder::lock(path_));
        ASSERT_TRUE(write_metadata(*folder_, {"room.A", old_owner_}));
        for (const auto& [name, text] : old_files_) write(path_ + '/' + name, text);
        for (const auto& [name, text] : others_files_) write(path_ + '/' + name, text);
        fs::create_directory(path_ + "/lost+found");
    }
    Result<> write_new(const std::string& path) const {
        auto folder = RealFolder::lock(path);
        write(path + "/log-00000000000000000001", "new log");
        return write_metadata(**folder, {"room.A", new_owner_});
    }
    Result<std::string> replace(Folder& folder) const {
        return storage::replace(folder, path_,
                                [&](const std::string& at) { return write_new(at); });
    }
    /// Returns the files below `place` with their contents. Directories are listed too.
    Listing listing(const std::string& place = "") const {
        Listing all;
        for (const auto& file : fs::recursive_directory_iterator(path_ + place)) {
            std::ostringstream text;
            if (file.is_regular_file()) text << std::ifstream(file.path()).rdbuf();
            all[fs::relative(file.path(), path_ + place)] = text.str();
        }
        return all;
    }
    bool has_label_of(const MemberId& owner) const {
        const auto label = read_metadata(*folder_, path_);
        return label && *label && (*label)->owner == owner;
    }
    /// Checks that the unrelated files are untouched.
    void expect_others_files() const {
        for (const auto& [name, text] : others_files_) EXPECT_EQ(listing()[name], text) << name;
        EXPECT_TRUE(fs::exists(path_ + "/lost+found"));
    }
    /// Checks that the old files are at the reported path, which after an interruption may be a
    /// glob that matches several directories.
    void expect_old_files_in(const Result<std::string>& told) const {
        ASSERT_TRUE(told) << told.error().message;
        Listing aside;
        glob_t places{};
        EXPECT_EQ(glob(told->c_str(), 0, nullptr, &places), 0) << *told;
        for (std::size_t i = 0; i < places.gl_pathc; ++i) {
            aside.merge(listing('/' + fs::path(places.gl_pathv[i]).filename().string()));
        }
        globfree(&places);
        EXPECT_TRUE(aside.contains(metadata_name));
        for (const auto& [name, text] : old_files_) EXPECT_EQ(aside[name], text) << name;
        EXPECT_EQ(aside.size(), old_files_.size() + 1);
    }
    /// Runs `act` once for each of its steps, in a child process that exits at that step. Calls
    /// `after_crash` after each exit.
    void crash_at_each_step(const std::function<Result<std::string>(Folder&)>& act,
                            const std::function<void()>& after_crash) {
        for (int step = 0;; ++step) {
            SCOPED_TRACE("step " + std::to_string(step));
            begin();
            prepare_();
            folder_.reset();  // a child does not inherit the lock
            const pid_t child = fork();
            if (child == 0) {
                folder_ = std::move(*RealFolder::lock(path_));
                Interrupted folder(*folder_, step, [] { _exit(1); });
                _exit(act(folder) ? 0 : 2);
            }
            int status = 0;
            ASSERT_EQ(waitpid(child, &status, 0), child);
            folder_ = std::move(*RealFolder::lock(path_));
            if (status == 0) {
                EXPECT_GT(step, 8);
                return;
            }
            ASSERT_EQ(WEXITSTATUS(status), 1);
            after_crash();
            expect_others_files();
            if (HasFailure()) return;
        }
    }
    /// Fails each step of `act` in turn, and checks that nothing changed. Returns the result of the
    /// first successful run.
    Result<std::string> fail_at_each_step(const std::function<Result<std::string>(Folder&)>& act) {
        const Listing before = listing();
        for (int step = 0;; ++step) {
            Interrupted folder(*folder_, step, [] {});
            auto done = act(folder);
            if (done) {
                EXPECT_GT(step, 8);
                return done;
            }
            EXPECT_EQ(listing(), before) << "after step " << step;
            if (HasFailure()) return done;
        }
    }

    const std::string path_ =
        fs::temp_directory_path() / ("quorate-replaced-" + std::to_string(getpid()));
    const MemberId old_owner_{1, 1};
    const MemberId new_owner_{2, 2};
    Listing old_files_{{"log-00000000000000000001", "a log"},
                       {"log-00000000000000000003", "the next"},
                       {"state-00000000000000000002", "a state"},
                       {"spare-0", "zeros"},
                       {"new-log", "more zeros"}};
    const Listing others_files_{
        {"notes", "of the user"}, {"new-plan", "of the user"}, {"log-2026", "of another program"}};
    std::unique_ptr<RealFolder> folder_;
    /// Runs before each attempt of crash_at_each_step().
    std::function<void()> prepare_ = [] {};
};

class Undo : public ReplacedData {
protected:
    Undo() {
        old_files_[manifest_name] = "a manifest";
        begin();
    }
    /// Returns the entries of the data directory itself, without the set-aside directories.
    Listing present() const {
        Listing all = listing();
        std::erase_if(all, [](const auto& file) { return file.first.starts_with("set-aside-"); });
        return all;
    }
    void undo() const {
        const auto aside = bring_back(*folder_, path_);
        ASSERT_TRUE(aside) << aside.error().message;
        EXPECT_TRUE(fs::is_directory(*aside));
    }
    void expect_refusal(const std::string& part) const {
        const Listing before = listing();
        const auto aside = bring_back(*folder_, path_);
        ASSERT_FALSE(aside);
        EXPECT_NE(aside.error().message.find(part), std::string::npos) << aside.error().message;
        EXPECT_EQ(listing(), before);
    }
    /// Writes the files of a member that has data, with the text `state` as its snapshot.
    void join(const std::string& state) const {
        ASSERT_TRUE(write_metadata(*folder_, {"room.A", new_owner_}));
        write(path_ + "/log-00000000000000000001", "new log");
        write(path_ + "/state-00000000000000000002", state);
        write(path_ + '/' + manifest_name, "new manifest");
        fs::remove(path_ + '/' + only_joins);
    }
    void shift_time(const std::string& name, std::chrono::hours by) const {
        fs::last_write_time(path_ + '/' + name, fs::last_write_time(path_ + '/' + name) + by);
    }
};

TEST_F(ReplacedData, MovingFilesToABackupRollsBackOnAnErrorAtAnyStep) {
    expect_old_files_in(
        fail_at_each_step([&](Folder& folder) { return set_aside(folder, path_); }));
    expect_others_files();
}

TEST_F(ReplacedData, ReplacingFilesRollsBackOnAnErrorAtAnyStep) {
    const auto aside = fail_at_each_step([&](Folder& folder) { return replace(folder); });
    EXPECT_TRUE(has_label_of(new_owner_));
    EXPECT_EQ(listing()["log-00000000000000000001"], "new log");
    expect_old_files_in(aside);
    expect_others_files();
}

TEST_F(ReplacedData, MovingFilesToABackupCanBeCompletedAfterACrashAtAnyStep) {
    crash_at_each_step([&](Folder& folder) { return set_aside(folder, path_); },
                       [&] {
                           if (has_label_of(old_owner_)) {
                               const Listing now = listing();
                               for (const auto& [name, text] : old_files_) {
                                   EXPECT_TRUE(now.contains(name)) << "it starts without " << name;
                               }
                           }
                           const auto found = read_metadata(*folder_, path_);
                           if (!found) {
                               const std::string& why = found.error().message;
                               EXPECT_NE(why.find("`quorate repair`"), std::string::npos) << why;
                           }
                           expect_old_files_in(set_aside(*folder_, path_));
                           const auto label = read_metadata(*folder_, path_);
                           EXPECT_TRUE(label && !*label) << "it doesn't start as a new one";
                       });
}

TEST_F(ReplacedData, AutomaticRepairKeepsAllOldFilesAfterACrashAtAnyStep) {
    old_files_.erase("spare-0");  // a spare holds no data, so the repair deletes it
    crash_at_each_step([&](Folder& folder) { return set_aside_automatically(folder, path_); },
                       [&] { expect_old_files_in(set_aside_automatically(*folder_, path_)); });
}

TEST_F(ReplacedData, ReplacingFilesCanBeCompletedAfterACrashAtAnyStep) {
    crash_at_each_step([&](Folder& folder) { return replace(folder); },
                       [&] {
                           const auto label = read_metadata(*folder_, path_);
                           EXPECT_TRUE(!label || *label) << "it starts as a new one";
                           const auto finished = finish_replacement(*folder_, path_);
                           ASSERT_TRUE(finished);
                           if (*finished) {
                               expect_old_files_in(**finished);
                           } else if (!has_label_of(new_owner_)) {
                               EXPECT_TRUE(has_label_of(old_owner_));
                               expect_old_files_in(replace(*folder_));
                           }
                           EXPECT_TRUE(has_label_of(new_owner_));
                           EXPECT_EQ(listing()["log-00000000000000000001"], "new log");
                       });
}

TEST_F(ReplacedData, AnInterruptedRecoveryOfARepairedMemberDoesNotAdviseARepair) {
    prepare_ = [&] { ASSERT_TRUE(mark_as_joining(*folder_)); };
    crash_at_each_step([&](Folder& folder) { return replace(folder); },
                       [&] {
                           const auto found = read_metadata(*folder_, path_);
                           if (found) return;
                           const std::string& why = found.error().message;
                           EXPECT_NE(why.find("`quorate recover"), std::string::npos) << why;
                       });
}

TEST_F(ReplacedData, ReportsAnUnreadablePendingReplacement) {
    fs::create_symlink(placing_name, path_ + '/' + placing_name);  // a symlink loop
    const auto finished = finish_replacement(*folder_, path_);
    ASSERT_FALSE(finished);
    EXPECT_EQ(finished.error().code, ErrorCode::unusable_data);
}

TEST_F(ReplacedData, MovingFilesToABackupIsIdempotent) {
    const auto aside = set_aside(*folder_, path_);
    expect_old_files_in(aside);
    const Listing before = listing();
    const auto again = set_aside(*folder_, path_);
    ASSERT_TRUE(again);
    EXPECT_EQ(*again, *aside);
    EXPECT_EQ(listing(), before) << "there was nothing to move";
}

TEST_F(ReplacedData, ReturnsAnEmptyBackupPathIfThereAreNoFilesToMove) {
    fs::remove_all(path_ + '/' + metadata_name);
    for (const auto& [name, text] : old_files_) fs::remove(path_ + '/' + name);
    const auto aside = set_aside(*folder_, path_);
    ASSERT_TRUE(aside);
    EXPECT_EQ(*aside, "");
}

TEST_F(Undo, ExchangesTheFilesSoThatASecondUndoReversesTheFirst) {
    const std::vector<std::function<void()>> changes{
        [&] { ASSERT_TRUE(set_aside(*folder_, path_)); }, [&] { ASSERT_TRUE(replace(*folder_)); },
        [&] {
            ASSERT_TRUE(set_aside_automatically(*folder_, path_));
            join("copied from the others");
        }};
    old_files_.erase("spare-0");  // an automatic repair deletes it
    for (const auto& change : changes) {
        begin();
        const Listing before = present();
        change();
        Listing after = present();
        // The staged test files have no snapshot, so they return with the marker.
        if (!after.contains("state-00000000000000000002"))
            after[only_joins] = "repaired: others have this member's data\n";
        for (int round = 0; round < 2; ++round) {
            undo();
            EXPECT_EQ(present(), before);
            undo();
            EXPECT_EQ(present(), after);
        }
    }
}

TEST_F(Undo, RollsBackOnAnErrorAtAnyStep) {
    fs::create_directory(path_ + "/set-aside-7");
    write(path_ + "/set-aside-7/member", "older");
    shift_time("set-aside-7", std::chrono::hours(24));  // the clock has been set back since
    const Listing before = present();
    ASSERT_TRUE(set_aside(*folder_, path_));
    EXPECT_TRUE(fail_at_each_step([&](Folder& folder) { return bring_back(folder, path_); }));
    EXPECT_EQ(present(), before);
}

TEST_F(Undo, CanBeCompletedAfterACrashAtAnyStep) {
    const Listing before = present();
    for (const bool has_joined : {false, true}) {
        Listing after;
        prepare_ = [&] {
            ASSERT_TRUE(set_aside(*folder_, path_));
            if (has_joined) join("new state");
            after = present();
        };
        crash_at_each_step([&](Folder& folder) { return bring_back(folder, path_); },
                           [&] {
                               if (present() != before && present() != after) {
                                   EXPECT_FALSE(read_metadata(*folder_, path_));
                                   EXPECT_FALSE(find_metadata(*folder_, path_));
                                   EXPECT_FALSE(set_aside(*folder_, path_));
                                   EXPECT_FALSE(finish_replacement(*folder_, path_));
                               }
                               if (present() != before) undo();
                               EXPECT_EQ(present(), before);
                               undo();
                               EXPECT_EQ(present(), after);
                           });
    }
}

TEST_F(Undo, GathersTheFilesOfARepairThatWasInterruptedAndRunAgain) {
    const Listing before = present();
    crash_at_each_step([&](Folder& folder) { return set_aside(folder, path_); },
                       [&] {
                           if (!read_metadata(*folder_, path_)) expect_refusal("was interrupted");
                           ASSERT_TRUE(set_aside(*folder_, path_));
                           undo();
                           EXPECT_EQ(present(), before);
                       });
}

TEST_F(Undo, GathersTheFilesOfARecoveryThatWasInterruptedAndRunAgain) {
    const Listing before = present();
    crash_at_each_step([&](Folder& folder) { return replace(folder); },
                       [&] {
                           if (has_label_of(old_owner_)) return expect_refusal("nothing to undo");
                           if (!has_label_of(new_owner_)) expect_refusal("was interrupted");
                           ASSERT_TRUE(finish_replacement(*folder_, path_));
                           undo();
                           EXPECT_EQ(present(), before);
                       });
}

TEST_F(Undo, DoesNotMixAnOlderDirectoryIntoFilesThatLackTheirMetadata) {
    ASSERT_TRUE(set_aside(*folder_, path_));
    write(path_ + "/state-00000000000000000009", "all that is left");
    fs::remove(path_ + '/' + only_joins);
    const Listing before = present();
    ASSERT_TRUE(set_aside(*folder_, path_));
    undo();
    EXPECT_EQ(present(), before);
}

TEST_F(Undo, MergesADirectoryWithoutAManifestOnlyIfItHasTheSameOwner) {
    old_files_ = {{"state-00000000000000000002", "a state"}};
    for (const MemberId& owner : {old_owner_, new_owner_}) {
        begin();
        ASSERT_TRUE(set_aside(*folder_, path_));
        ASSERT_TRUE(LogWriter(*folder_, owner, 1, {}, {.file_bytes = 4096}).begin());
        ASSERT_TRUE(set_aside(*folder_, path_));
        undo();
        EXPECT_TRUE(present().contains("log-00000000000000000001"));
        EXPECT_EQ(present().contains(metadata_name), owner == old_owner_);
    }
}

TEST_F(Undo, DoesNotOverwriteFilesThatWereWrittenAfterACrash) {
    for (const char* source : {undo_source, undo_placing}) {
        SCOPED_TRACE(source);
        begin();
        const Listing before = present();
        ASSERT_TRUE(set_aside(*folder_, path_));
        join("before the undo");
        ASSERT_TRUE(set_aside(*folder_, path_));
        fs::rename(path_ + "/set-aside-1", path_ + '/' + source);
        fs::rename(path_ + "/set-aside-2", path_ + '/' + undo_target);
        join("written by an older version");
        expect_refusal("move the member's present files elsewhere");

        for (const auto& [name, text] : present()) {
            if (is_member_file(name)) fs::remove(path_ + '/' + name);
        }
        for (const char* place : {source, undo_target})
            write(path_ + '/' + place + "/notes", place);
        expect_refusal("Move one of them elsewhere");
        fs::remove(path_ + '/' + source + "/notes");
        undo();
        EXPECT_EQ(present(), before);
    }
}

TEST_F(Undo, RefusesALinkInPlaceOfASubdirectory) {
    ASSERT_TRUE(set_aside(*folder_, path_));
    fs::copy(path_ + "/set-aside-1", path_ + "/other");
    for (const std::string name : {undo_source, undo_target, undo_placing, "set-aside-2"}) {
        fs::create_directory_symlink("other", path_ + '/' + name);
        expect_refusal(name + " is a symbolic link");
        fs::remove(path_ + '/' + name);
    }
}

TEST_F(ReplacedData, MovesNoFileThroughALink) {
    fs::create_directory(path_ + "/other");
    write(path_ + "/other/member", "of another directory");
    const Listing before = listing("/other");
    fs::remove(path_ + '/' + metadata_name);  // as after an interruption
    for (const char* name : {beginning_name, placing_name}) {
        fs::create_directory_symlink("other", path_ + '/' + name);
        EXPECT_FALSE(finish_replacement(*folder_, path_));
        fs::remove(path_ + '/' + name);
    }
    fs::create_directory_symlink("other", path_ + "/set-aside-0");
    EXPECT_FALSE(set_aside_automatically(*folder_, path_));
    // The folder also refuses a link that appears after a command has checked for links.
    EXPECT_FALSE(folder_->rename("set-aside-0/member", "member"));
    EXPECT_FALSE(folder_->rename("notes", "set-aside-0/notes"));
    EXPECT_FALSE(folder_->remove("set-aside-0/member"));
    EXPECT_FALSE(folder_->create("set-aside-0/joins"));
    EXPECT_EQ(listing("/other"), before);
}

TEST_F(Undo, TakesTheNewestFilesWhateverTheirNumberAndTheClock) {
    for (const char* state : {"first", "second"}) {
        ASSERT_TRUE(set_aside(*folder_, path_));
        join(state);
    }
    fs::remove_all(path_ + "/set-aside-1");
    shift_time("set-aside-2", std::chrono::hours(24));  // the clock has been set back since
    for (const auto repair : {set_aside, set_aside_automatically, set_aside}) {
        join("before repair " + std::to_string(listing().size()));
        const Listing before = present();
        ASSERT_TRUE(repair(*folder_, path_));
        undo();
        EXPECT_EQ(present(), before);
    }
}

TEST_F(Undo, KeepsTheMarkerOfAMemberThatWasRepairedTwice) {
    ASSERT_TRUE(set_aside(*folder_, path_));
    ASSERT_TRUE(write_metadata(*folder_, {"room.A", new_owner_}));
    const Listing waiting = present();
    ASSERT_TRUE(waiting.contains(only_joins));
    ASSERT_TRUE(set_aside(*folder_, path_));
    undo();
    EXPECT_EQ(present(), waiting);
}

TEST_F(Undo, KeepsUnrelatedFilesOfASetAsideDirectory) {
    ASSERT_TRUE(set_aside(*folder_, path_));
    write(path_ + "/set-aside-1/notes", "about the damage");
    undo();
    expect_others_files();
    EXPECT_EQ(listing()["set-aside-1/notes"], "about the damage");
}

TEST_F(Undo, ChangesNothingIfNoFilesAreSetAside) {
    expect_refusal("nothing to undo");
    fs::create_directory(path_ + "/set-aside-1");
    expect_refusal("nothing to undo");
}

}  // namespace
}  // namespace quorate::storage
