// Waits for a condition on the output of several members.
#pragma once

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "members.h"

namespace quorate::blackbox {

/// Collects the member's output in `member.said`, until `limit` has passed or the output ends.
inline void collect_output(ExampleMember& member, Duration limit) {
    member.process.await_line(
        [&](const std::string& line) {
            member.said.push_back(line);
            return false;
        },
        limit);
}

/// Returns the rest of each line that starts with `prefix`. Unlike ExampleMember::all(), it is fast
/// enough for thousands of lines, and does not overflow the stack on a long line.
inline std::vector<std::string> lines_after(const ExampleMember& member,
                                            const std::string& prefix) {
    std::vector<std::string> found;
    for (const std::string& line : member.said) {
        if (line.starts_with(prefix)) found.push_back(line.substr(prefix.size()));
    }
    return found;
}

/// Collects all members' output, so that none blocks on a full pipe, until `condition` is true.
/// Fails the test after the deadline. Returns at once if the test has already failed.
inline void await_output(Members& members, const std::string& what,
                         const std::function<bool()>& condition) {
    const auto deadline = std::chrono::steady_clock::now() + long_patience;
    while (!::testing::Test::HasFailure() && !condition()) {
        for (auto& [name, member] : members.all()) collect_output(*member, Duration(5));
        if (std::chrono::steady_clock::now() < deadline) continue;
        std::string last_lines;
        for (const auto& [name, member] : members.all()) {
            const auto& said = member->said;
            for (auto i = said.size() - std::min<std::size_t>(said.size(), 10); i < said.size();
                 ++i) {
                last_lines += '\n' + name + ": " + said[i].substr(0, 100);
            }
        }
        ADD_FAILURE() << "timed out waiting for " << what << last_lines;
    }
}

}  // namespace quorate::blackbox
