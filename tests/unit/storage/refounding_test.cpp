#include "storage/refounding.h"

#include <gtest/gtest.h>

#include "codec/snapshot_image.h"
#include "tests/unit/consensus/group_story.h"

namespace quorate::storage {
namespace {

TEST(Refounding, RaisesTheEpochAndTheChangeNumbersWhateverTheDates) {
    const auto dates = {86'400U, 946'684'800U, 1'500'000'000U, 1'800'000'000U, 4'070'908'800U};
    for (const std::uint64_t founded : dates) {
        consensus::Founding founding = consensus::GroupStory(3).machine.founding();
        founding.epoch = founded;
        const consensus::StateMachine before(founding);
        auto snapshot = std::make_shared<raft::Snapshot>();
        snapshot->state = raft::State(std::make_shared<const codec::LoadedImage>(before));
        Survey found;
        found.stored.self = consensus::member(1);
        found.stored.base = snapshot;
        for (const std::uint64_t now : dates) {
            base::Random random(1);
            const auto write = plan_recovery(found, "data", std::chrono::seconds(now), random);
            ASSERT_TRUE(write);
            const consensus::StateMachine after =
                *consensus::StateMachine::restore(write->received->state.read_all());
            EXPECT_GT(after.epoch(), founded);
            EXPECT_GE(after.epoch(), now);
            EXPECT_GT(after.change_number(0), before.change_number(1000)) << founded << ' ' << now;
            const auto later = plan_recovery(found, "data", std::chrono::seconds(now + 60), random);
            const consensus::StateMachine again =
                *consensus::StateMachine::restore(later->received->state.read_all());
            if (founded < 1'500'000'000U && now > 1'500'000'000U) {
                EXPECT_GT(again.change_number(0), after.change_number(0)) << founded << ' ' << now;
            }
        }
    }
}

}  // namespace
}  // namespace quorate::storage
