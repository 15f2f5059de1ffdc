#include "health/diagnosis.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <set>

#include "health/holders.h"
#include "standby/program_status.h"

namespace quorate::health {
namespace {

using namespace std::chrono_literals;
using standby::ProgramState;
using Names = std::vector<std::string_view>;

/// Returns the status of ada, the leader of a healthy group of three.
InspectedStatus healthy() {
    InspectedStatus member{"plant.A", "ada", {}};
    GroupStatus& status = member.status;
    status.members = {{.id = {0, 1}, .name = "ada", .voter = true},
                      {.id = {0, 2}, .name = "bob", .voter = true},
                      {.id = {0, 3}, .name = "cleo", .voter = true}};
    status.id = status.leader = {0, 1};
    status.state = State::leader;
    status.incarnation = {0, 7};
    status.size = 3;
    status.may_fail = 1;
    status.quorum = status.lease = true;
    return member;
}

void run_programs(InspectedStatus& member, const std::vector<ProgramState>& states) {
    for (std::size_t i = 0; i < states.size(); ++i) {
        member.status.members[i].properties = {
            {standby::program_property, encode(standby::ProgramStatus{states[i]})}};
    }
}

Names names_in(const InspectedStatus& member, const Background& background = {}) {
    Names names;
    for (const Finding& each : diagnose(member, background)) names.push_back(each.kind->name);
    return names;
}

TEST(Diagnosis, ReportsEachFaultAsItsOwnKind) {
    std::set<std::string_view> seen;
    const auto expect = [&](const Names& names, const std::function<void(InspectedStatus&)>& harm) {
        InspectedStatus member = healthy();
        harm(member);
        EXPECT_EQ(names_in(member), names);
        for (const Finding& each : diagnose(member)) EXPECT_NE(each.next_step, "") << each.cause;
        seen.insert(names.begin(), names.end());
    };
    using It = InspectedStatus;
    using enum ProgramState;
    expect({}, [](It&) {});
    expect({}, [](It& it) { run_programs(it, {active, ready}); });
    expect({"no_active_program"}, [](It& it) { run_programs(it, {starting, ready}); });
    expect({"no_ready_standby", "program_failed"}, [](It& it) {
        run_programs(it, {active, failed});
    });
    expect({"maintenance"}, [](It& it) { run_programs(it, {active, ready, maintenance}); });
    expect({"fence_problem"}, [](It& it) {
        run_programs(it, {active, ready});
        it.status.members[0].properties.push_back(
            {support::fence_property, encode(standby::FenceStatus{1, 1, "timeout"})});
    });
    expect({"redundancy_fault"}, [](It& it) {
        run_programs(it, {active, ready});
        it.status.members[1].name = "ada";
    });
    expect({"no_quorum"}, [](It& it) { it.status.quorum = false; });
    expect({"no_leader"}, [](It& it) { it.status.leader = {}; });
    expect({"not_joined"}, [](It& it) { it.status = {}; });
    expect({"other_leader"}, [](It& it) { it.status.other_leader = "dan at tcp://d:1"; });
    expect({"members_missing"}, [](It& it) { it.status.members[2].alive = false; });
    expect({"member_silent"}, [](It& it) {
        it.status.members.push_back({.id = {}, .name = "dan", .role = Role::observer});
        it.status.members.back().alive = false;
    });
    expect({"member_refused"}, [](It& it) { it.missing_members = {{"dan", "tcp://d:1", "size"}}; });
    expect({"no_failure_tolerance"}, [](It& it) { it.status.may_fail = 0; });
    expect({"no_lease"}, [](It& it) { it.status.lease = false; });
    expect({"silent_holder"}, [](It& it) { it.status.silent_holder = true; });
    expect({"waiting"}, [](It& it) { it.status.waiting_for = "for a replica"; });
    expect({"disk_full"}, [](It& it) { it.status.disk_full = true; });
    expect({"disk_stalled"}, [](It& it) { it.status.disk_stalled = true; });
    expect({"clock_offset"}, [](It& it) { it.status.clock_offset = -37s; });
    expect({}, [](It& it) {
        it.status.clock_offset = 80ms;
        it.status.clock_offset_error = 100ms;
    });
    expect({"keys_differ"}, [](It& it) { it.status.keys_differ = {"bob"}; });
    expect({"beacon_problem"}, [](It& it) { it.status.beacon_problem = "no route"; });
    expect({"no_datagrams"}, [](It& it) { it.datagram_problem = "port in use"; });
    expect({"path_down", "path_tcp_only", "path_loss"}, [](It& it) {
        for (const PathState state : {PathState::down, PathState::tcp_only, PathState::up})
            it.paths.push_back(
                {{}, "bob", "tcp://b:1", state, {}, state == PathState::up ? 0.1 : 0});
    });
    expect({}, [](It& it) { it.machines = {{"table", 0, 75, 100}}; });
    expect({"machine_near_limit", "replica_problem"}, [](It& it) {
        it.machines = {{"table", 0, 76, 100, {{{}, "bob", 0, true, 0, "threw"}}}};
    });
    expect({"budget_holder_silent"}, [](It& it) {
        it.status.members[1].properties = {{support::silent_property, "\"/feed\""}};
    });
    expect({"budget_holder_hung", "budget_holder_refused"}, [](It& it) {
        it.budgets = {
            {.path = "/feed",
             .holders = {{.name = "ada", .hung = true}, {.name = "bob", .problem = "floor"}}}};
    });
    EXPECT_EQ(seen.size(), kinds().size());
}

TEST(Diagnosis, FindsNothingInALeaderlessGroupOrAGroupOfOne) {
    InspectedStatus alone = healthy();
    alone.status.members.resize(1);
    alone.status.may_fail = 0;
    InspectedStatus leaderless = alone;
    alone.status.size = 1;
    EXPECT_EQ(names_in(alone), Names{});
    leaderless.status.state = State::follower;
    leaderless.status.incarnation = {};
    leaderless.status.leader = {};
    leaderless.status.quorum = false;
    EXPECT_EQ(names_in(leaderless), Names{});
    leaderless.status.members.emplace_back().alive = false;
    EXPECT_EQ(names_in(leaderless), Names{"member_silent"});
}

TEST(Diagnosis, GivesTheLeadersReasonForAMissingLeaseOnce) {
    InspectedStatus leader = healthy();
    leader.status.lease = false;
    EXPECT_EQ(names_in(leader, {.is_peer = true}), Names{}) << "every new leader waits briefly";
    leader.status.waiting_for = "for the lease, because it resigned";
    for (const bool is_peer : {false, true}) {
        ASSERT_EQ(names_in(leader, {.is_peer = is_peer}), Names{"no_lease"});
        EXPECT_EQ(diagnose(leader, {.is_peer = is_peer})[0].next_step,
                  "ada waits for the lease, because it resigned");
    }
}

TEST(Diagnosis, JudgesOnlyThePeerItself) {
    InspectedStatus peer = healthy();
    peer.status.quorum = false;
    peer.status.disk_full = true;
    EXPECT_EQ(names_in(peer, {.is_peer = true}), Names{"disk_full"});
}

TEST(Holders, CountTheFloorOfAReplacedProcessOnce) {
    for (const char* former : {"cleo", "a name with another process id"}) {
        for (const bool is_gone : {false, true}) {
            const BudgetStatus budget{
                "/feed",
                240,
                240,
                6,
                3,
                {{former, 200, 80, false, is_gone}, {"ada", 200, 80}, {"bob", 200, 80}, {"cleo", 200, 6}}};
            const std::vector<Holder> holders = holders_of(budget, healthy().status);
            std::uint64_t sum = 0;
            for (const Holder& each : holders) sum += each.share;
            EXPECT_EQ(sum, 240U);
            EXPECT_EQ(std::ranges::count(holders, "cleo", &Holder::name), 1);
            EXPECT_FALSE(holders.back().gone);
        }
    }
}

TEST(Holders, StayApartIfAnOlderMemberReportsNoNames) {
    const BudgetStatus budget{"/feed", 160, 160, 6, 3, {{"", 200, 80}, {"", 200, 80}}};
    EXPECT_EQ(holders_of(budget, healthy().status).size(), 2U);
}

TEST(Holders, ShowThatASurplusHolderExceedsTheTotal) {
    const BudgetStatus budget{"/feed", 80, 80, 6, 1, {{"ada", 200, 80}, {"bob", 200, 6}}};
    const std::vector<Holder> holders = holders_of(budget, healthy().status);
    EXPECT_EQ(holders.at(0).share + holders.at(1).share, 86U);
}

}  // namespace
}  // namespace quorate::health
