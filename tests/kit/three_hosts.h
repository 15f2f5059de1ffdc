// A cluster whose hosts a, b and c are members of feeder.A, and whose leader is a.
#pragma once

#include <gtest/gtest.h>

#include "quorate/testing.h"

namespace quorate::testing {

using namespace std::chrono_literals;

class ThreeHosts : public ::testing::Test {
protected:
    explicit ThreeHosts(CoordinatorOptions options = {})
        : a_(add("a", options)), b_(add("b", options)), c_(add("c", options)) {
        cluster_.elect(a_);
    }
    Coordinator& add(const char* name, CoordinatorOptions options = {}) {
        options.component = name;
        return cluster_.add(options,
                            [](Coordinator& host) { (void)host.join_group("feeder", "A"); });
    }
    static Group& feeder(const Coordinator& host) { return *host.get_group("feeder", "A"); }

    Cluster cluster_{{.seed = 1}};
    Coordinator& a_;
    Coordinator& b_;
    Coordinator& c_;
    Group& at_a_ = feeder(a_);
    Group& at_b_ = feeder(b_);
    Group& at_c_ = feeder(c_);
};

/// Returns the first line of the Failure that `call` throws, or an empty string if it throws none.
template <class Call>
std::string failure_of(Call call) {
    try {
        call();
    } catch (const Failure& failure) {
        const std::string message = failure.what();
        return message.substr(0, message.find('\n'));
    }
    return {};
}

inline ::testing::AssertionResult contains(const std::string& text, const std::string& part) {
    if (text.find(part) != std::string::npos) return ::testing::AssertionSuccess();
    return ::testing::AssertionFailure() << "\"" << part << "\" is not in:\n" << text;
}

}  // namespace quorate::testing
