#include "group/budget/branches.h"

#include <algorithm>
#include <map>
#include <utility>

#include "support/hex.h"

namespace quorate::group::budget {

std::string encode_branches(std::span<const Branch> branches) {
    std::string text;
    for (const Branch& branch : branches) {
        if (!text.empty()) text += '/';
        for (const char each : branch.name) {
            const auto byte = static_cast<unsigned char>(each);
            if (byte > ' ' && byte < 0x7f && each != '%' && each != ':' && each != '/') {
                text += each;
            } else {
                support::append_hex(text += '%', byte, 2);
            }
        }
        text += ":" + std::to_string(branch.total) + ":" + std::to_string(branch.holders);
    }
    return text;
}

Branches::Branches(const State& state) : floor_(state.terms->floor), limits_(1) {
    std::map<std::pair<std::size_t, std::string_view>, std::size_t> by_parent_and_name;
    pool_of_.reserve(state.holders.size());
    for (const Holder& holder : state.holders) {
        std::size_t pool = 0;
        for (std::string_view rest = holder.within; !rest.empty();) {
            std::string_view text = take_until(rest, '/');
            const std::string_view name = take_until(text, ':');
            Limits stated;
            if (!take_number(text, "", stated.total) || !take_number(text, ":", stated.holders))
                break;
            const auto [entry, is_new] =
                by_parent_and_name.try_emplace({pool, name}, limits_.size());
            if (is_new) limits_.push_back({.parent = pool});
            pool = entry->second;
            limits_[pool].total = std::min(limits_[pool].total, stated.total);
            limits_[pool].holders = std::max(limits_[pool].holders, stated.holders);
        }
        pool_of_.push_back(pool);
    }
}

std::vector<Pool> Branches::pools(Amount root) const {
    std::vector<Pool> all;
    all.reserve(limits_.size());
    for (const Limits& each : limits_)
        all.push_back({excess_of(each.total, product_of(floor_, each.holders)), each.parent});
    all.front().amount = root;
    return all;
}

std::vector<bool> Branches::find_places(const State& state, std::uint32_t floors,
                                        bool counts_gone) const {
    std::vector<Pool> places;
    places.reserve(limits_.size());
    for (const Limits& each : limits_) {
        places.push_back(
            {floor_ == 0 ? max_amount : std::min<Amount>(each.holders, each.total / floor_),
             each.parent});
    }
    if (floor_ != 0) places.front().amount = floors;
    for (std::size_t i = 0; counts_gone && i < pool_of_.size(); ++i) {
        if (!state.holders[i].is_present()) take_from(places, pool_of_[i], 1);
    }
    std::vector<bool> has_place(pool_of_.size());
    for (std::size_t i = 0; i < pool_of_.size(); ++i) {
        has_place[i] = state.holders[i].is_present() && room_in(places, pool_of_[i]) > 0;
        if (has_place[i]) take_from(places, pool_of_[i], 1);
    }
    return has_place;
}

bool Branches::are_floors_free(const State& state, std::size_t holder) const {
    // With one more unit in each pool, only claims that exceed it leave no room.
    std::vector<Pool> left = pools(max_amount);
    for (Pool& pool : left) pool.amount = sum_of(pool.amount, 1);
    for (std::size_t i = 0; i < pool_of_.size(); ++i)
        take_from(left, pool_of_[i], state.holders[i].claim);
    left.front().amount = 1;
    return room_in(left, pool_of_[holder]) > 0;
}

}  // namespace quorate::group::budget
