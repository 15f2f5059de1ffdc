// The part of StreamLinks that deals with UDP and redundant networks. It attaches each TCP link to
// the peer's channel, which orders frames across UDP and TCP. It also moves connections to a
// working network, and reports the state of each path (the route to one of a peer's endpoints).
#include <algorithm>

#include "net/datagram/peer_channels.h"
#include "net/transport/dead_connection.h"
#include "net/transport/stream_links.h"

namespace quorate::net {

namespace {
constexpr base::Nanos time_to_measure = std::chrono::seconds(1);
}  // namespace

/// Attaches `link`, which has just completed its handshake, to the peer's channel.
///
/// Only the main link to a peer (the one in `links_`) is attached, and only if the peer supports
/// channels. Any other link sends its frames directly over TCP.
void StreamLinks::attach_channel(Link& link) {
    if (channels_ == nullptr) return;
    const auto main = links_.find(link.endpoint);
    if (link.stream.peer_has_channels() && main != links_.end() && &main->second == &link) {
        link.peer = &channels_->channel_for(link.endpoint);
        link.peer->set_source(link.path_of(link.at),
                              local_address(link.stream.socket()).value_or(SocketAddress{}));
        share_addresses(link);
        return link.peer->attach(link.stream, link.search.trying().value_or(PublicKey{}));
    }
    detach_channel(link);
    // This connection has no channel, so drop any control frames queued for an earlier one.
    std::vector<io::OutgoingFrame> frames = take_data_frames(link.stream);
    // `only_key` marks a temporary link that delivers a single frame (see knock()). Send this
    // member's addresses on its other networks before that frame, so that the peer can reply even
    // if the primary address is unreachable.
    if (link.only_key && link.stream.peer_has_channels()) {
        if (auto addresses = channels_->address_frame()) link.stream.push(std::move(*addresses));
    }
    for (io::OutgoingFrame& frame : frames) link.stream.push(std::move(frame));
}

void StreamLinks::detach_channel(Link& link) {
    if (link.peer != nullptr) std::exchange(link.peer, nullptr)->detach();
}

/// Sets the addresses for the channel's datagrams on each path. The path that carries the TCP
/// connection uses that connection's addresses (attach_channel() sets the source). Every other path
/// sends to the first resolved address of its endpoint.
void StreamLinks::share_addresses(const Link& link) const {
    if (link.peer == nullptr) return;
    for (std::size_t i = link.addresses.size(); i-- > 0;) {
        const std::size_t path = link.path_of(i);
        if (path == link.path_of(link.at)) continue;
        const SocketAddress& to = link.addresses[i];
        link.peer->set_address(path, to);
        link.peer->set_source(path, choose_source(sources_, to).value_or(SocketAddress{}));
    }
    link.peer->set_address(link.path_of(link.at), link.addresses[link.at]);
}

void StreamLinks::update_further_endpoints(base::Nanos now) {
    for (auto& [endpoint, link] : links_) follow_further_endpoints(link, now);
}

void StreamLinks::expedite_dial(const std::string& endpoint, base::Nanos now) {
    const auto found = links_.find(endpoint);
    if (found != links_.end()) expedite_dial(found->second, now);
}

void StreamLinks::expedite_dial(Link& link, base::Nanos now) {
    if (link.stream.is_connected()) return;
    if (!link.stream.is_disconnected()) {
        if (link.is_reverse) return;  // The peer has already established this connection.
        // The abandoned dial has not tested its key, so the search must not skip that key.
        link.search.start_again();
        link.wants_dial = true;
    }
    redial(link, now);
}

void StreamLinks::follow_further_endpoints(Link& link, base::Nanos now) {
    if (channels_ == nullptr) return;
    const auto further = channels_->further_endpoints_of(link.endpoint);
    if (std::ranges::equal(further, link.further)) return;
    link.further.assign(further.begin(), further.end());
    link.by_name |= std::ranges::any_of(further, [](const std::string& endpoint) {
        return !fixed_address(*base::parse_endpoint(endpoint));
    });
    follow_name(link, now, false);
    // If the link is not connected, redial at once. A dial in progress may have a long timeout,
    // which would delay the first attempt on the new addresses.
    expedite_dial(link, now);
}

/// Redials on the best path if channel::decide_redial() advises it. The channel then resends the
/// unacknowledged frames.
void StreamLinks::choose_path(Link& link, base::Nanos now) {
    const channel::Channel& channel = link.peer->channel();
    const bool is_restored = link.peer->take_restored();
    const bool may_be_stalled = is_restored || channel.loses_only_long_packets(now);
    if (channel.paths().size() < 2 && !may_be_stalled) return;
    link.peer->channel().set_stream_path(link.path_of(link.at));
    const auto best_path = channel::choose_path(channel, link.path_of(link.at));
    std::size_t best = 0;
    while (best < link.addresses.size() && link.path_of(best) != best_path) ++best;
    if (best == link.addresses.size()) return;
    if (link.path_of(best) == link.path_of(link.at)) best = link.at;

    const bool is_connected = link.stream.is_connected();
    const channel::ConnectionState connection{
        .path = link.path_of(link.at),
        .is_connected = is_connected,
        .is_open = link.stream.is_open(),
        .open_since = link.open_since,
        .is_restored = is_restored,
        .is_retransmitting =
            may_be_stalled && is_connected && is_retransmitting(link.stream.socket())};
    if (!channel::decide_redial(channel, connection, link.path_of(best), link, now)) return;
    link.at = best;
    link.search.start_again();
    redial(link, now);
    link.peer->channel().redialled();
    deadline_ = std::min(deadline_, channel.deadline());
}

void StreamLinks::monitor(const std::string& endpoint) {
    Link* const link = channels_ != nullptr ? find_or_open(endpoint) : nullptr;
    if (link == nullptr) return;
    link->wants_dial = link->stream.is_disconnected();
    if (link->peer != nullptr) link->peer->monitor();
}

std::span<const io::MeasuredPath> StreamLinks::paths(const std::string& endpoint) const {
    const auto found = links_.find(endpoint);
    if (found == links_.end()) return {};
    const Link& link = found->second;
    const auto measured =
        link.peer != nullptr ? link.peer->channel().paths() : std::span<const channel::Path>();
    const bool has_datagrams = link.peer != nullptr && link.peer->channel().is_up();
    const bool is_open = link.stream.is_open();
    // Do not report a new link's paths as `down` or `tcp_only` yet. The link may still be dialling,
    // and datagrams do not start until a few round trips after TCP connects.
    const bool is_starting =
        is_open ? link.peer != nullptr && channels_->now() < link.open_since + time_to_measure
                : !link.heard && link.rounds == 0;
    const bool has_tcp = is_open && (link.peer == nullptr || link.peer->hears_stream());
    const auto all = std::span(reported_).first(1 + link.further.size());
    for (std::size_t i = 0; i < all.size(); ++i) {
        io::MeasuredPath& path = all[i];
        path = {i == 0 ? link.endpoint : link.further[i - 1]};
        if (has_datagrams && i < measured.size()) {
            path.state = measured[i].state;
            if (path.state != PathState::up) continue;
            path.round_trip = measured[i].round_trip;
            path.loss = measured[i].loss;
        } else if (!is_starting && (!has_tcp || i == link.path_of(link.at))) {
            path.state = has_tcp ? PathState::tcp_only : PathState::down;
        }
    }
    return all;
}

}  // namespace quorate::net
