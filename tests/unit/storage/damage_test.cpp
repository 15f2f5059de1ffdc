// Corruption of synced data is always reported, with the file and the offset.
#include <algorithm>
#include <utility>

#include "storage/file_names.h"
#include "tests/unit/storage/kept_log.h"
#include "tests/unit/storage/watched_folder.h"

namespace quorate::storage {
namespace {

struct StoredData : testing::Test {
    StoredData() : StoredData(true) {}
    explicit StoredData(bool stops) {
        LogWriter log_writer(folder, owner, 1, {}, limits);
        EXPECT_TRUE(log_writer.begin());
        io::LogStore::Write first;
        first.hard_state = raft::HardState{1, owner};
        first.received = snapshot_at(0, 0);
        EXPECT_TRUE(log_writer.add(first));
        for (raft::Index index = 1; index <= 20; ++index) {
            io::LogStore::Write write;
            write.entries.push_back({.term = 1,
                                     .index = index,
                                     .kind = raft::EntryKind::command,
                                     .data = Payload("entry " + std::to_string(index)),
                                     .configuration = nullptr});
            EXPECT_TRUE(log_writer.add(write));
            EXPECT_TRUE(log_writer.sync());
        }
        EXPECT_TRUE(stops ? log_writer.stop() : log_writer.mark());
        find_files();
    }
    void find_files() {
        const std::vector<std::string> names = *folder.names();
        for (const std::string& name : names) {
            if (name.starts_with("log-")) log = name;
            if (name.starts_with("state-")) state = name;
        }
    }
    std::string problem() {
        const auto found = recover(folder, owner, nullptr);
        return found ? "none" : found.error().message;
    }
    /// Returns true if the error `message` begins by naming `file`.
    static bool is_about(const std::string& message, const std::string& file) {
        return message.starts_with(file) || message.starts_with("cannot read " + file + ": ");
    }
    /// Flips a bit in each byte of the log, and expects an error that names the file. The last
    /// block is exempt unless `last_block` is set, because damage there looks like a torn write.
    void expect_each_bit_told(bool last_block) {
        std::string& bytes = folder.bytes_of(log);
        const std::size_t end = (bytes.find_last_not_of('\0') + word) / word * word;
        for (std::size_t at = 0; at < end; ++at) {
            bytes[at] ^= 16;
            const std::string told = problem();
            const bool of_the_last = !last_block && at + Block::header_bytes >= end;
            EXPECT_TRUE(is_about(told, log) || of_the_last) << "byte " << at << ": " << told;
            bytes[at] ^= 16;
        }
        EXPECT_EQ(problem(), "none");
    }

