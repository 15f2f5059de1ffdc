// The leader's host starts to refuse all connections while its process keeps running. The others
// declare it dead and elect a new leader at once, but am_leader() is never true on both leaders.
#include <gtest/gtest.h>

#include <array>
#include <optional>

#include "network.h"
#include "watch.h"

namespace quorate::netns {
namespace {

using blackbox::Json;
using blackbox::Member;
using blackbox::Watch;

constexpr std::size_t three = 3;

class RefusedLeader : public testing::Test {
protected:
    void SetUp() override {
        if (const auto why = Network::why_not()) GTEST_SKIP() << *why;
        network_ = std::make_unique<Network>(three);
        for (std::size_t host = 0; host < three; ++host) {
            members_[host] = std::make_unique<Member>(
                "m" + std::to_string(host),
                blackbox::Arguments{"--size", "3", "--trust-network", "--refound-after-ms", "1000",
                                    "--listen", "tcp://" + network_->address(host) + ":5600",
                                    "--seed", "tcp://" + network_->address(0) + ":5600"},
                network_->space(host));
            watch_.add(*members_[host]);
        }
    }

    /// Waits for a leader with a lease and three live voters, and returns its host.
    std::size_t await_leading_host() {
        std::optional<std::size_t> leading;
        EXPECT_TRUE(watch_.until([&] {
            for (std::size_t host = 0; host < three; ++host) {
                const Json status = watch_.ask(*members_[host], "status");
                if (status["lease"] == true && seats_taken(status) == three) leading = host;
            }
            return leading.has_value();
        })) << "three hosts form a group";
        return leading.value_or(0);
    }
    static std::size_t seats_taken(const Json& status) {
        std::size_t taken = 0;
        for (const Json& member : status["members"]) {
            taken += member["voter"] == true && member["alive"] == true;
        }
        return taken;
    }

    std::unique_ptr<Network> network_;
    std::array<std::unique_ptr<Member>, three> members_;
    Watch watch_{{}};
};

TEST_F(RefusedLeader, old_and_new_leader_never_hold_the_lease_at_the_same_time) {
    for (int round = 0; round < 5; ++round) {
        const std::size_t walled = await_leading_host();
        if (!network_->refuse_all(walled)) GTEST_SKIP() << "nft can't make a firewall here";
        std::int64_t last_of_old = 0;  // the old leader held the lease at or after this time
        std::optional<std::int64_t> first_of_new;
        ASSERT_TRUE(watch_.until([&] {
            for (std::size_t host = 0; host < three; ++host) {
                const std::int64_t asked = blackbox::monotonic_ns();
                const Json status = watch_.ask(*members_[host], "status");
                if (status["lease"] != true) continue;
                if (host == walled) {
                    last_of_old = asked;
                } else if (!first_of_new) {
                    first_of_new = status["t_ns"];
                }
            }
            return first_of_new.has_value() && last_of_old < blackbox::monotonic_ns() - 500'000'000;
        })) << "the other two elect one of them";
        EXPECT_LT(last_of_old, *first_of_new) << "two held the lease at once";
        network_->let_in_again(walled);
    }
}

}  // namespace
}  // namespace quorate::netns
