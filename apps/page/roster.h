// Remembers a group's members, including the departed ones, and when each was lost. The memory
// outlasts a stop of the whole group. This class does no I/O.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "quorate/events.h"

namespace quorate::apps::page {

class Roster {
public:
    struct Entry {
        MemberInfo member;
        /// When the member fell silent or left; empty while it is alive.
        std::optional<std::int64_t> lost_ms = {};
        std::int64_t last_missed_ms = 0;  ///< the latest time at which it was silent or absent
    };

    /// Takes the current members of a group with the planned `size`. `is_reachable` returns false
    /// for a member that fails to respond to the page.
    void update(const std::vector<MemberInfo>& members, std::uint32_t size,
                const std::function<bool(const MemberInfo&)>& is_reachable, std::int64_t now_ms);
    /// Records that no member responds.
    void lose_all(std::int64_t now_ms);

    /// Returns the members of the last update().
    const std::vector<Entry>& members() const { return members_; }
    /// Returns how many of the planned members were not listed in the last update().
    std::size_t vacancies() const { return vacancies_; }
    /// Returns the departed members that have not been replaced, oldest first. Omits observers.
    std::span<const Entry> gone() const;
    /// Returns true if an element of members() or gone() has this endpoint.
    bool has_endpoint(const std::string& endpoint) const;

private:
    std::vector<Entry> members_;
    /// Sorted by `lost_ms`. May exceed `vacancies_`, because a group briefly lists a restarted
    /// member twice, which must not erase another member's entry.
    std::vector<Entry> gone_;
    std::size_t vacancies_ = 0;
};

}  // namespace quorate::apps::page
