// Tests the component of the consensus example against failures, in a simulated cluster.
#include "../consensus.h"

#include <gtest/gtest.h>
#include <quorate/testing.h>

#include <array>
#include <sstream>

using namespace std::chrono_literals;

namespace {

/// Three simulated members, each with its file contents and its captured output.
struct Members {
    explicit Members(std::uint64_t seed) : cluster{{.seed = seed}} {
        for (std::size_t i = 0; i < files.size(); ++i) {
            cluster.add({}, [this, i](quorate::Coordinator& host) {
                auto& comparison = cluster.make<consensus::FileComparison>(
                    host, host.join_group("consensus", "A"), [this, i] { return files[i]; },
                    out[i]);
                cluster.every(host, 50ms, [&comparison] { comparison.poll(); });
            });
        }
        cluster.elect(host(0));
    }
    quorate::Coordinator& host(std::size_t i) const { return cluster.hosts()[i]; }
    bool printed(std::size_t i, std::string_view text) const {
        return out[i].view().find(text) != std::string_view::npos;
    }
    bool run_until_printed(std::size_t i, std::string_view text) {
        return cluster.run_until([&] { return printed(i, text); });
    }

    std::array<std::string, 3> files{"0.8", "0.8", "0.8"};
    std::array<std::ostringstream, 3> out;
    quorate::testing::Cluster cluster;
};

TEST(FileComparison, DecidesYesWhileFilesMatchAndNoAfterOneChanges) {
    Members members(1);
    ASSERT_TRUE(members.run_until_printed(1, ": yes, 3 yes and 0 no of 3"));
    members.files[2] = "0.9";
    EXPECT_TRUE(members.run_until_printed(1, ": no"));
}

TEST(FileComparison, FinishesTheVoteAndStartsAnotherAfterTheLeaderDies) {
    Members members(1);
    members.cluster.hang(members.host(2));  // keeps the vote open
    ASSERT_TRUE(members.run_until_printed(1, "voting yes"));
    members.cluster.power_off(members.host(0));
    members.cluster.resume(members.host(2));
    EXPECT_TRUE(members.run_until_printed(1, "decision"));
    EXPECT_TRUE(members.run_until_printed(1, ": no, 0 yes and 0 no of 2, 1 absent"));
}

TEST(FileComparison, NeverDecidesYesWhileOneFileDiffersUnderRandomFaults) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        Members members(seed);
        members.files[2] = "0.9";
        members.cluster.run_with_faults(30s, [&] { return !members.printed(0, ": yes"); });
        members.files[2] = "0.8";
        EXPECT_TRUE(members.run_until_printed(0, ": yes, 3 yes"));
    }
}

}  // namespace
