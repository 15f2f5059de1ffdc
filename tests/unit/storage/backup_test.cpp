// Backups: their content under concurrent changes, the wait for unwritten entries, the file format,
// and restores.
#include "storage/backup.h"

#include <malloc.h>

#include <array>
#include <atomic>
#include <fstream>
#include <future>
#include <sstream>
#include <thread>

#include "codec/snapshot_image.h"
#include "sample_directory.h"
#include "storage/metadata_file.h"
#include "storage/write_progress.h"
#include "testing/sim/cut_folder.h"
#include "tests/unit/consensus/group_story.h"

namespace quorate::storage {
namespace {

/// Forwards to another folder, and calls `hook` before each operation and in the middle of each
/// long read.
class HookedFolder final : public Folder {
public:
    explicit HookedFolder(Folder& inner) : inner_(inner) {}

    std::function<void()> hook = [] {};
    std::function<void(const std::string&)> on_long_read = [](const std::string&) {};
    std::function<void(std::uint64_t)> on_progress = [](std::uint64_t) {};

    Result<std::vector<std::string>> names() const override {
        hook();
        return inner_.names();
    }
    Result<std::unique_ptr<File>> open(const std::string& name) override {
        hook();
        auto file = inner_.open(name);
        if (!file) return file;
        return std::unique_ptr<File>(std::make_unique<HookedFile>(*this, name, std::move(*file)));
    }
    Result<std::unique_ptr<File>> create(const std::string& name) override {
        hook();
        return inner_.create(name);
    }
    Result<> rename(const std::string& from, const std::string& to) override {
        return inner_.rename(from, to);
    }
    Result<> remove(const std::string& name) override { return inner_.remove(name); }
    Result<> sync() override { return inner_.sync(); }
    void publish_progress(std::uint64_t progress) override {
        inner_.publish_progress(progress);
        on_progress(progress);
    }

private:
    class HookedFile final : public File {
    public:
        HookedFile(HookedFolder& folder, std::string name, std::unique_ptr<File> file)
            : folder_(folder), name_(std::move(name)), file_(std::move(file)) {}
        std::uint64_t size() const override { return file_->size(); }
        Result<> read(std::uint64_t offset, char* into, std::size_t bytes) const override {
            // The first part includes a segment's header and first block.
            const std::size_t first = std::min<std::size_t>(bytes, 256);
            if (auto got = file_->read(offset, into, first); !got || first == bytes) return got;
            folder_.hook();
            folder_.on_long_read(name_);
            return file_->read(offset + first, into + first, bytes - first);
        }
        Result<> write(std::uint64_t offset, std::string_view bytes) override {
            return file_->write(offset, bytes);
        }
        Result<> sync() override { return file_->sync(); }

    private:
        HookedFolder& folder_;
        const std::string name_;
        const std::unique_ptr<File> file_;
    };

    Folder& inner_;
};

/// Writes a member's log, in which the entry at index N creates the node /N.
class NumberedLog {
public:
    explicit NumberedLog(Folder& folder, Role role = Role::member, std::size_t file_bytes = 2048)
        : writer_(folder, owner, 1, {}, {.file_bytes = file_bytes}) {
        consensus::Founding founding = consensus::founded_by(3, {.size = 3});
        founding.roster[0].role = role;
        founding.roster[0].token = 1;
        group_.machine = consensus::StateMachine(founding);
        EXPECT_TRUE(write_metadata(folder, {"plant.A", owner}));
        EXPECT_TRUE(writer_.begin());
        write({.self = consensus::member(1),
               .hard_state = raft::HardState{term_, {}},
               .received = snapshot()});
    }

