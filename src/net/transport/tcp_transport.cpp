#include "net/transport/tcp_transport.h"

#include <poll.h>
#include <sodium.h>

#include <algorithm>
#include <utility>

#include "io/monotonic_clock.h"
#include "io/spare.h"
#include "net/addresses/interfaces.h"
#include "net/addresses/own_endpoint.h"
#include "net/addresses/resolver.h"
#include "net/datagram/peer_channels.h"
#include "net/security/curve.h"
#include "net/security/watched_keys.h"
#include "net/transport/poller.h"
#include "net/transport/prober.h"
#include "net/transport/reverse_connection.h"
#include "net/transport/stream_inbox.h"
#include "net/transport/stream_links.h"

namespace quorate::net {

namespace {

constexpr std::size_t max_datagrams_per_turn = 64;
/// What a transport opens at once, and its first links and connections. Without any to spare it
/// would be a member in name alone.
constexpr std::size_t first_descriptors = 32;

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

class TcpTransport::Impl {
public:
    Impl(const TcpOptions& options, std::unique_ptr<Curve> curve, BeaconLine beacon)
        : curve_(std::move(curve)),
          prober_(resolver_, options.dscp),
          links_({.link_messages = options.link_messages,
                  .link_bytes = options.link_bytes,
                  .frame_bytes = options.frame_bytes,
                  .redial_after = options.redial_after,
                  .dscp = options.dscp},
                 resolver_, curve_.get()),
          beacon_(std::move(beacon)) {}

    Result<> open_channels(const TcpOptions& options);
    bool wait(base::Nanos timeout, std::span<const int> others);
    void collect(std::vector<io::TransportEvent>& out, std::size_t max_frames);

    const std::unique_ptr<Curve> curve_;  ///< null: everything in clear
    std::shared_ptr<Refresher::Thread> key_watch_;
    std::shared_ptr<WatchedKeys> watched_keys_;  ///< null likewise
    std::optional<AccountGate> gate_;
    Resolver resolver_;
    Prober prober_;
    StreamLinks links_;
    StreamInbox inbox_;
    std::unique_ptr<PeerChannels> channels_;  ///< null without TcpOptions::channels
    std::string datagram_problem_;
    BeaconLine beacon_;
    std::string advertised_;
    std::shared_ptr<OwnEndpoint> own_;  ///< null: advertised_ stays as it is
    std::shared_ptr<Refresher::Thread> address_watch_;
    Poller poller_;

private:
    /// Places in fds_; behind them come the sockets of others, then probes, links and what comes
    /// in.
    enum Place : std::size_t { names, datagrams, packets, first_other };
    void gather(std::span<const int> others, base::Nanos now);
    void follow_address();
    bool found(Place place) const { return place < fds_.size() && fds_[place].revents != 0; }

