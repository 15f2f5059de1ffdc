// Tests the pump example as a pair of processes. examples/tests/pump_test.cpp covers the failovers.
#include <gtest/gtest.h>

#include <fstream>

#include "members.h"
#include "tests/integration/group/temporary_folder.h"

namespace quorate::blackbox {
namespace {

TEST(PumpExample, StandbyOfAPairContinuesWithTheNextRecordAfterTheKeySwitch) {
    const testing::TemporaryFolder scratch;
    const auto path = [&scratch](const std::string& name) { return scratch.path() / name; };
    std::ofstream(path("anna.device")) << "60 2\n";
    Members members("pump");
    ExampleMember& anna =
        members.start("anna", {"--pair", "anna", path("anna"), path("anna.device")});
    ExampleMember& bert =
        members.start("bert", {"--pair", "bert", path("bert"), path("bert.device")});
    anna.await("record 2: level 60");
    members.kill("anna");
    std::ofstream(path("bert.device")) << "70 3\n";
    bert.process.send_signal(SIGUSR1);
    bert.await("record 3: level 70");
    members.end_all();
    EXPECT_TRUE(bert.all("record (1):.*").empty());
}

}  // namespace
}  // namespace quorate::blackbox
