#include "net/addresses/floating_addresses.h"

#include <algorithm>
#include <tuple>

namespace quorate::net {

namespace {

constexpr std::size_t max_removed_addresses = 16;

bool is_static_host_only(const AssignedAddress& each) {
    return each.is_host_only() && !each.dynamic;
}

bool share_subnet(const AssignedAddress& one, const AssignedAddress& other) {
    return one.covers(other.address) || other.covers(one.address);
}

bool can_be_base(const AssignedAddress& base, const AssignedAddress& of) {
    if (base.interface != of.interface || base.address.family() != of.address.family())
        return false;
    if (is_static_host_only(base) && !is_static_host_only(of)) return false;
    return of.is_host_only() || share_subnet(base, of);
}

}  // namespace

void FloatingAddresses::update(std::vector<AssignedAddress> present, base::Nanos now) {
    now_ = now;
    std::erase_if(entries_, [&](Entry& entry) {
        const auto same = std::find_if(present.begin(), present.end(), [&](const auto& each) {
            return each.interface == entry.assigned.interface &&
                   same_host(each.address, entry.assigned.address);
        });
        if (same == present.end()) {
            if (!entry.base) removed_.insert(removed_.begin(), entry.assigned);
            return true;
        }
        entry.assigned = *same;
        present.erase(same);
        return false;
    });
    removed_.resize(std::min(removed_.size(), max_removed_addresses));

    // `present` now holds only new addresses. Sort them so that potential bases come first. The
    // kernel lists IPv6 addresses newest first, so reverse the list beforehand: among addresses
    // with equal timestamps, the oldest then comes first.
    std::reverse(present.begin(), present.end());
    std::stable_sort(present.begin(), present.end(), [](const auto& one, const auto& other) {
        return std::tuple(is_static_host_only(one), one.secondary, one.created) <
               std::tuple(is_static_host_only(other), other.secondary, other.created);
    });
    for (const AssignedAddress& added : present) entries_.push_back(classify(added));

    for (Entry& entry : entries_) {
        const bool lost_base = entry.base && !has_base(entry);
        entry.base_lost_at = lost_base ? std::min(entry.base_lost_at, now) : base::never;
        entry.follows_base &= lost_base;
    }
    // If the host was renumbered, a static floating address that has lost its base stays floating,
    // with the host's new address as its base.
    for (Entry& entry : entries_) {
        if (entry.base_lost_at == base::never || entry.assigned.dynamic) continue;
        for (const Entry& other : entries_) {
            const bool replaces =
                other.assigned.dynamic || (other.follows_base && !entry.follows_base);
            const bool is_own = !other.base || (replaces && !has_base(other));
            if (!is_own || !can_be_base(other.assigned, entry.assigned)) continue;
            entry.base = other.assigned.address;
            entry.base_lost_at = base::never;
            entry.follows_base = false;
            break;
        }
    }
}

FloatingAddresses::Entry FloatingAddresses::classify(const AssignedAddress& added) {
    std::erase_if(removed_,
                  [&](const auto& each) { return same_host(each.address, added.address); });
    const bool returns = std::any_of(entries_.begin(), entries_.end(), [&](const Entry& each) {
        return each.base && same_host(*each.base, added.address);
    });
    if (returns) return {added};
    for (const Entry& each : entries_) {
        if (has_base(each) || is_waiting(each) || !can_be_base(each.assigned, added)) continue;
        // At this point, `each.base` is set only if `each` has replaced a base that disappeared. If
        // such a replacement is static, a new dynamic address takes precedence over it as the
        // host's own address, so do not make it the new address's base.
        if (each.base && added.dynamic && !each.assigned.dynamic) continue;
        return {added, each.assigned.address};
    }
    for (const AssignedAddress& each : removed_) {
        if (can_be_base(each, added)) {
            return {.assigned = added, .base = each.address, .follows_base = true};
        }
    }
    return {added};
}

bool FloatingAddresses::is_waiting(const Entry& entry) const {
    return entry.base && !has_base(entry) && !entry.assigned.dynamic && !entry.follows_base &&
           now_ - std::min(entry.base_lost_at, now_) < replacement_delay;
}

std::optional<SocketAddress> FloatingAddresses::own_for(const SocketAddress& chosen,
                                                        SelectedBy by) const {
    const Entry* entry = find(chosen);
    if (entry == nullptr) return chosen;
    // Follow the chain of bases. Stop at an IPv4 secondary address, because the kernel selects one
    // only if a route names it explicitly. Do not move to a deprecated base, which the kernel
    // avoids on purpose. `steps` guards against cycles.
    for (std::size_t steps = entries_.size(); steps > 0 && entry->base; --steps) {
        const Entry* const base = find(*entry->base);
        if (base == nullptr || entry->assigned.secondary || base->assigned.deprecated) break;
        // If a route selected the address, do not move to a base in another subnet: peers on that
        // route may be unable to reach it. An example is a VPN's /32.
        if (by == SelectedBy::route && !share_subnet(base->assigned, entry->assigned)) break;
        entry = base;
    }
    if (is_waiting(*entry)) return std::nullopt;
    return with_port(entry->assigned.address, chosen.port());
}

bool FloatingAddresses::waits() const {
    return std::any_of(entries_.begin(), entries_.end(),
                       [this](const Entry& each) { return is_waiting(each); });
}

const AssignedAddress* FloatingAddresses::assigned(const SocketAddress& address) const {
    const Entry* const entry = find(address);
    return entry == nullptr ? nullptr : &entry->assigned;
}

const FloatingAddresses::Entry* FloatingAddresses::find(const SocketAddress& address) const {
    for (const Entry& each : entries_) {
        if (same_host(each.assigned.address, address)) return &each;
    }
    return nullptr;
}

}  // namespace quorate::net
