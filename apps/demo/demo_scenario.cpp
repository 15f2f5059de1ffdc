// The scenario of `quorate demo`. A step typically sends commands to the members and waits for the
// expected events. It narrates a result only after the members have reported it.
#include <algorithm>
#include <array>
#include <cstdio>

#include "apps/demo/demo.h"

namespace quorate::apps {

namespace {

using Events = std::vector<Json>;

constexpr std::array member_names = {
    "ada", "bob", "cleo", "dan",  "eve", "fay", "gus", "hal", "ida", "jan", "kim", "leo", "mia",
    "ned", "oda", "pia",  "quin", "ray", "sue", "tom", "uma", "val", "wes", "xia", "yan"};

/// Joins names into a list such as "ada, bob and cleo".
std::string list_names(const std::vector<std::string>& names) {
    std::string text = names[0];
    for (std::size_t i = 1; i < names.size(); ++i) {
        text += (i + 1 < names.size() ? ", " : " and ") + names[i];
    }
    return text;
}

/// Formats a duration, such as "0.6 ms" or "41 ms".
std::string milliseconds(std::int64_t nanoseconds) {
    const double number = static_cast<double>(nanoseconds) / 1e6;
    char text[32];
    std::snprintf(text, sizeof text, number < 20 ? "%.1f ms" : "%.0f ms", number);
    return text;
}

/// Returns the latest value of the timestamp field `stamp` in `events`.
std::int64_t last(const Events& events, const char* stamp = "t_ns") {
    std::int64_t latest = 0;
    for (const Json& event : events) latest = std::max<std::int64_t>(latest, event.at(stamp));
    return latest;
}

/// Waits until every member sees all other members in the group.
void await_full_membership(DemoHarness& demo) {
    const MemberList members = demo.members();
    demo.await(members, "all members see each other", [&](const DemoMember& member) {
        std::size_t seen = 0;
        for (const Json& event : member.events()) {
            if (event.contains("members")) seen = event.at("members").size();
            if (event.at("event") == "member_joined") ++seen;
            if (event.at("event") == "member_left") --seen;
        }
        return seen == members.size();
    });
}

struct Leader {
    std::string name;
    std::string term;
    std::int64_t known_ns;  ///< when the last member learned of this leader
};

/// Waits until all members agree on a leader that is still running, and returns that leader.
Leader await_leader(DemoHarness& demo) {
    const MemberList members = demo.members();
    const Json elected = {{"event", "leader_elected"}};
    demo.await(members, "all members agree on a leader", [&](const DemoMember& member) {
        const Json* known = member.reported(elected);
        const Json* first = members[0]->reported(elected);
        return known != nullptr && first != nullptr && known->at("leader") == first->at("leader") &&
               known->at("term") == first->at("term") && !demo.member(known->at("name")).may_end();
    });
    const Events reported = demo.await_event(members, elected);
    return {reported[0].at("name"), reported[0].at("term").dump(), last(reported)};
}

void start(DemoHarness& demo) {
    const std::string count = std::to_string(demo.size());
    demo.await_browser();
    demo.print_paragraph(
        "This demo runs a group of " + count +
        " members on this machine. Each member is a separate process; there is no central server.");
    demo.print_paragraph("The first column is the time since the demo started.");
    demo.print_paragraph("");
    demo.step("start");
    // Start one member first, because the others use its endpoint as their seed.
    const Events first = demo.await_event({&demo.start(member_names[0])}, {{"event", "started"}});
    demo.show_group_at(first[0].at("endpoint"));
    for (std::size_t i = 1; i < demo.size(); ++i) demo.start(member_names[i]);
    const Events reported = demo.await_event(demo.members(), {{"event", "started"}});
    const std::string group = reported[0].at("group");
    demo.narrate(list_names({member_names.begin(), member_names.begin() + demo.size()}) +
                 " start. Each is configured with the group's name (" + group + ") and size (" +
                 count + ").");
}

void found_and_elect(DemoHarness& demo) {
    const MemberList members = demo.step("founding");
    await_full_membership(demo);
    const Events joined = demo.await_event(members, {{"event", "joined"}});
    std::size_t founders = members.size();
    for (const Json& event : joined) founders = std::min(founders, event.at("members").size());
    const std::int64_t took_ns =
        last(joined) - last(demo.await_event(members, {{"event", "started"}}));
    demo.narrate("The members discover each other. " +
                 (founders < members.size()
                      ? std::to_string(founders) +
                            " of them create the group and the rest join it. All are in the group "
                      : "Together they create the group, ") +
                 milliseconds(took_ns) + " after the last process started.");

    demo.step("election");
    const Leader leader = await_leader(demo);
    demo.narrate(leader.name + " is elected leader in term " + leader.term +
                     ". All members know the leader " +
                     milliseconds(leader.known_ns - last(joined)) +
                     " after the last member joined.",
                 Colour::green);
}

void speak_to_all(DemoHarness& demo) {
    const MemberList members = demo.step("message");
    demo.run_on_each({members[0]}, "send good morning");
    const Events heard =
        demo.await_event(members, {{"event", "message"}, {"data", "good morning"}});
    demo.narrate(members[0]->name() +
                 " broadcasts \"good morning\". All members receive it within " +
                 milliseconds(last(heard, "received_ns") - last(heard, "sent_ns")) + ".");
}

void speak_to_leader(DemoHarness& demo) {
    const MemberList members = demo.step("to leader");
    const bool first_leads = await_leader(demo).name == members[0]->name();
    DemoMember& speaker = first_leads ? *members[1] : *members[0];
    demo.run_on_each({&speaker}, "send-leader voltage 0.97");
    const auto has_heard = [](const DemoMember* member) {
        return member->reported({{"event", "message_to_leader"}}) != nullptr;
    };
    demo.await({&speaker}, "the leader receives the message",
               [&](const DemoMember&) { return std::ranges::any_of(members, has_heard); });
    DemoMember& leader = **std::ranges::find_if(members, has_heard);
    demo.run_on_each({&leader}, "send-member " + speaker.name() + " noted");
    demo.await_event({&speaker}, {{"event", "message_to_member"}});
    demo.await(members, "only the leader has received the message",
               [&](const DemoMember& member) { return &member == &leader || !has_heard(&member); });
    demo.narrate(speaker.name() +
                 " sends \"voltage 0.97\" to the current leader. Only the leader, " +
                 leader.name() + ", receives it, and replies \"noted\".");
}

void speak_in_order(DemoHarness& demo) {
    const MemberList members = demo.step("order");
    for (DemoMember* member : members) member->command("send-ordered " + member->name());
    demo.await_replies(members);
    const auto heard_by = [](const DemoMember& member) {
        std::vector<std::string> speakers;
        for (const Json& event : member.events()) {
            if (event.value("ordered", false)) speakers.push_back(event.at("data"));
        }
        return speakers;
    };
    demo.await(members, "all members receive all ordered messages in the same order",
               [&](const DemoMember& m) {
                   return heard_by(m).size() == members.size() &&
                          heard_by(m) == heard_by(*members[0]);
               });
    demo.narrate(
        "All members send an ordered message at the same time. Every member receives the messages "
        "in the same order: " +
        list_names(heard_by(*members[0])) + ".");
}

/// Writes sample data to the registry. This step runs only with --page, which displays the
/// registry.
void keep_data(DemoHarness& demo) {
    const MemberList members = demo.step("registry");
    demo.run_on_each({members[0]}, "create --parents /feeder/setpoint 0.97");
    demo.run_on_each({members[0]}, "create --parents /feeder/breakers/7 closed");
    demo.run_on_each({members[0]}, "create /on-duty");
    for (DemoMember* member : members) member->command("announce /on-duty/" + member->name());
    demo.await_replies(members);
    demo.narrate(members[0]->name() +
                 " writes a setpoint to the registry, the group's replicated tree of data. Each "
                 "member adds an ephemeral node, which exists while that member is in the group.");
}

/// Sends `request`, a command that opens a poll, to the first member. Then the members in `no` vote
/// no, and after them the members in `yes` vote yes. Waits until all members report the outcome
/// yes, and returns narration text about it.
std::string decide(DemoHarness& demo, const std::string& request, const MemberList& no,
                   const MemberList& yes) {
    const MemberList members = demo.members();
    demo.run_on_each({members[0]}, request);
    const std::string poll = members[0]->reply()->at("poll");
    const Events asked = demo.await_event(members, {{"event", "vote_requested"}, {"poll", poll}});
    demo.run_on_each(no, "vote " + poll + " no");
    demo.run_on_each(yes, "vote " + poll + " yes");
    Json result = {{"event", "vote_result"}, {"poll", poll}, {"outcome", "yes"}};
    const Json first = demo.await_event({members[0]}, result)[0];
    for (const char* same : {"yes", "no", "electorate", "index"}) result[same] = first.at(same);
    const std::int64_t took_ns = last(demo.await_event(members, result)) - last({asked[0]});
    return " The vote passes with " + first.at("yes").dump() + " of " +
           first.at("electorate").dump() + " votes. All members know the result " +
           milliseconds(took_ns) + " after the vote opened.";
}

/// Returns the fewest `members` that are a majority of them and the `absent` ones. In a majority
/// vote, the demo sends `vote POLL yes` only to these members, because their votes close the poll
/// and any later `vote` command would fail.
MemberList majority_of(const MemberList& members, std::size_t absent = 0) {
    return {members.begin(), members.begin() + (members.size() + absent) / 2 + 1};
}

void vote_by_majority(DemoHarness& demo) {
    const MemberList members = demo.step("vote");
    const std::string outcome = decide(demo, "request-vote majority 10000 open breaker 7?",
                                       {members.back()}, majority_of(members));
    demo.narrate(members[0]->name() + " requests a majority vote on \"open breaker 7?\". " +
                 members.back()->name() + " votes no, and a majority votes yes." + outcome);
}

void act_together(DemoHarness& demo, int tries = 3) {
    const MemberList members = demo.step("action");
    const std::string outcome =
        decide(demo, "request-action majority 1000 1500 close breaker 7", {}, majority_of(members));
    Json act = {{"topic", "close breaker 7"},
                {"scheduled_ns", members[0]->reported({{"event", "vote_requested"}})->at("at_ns")}};
    const Events woken = demo.await_event(members, act);
    // On an overloaded machine, a member may wake up too late and miss the action. Retry then.
    const auto is_late = [](const Json& event) { return event.at("event") == "action_missed"; };
    if (tries > 1 && std::ranges::any_of(woken, is_late)) return act_together(demo, tries - 1);
    act["event"] = "action_due";
    const Events acts = demo.await_event(members, act);
    demo.narrate(members[0]->name() +
                 " requests a vote on a timed action: \"close breaker 7\", due in 1.5 s." +
                 outcome + " All members then act within " +
                 milliseconds(last(acts, "actual_ns") - last(acts, "scheduled_ns")) +
                 " of the scheduled time.");
}

/// Kills the leader and waits for the failover. Returns the name of the killed member.
std::string kill_leader(DemoHarness& demo) {
    demo.step("kill");
    DemoMember& victim = demo.member(await_leader(demo).name);
    const std::int64_t killed_ns = demo_now_ns();
    victim.kill();
    demo.narrate("The demo kills the leader, " + victim.name() + ", with SIGKILL.", Colour::red);
    demo.await({&victim}, "the leader's process ends with signal 9",
               [](const DemoMember& member) { return member.end() == "signal 9"; });

    const MemberList survivors = demo.step("fail-over");
    const Leader next = await_leader(demo);
    demo.narrate(milliseconds(next.known_ns - killed_ns) +
                     " after the kill, all surviving members know the new leader: " + next.name +
                     ", elected in term " + next.term + ".",
                 Colour::green);

    demo.step("eviction");
    demo.await_event(survivors,
                     {{"event", "member_left"}, {"name", victim.name()}, {"reason", "lost"}});
    demo.narrate(
        "The group declares " + victim.name() + " lost and removes it from the member list.",
        Colour::yellow);
    return victim.name();
}

void vote_without_one(DemoHarness& demo) {
    const MemberList members = demo.step("vote");
    const std::string outcome =
        decide(demo, "request-vote majority 10000 close breaker 7?", {}, majority_of(members, 1));
    demo.narrate("The group can still make decisions. " + members[0]->name() +
                 " requests a majority vote on \"close breaker 7?\", in which the lost member "
                 "counts as not yes." +
                 outcome);
}

void bring_back(DemoHarness& demo, const std::string& name) {
    demo.step("return");
    const std::int64_t again_ns = demo_now_ns();
    DemoMember& back = demo.start(name);
    await_full_membership(demo);
    const std::string leader = await_leader(demo).name;
    const std::int64_t joined_ns = last(demo.await_event({&back}, {{"event", "joined"}}));
    demo.narrate("The demo restarts " + name +
                     " as a new process, with the same name and a new member id. After " +
                     milliseconds(joined_ns - again_ns) +
                     " it has joined the group, whose leader is " + leader + ".",
                 Colour::green);

    const MemberList members = demo.step("order");
    demo.run_on_each({&back}, "send-ordered back again");
    demo.await_event(members, {{"event", "message"}, {"data", "back again"}});
    demo.narrate(name + " sends the ordered message \"back again\". All members receive it.");
}

void leave(DemoHarness& demo) {
    const MemberList members = demo.step("leave");
    demo.run_on_each(members, "leave");
    demo.await_event(members, {{"event", "left"}});
    demo.await(members, "every process exits with status 0",
               [](const DemoMember& member) { return member.end() == "exit code 0"; });
    demo.narrate("All members leave the group, and their processes exit with status 0.");
    demo.print_paragraph("");
    demo.print_paragraph("Every step had the expected result.");
}

}  // namespace

void run_scenario(DemoHarness& demo) {
    start(demo);
    found_and_elect(demo);
    speak_to_all(demo);
    speak_to_leader(demo);
    speak_in_order(demo);
    if (demo.has_page()) keep_data(demo);
    vote_by_majority(demo);
    act_together(demo);
    const std::string killed = kill_leader(demo);
    vote_without_one(demo);
    bring_back(demo, killed);
    leave(demo);
}

}  // namespace quorate::apps