    static constexpr JournalLimits limits{.file_bytes = 64 * 1024, .state_piece_bytes = 10};
    sim::CutFolder folder;
    std::string log;
    std::string state;
};

TEST_F(StoredData, DetectsAZeroedEndOfTheLogAfterACleanStop) {
    std::string& bytes = folder.bytes_of(log);
    std::fill(bytes.begin() + static_cast<std::ptrdiff_t>(bytes.find("entry 18")), bytes.end(), 0);
    EXPECT_TRUE(problem().starts_with("the end of the log is damaged or missing")) << problem();
}

TEST_F(StoredData, DetectsAMissingNewestSegmentAfterACrash) {
    LogWriter writer(folder, owner, 2, recover(folder, owner, nullptr)->log_state, limits);
    io::LogStore::Write write;
    write.entries.push_back({1, 21, raft::EntryKind::command, 0,
                             Payload(std::string(limits.file_bytes, 'x')), nullptr});
    ASSERT_TRUE(writer.begin() && writer.add(write) && writer.sync());
    find_files();
    ASSERT_TRUE(folder.remove(log));
    EXPECT_TRUE(problem().starts_with("the end of the log is damaged or missing")) << problem();
}

TEST_F(StoredData, OpensWithOneValidSlotOfTheManifestOrWithoutAManifest) {
    std::string& bytes = folder.bytes_of(manifest_name);
    bytes.front() ^= 1;
    EXPECT_EQ(problem(), "none");
    bytes.back() ^= 1;
    EXPECT_EQ(problem(), "member-manifest is damaged");
    bytes.front() ^= 1;
    EXPECT_EQ(problem(), "none");
    ASSERT_TRUE(folder.remove(manifest_name));
    EXPECT_EQ(problem(), "none");
}

TEST_F(StoredData, KeepsItsStartTokensAcrossARunOfAnOlderVersion) {
    const auto start = [&](std::uint64_t seed) {
        LogWriter writer(folder, owner, seed, recover(folder, owner, nullptr)->log_state, limits);
        EXPECT_TRUE(writer.begin());
        return writer.lineage();
    };
    const base::Start second = start(2).latest();
    const std::string manifest = folder.bytes_of(manifest_name);
    const base::Start third = start(3).latest();
    folder.bytes_of(manifest_name) = manifest;  // An older version does not update the file.
    const base::Lineage lineage = start(4);
    EXPECT_FALSE(lineage.excludes(second));
    EXPECT_FALSE(lineage.excludes({third.run, 0}));
    EXPECT_TRUE(lineage.excludes(third));
}

TEST_F(StoredData, RecoversAllDataButRejectsADifferentMemberId) {
    const auto found = recover(folder, owner, nullptr);
    ASSERT_TRUE(found && found->stored.base);
    EXPECT_EQ(found->stored.entries.size(), 20u);
    EXPECT_EQ(found->stored.hard_state, (raft::HardState{1, owner}));
    EXPECT_EQ(found->stored.base->configuration.voters, std::vector<MemberId>{owner});
    EXPECT_NE(recover(folder, {1, 8}, nullptr).error().message.find("belongs to another member"),
              std::string::npos);
}

TEST_F(StoredData, ReportsAFlippedBitInLogOrSnapshot) {
    // Skip the last block: no later block proves that it was synced, so corruption there looks like
    // a torn write.
    expect_each_bit_told(false);
    std::string& held = folder.bytes_of(state);
    for (char& byte : held) {
        byte ^= 16;
        EXPECT_TRUE(is_about(problem(), state));
        byte ^= 16;
    }
}

/// The files of a member that was killed after its last sync.
struct Killed : StoredData {
    Killed() : StoredData(false) {}
};

TEST_F(Killed, ReportsAFlippedBitInTheLog) {
    expect_each_bit_told(false);
}

TEST_F(Killed, ReportsAFlippedBitRightAfterARestart) {
    auto found = recover(folder, owner, nullptr);
    ASSERT_TRUE(found);
    LogWriter log_writer(folder, owner, 2, std::move(found->log_state), limits);
    ASSERT_TRUE(log_writer.begin());
    const std::string before = std::exchange(log, {});
    find_files();
    ASSERT_NE(log, before);
    expect_each_bit_told(true);
}

TEST_F(Killed, FailsToStartIfTheLogIsCorruptedAfterRecovery) {
    auto found = recover(folder, owner, nullptr);
    ASSERT_TRUE(found);
    std::string& bytes = folder.bytes_of(log);
    bytes[bytes.find("entry 12")] ^= 16;
    LogWriter log_writer(folder, owner, 2, std::move(found->log_state), limits);
    const auto begun = log_writer.begin();
    ASSERT_FALSE(begun);
    EXPECT_TRUE(begun.error().message.starts_with(log)) << begun.error().message;
}

TEST_F(StoredData, RejectsFilesWithANewerFormatVersion) {
    for (const std::string& name : {log, state}) {
        ++folder.bytes_of(name)[word];
        const std::string told = problem();
        EXPECT_TRUE(is_about(told, name)) << told;
        EXPECT_NE(told.find("newer version"), std::string::npos) << told;
        --folder.bytes_of(name)[word];
    }
}

TEST_F(StoredData, ReportsTheOffsetOfADamagedHeader) {
    for (const std::string& name : {log, state}) {
        for (const std::size_t byte : {std::size_t{0}, FileHeader::bytes - 1}) {
            folder.bytes_of(name)[byte] ^= 1;
            const std::string told = problem();
            EXPECT_TRUE(is_about(told, name)) << told;
            EXPECT_NE(told.find("at byte 0"), std::string::npos) << told;
            folder.bytes_of(name)[byte] ^= 1;
        }
    }
}

TEST_F(StoredData, ReportsAMissingLogIfOtherFilesRemain) {
    ASSERT_TRUE(folder.remove(log));
    EXPECT_NE(problem().find("all log segments (log-*) are missing"), std::string::npos)
        << "its state is left";
    ASSERT_TRUE(folder.rename(state, "spare-1"));
    EXPECT_NE(problem().find("all log segments (log-*) are missing"), std::string::npos)
        << "a spare file is left";
}

TEST_F(StoredData, LeavesUnrelatedFilesUntouched) {
    const auto others = {"new-plan", "new-log.txt", "spare-key", "log-2026", "state-of-affairs"};
    for (const char* name : others) {
        ASSERT_TRUE((*folder.create(name))->write(0, "of the user"));
    }
    auto found = recover(folder, owner, nullptr);
    ASSERT_TRUE(found) << found.error().message;
    LogWriter log_writer(folder, owner, 2, std::move(found->log_state), limits);
    ASSERT_TRUE(log_writer.begin());
    for (const char* name : others) {
        EXPECT_EQ(count(folder, name), 1u) << name;
        EXPECT_EQ(folder.bytes_of(name), "of the user");
    }
}

TEST_F(StoredData, RemovesAPartialSnapshotSupersededByAReceivedOne) {
    auto found = recover(folder, owner, nullptr);
    ASSERT_TRUE(found);
    LogWriter log_writer(folder, owner, 2, std::move(found->log_state), limits);
    ASSERT_TRUE(log_writer.begin());
    log_writer.compact(snapshot_at(9, 1));
    ASSERT_TRUE(log_writer.write_piece());
    io::LogStore::Write received;
    received.received = snapshot_at(50, 1);
    ASSERT_TRUE(log_writer.add(received));
    EXPECT_FALSE(log_writer.has_state());
    EXPECT_EQ(count(folder, "new-"), 0u);
}

TEST_F(StoredData, ReportsATruncatedLogButAcceptsAnEmptyFolder) {
    for (const std::size_t length : {folder.bytes_of(log).size() - 1, FileHeader::bytes - 1}) {
        folder.bytes_of(log).resize(length);
        const std::string told = problem();
        EXPECT_TRUE(is_about(told, log)) << told;
        const std::string end =
            length < FileHeader::bytes ? "ends at byte " : "is truncated: it has ";
        EXPECT_NE(told.find(end + std::to_string(length)), std::string::npos) << told;
    }
    ASSERT_TRUE(folder.remove(state));
    ASSERT_TRUE(folder.remove(log));
    EXPECT_NE(problem(), "none") << "the manifest shows that there was a log";
    ASSERT_TRUE(folder.remove(manifest_name));
    EXPECT_EQ(problem(), "none") << "an empty folder is a new member's";
}

TEST_F(StoredData, HasADamagedSegmentIfABlockIsTooShortForItsKind) {
    const FileKey key{owner, *number_in(log, FileKind::log), 0};
    std::string bytes = FileHeader{FileKind::log, key, {1}}.text();
    put_block(bytes, key, {Block::Kind::beginning, 1, 0, LogEnd{}.text()});
    put_block(bytes, key, {Block::Kind::truncation, 2, 0, {}});
    ASSERT_TRUE(replace_file(folder, log, bytes));
    const std::vector<KeptFile> checked = check_files(folder, owner);
    const auto file = std::ranges::find(checked, log, &KeptFile::name);
    ASSERT_NE(file, checked.end());
    EXPECT_TRUE(file->damage);
}

}  // namespace
}  // namespace quorate::storage
