// Which planned members a poll lacks, and how that number survives a snapshot.
#include "group_story.h"

namespace quorate::consensus {
namespace {

/// Members 1 to 4 and the witness 5, in a group of five.
struct AttendanceOfFive : testing::Test {
    AttendanceOfFive() {
        group.apply(RaiseLevel{level_of_min_yes});
        group.join(5, Role::witness);
    }
    std::uint32_t absent() const { return group.machine.attendance().absent; }
    void restore() { group.machine = *StateMachine::restore(group.machine.serialize()); }
    GroupStory group{4, {.size = 5}};
};

TEST_F(AttendanceOfFive, RemembersTheWitnesssSeatInASnapshot) {
    group.leave(5);
    group.leave(4);
    restore();
    EXPECT_EQ(absent(), 1U);
}

TEST_F(AttendanceOfFive, CountsARestartedWitnessOnce) {
    group.leave(4);
    MemberRecord again = record(5, Role::witness);
    again.id = member(6);
    group.apply(Join{again});
    EXPECT_EQ(absent(), 1U);
    EXPECT_EQ(group.machine.attendance().arbiters, 1U);
    group.leave(5);
    EXPECT_EQ(absent(), 1U);
}

TEST_F(AttendanceOfFive, KeepsTheWitnesssSeatWhileARestartedMemberIsListedTwice) {
    group.leave(5);
    MemberRecord again = record(4);
    again.id = member(6);
    group.apply(Join{again});
    group.leave(4);
    EXPECT_EQ(absent(), 0U);
}

TEST_F(AttendanceOfFive, GivesTheSeatToAMemberThatBecomesATieBreaker) {
    group.leave(5);
    group.leave(4);
    group.join(6);
    group.apply(SetProperties{member(6), {tie_breaker_property()}});
    EXPECT_EQ(absent(), 1U);
}

TEST_F(AttendanceOfFive, ExcusesNoFullMemberAfterShrinking) {
    group.leave(5);
    group.leave(4);
    group.apply(Resize{member(1), 1, 4});
    EXPECT_EQ(absent(), 1U);
}

TEST_F(AttendanceOfFive, KeepsTheAbsentMembersOfAPollAndItsResultInASnapshot) {
    group.leave(4);
    group.leave(3);
    OpenPoll open{poll(1), member(1), 1, "trip", Voting::majority, std::chrono::seconds(1)};
    ASSERT_TRUE(group.machine.attendance().apply_to(open));
    group.apply(open);
    restore();
    group.vote(1, true);
    EXPECT_EQ(outcome_of(group.vote(2, true)), "yes 2:0 of 2");
    restore();
    EXPECT_EQ(group.machine.find_result(poll(1))->absent, 1U);
}

TEST(Attendance, ReplacesARequestersCountButNotAStatedMinYes) {
    OpenPoll open{poll(1), member(1), 1, "trip", Voting::consensus, std::chrono::seconds(1)};
    Attendance{.electorate = 2, .absent = 1}.apply_to(open);
    EXPECT_EQ(open.min_yes, 3U);
    Attendance{.electorate = 3}.apply_to(open);
    EXPECT_EQ(open.min_yes, 0U);
    EXPECT_EQ(open.absent, 0U);
    open.min_yes = 1;
    EXPECT_FALSE((Attendance{.electorate = 2, .absent = 1}.apply_to(open)));
}

}  // namespace
}  // namespace quorate::consensus
