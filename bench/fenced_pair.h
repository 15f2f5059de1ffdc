// Two hosts of a Plant that run `quorate run --pair --fence`. A *machine* consists of all processes
// in a host's network namespace. The fence is truthful: it succeeds only once it has killed every
// process of the other machine. Not thread-safe. Throws Failed as Plant does.
#pragma once

#include "bench/plant.h"

namespace quorate::bench {

class FencedPair {
public:
    /// Starts no machine.
    explicit FencedPair(std::string executable);
    ~FencedPair();
    FencedPair(const FencedPair&) = delete;
    FencedPair& operator=(const FencedPair&) = delete;

    Plant& plant() { return plant_; }

    /// Starts the member of `host`, 0 or 1. `options` is inserted into a shell command unquoted.
    void start(std::size_t host, const std::string& options);
    /// Returns false if the member's process has exited.
    bool runs(std::size_t host);
    /// Sends a signal to every process of the machine.
    void signal_all(std::size_t host, int number);
    /// Runs the fence command against `host`.
    void fence(std::size_t host);
    /// Kills the machine without a packet to its peer, and leaves it disconnected.
    void cut_power(std::size_t host);

    /// Waits until both members have been voters with an active or ready program for `time`, while
    /// one controller acted, and returns its turn. Calls `supervise` before each check.
    Plant::Turn await_redundancy(
        Duration time, const std::function<void()>& supervise = [] {});

private:
    bool sees_two_programs(std::size_t host) const;

    const std::string executable_;
    Plant plant_{executable_};
    const std::string fence_ = plant_.folder() + "/fence";
};

}  // namespace quorate::bench
