// The simulated components' mirrors (quorate/mirror.h), and their checks. A member's newest block
// is a complete block that was published. Its version decreases only if the member enters a lower
// epoch, and its reported age is too low by no more than clock drift explains.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/mirror_channel.h"
#include "tests/sim/world/world.h"

namespace quorate::sim {

class MirrorHosts {
public:
    explicit MirrorHosts(World& world) : world_(world) {}

    /// Opens an empty mirror in `process`, and closes the previous one.
    void open(Process& process);
    bool is_open(const Process& process) const { return open_.contains(process.life); }
    /// Publishes a block of `bytes` plus a serial number, as Mirror::publish() does. Does nothing
    /// unless `process` has a mirror and holds the lease.
    void publish(Process& process, std::size_t bytes);
    /// Checks the newest block of `process`. Call it after each iteration of its loop.
    void check(Process& process);
    /// Makes the lease holder publish once in its term. Returns a description of a member that
    /// lacks that block, or nullopt if all have it.
    std::optional<std::string> what_is_missing();

    static constexpr std::size_t capacity = 40'000;

private:
    struct Block {
        base::BlockVersion version;
        Nanos published_at{};  ///< simulated time
        std::size_t size = 0;
    };
    struct Open {
        std::shared_ptr<io::MirrorChannel> channel;
        base::BlockVersion version = {};  ///< of the newest block at the last check
    };

    World& world_;
    std::map<Life, Open> open_;
    std::vector<Block> blocks_;  ///< by serial number
    std::uint64_t opened_ = 0;
    std::optional<FencingToken> final_token_;  ///< under which what_is_missing() has published
};

}  // namespace quorate::sim
