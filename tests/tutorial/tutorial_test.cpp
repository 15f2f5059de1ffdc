// Executes docs/tutorials/tutorial.md: saves its files, runs its commands and waits for the output
// that it shows. Each relay has its own host, whose firewall blocks inbound connections.
#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <regex>

#include "network.h"
#include "page.h"
#include "process.h"

namespace quorate::tutorial {
namespace {

using blackbox::Duration;
using blackbox::Process;
using netns::Network;

/// The timeout of each tutorial command: long enough to compile on a busy machine.
constexpr Duration readers_patience{400'000};

class Tutorial : public testing::Test {
protected:
    void SetUp() override {
        std::string name = (std::filesystem::temp_directory_path() / "quorate-XXXXXX").string();
        ASSERT_NE(mkdtemp(name.data()), nullptr);
        home_ = name;
        // Make the directory readable by all, because the services run as another user.
        std::filesystem::permissions(home_, std::filesystem::perms(0755));
        if (!Network::why_not()) {
            network_ = std::make_unique<Network>(2);
            network_->join_by_cable(0, 1, "cable");
        }
        run("cmake --install " BUILD_FOLDER " --prefix $ROOT/prefix");
    }
    void TearDown() override {
        terminals_.clear();
        if (!home_.empty()) std::filesystem::remove_all(home_);
    }

    /// Saves the files and runs the setup commands of all steps before `step`.
    void prepare(int step) {
        for (int before = 1; before < step; ++before) {
            for (const Block& block : blocks_in(before)) {
                if (block.is_file() || block.runs_to_its_end()) take(block);
            }
        }
    }
    /// Executes `step` and checks its output.
    void follow(int step) {
        prepare(step);
        const std::vector<Block> blocks = blocks_in(step);
        EXPECT_TRUE(std::any_of(blocks.begin(), blocks.end(),
                                [](const Block& block) { return block.language == "text"; }))
            << "the page shows nothing in step " << step;
        for (const Block& block : blocks) {
            take(block);
            if (HasFatalFailure()) return;
        }
    }
    /// Executes the Python variant of `step`, with the interpreter that the package was built for.
    void follow_in_python(int step) {
        if (std::string_view(PYTHON).empty()) GTEST_SKIP() << "the Python package isn't built";
        in_python_ = true;
        run("mkdir bin; ln -s '" PYTHON "' bin/python3");
        follow(step);
    }
    /// Blocks unsolicited inbound traffic on both hosts. Returns false if nft fails.
    bool close_firewalls() {
        const std::string wall =
            "nft 'table inet filter { chain input { type filter hook input priority 0; policy "
            "drop; "
            "iif lo accept; tcp flags & (syn | ack) != syn accept; }; }' 2>/dev/null";
        return std::system(("ip netns exec " + network_->space(0) + " " + wall).c_str()) == 0 &&
               std::system(("ip netns exec " + network_->space(1) + " " + wall).c_str()) == 0;
    }

    /// Waits until the Python expression `condition` holds for `page`, the JSON served at /data.
    void await_on_the_page(const std::string& condition) {
        run("python3 - <<'END'\nimport json, time, urllib.request\n"
            "ask = urllib.request.build_opener(urllib.request.ProxyHandler({})).open\n"
            "while not (lambda page: page['live'] and " +
            condition + ")(json.load(ask('http://127.0.0.1:8800/data'))): time.sleep(0.05)\nEND");
    }

    std::unique_ptr<Network> network_;

    std::vector<Block> blocks_in(int step) const {
        if (in_python_ && step == 1) return blocks_of(TUTORIAL_PAGE, "### The same in Python");
        return blocks_of(TUTORIAL_PAGE, "## " + std::to_string(step) + ". ");
    }

    void take(const Block& block) {
        if (block.is_file()) return save(block);
        if (block.language == "text") return expect_shown(block);
        std::string commands;
        for (const std::string& line : block.lines) commands += below_home(line) + "\n";
        static const std::regex relay("\\./relay ");
        if (in_python_) commands = std::regex_replace(commands, relay, "python3 relay.py ");
        if (!block.runs_to_its_end()) return start(block.words.at(0), commands);
        run(commands);
        if (!block.words.empty()) run(commands, 1);
    }

    void save(const Block& block) {
        const std::filesystem::path file = home_ / below_home(block.words.at(0));
        std::filesystem::create_directories(file.parent_path());
        std::ofstream stream(file);
        for (const std::string& line : block.lines) stream << below_home(line) << '\n';
    }

    /// Redirects /etc and /usr/local into the test's directory, to leave the real ones untouched.
    std::string below_home(const std::string& line) const {
        static const std::regex system_folder("/(etc|usr/local)/");
        return std::regex_replace(line, system_folder, home_.string() + "/$1/");
    }

    Process::Program shell(const std::string& commands, std::size_t host) const {
        const std::string set_up =
            "set -e; cd " + home_.string() +
            "; export ROOT=$PWD PYTHONPATH=" BUILD_FOLDER "/python PATH=$PWD/bin:" STAND_INS ":" +
            std::filesystem::path(QUORATE_EXECUTABLE).parent_path().string() +
            ":$PATH PKG_CONFIG_PATH=$(dirname \"$(find . -name quorate.pc)\")\n";
        blackbox::Arguments arguments;
        if (network_) arguments = {"ip", "netns", "exec", network_->space(host)};
        arguments.insert(arguments.end(), {"bash", "-c", set_up + commands});
        return {.path = "/usr/bin/env", .arguments = arguments};
    }

    void run(const std::string& commands, std::size_t host = 0) {
        Process process(shell(commands, host));
        ASSERT_EQ(process.await_exit(readers_patience), 0) << commands << process.errors();
    }

    void start(const std::string& terminal, const std::string& commands) {
        end(terminal);
        // The last command replaces the shell, so that it receives Ctrl-C directly.
        const std::size_t last = commands.rfind('\n', commands.size() - 2) + 1;
        // The earlier commands run under a lock, because both hosts share one file system.
        const std::string typed =
            "{ flock 9\n" + commands.substr(0, last) + "} 9>.turn\nexec " + commands.substr(last);
        terminals_[terminal] = std::make_unique<Process>(shell(typed, terminal == "bert" ? 1 : 0));
    }

    /// Sends Ctrl-C to the terminal, and checks the exit status.
    void end(const std::string& terminal) {
        const auto ended = terminals_.extract(terminal);
        if (ended.empty()) return;
        Process& process = *ended.mapped();
        process.send_signal(SIGINT);
        const int status = process.await_exit().value_or(-1);
        EXPECT_TRUE(status == 0 || status == 128 + SIGINT) << status << process.errors();
    }

    void expect_shown(const Block& block) {
        Process& terminal = *terminals_.at(block.words.at(0));
        if (block.words.size() == 3) {
            // Discard earlier output, so that only the reaction to Ctrl-C can match.
            terminal.await_line([](const std::string&) { return false; }, Duration(1));
            end(block.words[2]);
        }
        std::vector<std::string> missing = block.lines;
        terminal.await_line(
            [&](const std::string& line) {
                std::erase_if(missing, [&](const std::string& shown) {
                    return shown == line ||
                           (leaderless(shown) && leaderless(shown) == leaderless(line));
                });
                return missing.empty();
            },
            readers_patience);
        ASSERT_TRUE(missing.empty()) << testing::PrintToString(missing) << "\nnever showed at "
                                     << block.words[0] << terminal_errors();
    }
    std::string terminal_errors() {
        std::string all;
        for (const auto& [name, terminal] : terminals_) {
            terminal->kill();
            all += "\n" + name + ": " + terminal->errors();
        }
        return all;
    }

    /// Returns the text before "NAME leads", so that lines compare equal whichever member is the
    /// leader. Returns nullopt for other lines.
    static std::optional<std::string> leaderless(const std::string& line) {
        static const std::regex leads("(.*: )[a-z]+ leads");
        std::smatch match;
        if (!std::regex_match(line, match, leads)) return std::nullopt;
        return match[1].str();
    }

    bool in_python_ = false;
    std::filesystem::path home_;
    std::map<std::string, std::unique_ptr<Process>> terminals_;
};

TEST_F(Tutorial, step_1_forms_a_group_in_one_process) {
    follow(1);
}

TEST_F(Tutorial, step_1_forms_a_group_in_python) {
    follow_in_python(1);
}

class TutorialOnTwoHosts : public Tutorial {
protected:
    void SetUp() override {
        if (const auto why = Network::why_not()) GTEST_SKIP() << *why;
        Tutorial::SetUp();
        if (!close_firewalls()) GTEST_SKIP() << "nft can't make a firewall here";
    }
};

TEST_F(TutorialOnTwoHosts, forms_a_group) {
    follow(2);
}

TEST_F(TutorialOnTwoHosts, passes_the_doctor_and_meets_through_a_seed) {
    follow(3);
}

TEST_F(TutorialOnTwoHosts, forms_a_group_in_python) {
    follow_in_python(2);
}

TEST_F(TutorialOnTwoHosts, meets_through_a_seed_in_python) {
    follow_in_python(3);
}

TEST_F(TutorialOnTwoHosts, runs_the_members_as_services) {
    follow(4);
}

TEST_F(TutorialOnTwoHosts, three_groups_share_one_port_and_the_status_page_shows_health) {
    prepare(5);
    for (const Block& block : blocks_in(5)) {
        if (block.words.at(0) == "desk" && block.language == "sh") {
            // Wait until bert has joined all three groups before switching terminals, as a user
            // would.
            int groups = 0;
            terminals_.at("bert")->await_line(
                [&](const std::string& line) {
                    return line.find(" leader_elected  group ") != std::string::npos &&
                           ++groups == 3;
                },
                readers_patience);
        }
        ASSERT_NO_FATAL_FAILURE(take(block));
    }
    // The status page must work although its host's firewall admits only connections from bert's
    // host to the members' port.
    ASSERT_NO_FATAL_FAILURE(await_on_the_page(
        "page['health'] == 'good' and [m['condition'] for m in page['members']] == ['well'] * 2 "
        "and ('/setpoint', '0.8') in [(n['path'], n['data']) for n in page['registry']['nodes']]"));
    for (const std::string group : {"line.7", "feeder.A", "plant.A"}) {
        run("quorate members --timeout-ms 20000 --key anna.key --authorized-keys keys "
            "--connect tcp://10.98.0.2:5600 --group " +
            group + " | grep anna");
    }
    end("bert");
    await_on_the_page("page['headline'] == 'No quorum'");
}

TEST_F(Tutorial, firewall_commands_succeed_without_existing_rules) {
    if (!network_) GTEST_SKIP() << *Network::why_not();
    int commands = 0;
    for (const Block& block : blocks_of(TUTORIAL_PAGE, "## 2. ")) {
        if (!block.runs_to_its_end()) continue;
        take(block);
        ++commands;
    }
    EXPECT_GT(commands, 0);
}

}  // namespace
}  // namespace quorate::tutorial
