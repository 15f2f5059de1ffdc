// Runs the commands of docs/tutorials/controller.md on three hosts, with the page's own program.
#include <filesystem>
#include <string>
#include <vector>

#include "three_hosts.h"

namespace quorate::tutorial {
namespace {

class ControllerGuide : public ThreeHosts {
protected:
    /// Follows step 4. Each host has its own directory, with a copy of the key and the program.
    void start_plant() {
        const std::vector<Block> blocks = blocks_of(CONTROLLER_PAGE, "## 4. ");
        ASSERT_EQ(blocks.size(), 5U);
        ASSERT_EQ(type(0, commands_in(blocks[0]))->await_exit(), 0);
        const std::string copy =
            "for host in anna bert third; do mkdir $host; cp -r plant.key keys $host; "
            "ln -s " CONTROLLER_PROGRAM " $host/controller; done\ncat >third/plant.conf <<END\n";
        ASSERT_EQ(type(0, copy + commands_in(blocks[3]) + "END")->await_exit(), 0);
        start(0, blocks[1]);
        start(1, blocks[2]);
        start(2, blocks[4]);
    }

    /// Runs `block` in its host's directory. The last command replaces the shell.
    void start(std::size_t host, Block block) {
        block.lines.back().insert(0, "exec ");
        members_.at(host) = type(host, "cd " + block.words.at(0) + '\n' + commands_in(block));
    }

    /// Returns the host that prints a line with this prefix, or `hosts` after the deadline.
    std::size_t await_output(const std::string& prefix) const {
        const auto matches = [&](const std::string& line) { return line.starts_with(prefix); };
        return await_member([&](blackbox::Process& member) {
            return member.await_line(matches, blackbox::Duration(20)).has_value();
        });
    }
};

TEST_F(ControllerGuide, SwitchesOverAndKeepsTheSetPointThroughACrash) {
    ASSERT_NO_FATAL_FAILURE(start_plant());
    ASSERT_LT(await_output("speed "), hosts);
    const std::string await_standby =
        "cd third; until quorate status --config plant.conf --json | "
        "grep -q '\"redundancy\": *\"good\"'; do sleep 0.1; done";
    ASSERT_EQ(type(2, await_standby)->await_exit(), 0);

    const Block orders = blocks_of(CONTROLLER_PAGE, "## 5. ").at(0);
    const auto shell = type(2, "set -e; cd third\n" + commands_in(orders));
    ASSERT_EQ(shell->await_exit(), 0) << shell->errors();

    // The speed is 0 only under the new set point.
    const std::size_t active = await_output("speed 0 ");
    ASSERT_LT(active, 2U);
    members_.at(active).reset();
    EXPECT_EQ(await_output("speed 0 "), 1 - active);
}

}  // namespace
}  // namespace quorate::tutorial
