// A group of member workers, each a process, seen from the measurement.
//
// One thread; waiting functions block up to bounds that follow from the timing, and throw Failed.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "bench/bench.h"
#include "bench/ports.h"
#include "bench/process.h"

namespace quorate::bench {

enum class MemberMode : std::uint8_t {
    usual,
    fifo,          ///< action threads of SCHED_FIFO
    loop_fifo,     ///< the group's own threads of SCHED_FIFO
    clocks_apart,  ///< as on machines whose clocks are hours apart; actions go by the group's own
    durable,       ///< with a data directory each, in /var/tmp: /tmp is memory on many machines
    with_keys,     ///< with a key each, beside each other in that folder; all are let in
    python,        ///< python/quorate/_bench.py, which knows a few of the commands
};
std::string_view to_string(MemberMode mode);
/// Where the members of that group have their directories or keys.
std::string data_folder(const std::string& group);

class Ensemble {
public:
    /// Starts `size` members of one group, all at once.
    Ensemble(std::size_t size, const Timing& timing, MemberMode mode = MemberMode::usual);
    ~Ensemble();
    Ensemble(const Ensemble&) = delete;
    Ensemble& operator=(const Ensemble&) = delete;

    /// Waits until all agree on one leader that holds its lease, and all have their seats and are
    /// alive.
    void await_settled();
    std::size_t size() const { return members_.size(); }
    Process& member(std::size_t index) { return members_[index]; }
    /// As of the last await_settled().
    std::size_t leader() const { return leader_; }
    Process& leading() { return members_[leader_]; }
    Process& following() { return members_[(leader_ + 1) % members_.size()]; }
    std::vector<std::size_t> followers() const;
    /// Starts that member's process anew, in place of one that was killed, at the same address.
    void restart(std::size_t index);

private:
    Process start(std::size_t index) const;
    bool look();

    Timing timing_;
    MemberMode mode_;
    std::string name_;
    std::vector<Port> ports_;
    std::vector<Process> members_;
    std::size_t leader_ = 0;
};

/// Of SCHED_FIFO, where it is asked for.
constexpr int fifo_priority = 50;

/// How long a worker may take for a burst of any measurement.
constexpr std::chrono::seconds burst_bound{60};

}  // namespace quorate::bench
