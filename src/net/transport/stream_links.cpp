#include "net/transport/stream_links.h"

#include <algorithm>

#include "io/monotonic_clock.h"
#include "net/datagram/peer_channels.h"
#include "net/transport/dead_connection.h"

namespace quorate::net {

namespace {

/// How long a closed link may keep trying to send its queued frames.
constexpr base::Nanos closes_within = std::chrono::seconds(1);
/// The timeout for offering a reverse connection. It allows for the several round trips of the dial
/// and handshake, even on a slow network.
constexpr base::Nanos offered_within = std::chrono::seconds(2);
/// How long a dial may take on a real-time control network. Closing a link that is older than this
/// and has never connected drops its queued frames at once.
constexpr base::Nanos fast_dial_time = std::chrono::milliseconds(100);
/// How often a link asks the resolver whether its host name has new addresses.
constexpr base::Nanos follow_again_after = std::chrono::seconds(1);
/// An upper bound on the bytes in the kernels' buffers at both ends of a connection.
constexpr std::uint64_t most_in_transit = 64 << 20;
/// A channel may keep this many bytes of sent frames for retransmission even beyond `link_bytes`.
/// Otherwise a link with a small limit would lose frames if its LAN failed during a short burst.
constexpr std::size_t least_kept_in_transit = 128 << 10;
/// The limit on handshake steps per loop iteration. A CURVE step takes 0.1 ms or more, and must not
/// delay timers.
constexpr std::size_t openings_at_once = 8;
/// The bytes that all links together may write at a time; the kernel takes 1 to 2 ms to write them.
/// Each link gets at least `least_share`, even if the total then exceeds this limit.
constexpr std::size_t written_at_once = 1024 * 1024;
constexpr std::size_t least_share = 64 * 1024;
/// A frame that is queued behind at most this many bytes is not noticeably delayed.
constexpr std::size_t short_wait_bytes = 64 * 1024;
/// The maximum number of addresses that knock() dials for one host name. The name comes from an
/// unauthenticated datagram, and may resolve to unrelated hosts.
constexpr std::size_t max_addresses_per_dial = 4;
/// The id of every link's Poller::Watch. No incoming connection has it.
constexpr std::uint64_t link_watch_id = UINT64_MAX;

}  // namespace

StreamLinks::StreamLinks(const LinkLimits& limits, Poller& poller, Resolver& resolver,
                         const Curve* curve)
    : limits_(limits), poller_(poller), resolver_(resolver), curve_(curve) {
    if (curve_ == nullptr) return;
    generation_ = curve_->ring().generation();
    keys_ = curve_->ring().keys();
}

bool StreamLinks::send(const std::string& endpoint, io::OutgoingFrame frame) {
    if (frame.size() > limits_.frame_bytes) return false;
    Link* const link = find_or_open(endpoint);
    return link != nullptr && push(*link, std::move(frame));
}

/// Returns whether `frame` fits within the link's limits. An empty link accepts any frame.
bool StreamLinks::has_room(const Link& link, const io::OutgoingFrame& frame) const {
    const channel::Channel* const channel = link.peer != nullptr ? &link.peer->channel() : nullptr;
    const std::size_t waiting =
        link.stream.waiting() + link.deferred.size() + (channel ? channel->queued_frames() : 0);
    const std::uint64_t bytes = link.stream.waiting_bytes() + link.deferred.bytes() +
                                (channel ? channel->unstreamed_bytes() : 0);
    return waiting == 0 ||
           (waiting < limits_.link_messages && bytes + frame.size() <= limits_.link_bytes);
}

bool StreamLinks::push(Link& link, io::OutgoingFrame frame) const {
    if (!has_room(link, frame)) return false;
    channel::Channel* const channel = link.peer != nullptr ? &link.peer->channel() : nullptr;
    if (channel == nullptr) {
        link.stream.push(std::move(frame));
        return true;
    }
    // The channel keeps a copy of each frame from send() until the peer acknowledges it. So the
    // link's queue and the frames that the kernel has accepted share `link_bytes`.
    if (channel->kept_bytes() >
        std::max(limits_.link_bytes, link.stream.waiting_bytes() + least_kept_in_transit)) {
        // If TCP lags or reconnects, apply backpressure and keep the copies, so that a connection
        // failure loses no frame. Otherwise the limit is too small for the data in flight: free the
        // copies and leave retransmission to TCP, rather than fail a send that TCP can carry.
        if (is_backlogged(link) || !link.stream.is_open()) return false;
        channel->stop_keeping(channels_->now());
    }
    // Bound the copies even if `link_bytes` is very large. If more bytes are unacknowledged than
    // the socket buffers can hold, the peer is reading frames without acknowledging them. Treat the
    // link as full.
    if (channel->kept_bytes() > most_in_transit + limits_.frame_bytes + link.stream.waiting_bytes())
        return false;
    channel->send(std::move(frame), channels_->now());
    return true;
}

bool StreamLinks::is_held_up(const std::string& endpoint) const {
    const auto found = links_.find(endpoint);
    if (found == links_.end()) {
        const auto reader = reader_links_.find(endpoint);
        return reader != reader_links_.end() && is_backlogged(reader->second);
    }
    const Link& link = found->second;
    return is_backlogged(link) ||
           (link.peer != nullptr && link.peer->channel().is_held_up(channels_->now()));
}

bool StreamLinks::may_be_held_up(const std::string& endpoint) const {
    const auto found = links_.find(endpoint);
    if (found == links_.end()) return is_held_up(endpoint);
    const Link& link = found->second;
    return is_backlogged(link) ||
           (link.peer != nullptr && link.peer->channel().may_be_held_up(channels_->now()));
}

bool StreamLinks::is_backlogged(const Link& link) const {
    const OutgoingStream& stream = link.stream;
    if (!stream.is_open() || stream.waiting_bytes() <= short_wait_bytes) return false;
    // If the last write stopped early, a queue of more than short_wait_bytes means congestion.
    // Otherwise the link is congested only if its queue will not fit into the next write.
    return stream.is_backlogged() || stream.waiting_bytes() > write_budget_per_link();
}

/// Also returns true before the write that will find the socket full.
bool StreamLinks::expects_backlog(const Link& link) const {
    return is_backlogged(link) ||
           (link.stream.is_open() && link.stream.waiting_bytes() > OutgoingStream::most_unsent);
}

bool StreamLinks::send_ahead(const std::string& endpoint, io::OutgoingFrame frame,
                             bool prefers_datagram) {
    const auto found = links_.find(endpoint);
    if (found == links_.end() || frame.size() > limits_.frame_bytes)
        return send(endpoint, std::move(frame));
    Link& link = found->second;
    link.carries_heartbeats = true;
    if (prefers_datagram && link.peer != nullptr &&
        link.peer->channel().send_ahead(frame, channels_->now()))
        return true;
    const bool is_unreachable =
        link.rounds > 0 && (link.peer == nullptr || !link.peer->channel().is_up());
    // The first frame is never deferred, because a queued frame is what keeps the link dialling.
    if (prefers_datagram && is_unreachable && link.stream.waiting() > 0 && has_room(link, frame)) {
        link.deferred.push(std::move(frame));
        return true;
    }
    if (!is_backlogged(link) && push(link, frame)) return true;
    if (!link.stream.is_open() || (link.peer != nullptr && link.peer->channel().is_blocked()))
        return false;
    if (!link.ahead) link.ahead = std::make_unique<Link>(second_link_to(link));
    link.ahead->is_used = true;
    // The handshakes take three round trips or more. Until they end, only a datagram can overtake.
    if (!prefers_datagram && link.peer != nullptr && !link.ahead->stream.is_open())
        link.peer->channel().send_copy_ahead(frame, channels_->now());
    // Until the second connection is open, also queue the frame on the first, so that it still
    // arrives if the second connection fails.
    const bool comes_late = !link.ahead->stream.is_open() && push(link, frame);
    return push(*link.ahead, std::move(frame)) || comes_late;
}

/// Dials the second connection of a backlogged link without datagrams, which its next heartbeat
/// needs. Returns true while the backlog must wait for that handshake. It would otherwise fill the
/// network's queues, which would delay or drop the handshake's packets.
bool StreamLinks::awaits_second_connection(Link& link, base::Nanos now) {
    // No dial reaches a peer that had to offer a reverse connection.
    if (!expects_backlog(link) || !link.carries_heartbeats || link.is_reverse ||
        (link.peer != nullptr && link.peer->channel().is_up()))
        return false;
    if (!link.ahead) {
        link.ahead = std::make_unique<Link>(second_link_to(link));
        link.ahead->wants_dial = true;
    }
    const base::Nanos until = link.ahead->opened + channel::handshake_head_start;
    if (link.ahead->stream.is_open() || now >= until) return false;
    deadline_ = std::min(deadline_, until);
    return true;
}

void StreamLinks::flush() {
    if (channels_ != nullptr) channels_->transmit(io::read_monotonic());
    for (auto& [endpoint, link] : links_) {
        const std::size_t bytes = link.stream.waiting_bytes();
        if (bytes > 0 && bytes <= short_wait_bytes) link.stream.write(write_budget_per_link());
    }
}

/// Returns a new link to the address that the open `link` is connected to.
StreamLinks::Link StreamLinks::second_link_to(const Link& link) {
    Link second;
    second.endpoint = link.endpoint;
    second.where = link.where;
    second.addresses = {link.addresses[link.at]};
    second.search = link.search;
    second.segment_limit = link.segment_limit;
    second.opened = io::read_monotonic();
    return second;
}

void StreamLinks::offer_way_back(const std::string& endpoint, Payload offer) {
    const auto found = links_.find(endpoint);
    if (found == links_.end() || !found->second.stream.is_open()) return;
    Link& once = closing_.emplace_back(second_link_to(found->second));
    once.offers = true;
    once.give_up_at = once.opened + offered_within;
    once.stream.push(std::move(offer));
}

void StreamLinks::take_way_back(ReverseConnection offered) {
    auto& links = lets_in(offered.key) ? links_ : reader_links_;
    const auto found = links.find(offered.endpoint);
    const auto from = remote_address(offered.socket.get());
    if (found == links.end() || !from) return;
    Link& link = found->second;
    const auto is_from = [&](const SocketAddress& address) { return same_host(*from, address); };
    if (link.stream.is_connected() || link.stream.waiting() == 0 ||
        std::none_of(link.addresses.begin(), link.addresses.end(), is_from)) {
        return;
    }
    link.dialled_at = io::read_monotonic();
    link.search = {};
    link.search.hint(offered.key);
    if (auto mechanism = make_mechanism(link, link.dialled_at)) {
        link.stream.take_over(std::move(offered.socket), std::move(mechanism), link.dialled_at);
        link.is_reverse = true;
    }
}

/// Returns an unconnected link, or nullopt if `endpoint` is invalid.
std::optional<StreamLinks::Link> StreamLinks::make_link(const std::string& endpoint,
                                                        base::Nanos now) {
    const auto where = base::parse_endpoint(endpoint);
    if (!where || where->port == 0) return std::nullopt;
    Link link;
    link.endpoint = endpoint;
    link.where = *where;
    link.opened = now;
    if (const auto digits = fixed_address(*where)) {
        link.addresses = {*digits};
    } else {
        link.by_name = true;
    }
    return link;
}

StreamLinks::Link* StreamLinks::find_or_open(const std::string& endpoint) {
    if (const auto found = links_.find(endpoint); found != links_.end()) return &found->second;
    const base::Nanos now = io::read_monotonic();
    auto link = make_link(endpoint, now);
    if (!link || links_.size() >= limits_.links) return nullptr;
    const auto hint = key_hints_.find(endpoint);
    if (hint != key_hints_.end()) link->search.hint(hint->second);
    follow_further_endpoints(*link, now);
    return &links_.emplace(endpoint, std::move(*link)).first->second;
}

/// Updates the link's addresses from the resolver. Reconnects if the host name no longer resolves
/// to the address in use. If the name has several addresses, emits a SeveralAddresses event when
/// they have changed or `news` is true.
void StreamLinks::follow_name(Link& link, base::Nanos now, bool news) {
    link.follow_name_at = now + follow_again_after;
    std::vector<SocketAddress> addresses = resolver_.look_up(link.where);
    const std::size_t of_name = addresses.size();
    std::vector<std::size_t> paths(of_name, 0);
    for (std::size_t i = 0; i < link.further.size(); ++i) {
        const HostPort where = *base::parse_endpoint(link.further[i]);
        for (const SocketAddress& address : resolver_.look_up(where)) addresses.push_back(address);
        paths.resize(addresses.size(), i + 1);
    }
    if (addresses.empty()) return;
    link.paths = std::move(paths);
    if (of_name > 1 && !link.is_for_reader && (news || addresses != link.addresses)) {
        io::SeveralAddresses several{link.endpoint, {}};
        for (const SocketAddress& address : std::span(addresses).first(of_name)) {
            several.each.push_back(HostPort{address.host(), link.where.port}.endpoint());
        }
        news_.emplace_back(std::move(several));
    }
    if (addresses == link.addresses) return;
    const auto present = link.addresses.empty() ? addresses.end()
                                                : std::find(addresses.begin(), addresses.end(),
                                                            link.addresses[link.at]);
    const bool known = present != addresses.end();
    link.at = known ? static_cast<std::size_t>(present - addresses.begin()) : 0;
    link.addresses = std::move(addresses);
    share_addresses(link);
    if (known) return;
    link.search.start_again();
    link.stream.hang_up();
    link.ahead.reset();
    link.dial_at = now;
}

void StreamLinks::names_resolved() {
    const base::Nanos now = io::read_monotonic();
    for (auto* links : {&links_, &reader_links_}) {
        for (auto& [endpoint, link] : *links) {
            if (link.by_name) follow_name(link, now, true);
        }
    }
}

/// Returns the timeout for the next dial. A short timeout reconnects sooner after an outage,
/// because TCP waits a second before it retransmits a lost SYN. A slow network needs a long
/// timeout, however, so some rounds (passes over the peer's addresses) always use `longest_dial`.
base::Nanos StreamLinks::dial_timeout_for(const Link& link) const {
    const auto known = opened_in_.find(link.endpoint);
    // For a new peer on several networks, do not let a dead network delay dialling the others.
    if (known == opened_in_.end() && !link.further.empty() && link.rounds % 4 != 3)
        return limits_.redial_after;
    const bool is_long =
        known == opened_in_.end() || (link.rounds + 1) % channel::rounds_a_long_dial == 0;
    if (is_long) return OutgoingStream::longest_dial;
    // Allow as much time as the last connection to this endpoint took to open.
    return std::clamp(known->second, limits_.redial_after, OutgoingStream::longest_dial);
}

void StreamLinks::dial(Link& link, base::Nanos now) {
    auto mechanism = make_mechanism(link, now);
    if (mechanism == nullptr) return;  // there is no key to try now
    link.dialled_at = now;
    link.wants_dial = link.path_was_up = link.is_reverse = false;
    const SocketAddress& to = link.addresses[link.at];
    if (!link.stream.dial(to, std::move(mechanism), now, dial_timeout_for(link),
                          choose_source(sources_, to), limits_.dscp, link.segment_limit)) {
        link.dial_at = now + channel::longest_pause;
    }
}

void StreamLinks::take(Link& link, OutgoingStream::StreamEvent news, base::Nanos now) {
    using StreamEvent = OutgoingStream::StreamEvent;
    // When the link's connection fails, also drop its second connection for heartbeats, because the
    // next dial may reach a different process.
    if (news != StreamEvent::none && news != StreamEvent::open) link.ahead.reset();
    switch (news) {
        case StreamEvent::none:
            return;
        case StreamEvent::open:
            link.heard = true;
            link.tried = link.rounds = 0;
            link.open_since = now;
            if (opened_in_.size() >= limits_.links) opened_in_.clear();
            opened_in_[link.endpoint] = now - link.dialled_at;
            link.timed_out = false;
            link.search.fits();
            if (!link.is_for_reader) attach_channel(link);
            // send_ahead() has already checked the link's limits for these frames.
            for (io::OutgoingFrame& frame : link.deferred.take()) {
                if (link.peer != nullptr) {
                    link.peer->channel().send(std::move(frame), now);
                } else {
                    link.stream.push(std::move(frame));
                }
            }
            link.stream.write(write_budget_per_link());
            return;
        case StreamEvent::lost: {
            // Redial at once, since the peer may just have restarted. Back off if the connection
            // was short-lived, so that a peer that keeps closing does not cause a busy loop.
            const bool lasted = link.open_since + channel::longest_pause <= now;
            if (lasted) link.pause = channel::first_pause;
            link.dial_at = lasted ? now : now + channel::lengthen(link.pause);
            return;
        }
        case StreamEvent::hung_up:
            if (curve_ == nullptr || link.only_key) return try_next_address(link, now);
            link.search.narrow(*keys_, link.stream.peer_filler());
            link.dial_at = now;  // redial with the next candidate key
            return;
        case StreamEvent::unanswered:
            link.search.start_again();
            return try_next_address(link, now);
        case StreamEvent::refused:
            return take_refusal(link, now);
        case StreamEvent::other_mechanism:
            return take_other_mechanism(link, now);
    }
}

void StreamLinks::try_next_address(Link& link, base::Nanos now) {
    link.at = (link.at + 1) % link.addresses.size();
    link.dial_at = now;
    link.timed_out |= now >= link.dialled_at + limits_.redial_after;
    if (++link.tried < link.addresses.size()) return;
    link.tried = 0;
    ++link.rounds;
    link.deferred.drop_stale();
    const bool is_refused = !std::exchange(link.timed_out, false);
    if (link.peer != nullptr && (is_refused || link.rounds >= channel::rounds_without_tcp))
        link.peer->channel().suspend(now);
    // Back off only if the dial failed quickly. A dial that timed out has already caused a delay.
    if (now < link.dialled_at + limits_.redial_after) link.dial_at += channel::lengthen(link.pause);
    if (link.give_up_at != base::never) link.give_up_at = now;  // abandon a closing link
}

/// Returns the number of bytes that each link may write at a time, so that timers are not delayed.
std::size_t StreamLinks::write_budget_per_link() const {
    const std::size_t links = links_.size() + closing_.size();
    return std::max(written_at_once / std::max<std::size_t>(links, 1), least_share);
}

void StreamLinks::begin_close(Link&& link, base::Nanos until, base::Nanos now) {
    detach_channel(link);
    link.carries_heartbeats = false;  // So its backlog dials no second connection.
    if (link.ahead) begin_close(std::move(*std::exchange(link.ahead, nullptr)), until, now);
    link.stream.write_before_close(write_budget_per_link());
    link.give_up_at = until;
    const bool nobody = !link.heard && link.opened + fast_dial_time <= now;
    const bool over = link.stream.waiting() == 0 || link.addresses.empty() || nobody;
    if (!over) closing_.push_back(std::move(link));
}

void StreamLinks::close(const std::string& endpoint) {
    auto link = links_.extract(endpoint);
    if (link.empty()) return;
    const base::Nanos now = io::read_monotonic();
    begin_close(std::move(link.mapped()), now + closes_within, now);
}

void StreamLinks::close_others(const std::function<bool(const std::string&)>& keeps) {
    const base::Nanos now = io::read_monotonic();
    for (auto* links : {&links_, &reader_links_}) {
        for (auto at = links->begin(); at != links->end();) {
            if (keeps(at->first)) {
                ++at;
            } else {
                begin_close(std::move(at->second), now + closes_within, now);
                at = links->erase(at);
            }
        }
    }
}

void StreamLinks::close_all(std::chrono::milliseconds linger) {
    base::Nanos now = io::read_monotonic();
    const base::Nanos end = now + linger;
    for (auto& [endpoint, link] : links_) begin_close(std::move(link), end, now);
    links_.clear();
    reader_links_.clear();
    for (Link& link : closing_) link.give_up_at = std::min(link.give_up_at, end);
    // The poller is of no use here, because unread incoming data would end its every wait.
    while (true) {
        const base::Nanos due = prepare(now);
        if (closing_.empty()) return;
        std::vector<pollfd> fds;
        for (const Link& link : closing_)
            fds.push_back({link.stream.socket(), link.stream.events(), 0});
        const auto pause = std::chrono::ceil<std::chrono::milliseconds>(std::min(due, end) - now);
        poll(fds.data(), fds.size(), static_cast<int>(std::max<std::int64_t>(pause.count(), 0)));
        now = io::read_monotonic();
        for (std::size_t i = 0; i < fds.size(); ++i)
            take(closing_[i], closing_[i].stream.advance(fds[i].revents, now), now);
    }
}

bool StreamLinks::knock(const std::string& endpoint, const PublicKey& key, const Payload& frame) {
    const base::Nanos now = io::read_monotonic();
    if (knocks_since_ + std::chrono::seconds(1) <= now) {
        knocks_since_ = now;
        knocks_ = 0;
    }
    const auto where = base::parse_endpoint(endpoint);
    if (!where || where->port == 0 || knocks_ >= knocks_a_second || !lets_in(key)) return false;
    const auto addresses = resolver_.look_up(*where);
    const std::size_t count =
        std::min({addresses.size(), max_addresses_per_dial, knocks_a_second - knocks_});
    // If the name is not resolved yet, only a later call can dial. The lookup itself counts towards
    // the rate limit.
    knocks_ += std::max<std::size_t>(count, 1);
    for (const SocketAddress& address : std::span(addresses).first(count)) {
        Link& once = closing_.emplace_back();
        once.endpoint = endpoint;
        once.addresses = {address};
        once.only_key = key;
        once.opened = now;
        once.give_up_at = now + closes_within;
        once.stream.push(frame);
    }
    return count > 0;
}

void StreamLinks::prepare(Link& link, base::Nanos now) {
    if (link.by_name && now >= link.follow_name_at) follow_name(link, now, false);
    if (link.peer != nullptr) choose_path(link, now);
    OutgoingStream& stream = link.stream;
    if ((stream.waiting() > 0 || stream.is_backlogged()) && !awaits_second_connection(link, now))
        stream.write(write_budget_per_link());
    const auto needs_connection = [&] {
        return stream.waiting() > 0 || link.wants_dial ||
               (link.peer != nullptr && link.peer->channel().is_up());
    };
    if (stream.is_disconnected() && needs_connection() && !link.addresses.empty()) {
        if (now >= link.dial_at) dial(link, now);
        if (stream.is_disconnected()) deadline_ = std::min(deadline_, link.dial_at);
    }
    deadline_ = std::min({deadline_, stream.due(), link.give_up_at});
    stream.watch(poller_, link_watch_id);
}

base::Nanos StreamLinks::prepare(base::Nanos now) {
    // Flush the closing links, and remove those that have sent everything or timed out.
    for (Link& link : closing_) {
        link.stream.write(write_budget_per_link());
        if (link.offers && link.stream.waiting() == 0)
            offered_.push_back(link.stream.release_socket());
    }
    std::erase_if(closing_, [now](const Link& link) {
        return link.stream.waiting() == 0 || now >= link.give_up_at;
    });
    if (now >= dead_check_at_) check_connections(now);
    if (curve_ != nullptr) disconnect_revoked(now);
    deadline_ = channels_ != nullptr ? channels_->transmit(now) : base::never;
    for_each([&](Link& link) { prepare(link, now); });
    return deadline_;
}

std::size_t StreamLinks::advance(base::Nanos now) {
    if (channels_ != nullptr) channels_->set_time(now);
    const auto ready =
        static_cast<std::size_t>(std::ranges::count(poller_.ready_ids(), link_watch_id));
    if (ready == 0 && now < deadline_) return 0;
    std::size_t openings = 0;
    for_each([&](Link& link) {
        const short revents = link.stream.ready();
        const bool opens = revents != 0 && !link.stream.is_open();
        if (opens && ++openings > openings_at_once) return;  // the next wait reports it again
        take(link, link.stream.advance(revents, now), now);
    });
    return ready;
}

void StreamLinks::redial(Link& link, base::Nanos now) {
    if (!link.stream.is_disconnected()) abort_connection(link.stream.socket());
    link.stream.hang_up();
    // An idle second connection has probably failed too, but would notice only when it is needed.
    link.ahead.reset();
    link.dial_at = now;
}

void StreamLinks::redial_connections_from(const SocketAddress& former, base::Nanos now) {
    for_each([&](Link& link) {
        const auto from =
            link.stream.is_disconnected() ? std::nullopt : local_address(link.stream.socket());
        if (!from || !same_host(*from, former)) return;
        // Restart the key search, because an interrupted handshake does not rule out the key that
        // it was trying.
        link.search.start_again();
        redial(link, now);
    });
}

/// Redials each dead connection.
void StreamLinks::check_connections(base::Nanos now) {
    dead_check_at_ = now + channel::dead_check_interval;
    for_each([this, now](Link& link) {
        if (!link.stream.is_open()) return;
        // A second connection that no heartbeat has needed must not hold a descriptor at each end.
        if (link.ahead && !link.ahead->is_used && !expects_backlog(link)) link.ahead.reset();
        if (link.peer != nullptr && !link.further.empty() && !link.is_reverse) {
            // If a path is down, choose the source addresses again: a routing change may have made
            // the old choice unusable.
            const auto paths = link.peer->channel().paths();
            if (std::ranges::count(paths, PathState::down, &channel::Path::state) > 0)
                share_addresses(link);
        }
        if (!is_dead_connection(link.stream.socket())) return;
        if (link.peer != nullptr) link.peer->channel().stream_failed(now);
        redial(link, now);
    });
}

void StreamLinks::take_events(std::vector<io::TransportEvent>& out) {
    for (io::TransportEvent& event : news_) out.push_back(std::move(event));
    news_.clear();
}

}  // namespace quorate::net
