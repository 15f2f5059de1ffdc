// Tests Mirror, which copies a block of memory from the leader to the other members, on real
// threads and sockets.
#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <memory>
#include <thread>

#include "replicated_table.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

/// A block in which every word has the same value, so that a torn copy can be detected.
using MirroredWords = std::array<std::uint64_t, 512>;

bool publish_words(Mirror& mirror, std::uint64_t value) {
    MirroredWords words;
    words.fill(value);
    return mirror.publish(std::as_bytes(std::span(words)));
}

/// Returns the value of the newest block, or 0 if there is none.
std::uint64_t read_words(const Mirror& mirror) {
    MirroredWords words{};
    if (!mirror.read(std::as_writable_bytes(std::span(words)))) return 0;
    EXPECT_EQ(std::count(words.begin(), words.end(), words[0]), 512);
    return words[0];
}

struct MirrorGroup : TableGroup {
    MirrorGroup() : TableGroup(3) {
        start_all();
        first = await_leader();
        second = (first + 1) % 3;
        third = (first + 2) % 3;
    }
    /// The leader's new mirror suspends its lease, for which this function then waits.
    Mirror open(std::size_t i, std::size_t capacity = sizeof(MirroredWords)) {
        Mirror mirror(host(i).group, "pid", capacity);
        if (i == first) {
            EXPECT_TRUE(move_lease_to(i));
        }
        return mirror;
    }
    /// Transfers leadership until member `i` holds the lease. A transfer fails after a stall, or if
    /// the leader has yet to learn that the member's new mirror is current.
    [[nodiscard]] bool move_lease_to(std::size_t i) {
        const auto is_outstanding = std::make_shared<bool>(false);
        const auto done = [is_outstanding](const RequestDone&) { *is_outstanding = false; };
        return await([&] {
            const std::size_t holder = leader();
            if (holder != i && holder < spec.size && !*is_outstanding) {
                *is_outstanding =
                    static_cast<bool>(group(holder).transfer_leadership(group(i).id(), done));
            }
            return holder == i;
        });
    }
    /// Publishes `value` once on member `i`, even if a stall interrupts its lease.
    [[nodiscard]] bool publish_on(std::size_t i, Mirror& mirror, std::uint64_t value) {
        return await([&] { return move_lease_to(i) && publish_words(mirror, value); });
    }
    std::size_t first = 0;  ///< the index of the initial leader
    std::size_t second = 0;
    std::size_t third = 0;
};

TEST(Mirror, CopiesTheLeadersBlockToAStandbyWithoutUsingTheRaftLog) {
    MirrorGroup plant;
    Mirror active = plant.open(plant.first);
    Mirror standby = plant.open(plant.second);
    EXPECT_FALSE(standby.info());
    EXPECT_FALSE(publish_words(standby, 9));
    Group& leader = plant.host(plant.first).group;
    const std::uint64_t commit_index = leader.status().commit_index;
    for (std::uint64_t i = 1; i < 1000; ++i) ASSERT_TRUE(publish_words(active, i));
    const auto before_last = std::chrono::steady_clock::now();
    ASSERT_TRUE(publish_words(active, 1000));
    const auto after_last = std::chrono::steady_clock::now();
    EXPECT_EQ(read_words(active), 1000u);
    ASSERT_TRUE(plant.await([&] {
        return read_words(standby) == 1000 && std::chrono::steady_clock::now() > before_last + 50ms;
    }));
    const auto at_least = std::chrono::steady_clock::now() - after_last;
    const MirrorInfo info = *standby.info();
    EXPECT_EQ(info.size, sizeof(MirroredWords));
    EXPECT_EQ(info.sequence, 1000u);
    EXPECT_EQ(info.token, leader.fencing_token());
    EXPECT_GE(info.age, at_least * 0.9);
    EXPECT_LT(leader.status().commit_index, commit_index + 10);
}

