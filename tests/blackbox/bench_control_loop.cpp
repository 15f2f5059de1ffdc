// Tests `quorate bench control-loop`, which runs for more than 20 s.
#include <gtest/gtest.h>

#include <map>

#include "process.h"

namespace quorate::blackbox {
namespace {

TEST(BenchControlLoop, reports_latency_percentiles_of_each_call_and_an_empty_loop_baseline) {
    // The long timeouts of the wan profile let the leader keep its lease on a busy machine.
    Process bench({"bench", "control-loop", "--profile", "wan", "--json"});
    ASSERT_EQ(bench.await_exit(3 * long_patience), 0) << bench.errors();
    const bool real_time = bench.errors().find("without SCHED_FIFO") == std::string::npos;
    const std::string prefix = real_time ? "control-loop/" : "control-loop/no-rt/";
    std::map<std::string, Json> figures;
    for (const Json& figure : bench.remaining_events()) figures[figure.at("name")] = figure;

    const Json empty = figures[prefix + "empty"];
    EXPECT_EQ(empty.at("samples"), 20'000);
    for (const std::string call :
         {"fencing_token", "am_leader", "leader", "size", "has_quorum", "id", "action_time", "send",
          "send_ordered", "send_ordered_as_leader", "send_to_leader", "send_to_member", "publish",
          "ask", "answer", "request_vote", "send_vote", "dispatch"}) {
        SCOPED_TRACE(call);
        const Json figure = figures[prefix + call];
        ASSERT_TRUE(figure.is_object());
        EXPECT_GE(figure.at("samples"), 100);
        EXPECT_LE(figure.at("p50_us"), figure.at("p99_us"));
        EXPECT_LE(figure.at("p99_us"), figure.at("p999_us"));
        EXPECT_LE(figure.at("p999_us"), figure.at("max_us"));
        EXPECT_EQ(figure.at("baseline_p50_us"), empty.at("p50_us"));
        const Json in_c = figures[prefix + "c/" + call];
        ASSERT_TRUE(in_c.is_object());
        EXPECT_GE(in_c.at("samples"), 100);
        EXPECT_EQ(in_c.at("baseline_p50_us"), figure.at("p50_us"));
    }
    EXPECT_GT(figures[prefix + "send"].at("p50_us"), empty.at("p50_us"));
}

}  // namespace
}  // namespace quorate::blackbox
