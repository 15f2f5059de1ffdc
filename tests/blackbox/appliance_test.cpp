// Tests the commands of docs/how-to/appliances.md with real processes.
#include "durable_members.h"

namespace quorate::blackbox {
namespace {

using Appliance = Durable;

TEST_F(Appliance, StatusAndInspectShowTheProtocolLevelAndTheOldestRelease) {
    Member& first = start(0);
    EXPECT_EQ(first.status().at("protocol_level"), nullptr);
    EXPECT_EQ(inspected(0).at("oldest_release"), nullptr);
    start(1);
    await_stored(0, say(first, "stored"));

    const Ended status = run({"status", "--connect", first.endpoint, "--json"});
    for (const Json& shown : {Json::parse(status.output), inspected(0)}) {
        EXPECT_EQ(shown.at("protocol_level"), 3);
        EXPECT_EQ(shown.at("oldest_release"), "0.3.0");
    }
    const std::string line = "level 3; the data needs Quorate 0.3.0 or later\n";
    expect_text(run({"status", "--connect", first.endpoint}).output, {line});
    expect_text(run({"inspect", "--data-dir", directory(0)}).output, {line});
}

}  // namespace
}  // namespace quorate::blackbox
