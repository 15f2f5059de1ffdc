// Whether a member may serve ZooKeeper's clients now, and as what.
//
//   ServingMode mode(sync);
//   if (const auto now = mode.of(*status)) …
//
// One that comes back reads at first what it knew before, and then what the others decided
// meanwhile, perhaps that it was evicted. So it serves nobody until it has all that had been
// decided when it heard of a leader. Between two leaders it goes on: that is short.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "quorate/events.h"
#include "zookeeper/server/store.h"

namespace quorate::serving {

class ServingMode {
public:
    using Mode = zookeeper::Store::Mode;
    /// As ClientStore::Backend has it.
    using Sync = std::function<void(const std::function<void(bool)>& done)>;

    explicit ServingMode(Sync sync) : sync_(std::move(sync)) {}

    /// Nothing: it may not.
    std::optional<Mode> of(const GroupStatus& status);

private:
    const Sync sync_;
    bool asks_ = false;
    bool is_current_ = false;
    /// Counts how often this member was seen outside, or without a quorum. What was asked before
    /// says nothing about what the others have decided meanwhile.
    std::uint64_t absences_ = 0;
};

/// For people: as what it serves and who leads, or why it doesn't.
std::string describe_serving(std::optional<ServingMode::Mode> mode, const GroupStatus& status);

}  // namespace quorate::serving
