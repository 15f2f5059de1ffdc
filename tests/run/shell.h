// Starts `quorate run` from shell command lines, as a user would.
#pragma once

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <thread>

#include "process.h"

namespace quorate::blackbox {

/// Returns a program that runs `command` in sh with these environment variables: `$quorate` and
/// `$subject` are the two executables. `$alone` holds the options of a one-member group, with a
/// lease long enough for a busy machine. `$long_lease` is like `$alone`, with a lease of 6 s.
inline Process::Program shell(const std::string& command) {
    return {"/usr/bin/env",
            {std::string("quorate=") + QUORATE_EXECUTABLE, std::string("subject=") + RUN_SUBJECT,
             std::string("alone=--group test.A --size 1 --beacon off --json --election-min-ms 600 "
                         "--election-max-ms 700 --peer-timeout-ms 4000"),
             std::string("long_lease=--group test.A --size 1 --beacon off --json "
                         "--election-min-ms 6000 --election-max-ms 6100 --peer-timeout-ms 24000"),
             "sh", "-c", command}};
}

inline bool succeeds(const std::string& command) {
    return Process(shell(command)).await_exit() == 0;
}

/// A command prefix that drops all of root's capabilities, but keeps its user id for file access.
inline const std::string without_capabilities =
    "setpriv --securebits +noroot --inh-caps -all --ambient-caps -all ";

/// Waits for the next `program` event with `state`, and returns it. Returns null on timeout.
inline Json program_event(Process& run, const std::string& state, Duration limit = patience) {
    return run.await(
        [&](const Json& json) { return json["event"] == "program" && json["state"] == state; },
        limit);
}

/// Polls `condition` until it is true. Returns false on timeout.
inline bool eventually(const std::function<bool()>& condition) {
    using Clock = std::chrono::steady_clock;
    const auto deadline = Clock::now() + patience;
    for (auto began = Clock::now(); !condition(); began = Clock::now()) {
        if (Clock::now() > deadline) return false;
        // Sleep as long as the check took, so that an expensive check does not occupy a whole core.
        std::this_thread::sleep_for(
            std::clamp<Clock::duration>(Clock::now() - began, Duration(5), Duration(200)));
    }
    return true;
}

inline std::string contents_of(const std::string& file) {
    std::string all;
    std::getline(std::ifstream(file), all, '\0');
    return all;
}

/// A temporary directory.
struct Scratch {
    Scratch() { std::filesystem::create_directory(path); }
    ~Scratch() {
        std::error_code ignored;
        std::filesystem::remove_all(path, ignored);
    }
    const std::string path = testing::TempDir() + "quorate-scratch-" + std::to_string(getpid());
};

}  // namespace quorate::blackbox
