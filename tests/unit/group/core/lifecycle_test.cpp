#include "group/core/lifecycle.h"

#include <gtest/gtest.h>

#include <initializer_list>

namespace quorate::group {
namespace {

Lifecycle life_after(std::initializer_list<LifeEvent> events) {
    Lifecycle life;
    life.apply(LifeEvent::start);
    for (const LifeEvent event : events) life.apply(event);
    return life;
}

TEST(Lifecycle, RemembersEarlierPhasesAfterAReset) {
    const Lifecycle life = life_after({LifeEvent::enter, LifeEvent::join, LifeEvent::abandon});
    EXPECT_EQ(life.phase(), Phase::seeking);
    EXPECT_FALSE(life.is_joined());
    EXPECT_TRUE(life.was_joined() && life.was_in_incarnation());
    EXPECT_FALSE(life.only_joins());
    EXPECT_TRUE(life_after({LifeEvent::distrust_data, LifeEvent::discard_data}).only_joins());
}

TEST(Lifecycle, KeepsLeavingThroughALateJoinAndAReset) {
    Lifecycle life = life_after({LifeEvent::enter, LifeEvent::leave, LifeEvent::join});
    EXPECT_TRUE(life.is_joined() && life.is_leaving());
    life.apply(LifeEvent::abandon);
    EXPECT_EQ(life.phase(), Phase::detaching);
    life.apply(LifeEvent::stop);
    EXPECT_TRUE(life.has_stopped() && life.is_leaving());
}

TEST(LifecycleDeathTest, RejectsATransitionThatTheTableLacks) {
    EXPECT_DEATH(life_after({LifeEvent::stop, LifeEvent::enter}), "cannot occur in phase");
}

}  // namespace
}  // namespace quorate::group
