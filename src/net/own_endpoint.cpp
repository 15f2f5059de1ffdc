#include "net/own_endpoint.h"

#include <algorithm>
#include <utility>

namespace quorate::net {

namespace {

/// While the others keep a member at an address that it would not choose.
constexpr base::Nanos decide_again_after = std::chrono::seconds(1);

SocketAddress address_in(const std::string& endpoint) {
    const auto where = base::parse_endpoint(endpoint);
    return (where ? numeric_address(*where) : std::nullopt).value_or(SocketAddress{});
}

}  // namespace

OwnEndpoint::OwnEndpoint(std::string wildcard, Surroundings surroundings, std::string chosen)
    : wildcard_(std::move(wildcard)),
      surroundings_(std::move(surroundings)),
      endpoint_(std::move(chosen)),
      address_(address_in(endpoint_)) {}

void OwnEndpoint::look(const std::vector<Interface>& all) {
    Seen seen;
    const auto choice = choose_advertised(wildcard_, "", surroundings_);
    if (!choice) return;
    const std::string host = address_in(*choice).host();
    const bool on_named = std::any_of(all.begin(), all.end(), [&](const Interface& each) {
        return each.name == surroundings_.interface && each.address == host;
    });
    was_on_named_ |= on_named;
    if (!is_loopback(host) && on_named == was_on_named_) seen.choice = *choice;
    for (const Interface& each : all) {
        if (const auto address = numeric_address({each.address, 0})) {
            seen.addresses.push_back(*address);
        }
    }
    const std::lock_guard lock(mutex_);
    std::swap(news_, seen);
    has_news_ = true;
}

void OwnEndpoint::hear_at(const std::string& host) {
    const bool has_seeds = surroundings_.places.size() > 1;  // the last one is the beacon
    if (has_seeds || host == heard_at_) return;
    heard_at_ = host;
    decide_at_ = base::long_ago;
}

std::optional<SocketAddress> OwnEndpoint::follow(base::Nanos now,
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
    const auto has = [this](const SocketAddress& address) {
        return std::any_of(seen_.addresses.begin(), seen_.addresses.end(),
                           [&](const SocketAddress& each) { return same_host(each, address); });
    };
    const HostPort heard{heard_at_, address_.port()};
    const auto heard_address = heard_at_.empty() ? std::nullopt : numeric_address(heard);
    const std::string choice =
        heard_address && has(*heard_address) ? heard.endpoint() : seen_.choice;
    if (choice.empty() || choice == endpoint_) return std::nullopt;
    if (has(address_) && is_reached_at(address_)) {
        decide_at_ = now + decide_again_after;
        return std::nullopt;
    }
    endpoint_ = choice;
    return std::exchange(address_, address_in(endpoint_));
}

}  // namespace quorate::net
