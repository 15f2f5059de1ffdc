// Runs the simulated components' mirrors (quorate/mirror.h). Invariants: a member's newest block
// equals a block that was published. Its version decreases only if the member enters a lower epoch.
// Its reported age is at least its true age, apart from clock drift.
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
    /// Publishes a block with a serial number and `bytes` bytes of filler, as Mirror::publish()
    /// would. Does nothing unless `process` has a mirror and holds the lease.
    void publish(Process& process, std::size_t bytes);
    /// Checks the newest block of `process`. Call it after each iteration of its loop.
    void check(Process& process);
    /// Returns the reported age of the newest block of `process`, or nullopt if it has none.
    std::optional<Nanos> age(const Process& process) const;
    bool is_current(const Process& process) const;
    /// Makes the lease holder publish a final block, once per term. Returns a description of a
    /// member that lacks that block, or nullopt if all have it.
    std::optional<std::string> what_is_missing();

    static constexpr std::size_t capacity = 40'000;

private:
    struct Block {
        base::BlockVersion version;
        Nanos published_at{};  ///< the simulated time of publication
        std::size_t size = 0;
    };
    struct Open {
        std::shared_ptr<io::MirrorChannel> channel;
        base::BlockVersion version = {};  ///< the newest block's version at the last check()
    };

    World& world_;
    std::map<Life, Open> open_;
    std::vector<Block> blocks_;  ///< all published blocks, indexed by serial number
    std::uint64_t opened_ = 0;
    /// The fencing token of the last block that what_is_missing() published.
    std::optional<FencingToken> final_token_;
};

}  // namespace quorate::sim
