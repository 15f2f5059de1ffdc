// The part of a member worker that runs a replica for the `submit` and `state-transfer` benchmarks.
// member_worker.h lists the commands and their output.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "quorate/state_machine.h"

namespace quorate::bench {

class ReplicaWorker final : StateMachine {
public:
    /// Starts a replica with the default options. A replica error makes dispatch() throw Failed.
    explicit ReplicaWorker(Group& group);

    /// Submits a command that overwrites the start of the state. It must not start with '+'.
    Request submit(std::string_view command, Completion done) {
        return replica_.submit(command, std::move(done));
    }
    /// Submits commands of 64 KiB, one at a time, until the state has at least `bytes` bytes.
    void grow(std::uint64_t bytes);
    /// Sets the number of 256-byte commands that turn() keeps outstanding.
    void set_load(std::uint64_t outstanding) { load_ = outstanding; }
    void turn();
    void print_counts() const;

private:
    std::string apply(std::string_view command, const CommandInfo& info) override;
    std::string snapshot() const override { return state_; }
    void restore(std::string_view snapshot) override { state_ = snapshot; }
    void count_failure(const Error& error);

    Group& group_;
    std::string state_;
    std::uint64_t load_ = 0;
    std::uint64_t outstanding_ = 0;
    std::uint64_t completed_ = 0;
    std::uint64_t failed_ = 0;
    Replicated replica_;
};

}  // namespace quorate::bench
