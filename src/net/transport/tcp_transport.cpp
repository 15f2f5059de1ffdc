#include "net/transport/tcp_transport.h"

#include <poll.h>
#include <sodium.h>

#include <algorithm>
#include <utility>

#include "io/spare.h"
#include "net/addresses/interfaces.h"

namespace quorate::net {

namespace {

constexpr std::size_t max_datagrams_per_turn = 64;
/// What a transport opens at once, and its first links and connections. Without any to spare it
/// would be a member in name alone.
constexpr std::size_t first_descriptors = 32;

bool is_ready(const std::optional<Poller::Watch>& watch) {
    return watch && watch->ready() != 0;
}

/// Returns the addresses of this host that `endpoints` name. Skips host names and the loopback.
std::vector<AssignedAddress> find_assigned(const std::vector<std::string>& endpoints) {
    std::vector<AssignedAddress> assigned;
    for (const std::string& endpoint : endpoints) {
        const auto where = base::parse_endpoint(endpoint);
        const auto address = where ? numeric_address(*where) : std::nullopt;
        if (!address || is_loopback(where->host)) continue;
        const FloatingAddresses present = present_floating_addresses();
        if (const AssignedAddress* found = present.assigned(*address)) assigned.push_back(*found);
    }
    return assigned;
}

}  // namespace

TcpTransport::TcpTransport(const TcpOptions& options, std::unique_ptr<Curve> curve,
                           BeaconLine beacon)
    : curve_(std::move(curve)),
      prober_(resolver_, options.dscp),
      links_({.link_messages = options.link_messages,
              .link_bytes = options.link_bytes,
              .frame_bytes = options.frame_bytes,
              .redial_after = options.redial_after,
              .dscp = options.dscp},
             poller_, resolver_, curve_.get()),
      beacon_(std::move(beacon)) {
    beacon_watch_.emplace(poller_, beacon_.fd(), POLLIN);
}

Result<> TcpTransport::open_channels(const TcpOptions& options) {
    if (sodium_init() < 0) return Error{ErrorCode::internal, "cannot initialize libsodium"};
    std::vector<std::string> further;
    for (const std::string& given : options.also_advertise) {
        auto endpoint = choose_advertised(inbox_.bound_endpoint(), given, options.surroundings);
        if (!endpoint) return endpoint.error();
        if (*endpoint == advertised_) {
            return Error{ErrorCode::bad_argument,
                         "MemberOptions::also_advertise (" + given +
                             ") is this member's first endpoint too: set MemberOptions::advertise "
                             "to its endpoint on the other network"};
        }
        further.push_back(std::move(*endpoint));
    }
    const std::uint16_t port = base::parse_endpoint(inbox_.bound_endpoint())->port;
    DatagramPort::Slot slot;
    if (port == options.beacon_port) {
        datagram_problem_ = "cannot use UDP port " + std::to_string(port) + ": the beacon uses it";
    } else if (auto taken = inbox_.take_datagram_slot()) {
        slot = std::move(*taken);
    } else {
        datagram_problem_ = taken.error().message;
    }
    channels_ = std::make_unique<PeerChannels>(
        PeerChannels::Options{options.group, advertised_, std::move(further), options.dscp},
        std::move(slot), curve_.get());
    channels_->set_time(io::read_monotonic());
    channels_watch_.emplace(poller_, channels_->fd(), POLLIN);
    links_.use_channels(*channels_);
    inbox_.announce_channels();
    return Done{};
}

/// Sends what is queued, and updates the poller. Returns the time by which the links need
/// attention.
base::Nanos TcpTransport::prepare(std::span<const int> others, base::Nanos now) {
    const base::Nanos due = links_.prepare(now);
    for (Fd& socket : links_.take_offered()) inbox_.listen_to(std::move(socket), now);
    // The resolver opens its descriptor at the first lookup, which the links may just have made.
    if (!resolver_watch_ && resolver_.wake_fd() >= 0)
        resolver_watch_.emplace(poller_, resolver_.wake_fd(), POLLIN);
    transient_.clear();
    for (const int other : others) transient_.push_back({other, POLLIN, 0});
    prober_.add_to(transient_);
    return due;
}

bool TcpTransport::wait(base::Nanos timeout, std::span<const int> others) {
    const base::Nanos now = io::read_monotonic();
    return wait_from(now, timeout >= base::never - now ? base::never : now + timeout, others);
}

bool TcpTransport::wait_from(base::Nanos now, base::Nanos end, std::span<const int> others) {
    while (true) {
        const base::Nanos links_due = prepare(others, now);
        const base::Nanos collect_at =
            links_.has_news() ? now : std::min(prober_.next_deadline(), inbox_.deadline());
        const std::size_t ready =
            poller_.wait(now, std::min({end, links_due, collect_at}), transient_);
        now = poller_.woke_at();
        const std::size_t done = links_.advance(now);
        if (ready > done || now >= collect_at || links_.has_news()) return true;
        if (now >= end) return false;
    }
}

void TcpTransport::follow_address() {
    const base::Nanos now = poller_.woke_at();
    own_->hear_at(beacon_.heard_at());
    const auto change =
        own_->follow(now, [this](const SocketAddress& at) { return inbox_.is_reached_at(at); });
    if (!change) return;
    advertised_ = own_->get();
    if (channels_) channels_->move_to(advertised_);
    links_.set_sources(change->source ? std::vector{*change->source}
                                      : std::vector<AssignedAddress>());
    for (const SocketAddress& each : change->abandoned) links_.redial_connections_from(each, now);
}

void TcpTransport::collect(std::vector<io::TransportEvent>& out, std::size_t max_frames,
                           std::size_t max_bytes) {
    if (own_) follow_address();
    if (is_ready(resolver_watch_) && resolver_.collect()) links_.names_resolved();
    if (prober_.next_deadline() != base::never) prober_.collect(io::read_monotonic(), out);
    if (is_ready(beacon_watch_)) beacon_.collect(max_datagrams_per_turn, out);
    links_.take_events(out);
    inbox_.collect(max_frames, channels_ ? from_streams_ : out, max_bytes);
    if (channels_) {
        channels_->collect(is_ready(channels_watch_), from_streams_, out);
        from_streams_.clear();
        if (channels_->take_book_change()) links_.update_further_endpoints(channels_->now());
        for (const std::string& endpoint : channels_->take_new_peers())
            links_.expedite_dial(endpoint, channels_->now());
    }
    for (ReverseConnection& offered : inbox_.take_offers())
        links_.take_way_back(std::move(offered));
    if (gate_) gate_->take_events(out);
    if (watched_keys_) watched_keys_->take_events(out);
}

Result<std::unique_ptr<TcpTransport>> TcpTransport::open(const TcpOptions& options,
                                                         BeaconLine beacon) {
    if (auto left = io::try_descriptors(first_descriptors, "listening on " + options.listen); !left)
        return left.error();
    std::unique_ptr<Curve> curve;
    if (options.security.enabled()) {
        auto opened = Curve::open(options.security);
        if (!opened) return opened.error();
        curve = std::move(*opened);
    }
    std::unique_ptr<TcpTransport> opened(
        new TcpTransport(options, std::move(curve), std::move(beacon)));
    if (auto started = opened->start(options); !started) return started.error();
    return opened;
}

Result<> TcpTransport::start(const TcpOptions& options) {
    auto share = options.ports == nullptr ? std::unique_ptr<PortShare>()
                                          : options.ports->share(options.listen, options.group,
                                                                 options.security, options.dscp);
    if (!share) return share.error();
    auto bound = inbox_.open(options.listen, options.frame_bytes, curve_.get(), std::move(*share),
                             options.dscp);
    if (!bound) return bound.error();
    if (curve_) {
        watched_keys_ = std::make_shared<WatchedKeys>(curve_->shared_ring());
        Refresher unshared(Refresher::Subject::keys);
        auto watch = (options.keys != nullptr ? *options.keys : unshared).add(watched_keys_);
        if (!watch) return watch.error();
        key_watch_ = std::move(*watch);
    } else if (options.accounts) {
        if (!inbox_.use_gate(gate_.emplace(*options.accounts)))
            return io::no_descriptors("listening on " + options.listen);
        links_.use_gate(*gate_);
    }
    auto advertised =
        choose_advertised(inbox_.bound_endpoint(), options.advertise, options.surroundings);
    if (!advertised) return advertised.error();
    advertised_ = std::move(*advertised);
    std::vector<std::string> endpoints = options.also_advertise;
    endpoints.insert(endpoints.begin(), advertised_);
    links_.set_sources(find_assigned(endpoints));
    if (options.channels) {
        if (auto opened = open_channels(options); !opened) return opened.error();
    }
    const std::string& told =
        options.advertise.empty() ? inbox_.bound_endpoint() : options.advertise;
    const auto where = base::parse_endpoint(told);
    // With further networks, the member keeps its identity when the first one fails.
    const bool may_move = options.addresses != nullptr && options.also_advertise.empty();
    if (may_move && where && is_wildcard(where->host)) {
        own_ = std::make_shared<OwnEndpoint>(told, options.surroundings, advertised_);
        auto watch = options.addresses->add(own_);
        if (!watch) return watch.error();
        address_watch_ = std::move(*watch);
    }
    return Done{};
}

void TcpTransport::probe(const std::string& endpoint) {
    std::span<const std::string> further;
    if (channels_) further = channels_->further_endpoints_of(endpoint);
    prober_.probe(endpoint, io::read_monotonic(), further, links_.sources());
}

bool TcpTransport::is_own(const std::string& source) const {
    // A socket on the IPv6 wildcard reports an IPv4 source with this prefix.
    constexpr std::string_view mapped = "::ffff:";
    const bool is_mapped = source.starts_with(mapped) && source.find('.') != std::string::npos;
    return !source.empty() && is_of_this_host(is_mapped ? source.substr(mapped.size()) : source);
}

void TcpTransport::offer_way_back(const std::string& endpoint, const std::string& group) {
    links_.offer_way_back(endpoint, Payload(ReverseConnectionOffer{group, advertised_}.frame()));
}

io::UnseenDrops TcpTransport::dropped() const {
    io::UnseenDrops dropped = inbox_.dropped();
    if (channels_) dropped.garbage += channels_->invalid();
    return dropped;
}

}  // namespace quorate::net