TEST(Mirror, GivesTheNextLeaderTheLastBlockAndContinuesTheSequenceNumbers) {
    MirrorGroup plant;
    Mirror active = plant.open(plant.first);
    Mirror standby = plant.open(plant.second);
    ASSERT_TRUE(plant.publish_on(plant.first, active, 1));
    ASSERT_TRUE(plant.await([&] { return read_words(standby) == 1; }));
    ASSERT_TRUE(plant.publish_on(plant.first, active, 2));
    ASSERT_TRUE(plant.move_lease_to(plant.second));
    EXPECT_FALSE(publish_words(active, 99));
    ASSERT_TRUE(plant.await([&] { return read_words(standby) == 2; }));
    const FencingToken former = active.info()->token;
    ASSERT_TRUE(plant.publish_on(plant.second, standby, 3));
    ASSERT_TRUE(plant.await([&] { return read_words(active) == 3; }));
    EXPECT_EQ(active.info()->sequence, 3u);
    EXPECT_GT(active.info()->token, former);
}

TEST(Mirror, ContinuesItsSequenceWhenThePublisherRecreatesIt) {
    MirrorGroup plant;
    const Mirror standby = plant.open(plant.second);
    for (std::uint64_t value = 1; value <= 3; ++value) {
        Mirror active = plant.open(plant.first);
        ASSERT_TRUE(publish_words(active, value));
        ASSERT_TRUE(plant.await([&] { return read_words(standby) == value; }));
        EXPECT_EQ(standby.info()->sequence, value);
    }
}

TEST(Mirror, NeverShowsATornOrOlderBlockToConcurrentReaders) {
    MirrorGroup plant;
    Mirror active = plant.open(plant.first);
    const Mirror standby = plant.open(plant.second);
    std::vector<std::jthread> readers;
    for (const Mirror* mirror : {&std::as_const(active), &standby}) {
        readers.emplace_back([mirror](const std::stop_token& stop) {
            for (std::uint64_t last = 0; !stop.stop_requested(); std::this_thread::yield()) {
                const std::uint64_t now = read_words(*mirror);
                ASSERT_GE(now, std::exchange(last, now));
            }
        });
    }
    std::uint64_t value = 0;
    EXPECT_TRUE(plant.await([&] {
        for (int i = 0; i < 50; ++i) publish_words(active, ++value);
        return read_words(standby) > 3000;
    }));
}

TEST(Mirror, ReportsBlocksThatExceedItsCapacity) {
    MirrorGroup plant;
    Mirror active = plant.open(plant.first);
    const Mirror small = plant.open(plant.second, 8);
    ASSERT_TRUE(publish_words(active, 1));
    ASSERT_TRUE(plant.await([&] { return small.problem().has_value(); }));
    EXPECT_EQ(small.problem()->code, ErrorCode::too_large);
    EXPECT_FALSE(small.info());
    std::array<std::byte, 5> few{std::byte{1}, {}, {}, {}, std::byte{5}};
    EXPECT_FALSE(active.read(few));
    ASSERT_TRUE(active.publish(few));
    ASSERT_TRUE(plant.await([&] { return small.info() && !small.problem(); }));
    std::array<std::byte, 5> copy{};
    EXPECT_EQ(small.read(copy)->size, 5u);
    EXPECT_EQ(copy, few);
    EXPECT_FALSE(active.publish(std::vector<std::byte>(sizeof(MirroredWords) + 1)));
    EXPECT_EQ(active.problem()->code, ErrorCode::too_large);
    EXPECT_TRUE(active.publish({}));
    EXPECT_EQ(active.read({})->size, 0u);
}

TEST(Mirror, RejectsInvalidArgumentsAndSurvivesItsCoordinator) {
    TableGroup plant(1);
    plant.start_all();
    Group& group = plant.host(0).group;
    Mirror mirror(group, "pid", sizeof(MirroredWords));
    EXPECT_FALSE(mirror.problem());
    for (const auto& [name, capacity] : std::vector<std::pair<std::string, std::size_t>>{
             {"pid", 8}, {"", 8}, {"a", 0}, {"a", max_mirror_bytes + 1}}) {
        Mirror invalid(group, name, capacity);
        EXPECT_EQ(invalid.problem()->code, ErrorCode::bad_argument);
        EXPECT_FALSE(invalid.publish({}));
        EXPECT_FALSE(invalid.info());
    }
    ASSERT_TRUE(plant.await([&] { return publish_words(mirror, 4); }));
    plant.stop(0);
    EXPECT_FALSE(publish_words(mirror, 5));
    EXPECT_EQ(read_words(mirror), 4u);
    EXPECT_EQ(mirror.problem()->code, ErrorCode::left);
}

}  // namespace
}  // namespace quorate::testing