    std::vector<pollfd> fds_;
    std::vector<io::TransportEvent> from_streams_;  ///< scratch space for collect()
    io::ConnectionId newest_polled_ = 0;
};

Result<> TcpTransport::Impl::open_channels(const TcpOptions& options) {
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
    links_.use_channels(*channels_);
    inbox_.announce_channels();
    return Done{};
}

void TcpTransport::Impl::gather(std::span<const int> others, base::Nanos now) {
    fds_.clear();
    fds_.push_back({resolver_.wake_fd(), POLLIN, 0});
    fds_.push_back({beacon_.fd(), POLLIN, 0});
    fds_.push_back({channels_ ? channels_->fd() : -1, POLLIN, 0});
    for (const int other : others) fds_.push_back({other, POLLIN, 0});
    prober_.add_to(fds_);
    links_.add_to(fds_, now);
    for (Fd& socket : links_.take_offered()) inbox_.listen_to(std::move(socket), now);
    inbox_.add_to(fds_, now);
    // A new incoming connection may have the number of a closed one. Links and probes begin with
    // POLLOUT, and the other descriptors last as long as the transport.
    if (std::exchange(newest_polled_, inbox_.newest()) != inbox_.newest()) poller_.reset();
}

bool TcpTransport::Impl::wait(base::Nanos timeout, std::span<const int> others) {
    base::Nanos now = io::read_monotonic();
    const base::Nanos end = timeout >= base::never - now ? base::never : now + timeout;
    while (true) {
        gather(others, now);
        const bool at_once = links_.has_news() || inbox_.has_more();
        const base::Nanos wake = std::min({end, prober_.next_deadline(), links_.next_deadline()});
        const std::size_t ready = poller_.wait(fds_, at_once ? base::Nanos(0) : wake - now);
        now = io::read_monotonic();
        const std::size_t done = links_.advance(fds_, now);
        if (ready > done || at_once || links_.has_news() || now >= prober_.next_deadline())
            return true;
        if (now >= end) return false;
    }
}

void TcpTransport::Impl::follow_address() {
    const base::Nanos now = io::read_monotonic();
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

void TcpTransport::Impl::collect(std::vector<io::TransportEvent>& out, std::size_t max_frames) {
    if (own_) follow_address();
    if (found(names) && resolver_.collect()) links_.names_resolved();
    if (prober_.next_deadline() != base::never) prober_.collect(io::read_monotonic(), out);
    if (found(datagrams)) beacon_.collect(max_datagrams_per_turn, out);
    links_.take_events(out);
    inbox_.collect(fds_, max_frames, channels_ ? from_streams_ : out);
    if (channels_) {
        channels_->collect(found(packets), from_streams_, out);
        from_streams_.clear();
        if (channels_->take_book_change()) links_.update_further_endpoints(channels_->now());
        for (const std::string& endpoint : channels_->take_new_peers())
            links_.expedite_dial(endpoint, channels_->now());
    }
    for (ReverseConnection& offered : inbox_.take_offers())
        links_.take_way_back(std::move(offered));
    if (gate_) gate_->take_events(out);
    if (watched_keys_) watched_keys_->take_events(out);
    fds_.clear();
}

Result<std::unique_ptr<TcpTransport>> TcpTransport::open(const TcpOptions& options,
                                                         BeaconLine beacon) {
    const std::string user = "listening on " + options.listen;
    if (auto left = io::try_descriptors(first_descriptors, user); !left) return left.error();
    std::unique_ptr<Curve> curve;
    if (options.security.enabled()) {
        auto opened = Curve::open(options.security);
        if (!opened) return opened.error();
        curve = std::move(*opened);
    }
    auto impl = std::make_unique<Impl>(options, std::move(curve), std::move(beacon));
    const Curve* keys = impl->curve_.get();
    auto share = options.ports == nullptr ? std::unique_ptr<PortShare>()
                                          : options.ports->share(options.listen, options.group,
                                                                 options.security, options.dscp);
    if (!share) return share.error();
    auto bound = impl->inbox_.open(options.listen, options.frame_bytes, keys, std::move(*share),
                                   options.dscp);
    if (!bound) return bound.error();
    if (keys != nullptr) {
        impl->watched_keys_ = std::make_shared<WatchedKeys>(keys->shared_ring());
        Refresher unshared(Refresher::Subject::keys);
        auto watch = (options.keys != nullptr ? *options.keys : unshared).add(impl->watched_keys_);
        if (!watch) return watch.error();
        impl->key_watch_ = std::move(*watch);
    } else if (options.accounts) {
        if (!impl->inbox_.use_gate(impl->gate_.emplace(*options.accounts)))
            return io::no_descriptors(user);
        impl->links_.use_gate(*impl->gate_);
    }
    auto advertised =
        choose_advertised(impl->inbox_.bound_endpoint(), options.advertise, options.surroundings);
    if (!advertised) return advertised.error();
    impl->advertised_ = std::move(*advertised);
    std::vector<std::string> endpoints = options.also_advertise;
    endpoints.insert(endpoints.begin(), impl->advertised_);
    impl->links_.set_sources(find_assigned(endpoints));
    if (options.channels) {
        if (auto opened = impl->open_channels(options); !opened) return opened.error();
    }
    const std::string& told =
        options.advertise.empty() ? impl->inbox_.bound_endpoint() : options.advertise;
    const auto where = base::parse_endpoint(told);
    // With further networks, the member keeps its identity when the first one fails.
    const bool may_move = options.addresses != nullptr && options.also_advertise.empty();
    if (may_move && where && is_wildcard(where->host)) {
        impl->own_ = std::make_shared<OwnEndpoint>(told, options.surroundings, impl->advertised_);
        auto watch = options.addresses->add(impl->own_);
        if (!watch) return watch.error();
        impl->address_watch_ = std::move(*watch);
    }
    return std::unique_ptr<TcpTransport>(new TcpTransport(std::move(impl)));
}

TcpTransport::TcpTransport(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
TcpTransport::~TcpTransport() = default;

bool TcpTransport::send(const std::string& endpoint, io::OutgoingFrame frame) {
    return impl_->links_.send(endpoint, std::move(frame));
}

bool TcpTransport::send_ahead(const std::string& endpoint, io::OutgoingFrame frame) {
    return impl_->links_.send_ahead(endpoint, std::move(frame));
}

bool TcpTransport::stream_ahead(const std::string& endpoint, io::OutgoingFrame frame) {
    return impl_->links_.send_ahead(endpoint, std::move(frame), false);
}

bool TcpTransport::is_held_up(const std::string& endpoint) const {
    return impl_->links_.is_held_up(endpoint);
}

bool TcpTransport::may_be_held_up(const std::string& endpoint) const {
    return impl_->links_.may_be_held_up(endpoint);
}

void TcpTransport::flush() {
    impl_->links_.flush();
}

void TcpTransport::close(const std::string& endpoint) {
    impl_->links_.close(endpoint);
}

void TcpTransport::close_others(const std::function<bool(const std::string&)>& keeps) {
    impl_->links_.close_others(keeps);
}

void TcpTransport::probe(const std::string& endpoint) {
    std::span<const std::string> further;
    if (impl_->channels_) further = impl_->channels_->further_endpoints_of(endpoint);
    impl_->prober_.probe(endpoint, io::read_monotonic(), further, impl_->links_.sources());
}

void TcpTransport::monitor(const std::string& endpoint) {
    impl_->links_.monitor(endpoint);
}

std::span<const io::MeasuredPath> TcpTransport::paths(const std::string& endpoint) const {
    return impl_->links_.paths(endpoint);
}

std::string_view TcpTransport::datagram_problem() const {
    return impl_->datagram_problem_;
}

std::uint64_t TcpTransport::datagram_send_errors() const {
    return impl_->channels_ ? impl_->channels_->send_errors() : 0;
}

void TcpTransport::report_no_progress() {
    if (impl_->channels_) impl_->channels_->report_no_progress();
}

void TcpTransport::set_heartbeat(base::Nanos heartbeat) {
    if (impl_->channels_) impl_->channels_->set_heartbeat(heartbeat);
}

void TcpTransport::announce(Payload datagram) {
    impl_->beacon_.announce(datagram.view());
}

const std::string& TcpTransport::endpoint() const {
    return impl_->advertised_;
}

base::PublicKey TcpTransport::key() const {
    return impl_->curve_ ? impl_->curve_->public_key() : base::PublicKey();
}

bool TcpTransport::lets_in(const base::PublicKey& key) const {
    return impl_->links_.lets_in(key);
}

void TcpTransport::learn_key(const std::string& endpoint, const base::PublicKey& key) {
    impl_->links_.learn_key(endpoint, key);
}

bool TcpTransport::send_to_reader(const std::string& endpoint, const base::PublicKey& key,
                                  io::OutgoingFrame frame) {
    return impl_->links_.send_to_reader(endpoint, key, std::move(frame));
}

std::string TcpTransport::key_file(const base::PublicKey& key) const {
    return impl_->links_.key_file(key);
}

std::uint64_t TcpTransport::keys_digest() const {
    return impl_->curve_ ? impl_->curve_->ring().digest() : 0;
}

std::string TcpTransport::source_of(io::ConnectionId connection) const {
    return impl_->inbox_.source_of(connection);
}

bool TcpTransport::is_own(const std::string& source) const {
    // A socket on the IPv6 wildcard reports an IPv4 source with this prefix.
    constexpr std::string_view mapped = "::ffff:";
    const bool is_mapped = source.starts_with(mapped) && source.find('.') != std::string::npos;
    const std::string host = is_mapped ? source.substr(mapped.size()) : source;
    const auto has_host = [&host](const Interface& each) { return each.is(host); };
    return !host.empty() && (is_loopback(host) || std::ranges::any_of(interfaces(), has_host));
}

bool TcpTransport::no_key_fits(const std::string& endpoint) const {
    return impl_->links_.no_key_fits(endpoint);
}

bool TcpTransport::knock(const std::string& endpoint, const base::PublicKey& key, Payload frame) {
    return impl_->links_.knock(endpoint, key, frame);
}

void TcpTransport::offer_way_back(const std::string& endpoint, const std::string& group) {
    impl_->links_.offer_way_back(
        endpoint, Payload(ReverseConnectionOffer{group, impl_->advertised_}.frame()));
}

bool TcpTransport::wait(base::Nanos timeout, std::span<const int> others) {
    return impl_->wait(timeout, others);
}

base::Nanos TcpTransport::slept() const {
    return impl_->poller_.slept();
}

void TcpTransport::set_redial_after(base::Nanos time) {
    impl_->links_.set_redial_after(time);
}

void TcpTransport::collect(std::vector<io::TransportEvent>& out, std::size_t max_frames) {
    impl_->collect(out, max_frames);
}

void TcpTransport::close_all(std::chrono::milliseconds linger) {
    impl_->links_.close_all(linger);
}

std::string TcpTransport::beacon_problem() const {
    return impl_->beacon_.problem();
}

io::UnseenDrops TcpTransport::dropped() const {
    io::UnseenDrops dropped = impl_->inbox_.dropped();
    if (impl_->channels_) dropped.garbage += impl_->channels_->invalid();
    return dropped;
}

}  // namespace quorate::net