    static raft::Entry creation(raft::Term term, raft::Index index, const std::string& data) {
        consensus::ChangeRegistry change;
        change.from = consensus::member(1);
        change.request = index;
        change.parts = {
            registry::Create{.path = '/' + std::to_string(index), .data = Payload(data)}};
        return {term, index, raft::EntryKind::application, 0, consensus::encode(change), nullptr};
    }
    raft::Index last() const { return group_.index; }
    void append(int count) {
        for (int i = 0; i < count; ++i) write({.entries = {commit()}});
    }
    /// Appends entries that a new leader then truncates.
    void append_and_truncate(raft::Index count) {
        append_uncommitted(count);
        write({.hard_state = raft::HardState{++term_, {}}, .truncate_from = last() + 1});
    }
    /// Appends entries, which a snapshot from a new leader then replaces.
    void append_and_receive_snapshot(raft::Index count) {
        append_uncommitted(count);
        ++term_;
        (void)commit();
        write({.hard_state = raft::HardState{term_, {}}, .received = snapshot()});
    }
    /// Appends entries that leave nothing in the state.
    void append_messages(int count, std::size_t bytes) {
        for (int i = 0; i < count; ++i) {
            const consensus::OrderedMessage message{consensus::member(1), ++group_.index, 0,
                                                    Payload(std::string(bytes, 'x')), 1};
            write({.entries = {{term_, last(), raft::EntryKind::application, 0,
                                consensus::encode(message), nullptr}}});
        }
    }
    void leave() {
        const consensus::Leave leave{consensus::member(1), Departure::lost};
        write({.entries = {{term_, ++group_.index, raft::EntryKind::command, 0,
                            consensus::encode(leave), nullptr}}});
    }
    void compact() {
        writer_.compact(snapshot());
        while (writer_.has_state()) ASSERT_TRUE(writer_.write_piece());
    }

    static constexpr MemberId owner{9, 9};

private:
    raft::Entry commit() {
        raft::Entry entry = creation(term_, ++group_.index, "committed");
        group_.machine.apply(entry.index, entry.data);
        return entry;
    }
    void append_uncommitted(raft::Index count) {
        for (raft::Index i = 1; i <= count; ++i)
            write({.entries = {creation(term_, last() + i, "discarded")}});
    }
    void write(const io::LogStore::Write& change) {
        ASSERT_TRUE(writer_.add(change));
        ASSERT_TRUE(writer_.sync());
    }
    std::shared_ptr<const raft::Snapshot> snapshot() const {
        auto state = std::make_shared<raft::Snapshot>();
        state->index = last();
        state->term = last() == 0 ? 0 : term_;
        state->configuration.voters = {consensus::member(1)};
        state->state = raft::State(std::make_shared<const codec::SnapshotImage>(group_.machine));
        return state;
    }

    LogWriter writer_;
    consensus::GroupStory group_{3};
    raft::Term term_ = 1;
};

class Backups : public SampleDirectory {
protected:
    /// Backs up `folder` to `file_`, replacing an earlier backup.
    Result<BackupInfo> back_up(Folder& folder) const {
        std::filesystem::remove(file_);
        const auto writer = BackupWriter::create(file_, base::Nanos(1));
        if (!writer) return writer.error();
        if (auto copied = copy_to_backup(folder, "DIR", **writer); !copied) return copied.error();
        return (*writer)->finish();
    }
    /// Expects a backup of a NumberedLog that has every entry up to at least `last`.
    void expect_complete(Folder& folder, raft::Index last) const {
        const auto written = back_up(folder);
        ASSERT_TRUE(written) << written.error().message;
        const auto backup = read_backup(file_);
        ASSERT_TRUE(backup) << backup.error().message;
        EXPECT_GE(backup->info.last_index, last);
        for (raft::Index index = 1; index <= backup->info.last_index; ++index) {
            const auto* node = backup->machine.registry().tree().find('/' + std::to_string(index));
            ASSERT_NE(node, nullptr) << index;
            ASSERT_EQ(registry::view(node->data), "committed") << index;
        }
    }
    template <class T>
    static void expect_refusal(const Result<T>& result, const std::string& part) {
        ASSERT_FALSE(result) << part;
        EXPECT_NE(result.error().message.find(part), std::string::npos) << result.error().message;
    }
    static std::string content_of(const std::filesystem::path& file) {
        std::stringstream text;
        text << std::ifstream(file).rdbuf();
        return text.str();
    }
    Result<BackupInfo> inspect_bytes(const std::string& bytes) const {
        std::filesystem::remove(file_);
        std::ofstream(file_) << bytes;
        return inspect_backup(file_);
    }

