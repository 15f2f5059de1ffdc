#include "net/addresses/own_endpoint.h"

#include <algorithm>
#include <utility>

#include "io/monotonic_clock.h"

namespace quorate::net {

namespace {

/// How often to reconsider a move that was postponed because peers still use the current address.
constexpr base::Nanos decide_again_after = std::chrono::seconds(1);

SocketAddress address_in(const std::string& endpoint) {
    const auto where = base::parse_endpoint(endpoint);
    return (where ? numeric_address(*where) : std::nullopt).value_or(SocketAddress{});
}

}  // namespace

OwnEndpoint::OwnEndpoint(const std::string& wildcard, PeerLocationHints surroundings,
                         std::string chosen)
    : v6_(base::parse_endpoint(wildcard).value_or(HostPort{}).ipv6()),
      port_(address_in(chosen).port()),
      surroundings_(std::move(surroundings)),
      floating_(present_floating_addresses()),
      endpoint_(std::move(chosen)),
      address_(address_in(endpoint_)) {}

bool OwnEndpoint::refresh() {
    const std::vector<Interface> all = interfaces();
    const SelectedAddress selected = choose_own_address(surroundings_, v6_);
    const auto routed = numeric_address({selected.host, port_});
    auto present = assigned_addresses();
    if (all.empty() || !routed || !present) return false;
    floating_.update(std::move(*present), io::read_monotonic());
    Seen seen;
    seen.floating = floating_;
    // Leave `own` unset, so that the member keeps its endpoint, if the selected address is gone, is
    // the loopback, or is a floating address that has yet to replace its missing base.
    const auto own =
        floating_.assigned(*routed) ? floating_.own_for(*routed, selected.by) : std::nullopt;
    const std::string host = own ? own->host() : "";
    const bool on_named = std::any_of(all.begin(), all.end(), [&](const Interface& each) {
        return own && each.name == surroundings_.interface && each.address == host;
    });
    was_on_named_ |= on_named;
    if (own && on_named == was_on_named_) seen.choice = HostPort{host, port_}.endpoint();
    for (const Interface& each : all) {
        if (const auto address = numeric_address({each.address, 0})) {
            seen.addresses.push_back(*address);
        }
    }
    const std::lock_guard lock(mutex_);
    std::swap(news_, seen);
    has_news_ = true;
    return !floating_.waits();
}

void OwnEndpoint::hear_at(const std::string& host) {
    const bool has_seeds = surroundings_.places.size() > 1;  // the last entry is always the beacon
    if (has_seeds || host == heard_at_) return;
    heard_at_ = host;
    decide_at_ = base::long_ago;
}

bool OwnEndpoint::has(const SocketAddress& address) const {
    return std::any_of(seen_.addresses.begin(), seen_.addresses.end(),
                       [&](const SocketAddress& each) { return same_host(each, address); });
}

/// Returns the endpoint that a newly started member would choose, or an empty string if there is no
/// endpoint to move to.
std::string OwnEndpoint::choose() const {
    const auto heard = heard_at_.empty() ? std::nullopt : numeric_address({heard_at_, port_});
    if (!heard || !has(*heard)) return seen_.choice;
    const auto own = seen_.floating.own_for(*heard);
    return own ? HostPort{own->host(), port_}.endpoint() : "";
}

bool OwnEndpoint::may_stay(const SocketAddress& choice, const IsReachedAt& is_reached_at) const {
    const auto own = seen_.floating.own_for(address_);
    const bool returns = (lost_ && same_host(*lost_, choice)) || (own && same_host(*own, choice));
    return !returns && has(address_) && is_reached_at(address_);
}

std::optional<OwnEndpoint::Change> OwnEndpoint::follow(base::Nanos now,
                                                       const IsReachedAt& is_reached_at) {
    if (has_news_.load(std::memory_order_relaxed)) {
        if (const std::unique_lock lock(mutex_, std::try_to_lock); lock) {
            std::swap(seen_, news_);
            has_news_ = false;
            decide_at_ = now;
        }
    }
    if (now < decide_at_) return std::nullopt;
    decide_at_ = base::never;
    if (seen_.addresses.empty()) return std::nullopt;  // refresh() has not run yet
    const bool was_in_gap = std::exchange(in_gap_, !has(address_));
    const std::string choice = choose();
    bool moves = !choice.empty() && choice != endpoint_;
    if (moves && may_stay(address_in(choice), is_reached_at)) {
        decide_at_ = now + decide_again_after;
        moves = false;
    }
    if (!moves && (in_gap_ || !was_in_gap)) return std::nullopt;

    Change change;
    if (moves) {
        const SocketAddress next = address_in(choice);
        if (lost_ && same_host(*lost_, next)) {
            lost_.reset();
        } else if (in_gap_) {
            lost_ = address_;
        }
        change.abandoned.push_back(std::exchange(address_, next));
        endpoint_ = choice;
        in_gap_ = !has(address_);
    }
    if (const AssignedAddress* const own = seen_.floating.assigned(address_)) {
        change.source = *own;
        // While the host lacked the advertised address, connections may have been dialled from a
        // floating address in the same subnet. Have the caller redial them too.
        for (const SocketAddress& each : seen_.addresses) {
            if (own->covers(each) && !same_host(each, address_)) change.abandoned.push_back(each);
        }
    }
    return change;
}

}  // namespace quorate::net
