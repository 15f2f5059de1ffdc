// The settings and the workload of the tests that run `quorate run` under random faults.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <string>

namespace quorate::bench {

/// Returns the number in the environment variable `name`, or `otherwise` if it is not set.
inline unsigned long setting(const char* name, unsigned long otherwise) {
    const char* text = std::getenv(name);
    return text != nullptr ? std::stoul(text) : otherwise;
}

/// The --on-active hook. It logs the current set point, then increments it while the member is
/// active. The set point equals its node's version, so a late write fails the version check.
inline constexpr const char* raise_set_points = R"sh(
    registry() { "$quorate" registry --connect "$QUORATE_ENDPOINT" "$@" 2>/dev/null; }
    grep -q acknowledged "$notes" || registry create /setpoint 0
    now=$(registry get /setpoint) || exit 1
    echo "found $now" >>"$notes"
    while :; do
        registry set --version "$now" /setpoint $((now + 1)) && echo "acknowledged $((now + 1))" >>"$notes"
        now=$(registry get /setpoint)
    done >/dev/null &
)sh";

/// Makes the active member write set points, and checks that its successors find them.
class SetPoints {
public:
    explicit SetPoints(const std::string& folder)
        : notes_(folder + "/notes"), hook_(folder + "/on-active") {
        std::ofstream(notes_).close();
        std::ofstream(hook_) << "quorate='" QUORATE_EXECUTABLE "' notes='" << notes_ << "'"
                             << raise_set_points;
    }

    /// Returns the option for `quorate run`, quoted for a shell.
    std::string option() const { return "--on-active '. " + hook_ + "'"; }

    void expect_none_lost() const {
        std::ifstream notes(notes_);
        std::uint64_t acknowledged = 0;
        std::uint64_t value = 0;
        for (std::string what; notes >> what >> value;) {
            EXPECT_GE(value, acknowledged) << what;
            if (what == "acknowledged") acknowledged = value;
        }
        EXPECT_GT(acknowledged, 0U);
        std::cout << acknowledged << " set points\n";
    }

private:
    const std::string notes_;
    const std::string hook_;
};

}  // namespace quorate::bench
