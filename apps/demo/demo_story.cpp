// The scenario of `quorate demo`. Each step acts on the members, waits until they have reported the
// expected events, and only then prints its narration.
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
void await_company(DemoStage& stage) {
    const Crowd members = stage.members();
    stage.await(members, "all members see each other", [&](const DemoMember& member) {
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
Leader await_leader(DemoStage& stage) {
    const Crowd members = stage.members();
    const Json elected = {{"event", "leader_elected"}};
    stage.await(members, "all members agree on a leader", [&](const DemoMember& member) {
        const Json* known = member.told(elected);
        const Json* first = members[0]->told(elected);
        return known != nullptr && first != nullptr && known->at("leader") == first->at("leader") &&
               known->at("term") == first->at("term") && !stage.member(known->at("name")).may_end();
    });
    const Events told = stage.hear(members, elected);
    return {told[0].at("name"), told[0].at("term").dump(), last(told)};
}

void start(DemoStage& stage) {
    const std::string count = std::to_string(stage.size());
    stage.await_audience();
    stage.say(
        "This demo runs a group of " + count +
        " members on this machine. Each member is a separate process; there is no central server.");
    stage.say("The first column is the time since the demo started.");
    stage.say("");
    stage.step("start");
    // Start one member first, because the others use its endpoint as their seed.
    const Events first = stage.hear({&stage.start(member_names[0])}, {{"event", "started"}});
    stage.show_group_at(first[0].at("endpoint"));
    for (std::size_t i = 1; i < stage.size(); ++i) stage.start(member_names[i]);
    const Events told = stage.hear(stage.members(), {{"event", "started"}});
    const std::string group = told[0].at("group");
    stage.tell(list_names({member_names.begin(), member_names.begin() + stage.size()}) +
               " start. Each is configured with the group's name (" + group + ") and size (" +
               count + ").");
}

void found_and_elect(DemoStage& stage) {
    const Crowd members = stage.step("founding");
    await_company(stage);
    const Events joined = stage.hear(members, {{"event", "joined"}});
    std::size_t founders = members.size();
    for (const Json& event : joined) founders = std::min(founders, event.at("members").size());
    const std::int64_t took_ns = last(joined) - last(stage.hear(members, {{"event", "started"}}));
    stage.tell("The members discover each other. " +
               (founders < members.size()
                    ? std::to_string(founders) +
                          " of them create the group and the rest join it. All are in the group "
                    : "Together they create the group, ") +
               milliseconds(took_ns) + " after the last process started.");

    stage.step("election");
    const Leader leader = await_leader(stage);
    stage.tell(leader.name + " is elected leader in term " + leader.term +
                   ". All members know the leader " + milliseconds(leader.known_ns - last(joined)) +
                   " after the last member joined.",
               Colour::green);
}

void speak_to_all(DemoStage& stage) {
    const Crowd members = stage.step("message");
    stage.ask({members[0]}, "send good morning");
    const Events heard = stage.hear(members, {{"event", "message"}, {"data", "good morning"}});
    stage.tell(members[0]->name() + " broadcasts \"good morning\". All members receive it within " +
               milliseconds(last(heard, "received_ns") - last(heard, "sent_ns")) + ".");
}

void speak_to_leader(DemoStage& stage) {
    const Crowd members = stage.step("to leader");
    const bool first_leads = await_leader(stage).name == members[0]->name();
    DemoMember& speaker = first_leads ? *members[1] : *members[0];
    stage.ask({&speaker}, "send-leader voltage 0.97");
    const auto has_heard = [](const DemoMember* member) {
        return member->told({{"event", "message_to_leader"}}) != nullptr;
    };
    stage.await({&speaker}, "the leader receives the message",
                [&](const DemoMember&) { return std::ranges::any_of(members, has_heard); });
    DemoMember& leader = **std::ranges::find_if(members, has_heard);
    stage.ask({&leader}, "send-member " + speaker.name() + " noted");
    stage.hear({&speaker}, {{"event", "message_to_member"}});
    stage.await(members, "only the leader has received the message", [&](const DemoMember& member) {
        return &member == &leader || !has_heard(&member);
    });
    stage.tell(speaker.name() + " sends \"voltage 0.97\" to the current leader. Only the leader, " +
               leader.name() + ", receives it, and replies \"noted\".");
}

void speak_in_order(DemoStage& stage) {
    const Crowd members = stage.step("order");
    for (DemoMember* member : members) member->command("send-ordered " + member->name());
    stage.await_replies(members);
    const auto heard_by = [](const DemoMember& member) {
        std::vector<std::string> speakers;
        for (const Json& event : member.events()) {
            if (event.value("ordered", false)) speakers.push_back(event.at("data"));
        }
        return speakers;
    };
    stage.await(members, "all members receive all ordered messages in the same order",
                [&](const DemoMember& m) {
                    return heard_by(m).size() == members.size() &&
                           heard_by(m) == heard_by(*members[0]);
                });
    stage.tell(
        "All members send an ordered message at the same time. Every member receives the messages "
        "in the same order: " +
        list_names(heard_by(*members[0])) + ".");
}

/// Writes sample data to the registry. This step runs only with --page, which displays the
/// registry.
void keep_data(DemoStage& stage) {
    const Crowd members = stage.step("registry");
    stage.ask({members[0]}, "create --parents /feeder/setpoint 0.97");
    stage.ask({members[0]}, "create --parents /feeder/breakers/7 closed");
    stage.ask({members[0]}, "create /on-duty");
    for (DemoMember* member : members) member->command("announce /on-duty/" + member->name());
    stage.await_replies(members);
    stage.tell(members[0]->name() +
               " writes a setpoint to the registry, the group's replicated tree of data. Each "
               "member adds an ephemeral node, which exists while that member is in the group.");
}

/// Sends `request` to the first member, then has the members in `no` and in `yes` vote, in that
/// order. Waits until all members report the outcome yes, and returns narration text about it.
std::string decide(DemoStage& stage, const std::string& request, const Crowd& no,
                   const Crowd& yes) {
    const Crowd members = stage.members();
    stage.ask({members[0]}, request);
    const std::string poll = members[0]->reply()->at("poll");
    const Events asked = stage.hear(members, {{"event", "vote_requested"}, {"poll", poll}});
    stage.ask(no, "vote " + poll + " no");
    stage.ask(yes, "vote " + poll + " yes");
    Json result = {{"event", "vote_result"}, {"poll", poll}, {"outcome", "yes"}};
    const Json first = stage.hear({members[0]}, result)[0];
    for (const char* same : {"yes", "no", "electorate", "index"}) result[same] = first.at(same);
    const std::int64_t took_ns = last(stage.hear(members, result)) - last({asked[0]});
    return " The vote passes with " + first.at("yes").dump() + " of " +
           first.at("electorate").dump() + " votes. All members know the result " +
           milliseconds(took_ns) + " after the vote opened.";
}

/// Returns the smallest majority of `members`. More voters would fail, because a vote cast after
/// the outcome is rejected.
Crowd majority_of(const Crowd& members) {
    return {members.begin(), members.begin() + members.size() / 2 + 1};
}

void vote_by_majority(DemoStage& stage) {
    const Crowd members = stage.step("vote");
    const std::string outcome = decide(stage, "request-vote majority 10000 open breaker 7?",
                                       {members.back()}, majority_of(members));
    stage.tell(members[0]->name() + " requests a majority vote on \"open breaker 7?\". " +
               members.back()->name() + " votes no, and a majority votes yes." + outcome);
}

void act_together(DemoStage& stage, int tries = 3) {
    const Crowd members = stage.step("action");
    const std::string outcome = decide(stage, "request-action majority 1000 1500 close breaker 7",
                                       {}, majority_of(members));
    Json act = {{"topic", "close breaker 7"},
                {"scheduled_ns", members[0]->told({{"event", "vote_requested"}})->at("at_ns")}};
    const Events woken = stage.hear(members, act);
    // On an overloaded machine, a member may wake up too late and miss the action. Retry then.
    const auto is_late = [](const Json& event) { return event.at("event") == "action_missed"; };
    if (tries > 1 && std::ranges::any_of(woken, is_late)) return act_together(stage, tries - 1);
    act["event"] = "action_due";
    const Events acts = stage.hear(members, act);
    stage.tell(members[0]->name() +
               " requests a vote on a timed action: all members \"close breaker 7\" in 1.5 s." +
               outcome + " All members then act within " +
               milliseconds(last(acts, "actual_ns") - last(acts, "scheduled_ns")) +
               " of the scheduled time.");
}

/// Kills the leader and waits for the failover. Returns the name of the killed member.
std::string kill_leader(DemoStage& stage) {
    stage.step("kill");
    DemoMember& victim = stage.member(await_leader(stage).name);
    const std::int64_t killed_ns = demo_now_ns();
    victim.kill();
    stage.tell("The demo kills the leader, " + victim.name() + ", with SIGKILL.", Colour::red);
    stage.await({&victim}, "the leader's process ends with signal 9",
                [](const DemoMember& member) { return member.end() == "signal 9"; });

    const Crowd survivors = stage.step("fail-over");
    const Leader next = await_leader(stage);
    stage.tell(milliseconds(next.known_ns - killed_ns) +
                   " after the kill, all surviving members know the new leader: " + next.name +
                   ", elected in term " + next.term + ".",
               Colour::green);

    stage.step("eviction");
    stage.hear(survivors, {{"event", "member_left"}, {"name", victim.name()}, {"reason", "lost"}});
    stage.tell("The group declares " + victim.name() + " lost and removes it from the member list.",
               Colour::yellow);
    return victim.name();
}

void vote_by_all(DemoStage& stage) {
    const Crowd members = stage.step("vote");
    const std::string outcome =
        decide(stage, "request-vote consensus 10000 close breaker 7?", {}, members);
    stage.tell("The group can still make decisions. " + members[0]->name() +
               " requests a unanimous vote on \"close breaker 7?\"." + outcome);
}

void bring_back(DemoStage& stage, const std::string& name) {
    stage.step("return");
    const std::int64_t again_ns = demo_now_ns();
    DemoMember& back = stage.start(name);
    await_company(stage);
    const std::string leader = await_leader(stage).name;
    const std::int64_t joined_ns = last(stage.hear({&back}, {{"event", "joined"}}));
    stage.tell("The demo restarts " + name +
                   " as a new process, with the same name and a new member id. After " +
                   milliseconds(joined_ns - again_ns) +
                   " it has joined the group, whose leader is " + leader + ".",
               Colour::green);

    const Crowd members = stage.step("order");
    stage.ask({&back}, "send-ordered back again");
    stage.hear(members, {{"event", "message"}, {"data", "back again"}});
    stage.tell(name + " sends the ordered message \"back again\". All members receive it.");
}

void leave(DemoStage& stage) {
    const Crowd members = stage.step("leave");
    stage.ask(members, "leave");
    stage.hear(members, {{"event", "left"}});
    stage.await(members, "every process exits with status 0",
                [](const DemoMember& member) { return member.end() == "exit code 0"; });
    stage.tell("All members leave the group, and their processes exit with status 0.");
    stage.say("");
    stage.say("Every step had the expected result.");
}

}  // namespace

void tell_story(DemoStage& stage) {
    start(stage);
    found_and_elect(stage);
    speak_to_all(stage);
    speak_to_leader(stage);
    speak_in_order(stage);
    if (stage.has_page()) keep_data(stage);
    vote_by_majority(stage);
    act_together(stage);
    const std::string killed = kill_leader(stage);
    vote_by_all(stage);
    bring_back(stage, killed);
    leave(stage);
}

}  // namespace quorate::apps
