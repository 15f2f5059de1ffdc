// Reads and writes the registry nodes of a budget (docs/internals/budgets.md). They are ordinary
// nodes, so a leader needs no knowledge of budgets. The functions here perform no I/O.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "base/recycling.h"
#include "base/time.h"
#include "registry/node.h"

namespace quorate::group::budget {

using Amount = std::uint64_t;
inline constexpr Amount max_amount = std::numeric_limits<Amount>::max();

// Amounts saturate, because a holder may want any number.
constexpr Amount sum_of(Amount one, Amount other) {
    return one > max_amount - other ? max_amount : one + other;
}
constexpr Amount excess_of(Amount amount, Amount bound) {
    return amount > bound ? amount - bound : 0;
}

// The children of a budget's node.
inline constexpr std::string_view terms_name = "terms";
inline constexpr std::string_view total_name = "total";
inline constexpr std::string_view limit_name = "limit";
inline constexpr std::string_view holder_prefix = "__holder__";  ///< a holder's lock node
inline constexpr std::string_view record_prefix = "share-";      ///< followed by Holder::token

inline constexpr base::Nanos max_time = std::chrono::hours(1);

/// The values on which all holders must agree. Only `holders` changes, and it only grows.
struct Terms {
    Amount floor = 0;
    std::uint32_t holders = 0;
    base::Nanos release_time{};
    base::Nanos hold_time{};
    bool is_default_hold = false;  ///< true if `hold_time` was derived from the group's timing

    Amount floors() const {
        return holders != 0 && floor > max_amount / holders ? max_amount : floor * holders;
    }
};

/// The values in force, which the holders maintain. They follow the requested ones once all claims
/// fit those.
struct Limit {
    Amount total = 0;
    std::uint32_t holders = 0;
    /// The incarnation (as hex) in which all shares of earlier ones are known to have ended.
    std::string_view opened_in = {};
};

/// A holder has a lock node, which ends with its session, and a persistent *record*. The record
/// outlives the lock node, so that every other holder learns the amount that it must wait for.
struct Holder {
    std::uint64_t token = 0;  ///< the lock node's created_at
    bool is_present = false;  ///< true while the lock node exists
    /// The record's version, or empty if there is no record.
    std::optional<std::uint32_t> version = {};
    Amount want = 0;   ///< including the floor
    Amount claim = 0;  ///< above the floor; the holder and its device never use more
    bool is_hung = false;
    std::string_view name = {};
};

/// The contents of a budget's node. Its pointers and views are valid for as long as that node.
struct State {
    const registry::Node* terms_node = nullptr;
    const registry::Node* total_node = nullptr;
    const registry::Node* limit_node = nullptr;
    std::optional<Terms> terms = {};  ///< empty if the node is missing or unreadable
    /// The requested total. It equals the limit if its node is missing or unreadable.
    Amount total = 0;
    Limit limit = {};
    base::RecyclingVector<Holder> holders = {};  ///< sorted by token

    bool is_complete() const { return terms && total_node != nullptr && limit_node != nullptr; }
    /// Returns the sum of all claims, including those of holders that are gone.
    Amount claimed() const;
};

/// `node` may be null.
State read_state(const registry::Node* node);

std::string text_of(const Terms& terms);
std::string text_of(const Limit& limit);
std::string text_of(const Holder& holder);
std::string child_path(std::string_view budget, std::string_view name);
std::string record_path(std::string_view budget, std::uint64_t token);

}  // namespace quorate::group::budget
