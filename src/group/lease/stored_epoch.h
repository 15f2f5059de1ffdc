// Keeps a volatile member's highest epoch in its state directory. The next founding then exceeds
// that epoch even if all members have restarted with their clocks behind.
//
// Nothing waits for the write, so a faulty disk never delays a lease. One founder's file suffices.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "group/core/services.h"

namespace quorate::group {

inline std::string epoch_file_name(const std::string& group) {
    return "epoch-" + group;
}

class StoredEpoch : Services {
public:
    explicit StoredEpoch(const Services& services) : Services(services) {}

    /// Returns the highest epoch in the state directories, or 0 if there is none. Warns of a
    /// damaged file, and ignores it.
    std::uint64_t load();
    /// Starts a write if the epoch has risen. Allocates nothing otherwise.
    void on_turn();

private:
    std::uint64_t highest_ = 0;
    std::uint64_t stored_ = 0;
    std::optional<std::uint64_t> writing_;
    int error_ = 0;  ///< the errno value of the last write
    Nanos retry_at_ = base::long_ago;
};

}  // namespace quorate::group
