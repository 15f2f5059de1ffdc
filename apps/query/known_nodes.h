// The nodes of a group's registry as they were when they were looked at last: tells what has
// changed.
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
    /// An event `node` for each that came, went or has other data. Nothing the first time, where
    /// nobody answers, and unless something was decided since somebody did.
    std::vector<Json> look(Inspector& inspector, std::uint64_t commit_index);

private:
    struct Known {
        std::uint64_t created_at = 0;
        std::uint64_t changed_at = 0;
    };
    std::map<std::string, Known> nodes_;
    std::uint64_t changed_at_ = 0;
    bool looked_ = false;
    std::optional<std::uint64_t> known_at_;  ///< the commit index at which they were as known
};

}  // namespace quorate::apps
