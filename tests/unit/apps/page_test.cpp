// Tests how the status web page shows member states that are hard to provoke in a real group.
#include <gtest/gtest.h>

#include <sstream>

#include "apps/page/history.h"
#include "apps/page/present.h"

namespace quorate::apps::page {
namespace {

using namespace std::chrono_literals;

const std::vector<MemberInfo> three = {{.id = {0, 1}, .name = "ada", .voter = true},
                                       {.id = {0, 2}, .name = "bob", .voter = true},
                                       {.id = {0, 3}, .name = "cleo", .voter = true}};
constexpr std::size_t ada = 0;
constexpr std::size_t bob = 1;
constexpr std::size_t cleo = 2;

InspectedStatus status_of(std::size_t member, std::size_t leader, std::uint64_t term) {
    InspectedStatus response{"plant.A", three[member].name, {}};
    response.status.id = three[member].id;
    response.status.state = member == leader ? State::leader : State::follower;
    response.status.leader = three[leader].id;
    response.status.term = term;
    response.status.incarnation = {0, 7};
    response.status.members = three;
    response.status.size = 3;
    response.status.may_fail = 1;
    response.status.quorum = true;
    response.status.lease = member == leader;
    return response;
}

StatusSample sighting_of(const InspectedStatus& response, Duration age = {}) {
    return {response.name, std::make_shared<const InspectedStatus>(response), age, ""};
}

Json page_of(const std::vector<StatusSample>& sightings) {
    return Present().describe("plant.A", sightings, {}, 0);
}

TEST(PagePresent, shows_the_leader_of_the_latest_term) {
    const Json page =
        page_of({sighting_of(status_of(ada, ada, 1)), sighting_of(status_of(cleo, bob, 2))});
    EXPECT_EQ(page["leader"]["name"], "bob");
    EXPECT_EQ(page["leader"]["may_act"], nullptr) << "bob hasn't said so";
}

TEST(PagePresent, shows_a_lease_only_while_its_holders_status_is_fresh) {
    EXPECT_EQ(page_of({sighting_of(status_of(ada, ada, 1))})["leader"]["may_act"], true);
    EXPECT_EQ(page_of({sighting_of(status_of(ada, ada, 1), 600ms)})["leader"]["may_act"], nullptr);
}

TEST(PagePresent, ranks_a_split_brain_as_more_severe_than_a_full_disk) {
    InspectedStatus apart = status_of(cleo, cleo, 1);
    apart.status.incarnation = {0, 8};
    InspectedStatus full = status_of(bob, ada, 2);
    full.status.disk_full = true;
    const Json page =
        page_of({sighting_of(status_of(ada, ada, 2)), sighting_of(full), sighting_of(apart)});
    EXPECT_EQ(page["headline"], "Split brain");
    ASSERT_EQ(page["problems"].size(), 2u);
    EXPECT_EQ(page["problems"][1]["cause"], "bob has a full disk, and takes no part in decisions.");
}

TEST(PagePresent, shows_a_clock_offset_and_warns_if_it_is_large) {
    InspectedStatus late = status_of(bob, ada, 2);
    late.status.clock_offset = -37s;
    late.status.clock_offset_error = 250us;
    const Json page = page_of({sighting_of(status_of(ada, ada, 2)), sighting_of(late),
                               sighting_of(status_of(cleo, ada, 2))});
    ASSERT_EQ(page["problems"].size(), 1U);
    EXPECT_EQ(page["problems"][0]["text"],
              "bob's clock differs from the majority's, so it may miss actions. Check that host's "
              "time service.");
    EXPECT_EQ(page["members"][bob]["clock"], "-37000.00 ± 0.25 ms");
}

TEST(PagePresent, warns_of_a_stalled_disk) {
    InspectedStatus hung = status_of(bob, ada, 2);
    hung.status.disk_stalled = true;
    const Json page = page_of({sighting_of(status_of(ada, ada, 2)), sighting_of(hung),
                               sighting_of(status_of(cleo, ada, 2))});
    ASSERT_EQ(page["problems"].size(), 1U);
    EXPECT_EQ(page["problems"][0]["cause"],
              "bob has a stalled disk, and cannot vote or store entries.");
}

TEST(PagePresent, NamesASilentLeaseHolderOnce) {
    InspectedStatus holder = status_of(ada, ada, 2);
    InspectedStatus follower = status_of(bob, ada, 2);
    holder.status.silent_holder = follower.status.silent_holder = true;
    const Json page =
        page_of({sighting_of(holder), sighting_of(follower), sighting_of(status_of(cleo, ada, 2))});
    ASSERT_EQ(page["problems"].size(), 1U);
    EXPECT_EQ(page["problems"][0]["text"],
              "ada keeps the lease, but its component is silent. Move the "
              "lease with `quorate switchover`, or state component_timeout in the program.");
}

TEST(PagePresent, ListsTheTransfersOfAllMembers) {
    InspectedStatus leader = status_of(ada, ada, 1);
    leader.transfers = {{TransferKind::snapshot, three[cleo].id, "cleo", 500, 2000, 250}};
    InspectedStatus follower = status_of(bob, ada, 1);
    follower.transfers = {{TransferKind::upload, {}, "table", 1, 2, 3}};
    const Json page =
        Present().describe("plant.A", {sighting_of(leader), sighting_of(follower)}, {}, 0);
    ASSERT_EQ(page["transfers"].size(), 2U);
    const auto& rows = page["transfers"];
    const Json& row = rows[rows[0]["from"] == "ada" ? 0 : 1];
    EXPECT_EQ(row["name"], "cleo");
    EXPECT_EQ(row["done_bytes"], 500);
    EXPECT_EQ(row["total_bytes"], 2000);
    EXPECT_EQ(row["bytes_per_second"], 250);
}

TEST(PagePresent, lists_a_faulty_network_path_first_and_warns_only_if_the_fault_persists) {
    for (const PathState state : {PathState::down, PathState::tcp_only, PathState::up}) {
        InspectedStatus leader = status_of(ada, ada, 1);
        leader.paths.assign(100, {three[bob].id, "bob", "tcp://b:1", PathState::up, 1ms, 0.03});
        InspectedStatus follower = status_of(bob, ada, 1);
        follower.paths = {
            {three[cleo].id, "cleo", "tcp://c:1", state, {}, state == PathState::up ? 0.2 : 0}};
        Present present;
        const auto page_at = [&](std::int64_t ms) {
            return present.describe("plant.A", {sighting_of(leader), sighting_of(follower)}, {},
                                    ms);
        };
        EXPECT_EQ(page_at(0)["paths"][0]["from"], "bob");
        EXPECT_EQ(page_at(500)["paths_left_out"], 1);
        EXPECT_EQ(page_at(1000)["health"], "good");
        const Json page = page_at(2000);
        ASSERT_EQ(page["problems"].size(), 1u);
        EXPECT_TRUE(page["problems"][0]["cause"].get<std::string>().starts_with(
            "The path from bob to cleo at tcp://c:1 "));
        follower.paths.clear();
        EXPECT_EQ(page_at(3000)["health"], "good");
    }
}

/// Returns the page of a leaderless group without a stated size. Each letter names a member.
Json leaderless_page(Present& present, std::string_view names) {
    InspectedStatus response{"plant.A", "a", {}};
    response.status.id = {0, 'a'};
    response.status.state = State::follower;
    response.status.size = 3;
    for (const char name : names) {
        response.status.members.push_back({.id = {0, static_cast<std::uint64_t>(name)},
                                           .name = std::string(1, name),
                                           .endpoint = std::string("tcp://") + name + ":1"});
    }
    return present.describe("plant.A", {sighting_of(response)}, {}, 0);
}

TEST(PagePresent, WarnsIfALeaderlessGroupShrinksToTheDefaultSize) {
    Present present;
    EXPECT_EQ(leaderless_page(present, "abcde")["health"], "good");
    const Json page = leaderless_page(present, "abc");
    EXPECT_EQ(page["size"], 5);
    ASSERT_EQ(page["problems"].size(), 1U);
    EXPECT_EQ(page["problems"][0]["cause"],
              "2 of 5 members are missing: d at tcp://d:1 and e at tcp://e:1.");
}

TEST(PagePresent, EndsTheWarningOnceALeaderlessGroupOfTwoHasReplacedItsMember) {
    Present present;
    EXPECT_EQ(leaderless_page(present, "ab")["health"], "good");
    EXPECT_EQ(leaderless_page(present, "a")["short"], true);
    EXPECT_EQ(leaderless_page(present, "ac")["health"], "good");
}

InspectedPolls action_at(std::size_t member, ActionFate fate) {
    PollRecord action;
    action.poll = {0, 9};
    action.topic = "close";
    action.subject = Subject::action;
    action.outcome = Outcome::yes;
    action.at = 1000s;
    action.fate = fate;
    return {"plant.A", three[member].name, three[member].id, {action}};
}

std::vector<std::string> causes_in(const History& history, std::int64_t now_ms) {
    std::vector<std::string> causes;
    for (const health::Finding& each : history.warnings(now_ms)) causes.push_back(each.cause);
    return causes;
}

TEST(PageHistory, collects_timed_action_results_and_warns_of_a_missed_action_for_ten_minutes) {
    History history;
    history.take(action_at(ada, ActionFate::armed), true);
    history.take(action_at(bob, ActionFate::armed), false);
    EXPECT_FALSE(history.awaits(three[bob].id)) << "the moment may be hours away";
    history.take(action_at(ada, ActionFate::done), true);
    EXPECT_TRUE(history.awaits(three[bob].id));
    history.take(action_at(bob, ActionFate::missed), false);
    EXPECT_FALSE(history.awaits(three[bob].id));
    EXPECT_EQ(causes_in(history, 1'001'000),
              std::vector<std::string>{"bob missed the timed action \"close\""});
    EXPECT_TRUE(history.warnings(1'601'000).empty());
}

TEST(PageHistory, WarnsOfALostActionForTenMinutesHoweverManyActionsFollow) {
    History history;
    history.take(action_at(ada, ActionFate::armed), true);
    InspectedPolls restarted = action_at(ada, ActionFate::done);
    PollRecord success = restarted.polls[0];
    restarted.polls.clear();
    for (std::uint32_t i = 1; i <= 100; ++i) {
        success.poll = {1, i};
        success.opened_ns = i;
        success.at += 1ms;
        if (restarted.polls.size() == kept_polls) restarted.polls.erase(restarted.polls.begin());
        restarted.polls.push_back(success);
        history.take(restarted, true);
    }
    EXPECT_EQ(history.describe()["actions"].size(), 16U);
    EXPECT_EQ(
        causes_in(history, 1'001'000),
        std::vector<std::string>{"ada lost the timed action \"close\" by leaving or restarting"});
    EXPECT_TRUE(history.warnings(1'601'000).empty());
}

TEST(PageHistory, KeepsAskingAnArmedMemberIfTheLeaderTakesNoPart) {
    History history;
    history.take(action_at(ada, ActionFate::missed), true);
    history.take(action_at(bob, ActionFate::armed), false);
    EXPECT_EQ(history.describe()["actions"][0]["state"], "armed");
    EXPECT_TRUE(history.awaits(three[bob].id));
}

TEST(PageHistory, RestoresAWarningUntilItExpiresOrItsActionIsArmedAgain) {
    History former;
    former.take(action_at(ada, ActionFate::missed), true);
    std::istringstream saved(former.save(1'001'000));
    History history;
    history.restore(saved);
    EXPECT_EQ(causes_in(history, 1'001'000),
              std::vector<std::string>{"ada missed the timed action \"close\""});
    EXPECT_TRUE(history.warnings(1'601'000).empty());
    history.take(action_at(ada, ActionFate::armed), true);
    EXPECT_TRUE(history.warnings(1'001'000).empty());

    std::istringstream truncated("1001000 0000");
    History damaged;
    damaged.restore(truncated);
    EXPECT_TRUE(damaged.warnings(1'001'000).empty());
}

TEST(PageTimeline, CallsAGapUnknownUnlessTheMembersHaveStalled) {
    for (const bool has_stalled : {false, true}) {
        GroupStatus status = status_of(ada, ada, 1).status;
        ElectionRecord won;
        won.leader = status.leader;
        won.term = 1;
        Timeline timeline;
        timeline.observe(&status, 1000);
        timeline.observe(nullptr, 2000);
        status.loop_lateness.greatest = has_stalled ? 12s : 1ms;
        timeline.observe(&status, 13'000);
        const Json periods = timeline.describe({&won});
        ASSERT_EQ(periods.size(), 3U);
        EXPECT_EQ(periods[0]["from_ms"], 13'000);
        EXPECT_EQ(periods[1]["leader"], nullptr);
        EXPECT_EQ(periods[1]["known"], has_stalled);
    }
}

TEST(PageHistory, marks_an_open_vote_as_lost_when_the_group_no_longer_lists_it) {
    InspectedPolls response = action_at(ada, ActionFate::none);
    response.polls[0].subject = Subject::value;
    response.polls[0].outcome.reset();
    History history;
    history.take(response, true);
    EXPECT_EQ(history.describe()["votes"][0]["outcome"], "open");
    response.polls.clear();
    history.take(response, true);
    EXPECT_EQ(history.describe()["votes"][0]["outcome"], "lost");
}

}  // namespace
}  // namespace quorate::apps::page
