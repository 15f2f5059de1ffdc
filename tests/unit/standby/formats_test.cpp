// Tests the formats of a standby group, and the assessment of its redundancy.
#include <gtest/gtest.h>

#include <functional>

#include "standby/control.h"
#include "standby/switchovers.h"

namespace quorate::standby {
namespace {

TEST(Switchovers, CrashLoopsDoNotEvictAPlannedSwitchoverFromTheHistory) {
    for (const std::int64_t interval_ms : {100, 600'000}) {
        Switchovers history;
        append(history, {.to = "anna", .cause = Cause::start});
        append(history, {.from = "anna", .to = "bert", .cause = Cause::planned});
        for (std::int64_t i = 1; i <= 1000; ++i)
            append(history, {.time_ms = i * interval_ms, .to = "anna", .cause = Cause::crash});
        EXPECT_EQ(history.size(), interval_ms == 100 ? 6 : kept_switchovers);
        EXPECT_EQ(history[1].cause, Cause::planned);
        EXPECT_EQ(history.back().count, interval_ms == 100 ? 997U : 1U);
        EXPECT_EQ(decode_switchovers(encode(history)), history);
    }
}

TEST(StandbyState, IgnoresInvalidData) {
    const std::string nested =
        R"({"switchovers":)" + std::string(100'000, '[') + std::string(100'000, ']') + '}';
    for (const std::string& data :
         {std::string(), std::string("[1]"), std::string("\xff"), nested,
          std::string(R"({"switchovers":7,"maintenance":[1],"chosen":{},"restarts":"x"})")}) {
        EXPECT_EQ(decode_switchovers(data), Switchovers{});
        EXPECT_EQ(decode_control(data), Control{});
        EXPECT_EQ(
            published_program({.id = {}, .name = "", .properties = {{program_property, data}}}),
            ProgramStatus{});
    }
}

MemberInfo voter(char digit, const char* name, std::optional<ProgramState> state) {
    MemberInfo info{
        .id = MemberId{0, static_cast<std::uint64_t>(digit)}, .name = name, .voter = true};
    if (state) info.properties = {{program_property, encode(ProgramStatus{*state})}};
    return info;
}

/// Returns the status of a group with a quorum, which the first of `members` leads.
GroupStatus status_of(std::vector<MemberInfo> members) {
    GroupStatus status;
    status.members = std::move(members);
    status.leader = status.members[0].id;
    status.size = static_cast<std::uint32_t>(status.members.size());
    status.quorum = true;
    status.may_fail = (status.size - 1) / 2;
    return status;
}

TEST(Assessment, AdvisesATieBreakerIfAMemberWithoutAProgramKeepsTheLease) {
    GroupStatus status =
        status_of({voter('c', "third", {}), voter('a', "anna", ProgramState::failed),
                   voter('b', "bert", ProgramState::ready)});
    EXPECT_EQ(assess(status).value().problem,
              "no program is active: third holds the lease without a program, although bert is "
              "ready. Start third with the option tie_breaker");

    GroupStatus marked = status;
    marked.members[0].properties = {{support::tie_breaker_property, "1"}};
    status.members[2] = voter('b', "bert", ProgramState::failed);
    for (const GroupStatus& each : {marked, status}) {
        EXPECT_EQ(assess(each).value().redundancy, Redundancy::down);
        EXPECT_EQ(assess(each).value().problem, "no program is active");
    }
}

TEST(Assessment, ReportsAPairAsDegradedWhileOneMemberIsAlone) {
    GroupStatus status = status_of({voter('a', "anna", {}), voter('b', "bert", {})});
    EXPECT_FALSE(assess_pair(status));
    status.pair = true;
    EXPECT_EQ(assess_pair(status).value().redundancy, Redundancy::good);
    status.members[1].voter = false;
    EXPECT_EQ(assess_pair(status).value().redundancy, Redundancy::degraded);
    status.members[0] = voter('a', "anna", ProgramState::active);
    EXPECT_EQ(assess(status).value().problem,
              "no standby is ready: anna runs alone, so writes are stored on one machine");
    status.quorum = false;
    EXPECT_EQ(assess_pair(status).value().redundancy, Redundancy::down);
}

TEST(Assessment, DerivesRedundancyFromQuorumLeaderAndLiveStandbys) {
    const GroupStatus good =
        status_of({voter('a', "anna", ProgramState::active),
                   voter('b', "bert", ProgramState::ready), voter('c', "third", {})});
    const auto after = [&](const std::function<void(GroupStatus&)>& change) {
        GroupStatus status = good;
        change(status);
        return assess(status).value().redundancy;
    };
    EXPECT_EQ(after([](auto&) {}), Redundancy::good);
    EXPECT_EQ(after([](auto& it) { it.members[1].alive = false; }), Redundancy::degraded);
    EXPECT_EQ(after([](auto& it) { it.members.erase(it.members.begin() + 1); }),
              Redundancy::degraded);
    EXPECT_EQ(after([](auto& it) { it.may_fail = 0; }), Redundancy::degraded);
    EXPECT_EQ(after([](auto& it) { it.members[1].properties.clear(); }), Redundancy::good);
    EXPECT_EQ(after([](auto& it) { it.leader = it.members[2].id; }), Redundancy::down);
    EXPECT_EQ(after([](auto& it) { it.quorum = false; }), Redundancy::down);
}

}  // namespace
}  // namespace quorate::standby
