// Runs the README's commands for a hot standby on three hosts.
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "three_hosts.h"

namespace quorate::tutorial {
namespace {

using ReadmeStandby = ThreeHosts;

TEST_F(ReadmeStandby, FailsOverAndRefusesAHostWithoutTheKey) {
    // The lock shows an overlap of two controllers.
    std::ofstream(home_ / "controller") << "#!/bin/sh\nexec 9>lock\nflock -n 9 || touch "
                                           "overlap\necho driving >&2\nexec sleep 600\n";
    std::filesystem::permissions(home_ / "controller", std::filesystem::perms::owner_all);
    const auto drives = [](blackbox::Process& member) {
        return member.await_error("driving", blackbox::Duration(20));
    };

    const std::vector<Block> blocks = blocks_of(README_PAGE, "## A hot standby");
    ASSERT_EQ(blocks.size(), 2U);
    ASSERT_EQ(type(0, commands_in(blocks[0]))->await_exit(), 0);
    for (std::size_t host = 0; host < hosts; ++host)
        members_.at(host) = type(host, "exec " + commands_in(blocks[1]));
    const std::size_t first = await_member(drives);
    ASSERT_LT(first, hosts);

    const std::string write = "quorate registry --connect tcp://10.0.0.1:5600 create /limit 1";
    EXPECT_NE(type(1, write)->await_exit(), 0);
    EXPECT_EQ(type(1, write + " --key plant.key --authorized-keys keys")->await_exit(), 0);

    members_.at(first).reset();
    EXPECT_LT(await_member(drives), hosts);
    EXPECT_FALSE(std::filesystem::exists(home_ / "overlap"));
}

}  // namespace
}  // namespace quorate::tutorial
