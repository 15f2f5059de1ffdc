#include "net/addresses/resolver.h"

#include <net/if.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <mutex>
#include <system_error>
#include <utility>
#include <vector>

#include "io/monotonic_clock.h"
#include "io/mutex.h"
#include "io/standard_descriptors.h"
#include "io/thread.h"
#include "net/addresses/interfaces.h"
#include "support/address_lookup.h"

namespace quorate::net {

namespace {

constexpr base::Nanos refresh_after = std::chrono::seconds(10);
constexpr base::Nanos retry_after = std::chrono::seconds(1);

/// IPv4 before IPv6. Asked for in one go: a name that the hosts file knows goes to no name server
/// then, which may take seconds to say that it knows nothing.
std::vector<SocketAddress> addresses_of(const std::string& host) {
    io::hold_standard_descriptors();
    const support::AddressLookup lookup(host.c_str(), nullptr);
    std::vector<SocketAddress> all;
    for (const addrinfo* each : lookup.all()) {
        const auto address = SocketAddress::of(each->ai_addr);
        // A hosts file that says something twice is told twice.
        if (std::find(all.begin(), all.end(), address) == all.end()) all.push_back(address);
    }
    std::stable_partition(all.begin(), all.end(),
                          [](const SocketAddress& address) { return address.family() == AF_INET; });
    return all;
}

/// Which link it is on, only that link can tell.
std::vector<SocketAddress> on_each_interface(const SocketAddress& link_local) {
    std::vector<SocketAddress> all;
    for (const Interface& each : interfaces()) {
        if (!each.up || each.loopback || each.index == 0) continue;
        SocketAddress here = link_local;
        here.set_scope(each.index);
        if (std::find(all.begin(), all.end(), here) == all.end()) all.push_back(here);
    }
    return all;
}

/// Nothing where only the system's resolver can tell.
std::vector<SocketAddress> look_up_digits(const HostPort& where) {
    if (const auto fixed = fixed_address(where)) return {*fixed};
    // An interface that another host named is none here.
    const auto digits = numeric_address({without_scope(where.host), where.port});
    if (!digits) return {};
    return is_link_local(*digits) ? on_each_interface(*digits) : std::vector{*digits};
}

bool is_name(const std::string& host) {
    return !numeric_address({without_scope(host), 0});
}

}  // namespace

std::vector<SocketAddress> resolve_all_blocking(const HostPort& where) {
    if (!is_name(where.host)) return look_up_digits(where);
    std::vector<SocketAddress> all = addresses_of(where.host);
    for (SocketAddress& address : all) address = with_port(address, where.port);
    return all;
}

std::string listening_host(const std::string& listen) {
    const auto where = base::parse_endpoint(listen);
    if (!where) return "";
    const std::string& host = where->host;
    if (!is_name(host) || is_wildcard(host) || if_nametoindex(host.c_str()) != 0) return host;
    const auto found = resolve_blocking(host);
    return found ? found->host() : host;
}

// A host's own name often stands for its loopback as well, or for an address of one link.
std::optional<SocketAddress> resolve_blocking(const std::string& host) {
    const std::vector<SocketAddress> all = resolve_all_blocking({host, 0});
    const auto rank = [](const SocketAddress& address) {
        return is_link_local(address) ? 2 : is_loopback(address.host()) ? 1 : 0;
    };
    const auto best = std::min_element(
        all.begin(), all.end(), [&](const auto& a, const auto& b) { return rank(a) < rank(b); });
    if (best == all.end()) return std::nullopt;
    return *best;
}

struct Resolver::Shared {
    Fd wake;  // from the first look-up on: most members are told digits
    io::Mutex mutex;
    std::vector<std::pair<std::string, std::vector<SocketAddress>>> ended;
};

Resolver::Resolver(std::size_t most) : most_(most), shared_(std::make_shared<Shared>()) {}

int Resolver::wake_fd() const {
    return shared_->wake.get();
}

std::vector<SocketAddress> Resolver::look_up(const HostPort& where) {
    if (!is_name(where.host)) return look_up_digits(where);
    auto found = names_.find(where.host);
    if (found == names_.end()) {
        if (names_.size() >= most_ && !make_room()) return {};
        found = names_.emplace(where.host, Name{}).first;
    }
    Name& name = found->second;
    name.wanted = ++wishes_;
    const base::Nanos patience = name.addresses.empty() ? retry_after : refresh_after;
    if (!name.asking && io::read_monotonic() - name.asked >= patience) ask(where.host, name);
    std::vector<SocketAddress> all = name.addresses;
    for (SocketAddress& address : all) address = with_port(address, where.port);
    return all;
}

/// The name that nobody has wanted for longest goes, those without an address first: names that a
/// forged datagram made up must not keep newcomers out, nor push out those that are in use. One
/// that is being looked up stays, so that its answer finds it. False: all are.
bool Resolver::make_room() {
    const auto rank = [](const Name& name) {
        return std::pair(!name.addresses.empty(), name.wanted);
    };
    auto goes = names_.end();
    for (auto at = names_.begin(); at != names_.end(); ++at) {
        if (at->second.asking) continue;
        if (goes == names_.end() || rank(at->second) < rank(goes->second)) goes = at;
    }
    if (goes == names_.end()) return false;
    names_.erase(goes);
    return true;
}

void Resolver::ask(const std::string& host, Name& name) {
    if (threads_ >= max_threads) return;
    name.asked = io::read_monotonic();
    if (!shared_->wake) shared_->wake = Fd([] { return eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC); });
    if (!shared_->wake) return;  // as without a thread
    try {
        // Detached, because getaddrinfo can't be interrupted and nobody may wait for it.
        io::Thread(io::Stack::lookup, [shared = shared_, host] {
            auto addresses = addresses_of(host);
            if (addresses.size() > max_addresses) addresses.resize(max_addresses);
            {
                const std::lock_guard lock(shared->mutex);
                shared->ended.emplace_back(host, std::move(addresses));
            }
            eventfd_write(shared->wake.get(), 1);
        }).detach();
        name.asking = true;
        ++threads_;
    } catch (const std::system_error&) {
        // No thread to be had: the name stays unknown, and is asked for again later.
    }
}

bool Resolver::collect() {
    std::uint64_t count = 0;
    if (::read(shared_->wake.get(), &count, sizeof count) < 0) return false;
    std::vector<std::pair<std::string, std::vector<SocketAddress>>> ended;
    {
        const std::lock_guard lock(shared_->mutex);
        ended.swap(shared_->ended);
    }
    for (auto& [host, addresses] : ended) {
        Name& name = names_[host];
        name.asking = false;
        --threads_;
        if (!addresses.empty()) name.addresses = std::move(addresses);
    }
    return !ended.empty();
}

}  // namespace quorate::net
