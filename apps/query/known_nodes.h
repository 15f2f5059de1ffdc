// Detects changes in a group's registry for `quorate watch`, by comparing each read of the registry
// with the previous read.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "apps/common/event_output.h"
#include "quorate/inspector.h"

namespace quorate::apps {

class KnownNodes {
public:
    /// Returns a `node` event for each node that was created, removed or modified since the
    /// registry was last read. The first successful read only records the nodes. Also returns no
    /// events if a query fails, or if `commit_index` has not changed since the last successful
    /// poll.
    std::vector<Json> poll(Inspector& inspector, std::uint64_t commit_index);

private:
    struct Known {
        std::uint64_t created_at = 0;
        std::uint64_t changed_at = 0;

        bool operator==(const Known&) const = default;
    };
    std::map<std::string, Known> nodes_;
    std::uint64_t changed_at_ = 0;
    bool has_polled_ = false;
    std::optional<std::uint64_t> known_at_;  ///< commit index at the last successful poll
};

}  // namespace quorate::apps
