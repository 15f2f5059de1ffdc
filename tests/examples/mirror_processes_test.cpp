// Tests Mirror between processes.
#include <gtest/gtest.h>

#include <sstream>

#include "members.h"

namespace quorate::blackbox {
namespace {

TEST(MirrorProcesses, StoppedReceiverCausesNoBacklogAndResumesAtNewestBlock) {
    Members members("mirror_member");
    ExampleMember& publisher = members.start("publisher", {"publisher"});
    ExampleMember& stopped = members.start("stopped", {"stopped"});
    ExampleMember& running = members.start("running", {"running"});
    std::string sequence;
    const auto publish_and_measure_heap = [&](int blocks) {
        publisher.process.write_line("publish " + std::to_string(blocks));
        std::int64_t bytes = 0;
        std::istringstream(publisher.await("published (.*)", long_patience)) >> sequence >> bytes;
        return bytes;
    };
    const auto expect_newest_block = [&](ExampleMember& receiver, Duration limit) {
        receiver.process.write_line("await " + sequence);
        EXPECT_EQ(receiver.await("received (.*)", limit), "intact");
    };
    const std::int64_t before = publish_and_measure_heap(100);
    expect_newest_block(stopped, patience);
    expect_newest_block(running, patience);

    stopped.process.send_signal(SIGSTOP);
    const std::int64_t after = publish_and_measure_heap(1000);  // 125 MiB in total
    EXPECT_LT(after - before, 4 << 20);
    expect_newest_block(running, patience);

    stopped.process.send_signal(SIGCONT);
    expect_newest_block(stopped, std::chrono::seconds(5));
    RecordProperty("heap_growth_bytes", std::to_string(after - before));
}

}  // namespace
}  // namespace quorate::blackbox
