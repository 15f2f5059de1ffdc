// How a group is now, from what its members have just said: who is in, who leads, and what is
// wrong. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "apps/common/event_output.h"
#include "quorate/inspector.h"

namespace quorate::apps::page {

/// What came of asking at one endpoint.
struct Sighting {
    std::string endpoint;
    std::shared_ptr<const InspectedStatus> told;  ///< null: no answer, or none that is new enough
    Duration age{};                               ///< of that answer
    std::string why_not;  ///< there is none; empty: the first question is on its way
};

/// The answer that tells most about the group: from a quorum, of the latest term, by its leader.
/// Null: there is none. `with_data`: not a witness's.
const Sighting* best_of(const std::vector<Sighting>& sightings, bool with_data = false);

class Present {
public:
    /// All fields of /data but those of the history and the registry. The first sighting is where
    /// the user has said to ask. `worries`: further sentences of what is wrong.
    Json describe(const std::string& group, const std::vector<Sighting>& sightings,
                  const std::vector<std::string>& worries, std::int64_t now_ms);

    struct Gone {
        MemberInfo member;
        std::int64_t since_ms = 0;
    };

private:
    void remember(const std::vector<MemberInfo>& members, std::size_t missing, std::int64_t now_ms);

    std::vector<MemberInfo> members_;  ///< as they were told last
    std::vector<Gone> gone_;           ///< whose places are still free, the latest last
    bool coordinated_ = true;
    bool was_formed_ = false;
};

}  // namespace quorate::apps::page