    const std::filesystem::path file_ = root_ / "backup";
    const std::filesystem::path restored_ = root_ / "restored";
    const std::filesystem::path sample_ =
        std::filesystem::path(QUORATE_FORMATS) / ("backup-" + std::to_string(backup_version));
};

TEST_F(Backups, OmitEntriesThatWereTruncatedOrReplacedByASnapshot) {
    sim::CutFolder folder;
    NumberedLog log(folder);
    expect_complete(folder, 0);
    log.append(5);
    log.append_and_truncate(30);
    expect_complete(folder, log.last());
    log.append(3);
    log.append_and_truncate(2);
    log.append(40);
    expect_complete(folder, log.last());
    log.append_and_receive_snapshot(30);
    log.append(3);
    expect_complete(folder, log.last());
    log.append_and_truncate(30);
    log.append(1);
    log.compact();
    log.append(35);
    expect_complete(folder, log.last());
}

TEST_F(Backups, AreCompleteWheneverTheMemberCompactsAndRecyclesSegments) {
    for (const bool changes_leader : {false, true}) {
        for (int at = 0;; ++at) {
            SCOPED_TRACE("operation " + std::to_string(at));
            sim::CutFolder folder;
            NumberedLog log(folder);
            log.append(22);
            HookedFolder hooked(folder);
            int operations = 0;
            hooked.hook = [&] {
                if (operations++ != at) return;
                if (changes_leader) log.append_and_truncate(2);
                log.append(12);
                log.compact();
                log.append(40);
            };
            expect_complete(hooked, log.last());
            if (operations <= at) break;
        }
    }
}

TEST_F(Backups, FinishEvenIfTheMemberCompactsDuringEveryCopy) {
    sim::CutFolder folder;
    NumberedLog log(folder);
    log.append(30);
    HookedFolder hooked(folder);
    int compactions = 0;
    // Copying a snapshot is what takes long if the output is slow.
    hooked.on_long_read = [&](const std::string& name) {
        if (!number_in(name, FileKind::state)) return;
        log.append(12);
        log.compact();
        log.append(30);
        ++compactions;
    };
    expect_complete(hooked, log.last());
    EXPECT_EQ(compactions, 2);
}

TEST_F(Backups, NeedLessMemoryThanTheLog) {
    const auto allocated = [] { return mallinfo2().uordblks + mallinfo2().hblkhd; };
    sim::CutFolder folder;
    NumberedLog log(folder, Role::member, 64 << 10);
    log.append_messages(400, 10'000);
    HookedFolder hooked(folder);
    const std::size_t before = allocated();
    if (before == 0) GTEST_SKIP() << "a sanitizer has replaced malloc";
    std::size_t peak = before;
    hooked.hook = [&] { peak = std::max(peak, allocated()); };
    const auto written = back_up(hooked);
    ASSERT_TRUE(written) << written.error().message;
    EXPECT_GT(written->bytes, 4'000'000u);
    EXPECT_LT(peak - before, 1'000'000u);
}

TEST_F(Backups, WaitForWritesThatAreQueuedBehindAStalledOne) {
    const auto locked = RealFolder::lock(path_);
    const auto reader = RealFolder::open_read_only(path_);
    ASSERT_TRUE(locked && reader);
    EXPECT_EQ((*reader)->read_progress(), 0u);
    const MemberId id = owner_of(**locked).value_or(MemberId{});
    auto owned = std::make_unique<HookedFolder>(**locked);
    HookedFolder& hooked = *owned;

    std::atomic<bool> stalls = false;
    std::promise<void> stalled, resumed;
    hooked.hook = [&] {
        if (!stalls.exchange(false)) return;
        stalled.set_value();
        resumed.get_future().wait();
    };
    std::atomic<std::uint64_t> awaited = 0;
    std::promise<raft::Index> on_disk;
    hooked.on_progress = [&](std::uint64_t progress) {
        if (progress == awaited) on_disk.set_value(inspect_data(path_)->last_index);
    };
    const auto disk =
        Disk::open(std::move(owned), id, 2, recover(**locked, id, nullptr)->log_state,
                   {.file_bytes = 4096, .check_every = std::chrono::milliseconds(5)}, [] {});
    ASSERT_TRUE(disk);

    stalls = true;
    (*disk)->write(1, {.data_holders = std::make_shared<const std::vector<io::DataHolder>>()});
    stalled.get_future().wait();
    (*disk)->write(2, {.entries = {NumberedLog::creation(2, 44, "applied")}});
    expect_refusal(await_writes(**reader, path_, std::chrono::milliseconds(30)), "not confirmed");
    EXPECT_FALSE(RealFolder::lock(path_)) << "the progress must not release the lock";
    awaited = end_of_next_round((*reader)->read_progress().value_or(0));
    resumed.set_value();
    EXPECT_EQ(on_disk.get_future().get(), 44u);

    const auto written = back_up_data(path_, file_);
    ASSERT_TRUE(written) << written.error().message;
    EXPECT_EQ(written->last_index, 44u);
}

TEST_F(Backups, AreCurrentOnlyAfterASyncThatBeganLaterAndItsWrites) {
    auto locked = RealFolder::lock(path_);
    const auto reader = RealFolder::open_read_only(path_);
    ASSERT_TRUE(locked && reader);
    const MemberId id = owner_of(**locked).value_or(MemberId{});
    LogState log_state = recover(**locked, id, nullptr)->log_state;
    const auto disk =
        Disk::open(std::move(*locked), id, 2, std::move(log_state),
                   {.file_bytes = 4096, .check_every = std::chrono::milliseconds(5)}, [] {});
    ASSERT_TRUE(disk);
    const auto await = [](const auto& condition) {
        const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(20);
        while (!condition() && std::chrono::steady_clock::now() < until)
            std::this_thread::sleep_for(std::chrono::milliseconds(1));
    };
    await([&] { return (*reader)->read_progress() > 0u; });
    EXPECT_EQ((*disk)->take_ticket(), 0u) << "no backup has asked yet";

    auto first = std::async(std::launch::async, [&] { return back_up_data(path_, file_); });
    std::uint64_t ticket = 0;
    await([&] { return (ticket = (*disk)->take_ticket()) != 0; });
    (*disk)->write(1, {.entries = {NumberedLog::creation(2, 44, "caught up")}});
    // The first ticket may precede the backup's start.
    await([&] {
        if (const std::uint64_t later = (*disk)->take_ticket()) (*disk)->confirm(later);
        return first.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
    });
    const auto current = first.get();
    ASSERT_TRUE(current) << current.error().message;
    EXPECT_EQ(current->last_index, 44u);
    EXPECT_FALSE(current->may_lag);

    std::filesystem::remove(file_);
    const auto unconfirmed = back_up_data(path_, file_);
    ASSERT_TRUE(unconfirmed) << unconfirmed.error().message;
    EXPECT_TRUE(unconfirmed->may_lag) << "the earlier confirmation must not count";
}

TEST_F(Backups, RecordThatAnOlderMemberCannotConfirmItsWrites) {
    const auto locked = RealFolder::lock(path_);
    ASSERT_TRUE(back_up_data(path_, file_));
    EXPECT_TRUE(inspect_backup(file_)->may_lag);
}

TEST_F(Backups, ReportAClosedPipeWithoutASignal) {
    std::array<int, 2> ends{};
    ASSERT_EQ(pipe(ends.data()), 0);
    close(ends[0]);
    expect_refusal(back_up_data(path_, "/dev/fd/" + std::to_string(ends[1])), "Broken pipe");
    close(ends[1]);
}

TEST_F(Backups, RefuseAWitnessAnObserverAndADamagedLog) {
    for (const Role role : {Role::witness, Role::observer}) {
        sim::CutFolder folder;
        const NumberedLog log(folder, role);
        expect_refusal(back_up(folder), "a witness or an observer");
        EXPECT_FALSE(std::filesystem::exists(file_));
    }
    std::fstream(newest("log-"), std::ios::in | std::ios::out).seekp(300).write("damage", 6);
    expect_refusal(back_up_data(path_, file_), "is damaged at byte");
    EXPECT_EQ(std::distance(std::filesystem::directory_iterator(root_), {}), 1);
}

TEST_F(Backups, AcceptALogThatEndsWithTheMembersDeparture) {
    sim::CutFolder folder;
    NumberedLog log(folder);
    log.append(3);
    log.leave();
    const auto written = back_up(folder);
    ASSERT_TRUE(written) << written.error().message;
    const auto restored = restore_data(file_, restored_);
    EXPECT_TRUE(restored) << restored.error().message;
}

TEST_F(Backups, NeverReplaceAFile) {
    const auto folder = RealFolder::open_read_only(path_);
    const auto writer = BackupWriter::create(file_, base::Nanos(1));
    ASSERT_TRUE(copy_to_backup(**folder, path_, **writer));
    EXPECT_FALSE(std::filesystem::exists(file_));
    std::ofstream(file_) << "precious";
    expect_refusal((*writer)->finish(), "already exists");
    expect_refusal(back_up_data(path_, file_), "already exists");
    EXPECT_EQ(content_of(file_), "precious");
}

TEST_F(Backups, DetectEveryFlippedByteAndEveryTruncation) {
    const std::string intact = content_of(sample_);
    ASSERT_TRUE(inspect_bytes(intact));
    for (std::size_t at = 0; at < intact.size(); ++at) {
        SCOPED_TRACE(at);
        std::string flipped = intact;
        flipped[at] ^= 1;
        expect_refusal(inspect_bytes(flipped), "damaged");
        expect_refusal(inspect_bytes(intact.substr(0, at)), "truncated");
    }
    expect_refusal(inspect_bytes(intact + '\0'), "extra data");
    expect_refusal(restore_data(file_, restored_), "extra data");
    EXPECT_FALSE(std::filesystem::exists(restored_));
}

TEST_F(Backups, RefuseANewerFormat) {
    std::string header = "QUORBACK";
    put_word(header, backup_version + 1);
    put_word(header, 0);
    put_word(header, checksum({}, header));
    expect_refusal(inspect_bytes(header), "newer version");
}

TEST_F(Backups, SampleOfEachFormatRestoresLikeARecovery) {
    ASSERT_TRUE(recover_data(path_));
    const KeptData recovered = *inspect_data(path_);
    for (std::uint64_t version = 1; version <= backup_version; ++version) {
        std::filesystem::remove_all(restored_);
        const auto info =
            restore_data(QUORATE_FORMATS "/backup-" + std::to_string(version), restored_);
        ASSERT_TRUE(info) << info.error().message;
        EXPECT_EQ(info->member, "relay-1");
        EXPECT_EQ(info->members, (std::vector<std::string>{"relay-1", "relay-2"}));
        EXPECT_EQ(info->size, 3u);
        EXPECT_EQ(info->last_index, 43u);
        EXPECT_EQ(info->last_term, 2u);
        const KeptData kept = *inspect_data(restored_);
        EXPECT_FALSE(kept.damage);
        EXPECT_EQ(kept.group, recovered.group);
        EXPECT_EQ(kept.members, recovered.members);
        EXPECT_EQ(kept.term, recovered.term);
        EXPECT_EQ(kept.last_index, recovered.last_index);
        EXPECT_EQ(kept.state_bytes, recovered.state_bytes);
    }
}

TEST_F(Backups, RestoreNeedsADirectoryWithoutAMembersFilesAndAValidName) {
    const auto before = sizes();
    expect_refusal(restore_data(sample_, path_), "already holds a member's files");
    EXPECT_EQ(sizes(), before);
    for (const char* group : {"plant", "plant.", "plant.A.B", "plant.A\nid 1"})
        expect_refusal(restore_data(sample_, restored_, group), "TYPE.INSTANCE");
    EXPECT_FALSE(std::filesystem::exists(restored_));

    ASSERT_TRUE(repair_data(path_));
    ASSERT_TRUE(restore_data(sample_, path_, "plant.drill"));
    EXPECT_EQ(inspect_data(path_)->group, "plant.drill");
    EXPECT_FALSE(std::filesystem::exists(path_ / only_joins));
}

TEST_F(Backups, InterruptedRestoreCanBeRepeatedOrFinished) {
    std::filesystem::create_directories(restored_ / beginning_name);
    std::ofstream(restored_ / beginning_name / unfinished_log) << "partial";
    ASSERT_TRUE(restore_data(sample_, restored_));

    // The metadata file is moved into place last.
    std::filesystem::create_directory(restored_ / placing_name);
    std::filesystem::rename(restored_ / metadata_name, restored_ / placing_name / metadata_name);
    expect_refusal(restore_data(sample_, restored_), "quorate recover --yes");
    ASSERT_TRUE(recover_data(restored_));
    EXPECT_EQ(inspect_data(restored_)->last_index, 43u);
}

}  // namespace
}  // namespace quorate::storage
