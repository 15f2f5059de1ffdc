// Tests the bumpless_pid example by checking the controller output before and after a failover.
#include <gtest/gtest.h>

#include <cmath>
#include <sstream>

#include "await_output.h"

namespace quorate::blackbox {
namespace {

class BumplessPidExample : public ::testing::Test {
protected:
    struct Sample {
        double output = 0;
        double measurement = 0;
        std::string token;
    };

    void start(const Arguments& options) {
        options_ = options;
        members_.start("plant", {"plant"});
        for (const char* name : {"anna", "bert", "carl"}) start_controller(name);
    }
    /// Kills the active controller once the measurement is steady, and restarts it after the
    /// takeover. Returns the largest change of the output between two cycles around the takeover.
    double largest_step_at_takeover() {
        std::string active;
        await_output(members_, "a settled plant", [&] {
            active = active_controller();
            return !active.empty() && is_settled();
        });
        if (HasFailure()) return 0;
        const std::size_t first = samples().size() - 1;
        const std::string old_token = samples().back().token;
        members_.kill(active);
        await_output(members_, "a successor that changes the output", [&] {
            const auto all = samples();
            const Sample& earlier = all[std::max(first, all.size() - 20)];
            return earlier.token != old_token && earlier.output != all.back().output;
        });
        const auto all = samples();
        double largest = 0;
        for (std::size_t i = first + 1; i < all.size(); ++i) {
            largest = std::max(largest, std::abs(all[i].output - all[i - 1].output));
        }
        start_controller(active);
        return largest;
    }

private:
    void start_controller(const std::string& name) {
        Arguments arguments = options_;
        arguments.push_back(name);
        members_.start(name, arguments);
    }
    std::vector<Sample> samples() {
        std::vector<Sample> all;
        for (const std::string& line : lines_after(members_["plant"], "time ")) {
            Sample& sample = all.emplace_back();
            std::string word;
            std::istringstream(line) >> word >> word >> sample.output >> word >>
                sample.measurement >> word >> sample.token;
        }
        return all;
    }
    /// Returns true if one controller has kept the measurement near the set point for 25 cycles.
    bool is_settled() {
        const auto all = samples();
        return all.size() >= 25 &&
               std::all_of(all.end() - 25, all.end(), [&](const Sample& sample) {
                   return std::abs(sample.measurement - 50) < 3 && sample.token == all.back().token;
               });
    }
    std::string active_controller() {
        for (auto& [name, member] : members_.all()) {
            if (name != "plant" && member->said.back() == "active") return name;
        }
        return "";
    }

    Members members_{"bumpless_pid"};
    Arguments options_;
};

// The settled output is about 60. However long the takeover takes, the load changes by at most 6
// meanwhile, to which the controller responds with a step of less than 5.
TEST_F(BumplessPidExample, OutputDoesNotJumpWithMirror) {
    start({});
    EXPECT_LT(largest_step_at_takeover(), 5);
}

TEST_F(BumplessPidExample, OutputJumpsWithoutMirror) {
    start({"--no-mirror"});
    // Try several takeovers: a successor that was active earlier still has its PID integral, so its
    // output may not jump.
    double step = 0;
    for (int kills = 0; kills < 3 && step <= 30; ++kills) step = largest_step_at_takeover();
    EXPECT_GT(step, 30);
}

}  // namespace
}  // namespace quorate::blackbox
