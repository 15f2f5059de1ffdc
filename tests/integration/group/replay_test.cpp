// A restarted component replays ordered messages, including those from before its latest snapshot.
#include <gtest/gtest.h>

#include <filesystem>

#include "quorate/quorate.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

/// Restarts the only member of a durable group. A Life object runs it from one start to its stop.
class Replayed : public ::testing::Test {
protected:
    ~Replayed() override { std::filesystem::remove_all(directory_); }

    struct Life {
        Life(const std::string& directory, std::optional<std::uint64_t> replay_from,
             std::size_t mailbox_events = 65536)
            : coordinator({.component = "anna", .beacon = ""}) {
            MemberOptions options = CoordinatorOptions{.component = "anna", .beacon = ""}.member();
            options.data_dir = directory;
            options.kept_entries = 100;  // a snapshot every 20 entries
            options.replay_from = replay_from;
            options.mailbox_events = mailbox_events;
            GroupSpec spec{.size = 1};
            spec.durable = true;
            group = &*coordinator.join_group("room", "A", spec, options);
            group->on_replay([this](const Replay& replay) { from = replay.from; });
            group->on_message([this](const Message& message) { heard.push_back(message); });
            group->on_events_lost([this](const EventsLost& lost) { missing += lost.count; });
            group->on_leader_elected([this](const LeaderElected&) { led = true; });
        }
        bool await(const std::function<bool()>& condition) {
            const auto deadline = std::chrono::steady_clock::now() + 15s;
            while (!condition() && std::chrono::steady_clock::now() < deadline) {
                coordinator.dispatch(10ms);
            }
            return condition();
        }

        Coordinator coordinator;
        Group* group = nullptr;
        bool led = false;
        std::uint64_t from = 0;
        std::uint64_t missing = 0;
        std::vector<Message> heard;
    };

    const std::string directory_ =
        std::filesystem::temp_directory_path() / ("quorate-replay-" + std::to_string(getpid()));
};

TEST_F(Replayed, IncludesMessagesOlderThanTheSnapshotWithinTheKeptEntriesLimit) {
    std::vector<Message> said;
    {
        Life first(directory_, std::nullopt);
        ASSERT_TRUE(first.await([&] { return first.led; }));
        for (std::size_t i = 1; i <= 300; ++i) {
            ASSERT_TRUE(first.group->send_ordered("word " + std::to_string(i)));
            ASSERT_TRUE(first.await([&] { return first.heard.size() == i; }));
        }
        said = first.heard;
    }
    const std::uint64_t wanted = said[said.size() - 80].index;
    {
        Life second(directory_, wanted);
        ASSERT_TRUE(second.await([&] { return second.heard.size() >= 80; }));
        EXPECT_EQ(second.from, wanted);
        for (std::size_t i = 0; i < 80; ++i) {
            const Message& before = said[said.size() - 80 + i];
            EXPECT_EQ(second.heard[i].index, before.index);
            EXPECT_EQ(second.heard[i].data, before.data);
        }
    }
    Life third(directory_, 1);
    ASSERT_TRUE(third.await([&] { return third.from > 0; }));
    EXPECT_GT(third.from, 1u) << "what is too long ago is gone, and that is told";
    EXPECT_LE(third.from, said[said.size() - 100].index);
}

TEST_F(Replayed, AllMessagesArriveBeforeNewOnesEvenWithASmallEventQueue) {
    {
        Life first(directory_, std::nullopt);
        ASSERT_TRUE(first.await([&] { return first.led; }));
        for (std::size_t i = 1; i <= 80; ++i) {
            ASSERT_TRUE(first.group->send_ordered(std::to_string(i)));
            ASSERT_TRUE(first.await([&] { return first.heard.size() == i; }));
        }
    }
    Life second(directory_, 1, 16);
    // The member accepts this new message once it leads, before it has delivered the replayed ones.
    const auto said = [&] { return second.group->await(second.group->send_ordered("81")).ok(); };
    ASSERT_TRUE(second.await(said));
    ASSERT_TRUE(second.await([&] { return second.heard.size() >= 81; }));
    for (std::size_t i = 0; i < 81; ++i) {
        EXPECT_EQ(second.heard[i].data.view(), std::to_string(i + 1));
    }
    EXPECT_EQ(second.missing, 0u);
}

}  // namespace
}  // namespace quorate::testing
