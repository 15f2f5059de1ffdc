// A durable member defers everything that depends on a disk write until that write completes.
#include <gtest/gtest.h>

#include "lone_loop.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

/// A fake log store that records its writes. The test decides when they complete.
struct HeldDisk final : io::LogStore {
    std::vector<std::uint64_t> under_way;
    raft::Index last_entry = 0;
    void write(std::uint64_t number, Write write) override {
        under_way.push_back(number);
        if (!write.entries.empty()) last_entry = write.entries.back().index;
    }
    void compact(std::shared_ptr<const raft::Snapshot>) override {}
    void store_age(const io::Age&) override {}
};

/// Runs the only member of a group, with a manual clock and a fake disk.
class Durable : public LoneLoop {
protected:
    Durable() : LoneLoop(GroupSpec{.size = 1}) {}

    void run(Nanos time) {
        for (const Nanos end = clock.moment.monotonic + time; clock.moment.monotonic < end;) {
            clock.moment.pass(20ms);
            member.turn(inputs);
            inputs.clear();
        }
    }
    HeldDisk disk;
    io::Inputs inputs;
    GroupLoop member{options(), clock, network, component, alarm, &disk};
};

TEST_F(Durable, NothingIsCommittedBeforeItIsOnDisk) {
    run(2s);
    ASSERT_FALSE(disk.under_way.empty());
    EXPECT_FALSE(member.status().leader) << "its own vote is not there yet";
    inputs.written = {{disk.under_way.back(), {}}};
    run(20ms);
    EXPECT_EQ(member.status().leader, member.id());
    EXPECT_EQ(member.status().commit_index, 0u) << "nor is its first entry";
    inputs.written = {{disk.under_way.back(), {}}};
    run(20ms);
    EXPECT_GT(member.status().commit_index, 0u);
}

TEST_F(Durable, AFailedDiskWriteIsReportedAndStopsTheMember) {
    run(2s);
    ASSERT_FALSE(disk.under_way.empty());
    inputs.written = {{disk.under_way.back(), Error{ErrorCode::not_permitted, "the disk is full"}}};
    run(20ms);
    EXPECT_TRUE(member.finished());
    const auto told = component.all<DiskChanged>();
    ASSERT_EQ(told.size(), 1u);
    EXPECT_EQ(told[0].state, DiskState::failed);
    EXPECT_NE(told[0].sentence.find("the disk is full"), std::string::npos) << told[0].sentence;
    EXPECT_TRUE(std::holds_alternative<Left>(component.heard.back()));
}

TEST_F(Durable, AFullDiskIsReportedAndTheMemberWaits) {
    run(2s);
    inputs.written = {{.full = true}};
    run(20ms);
    ASSERT_EQ(component.all<DiskChanged>().size(), 1u);
    EXPECT_EQ(component.all<DiskChanged>()[0].state, DiskState::full);
    run(2s);
    EXPECT_FALSE(member.status().leader);
    inputs.written = {{disk.under_way.back(), {}}};
    run(100ms);
    ASSERT_EQ(component.all<DiskChanged>().size(), 2u);
    EXPECT_EQ(component.all<DiskChanged>()[1].state, DiskState::usable);
    EXPECT_FALSE(member.finished());
}

}  // namespace
}  // namespace quorate::group
