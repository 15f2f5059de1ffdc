#include "consensus/epochs.h"

#include <gtest/gtest.h>

#include <array>

#include "consensus/state_machine.h"

namespace quorate::consensus {
namespace {

/// Times from 1970 to 2200, including those around the fall of change_base().
constexpr std::array<std::uint64_t, 11> epoch_dates{0,
                                                    86'400,
                                                    315'532'800,
                                                    946'684'800,
                                                    last_early_epoch - 1,
                                                    last_early_epoch,
                                                    last_early_epoch + 1,
                                                    1'800'000'000,
                                                    3'000'000'000,
                                                    4'070'908'800,
                                                    7'258'118'400};

TEST(Epochs, TheNextEpochRaisesTheChangeNumbersAtAnyDate) {
    for (const std::uint64_t highest : epoch_dates) {
        for (const std::uint64_t now : epoch_dates) {
            const std::uint64_t next = epoch_after(highest, std::chrono::seconds(now));
            EXPECT_GT(next, highest) << now;
            EXPECT_GT(change_base(next), change_base(highest)) << highest << ' ' << now;
            if (now > highest && change_base(now) > change_base(highest)) {
                EXPECT_EQ(next, now);
            }
        }
    }
}

TEST(Epochs, ACoveringEpochIsBelowNeitherEpochInEitherOrder) {
    for (const std::uint64_t one : epoch_dates) {
        for (const std::uint64_t other : epoch_dates) {
            const std::uint64_t both = covering_epoch(one, other);
            EXPECT_GE(both, std::max(one, other));
            EXPECT_EQ(change_base(both), std::max(change_base(one), change_base(other)));
        }
    }
}

}  // namespace
}  // namespace quorate::consensus
