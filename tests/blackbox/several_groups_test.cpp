// One process joins all groups in its configuration file, and applies file changes on a reload.
#include <gtest/gtest.h>
#include <signal.h>

#include <map>

#include "group_of_members.h"
#include "keys.h"
#include "loopback.h"

namespace quorate::blackbox {
namespace {

class SeveralGroups : public testing::Test {
protected:
    /// Creates or overwrites the configuration file of `name`, and returns its path.
    std::string save(const std::string& name, const std::string& sections) const {
        const std::string file = folder_.file(name + ".conf");
        std::ofstream(file) << "name = " << name << "\njson = true\nbeacon = off\n" << sections;
        return file;
    }
    static Json await_in(Process& process, const std::string& group, const std::string& event) {
        return process.await(
            [&](const Json& json) { return json["group"] == group && json["event"] == event; });
    }
    static Json ask(Process& process, const std::string& command) {
        process.write_line(command);
        return process.await_event("reply");
    }
    /// Waits for `event` from `groups` different groups in any order, and returns the events by
    /// group.
    static std::map<std::string, Json> one_of_each(Process& process, const std::string& event,
                                                   std::size_t groups) {
        std::map<std::string, Json> told;
        while (told.size() < groups) {
            const Json json = process.await_event(event);
            if (json.is_null()) break;
            told[json["group"]] = json;
        }
        EXPECT_EQ(told.size(), groups) << event;
        return told;
    }
    static std::map<std::string, std::string> endpoints_of(Process& process, std::size_t groups) {
        std::map<std::string, std::string> endpoints;
        for (const auto& [group, started] : one_of_each(process, "started", groups)) {
            endpoints[group] = started.value("endpoint", "");
        }
        return endpoints;
    }
    const Keys folder_;
};

TEST_F(SeveralGroups, are_joined_from_the_config_file_and_selected_by_a_command_prefix) {
    Process left({"member", "--config", save("left", "size = 2\n[feeder.A]\n[plant.A]\n")});
    auto at = endpoints_of(left, 2);
    Process right({"member", "--config",
                   save("right", "size = 2\n[feeder.A] # north\nseed = " + at["feeder.A"] +
                                     "\n[plant.A]\nvote = yes\nseed = " + at["plant.A"] + "\n")});
    one_of_each(right, "leader_elected", 2);
    EXPECT_EQ(ask(right, "@plant.A sync")["ok"], true);
    const Json said = ask(right, "@plant.A send-ordered hello there");
    EXPECT_EQ(said["ok"], true) << said;
    EXPECT_EQ(said["group"], "plant.A");
    EXPECT_EQ(said["command"], "send-ordered");
    EXPECT_EQ(said["seq"], 2);
    const Json message = left.await_event("message");
    EXPECT_EQ(message["group"], "plant.A");
    EXPECT_EQ(message["data"], "hello there");

    const Json to_nobody = ask(right, "status");
    EXPECT_EQ(to_nobody["error"], "bad_command");
    EXPECT_NE(to_nobody["message"].get<std::string>().find("@feeder.A status"), std::string::npos);
    EXPECT_EQ(ask(right, "@plant.B status")["error"], "bad_command");
    EXPECT_EQ(ask(right, "@")["error"], "bad_command");
    EXPECT_EQ(ask(right, "help")["ok"], true);

    right.write_line("@feeder.A leave");
    EXPECT_FALSE(await_in(right, "feeder.A", "left").is_null());
    EXPECT_EQ(ask(right, "@plant.A status")["quorum"], true) << "the other one goes on";
    right.send_signal(SIGTERM);
    EXPECT_EQ(right.await_exit(), 0);
}

TEST_F(SeveralGroups, share_one_port_across_a_reload) {
    const std::string left_port = endpoint_at(free_port(SOCK_STREAM));
    const std::string above = "size = 2\nlisten = " + left_port + "\n";
    Process left({"member", "--config", save("left", above + "[feeder.A]\n[plant.A]\n")});
    for (const auto& [group, endpoint] : endpoints_of(left, 2)) EXPECT_EQ(endpoint, left_port);
    Process right(
        {"member", "--config",
         save("right", "size = 2\nlisten = " + endpoint_at(free_port(SOCK_STREAM)) +
                           "\nseed = " + left_port + "\n[feeder.A]\n[plant.A]\n[fleet.A]\n")});
    EXPECT_EQ(one_of_each(right, "joined", 2).count("fleet.A"), 0u);

    save("left", above + "[plant.A]\n[fleet.A]\n");
    left.send_signal(SIGUSR1);
    EXPECT_FALSE(await_in(right, "fleet.A", "joined").is_null());
    for (const std::string group : {"plant.A", "fleet.A"}) {
        const Ended asked = run({"status", "--json", "--connect", left_port, "--group", group});
        ASSERT_EQ(asked.status, 0) << asked.errors;
        EXPECT_EQ(Json::parse(asked.output)["group"], group);
    }
}

TEST_F(SeveralGroups, reload_does_not_restart_a_group_that_already_uses_the_new_timing) {
    Process relay({"member", "--config", save("relay", "size = 1\n[same.A]\n[other.A]\n")});
    one_of_each(relay, "leader_elected", 2);
    ASSERT_EQ(ask(relay, "@same.A retime 250 1000 2000 5000")["ok"], true);
    const Json before = ask(relay, "@same.A status");
    save("relay", "size = 1\nprofile = wan\n[same.A]\n[other.A]\n");
    relay.send_signal(SIGUSR1);
    EXPECT_FALSE(await_in(relay, "other.A", "started").is_null()) << "its timing is another";
    EXPECT_EQ(ask(relay, "@same.A status")["id"], before["id"]);
}

TEST_F(SeveralGroups, refusal_by_one_group_does_not_affect_the_others) {
    Process left({"member", "--config", save("left", "size = 1\n[feeder.A]\n[plant.A]\n")});
    auto at = endpoints_of(left, 2);
    Process right({"member", "--config",
                   save("right", "size = 3\n[feeder.A]\nseed = " + at["feeder.A"] +
                                     "\n[plant.A]\nsize = 1\n")});
    EXPECT_FALSE(await_in(right, "feeder.A", "left").is_null());
    EXPECT_TRUE(right.await_error("feeder.A: this member was refused: "));
    EXPECT_EQ(ask(right, "@plant.A sync")["ok"], true);
    right.send_signal(SIGTERM);
    EXPECT_EQ(right.await_exit(), 77);
}

TEST_F(SeveralGroups, reload_joins_leaves_or_restarts_only_changed_groups) {
    const std::string file = save("relay", "size = 1\n[same.A]\n[gone.A]\n[other.A]\n");
    Process relay({"member", "--config", file, "--hold"});
    one_of_each(relay, "started", 3);
    const Json before = ask(relay, "@same.A status");
    save("relay", "size = 1\n[same.A]\n[other.A]\nvote = yes\n[new.A]\n");
    relay.send_signal(SIGUSR1);
    const std::map<std::string, std::string> wanted{
        {"gone.A", "left"}, {"new.A", "started"}, {"other.A", "started"}};
    std::map<std::string, std::string> last;  // each group's latest "started" or "left" event
    relay.await([&](const Json& json) {
        if (json["event"] == "started" || json["event"] == "left") {
            last[json["group"]] = json["event"];
        }
        return last == wanted;
    });
    EXPECT_EQ(last, wanted);
    EXPECT_EQ(ask(relay, "@same.A status")["id"], before["id"]);

    save("relay", "size = 1\n[same.A]\nsize = many\n");
    relay.send_signal(SIGUSR1);
    EXPECT_TRUE(relay.await_error("keeping the previous configuration"));
    EXPECT_EQ(ask(relay, "@new.A status")["ok"], true);
    relay.send_signal(SIGTERM);
    EXPECT_EQ(relay.await_exit(), 0);
}

TEST_F(SeveralGroups, group_option_selects_one_section_of_the_config_file) {
    const std::string file = save("relay", "size = 1\n[feeder.A]\n[plant.A]\n");
    Process relay({"member", "--config", file, "--group", "plant.A"});
    EXPECT_EQ(relay.await_event("started")["group"], "plant.A");
    EXPECT_EQ(ask(relay, "status")["ok"], true) << "there is no other that it could be for";
    const Ended none = run({"member", "--config", file, "--group", "plant.B"});
    EXPECT_EQ(none.status, 64);
    EXPECT_NE(none.errors.find("--group"), std::string::npos) << none.errors;
}

TEST_F(SeveralGroups, doctor_checks_each_group) {
    const std::string file =
        save("relay", "[feeder.A]\n[plant.A]\nlisten = tcp://192.0.2.1:5600\n");
    Process doctor({"doctor", "--config", file});
    std::map<std::string, std::string> listens;
    doctor.await([&](const Json& json) {
        if (json["check"] == "listen") listens[json["group"]] = json["verdict"];
        return false;
    });
    EXPECT_EQ(listens["feeder.A"], "ok");
    EXPECT_EQ(listens["plant.A"], "failed") << "this machine has no such address";
    EXPECT_EQ(doctor.await_exit(), 1);
}

}  // namespace
}  // namespace quorate::blackbox
