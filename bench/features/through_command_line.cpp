// Calls the features through the executable: with the commands of a `quorate member`, which is then
// the subject, or with a subcommand that queries the group from outside.
#include <algorithm>
#include <thread>

#include "bench/features/interfaces.h"

namespace quorate::bench::features {

namespace {

/// A `quorate member` process. Its functions block.
class MemberProcess {
public:
    explicit MemberProcess(Stage& stage)
        : process_(stage.adopt(
              Process({"member", "--json", "--group", "bench.features", "--size",
                       std::to_string(stage.sizes.members), "--profile",
                       std::string(stage.profile.name), "--seed", stage.seed(), "--beacon", "off",
                       "--clock", "monotonic", "--vote", "yes", "--log", "off"},
                      program_beside("quorate")))) {}

    /// Waits for the reply to `command`, and for the event `also` if one is given. Returns the
    /// reply.
    std::string run(const std::string& command, const std::string& also = {}) {
        process_.say(command);
        std::string reply;
        for (bool waits = !also.empty(); waits || reply.empty();) {
            std::string line = process_.next_line(wait_limit);
            const std::string event = field(line, "event");
            if (event == also) waits = false;
            if (event != "reply") continue;
            if (line.find(R"("ok":true)") == std::string::npos) throw Failed(line);
            reply = std::move(line);
        }
        return reply;
    }
    Operation operation(std::string command, std::string also = {}) {
        return [this, command = std::move(command), also = std::move(also)] { run(command, also); };
    }
    /// Runs `command` `count` times, each followed by another number.
    void run_numbered(const std::string& command, std::size_t count) {
        for (std::size_t i = 0; i < count; ++i) run(command + std::to_string(i));
    }
    /// Returns the text of a string field in a JSON line, or "" if the field is missing.
    static std::string field(const std::string& line, const std::string& name) {
        const std::string key = '"' + name + "\":\"";
        const std::size_t at = line.find(key);
        if (at == std::string::npos) return {};
        const std::size_t begin = at + key.size();
        return line.substr(begin, line.find('"', begin) - begin);
    }

private:
    Process& process_;
};

Operations<MemberProcess> member_commands() {
    return {
        {"set-property",
         [](Stage&, MemberProcess& m) -> Operation {
             return [&, i = 0]() mutable {
                 m.run("set-property n " + std::to_string(++i), "member_changed");
             };
         }},
        {"send",
         [](Stage& s, MemberProcess& m) -> Operation { return m.operation("send " + s.payload); }},
        {"send-ordered",
         [](Stage& s, MemberProcess& m) -> Operation {
             return m.operation("send-ordered " + s.payload);
         }},
        {"send-to-leader",
         [](Stage& s, MemberProcess& m) -> Operation {
             return m.operation("send-leader " + s.payload);
         }},
        {"ask",
         [](Stage& s, MemberProcess& m) -> Operation {
             return m.operation("ask peer-0 30000 " + s.payload);
         }},
        {"publish",
         [](Stage& s, MemberProcess& m) -> Operation {
             return m.operation("publish topic " + s.payload);
         }},
        {"sync", [](Stage&, MemberProcess& m) -> Operation { return m.operation("sync"); }},
        {"vote",
         [](Stage& s, MemberProcess& m) -> Operation {
             return m.operation("request-vote majority 30000 " + s.payload, "vote_result");
         }},
        {"action",
         [](Stage& s, MemberProcess& m) -> Operation {
             const auto agree = [&] {
                 return m.run("request-action majority 30000 3600000 x", "vote_result");
             };
             for (std::size_t i = 0; i < s.sizes.state; ++i) agree();
             return [&m, agree] { m.run("cancel " + MemberProcess::field(agree(), "poll")); };
         }},
        {"get", [](Stage&, MemberProcess& m) -> Operation { return m.operation("get /nodes/7"); }},
        {"set",
         [](Stage& s, MemberProcess& m) -> Operation {
             return m.operation("set /nodes/0 " + s.payload);
         }},
        {"create",
         [](Stage& s, MemberProcess& m) -> Operation {
             return [&] {
                 m.run("create /nodes/new " + s.payload);
                 m.run("remove /nodes/new");
             };
         }},
        {"transaction",
         [](Stage& s, MemberProcess& m) -> Operation {
             std::string parts;
             for (std::size_t i = 0; i < s.sizes.state; ++i) {
                 parts += R"(,{"do": "set", "path": "/nodes/0", "data": ")" + s.payload + "\"}";
             }
             return m.operation("transaction [" + parts.substr(1) + ']');
         }},
        {"set-beside-views",
         [](Stage& s, MemberProcess& m) -> Operation {
             m.run_numbered("view /other/", s.sizes.listeners);
             return m.operation("set /nodes/0 " + s.payload);
         }},
        {"set-beside-presences",
         [](Stage& s, MemberProcess& m) -> Operation {
             m.run_numbered("announce /present/", s.sizes.listeners);
             return m.operation("set /nodes/0 " + s.payload);
         }},
        {"announce",
         [](Stage& s, MemberProcess& m) -> Operation {
             m.run_numbered("announce /present/", s.sizes.listeners);
             return [&] {
                 m.run("announce /present/new");
                 m.run("withdraw /present/new");
             };
         }},
        {"lock",
         [](Stage&, MemberProcess& m) -> Operation {
             return [&] {
                 m.run("lock /lock", "lock_granted");
                 m.run("unlock /lock");
             };
         }},
    };
}

/// Shell commands, in which `quorate` queries the group.
const std::map<std::string_view, std::string_view> query_commands = {
    {"roster", "quorate members"},
    {"status", "quorate status"},
    {"exists", "quorate registry stat /nodes"},
    {"children", "quorate registry ls /nodes"},
    {"export", "quorate registry export /nodes"},
    {"import", "quorate registry export /nodes | quorate registry import"}};

Operation run_query(const Stage& stage, std::string_view command) {
    const std::string script = R"(program=$0 seed=$1
        quorate() { "$program" "$@" --connect "$seed" --timeout-ms 30000; }
        )" + std::string(command) +
                               " >/dev/null; echo status $?";
    return [script, seed = stage.seed()] {
        Process shell({"-c", script, program_beside("quorate"), seed}, "/bin/sh");
        require(shell.expect("status", wait_limit) == "0", "the command to succeed");
    };
}

Operation run_page(Stage& stage) {
    Process& page = stage.adopt(Process(
        {"page", "--connect", stage.seed(), "--listen", "127.0.0.1:0"}, program_beside("quorate")));
    stage.beside([&] { page.next_line(wait_limit); });
    return [] { std::this_thread::sleep_for(std::chrono::seconds(1)); };
}

}  // namespace

bool command_line_has(std::string_view feature) {
    return member_commands().contains(feature) || query_commands.contains(feature) ||
           feature == "page";
}

Burst start_on_command_line(Stage& stage, std::string_view feature) {
    if (!member_commands().contains(feature)) {
        stage.join();
        return repeated_beside(stage, feature == "page"
                                          ? run_page(stage)
                                          : run_query(stage, query_commands.at(feature)));
    }
    auto& member = stage.make<MemberProcess>(stage);
    stage.await_subject();
    Operation operation;
    stage.beside([&] {
        member.run("sync");
        operation = member_commands().at(feature)(stage, member);
    });
    return repeated_beside(stage, operation);
}

}  // namespace quorate::bench::features
