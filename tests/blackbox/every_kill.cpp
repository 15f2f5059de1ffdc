// Durable members under load are killed again and again, one or all at once.
#include <algorithm>
#include <array>
#include <map>
#include <random>

#include "durable_members.h"
#include "tests/runs.h"

namespace quorate::blackbox {
namespace {

/// The parameter is the random seed. The six seeds run 20 rounds each, with about 200 kills in all.
class EveryKill : public Durable, public testing::WithParamInterface<unsigned> {};

INSTANTIATE_TEST_SUITE_P(Seeds, EveryKill, testing::Values(7u, 8u, 9u, 10u, 11u, 12u),
                         [](const auto& each) { return "seed_" + std::to_string(each.param); });

TEST_P(EveryKill, loses_no_acknowledged_message) {
    start_all();
    const int rounds = static_cast<int>(tests::runs(20));
    std::mt19937 random(GetParam());
    std::vector<std::pair<std::uint64_t, std::string>> said;
    for (int round = 0; round < rounds; ++round) {
        for (int i = 0; i < 5; ++i) {
            Member& speaker = *members_[random() % 3];
            const std::string text = "r" + std::to_string(round) + "-" + std::to_string(i);
            const Json reply = speaker.ask("send-ordered " + text);
            ASSERT_FALSE(reply.is_null()) << speaker.name << " is gone in round " << round;
            if (reply["ok"] == true) {
                said.emplace_back(reply["index"], text);
            } else {
                speaker.process.await_event("leader_elected", Duration(500));
            }
        }
        if (random() % 3 == 0) {
            kill_all();
            start_all();
        } else {
            const std::size_t one = random() % 3;
            members_[one]->process.kill();
            start(one);
        }
    }
    EXPECT_GT(said.size(), static_cast<std::size_t>(rounds));
    say(*members_[0], "last");
    kill_all();
    start_all({"--replay-from", "1"});
    for (auto& member : members_) {
        // Each acknowledged message is replayed at its index. Unacknowledged ones may appear in
        // between.
        for (const auto& [index, text] : said) {
            const Json message = member->process.await([&, at = index](const Json& json) {
                return json["event"] == "message" && json["index"] >= at;
            });
            ASSERT_FALSE(message.is_null()) << member->name << " never heard " << text;
            ASSERT_EQ(message["index"], index) << message;
            EXPECT_EQ(message["data"], text);
        }
    }
}

/// Kills members while they have requests outstanding.
class EveryKillMidway : public EveryKill {
protected:
    struct Said {
        std::string text;
        std::uint64_t index = 0;
    };
    /// Sends `count` numbered messages without waiting. For example, m2 sends "2-17" after "2-16".
    void speak(std::size_t speaker, int count) {
        Asked& asked = asked_[speaker];
        for (int i = 0; i < count; ++i) {
            const std::string text = std::to_string(speaker) + "-" + std::to_string(++spoken_);
            members_[speaker]->write_command("send-ordered " + text);
            asked[members_[speaker]->commands] = text;
        }
    }
    void note(std::size_t speaker, const Json& reply) {
        if (reply["event"] != "reply") return;
        const auto asked = asked_[speaker].extract(reply["seq"].get<std::uint64_t>());
        if (!asked.empty() && reply["ok"] == true) {
            acknowledged_.push_back({asked.mapped(), reply["index"]});
        }
    }
    /// Waits for up to `most` outstanding replies from member `speaker`, and records them.
    void hear_answers(std::size_t speaker, std::size_t most) {
        const std::size_t until = asked_[speaker].size() - std::min(most, asked_[speaker].size());
        if (asked_[speaker].size() == until) return;
        members_[speaker]->process.await([&](const Json& json) {
            note(speaker, json);
            return asked_[speaker].size() <= until;
        });
    }
    /// Kills the member, and records the replies that it printed before it died.
    void kill(std::size_t speaker) {
        members_[speaker]->process.kill();
        for (const Json& last : members_[speaker]->process.remaining_events()) note(speaker, last);
        asked_[speaker].clear();
    }

    using Asked = std::map<std::uint64_t, std::string>;
    std::array<Asked, 3> asked_;
    std::vector<Said> acknowledged_;
    int spoken_ = 0;
};

INSTANTIATE_TEST_SUITE_P(Seeds, EveryKillMidway, testing::Values(1u, 2u, 3u),
                         [](const auto& each) { return "seed_" + std::to_string(each.param); });

TEST_P(EveryKillMidway, delivers_acknowledged_messages_once_and_in_order) {
    start_all();
    std::mt19937 random(GetParam());
    const int rounds = static_cast<int>(tests::runs(12));
    for (int round = 0; round < rounds; ++round) {
        say(*members_[0], "round");  // blocks until the group has a leader again
        for (std::size_t i = 0; i < members_.size(); ++i) speak(i, 40);
        hear_answers(random() % 3, 1 + random() % 40);
        const bool all = random() % 3 == 0;
        const std::size_t one = random() % 3;
        for (std::size_t i = 0; i < members_.size(); ++i) {
            if (all || i == one) kill(i);
        }
        if (all) {
            start_all();
        } else {
            start(one);
        }
        for (std::size_t i = 0; i < members_.size(); ++i) hear_answers(i, 40);
    }
    EXPECT_GT(acknowledged_.size(), static_cast<std::size_t>(rounds) * 10);
    say(*members_[0], "last");
    kill_all();
    start_all({"--replay-from", "1"});
    for (auto& member : members_) {
        std::map<std::string, std::uint64_t> heard;
        std::array<int, 3> latest{};
        const Json last = member->process.await([&](const Json& json) {
            if (json["event"] != "message") return false;
            const std::string text = json["data"];
            if (text.starts_with("last")) return true;
            if (text.starts_with("round")) return false;
            EXPECT_TRUE(heard.emplace(text, json["index"]).second) << text << " comes twice";
            int& before = latest.at(static_cast<std::size_t>(text[0] - '0'));
            EXPECT_LT(before, std::stoi(text.substr(2))) << "out of its speaker's order";
            before = std::stoi(text.substr(2));
            return false;
        });
        ASSERT_FALSE(last.is_null());
        for (const Said& said : acknowledged_) {
            ASSERT_TRUE(heard.contains(said.text)) << member->name << " never heard " << said.text;
            EXPECT_EQ(heard[said.text], said.index);
        }
    }
}

}  // namespace
}  // namespace quorate::blackbox
