#include "testing/sim/packet_link.h"

#include <algorithm>
#include <utility>

#include "base/shared_array.h"
#include "testing/sim/packet_transport.h"

namespace quorate::sim {

using namespace std::chrono_literals;

namespace {
constexpr Nanos longest_dial_time = 1s;
constexpr Nanos longest_handshake_time = 5s;
constexpr Nanos idle_marker_interval = 1s;
constexpr std::size_t stream_header_bytes = 9;
}  // namespace

PacketLink::PacketLink(PacketTransport& owner, std::string endpoint)
    : owner_(owner), network_(owner.network()), pause_(channel::first_pause) {
    endpoints_ = network_.further_endpoints(endpoint);
    endpoints_.insert(endpoints_.begin(), std::move(endpoint));
}

bool PacketLink::send(const Payload& frame, Network::Order order) {
    carries_heartbeats_ |= order != Network::Order::kept;
    if (order == Network::Order::ahead && channel_.send_ahead(frame, now())) return true;
    if (order != Network::Order::kept && is_backlogged() && !channel_.is_blocked()) {
        if (send_over_second_connection(frame)) return true;
        if (order != Network::Order::ahead) channel_.send_copy_ahead(frame, now());
    }
    const std::size_t waiting = is_open_ ? connection_->backlog() : unsent_.size();
    if (waiting + channel_.queued_frames() + deferred_.size() >= network_.link_bound(owner_.life()))
        return false;
    // The first frame is never deferred, because a queued frame is what keeps the link dialling.
    if (order == Network::Order::ahead && failed_dials_ >= endpoints_.size() && waiting > 0 &&
        !channel_.is_up()) {
        deferred_.push(frame);
    } else {
        channel_.send(frame, now());
    }
    return true;
}

void PacketLink::dial_second_connection() {
    second_ = std::make_shared<TcpConnection>(network_, owner_.node(), lan_, waker(), [](Life) {});
    second_->dial(endpoints_.front(), history_.segment_limit);
    second_dialled_at_ = now();
    is_second_used_ = false;
    unsent_ahead_.clear();
}

/// Sends `frame` over a second TCP connection, so that it overtakes the frames queued on the main
/// connection. If the second connection is not open yet, queues the frame until it opens and
/// returns false. send() then also sends the frame over the main connection.
bool PacketLink::send_over_second_connection(const Payload& frame) {
    if (!second_) dial_second_connection();
    is_second_used_ = true;
    if (second_->state() != TcpConnection::State::open) {
        unsent_ahead_.push_back(frame);
        return false;
    }
    second_->write(stream_header_bytes + frame.size(),
                   at_peer([frame](PacketLink& link, Incoming& from) {
                       link.owner_.post(io::FrameArrived{frame, from.id});
                   }));
    second_->transmit();
    return true;
}

void PacketLink::monitor() {
    wants_dial_ = !connection_;
    if (peer_has_our_offer_) channel_.monitor(now());
    if (is_open_ && !channel_.is_up() && now() >= connection_->written_at() + idle_marker_interval)
        channel_.mark();
}

Nanos PacketLink::serve() {
    channel_.set_heartbeat(std::max(owner_.timing().heartbeat, owner_.timing().election_min / 3));
    if (connection_) check_connection();
    if (second_ && second_->state() == TcpConnection::State::open) {
        for (const Payload& frame : std::exchange(unsent_ahead_, {}))
            send_over_second_connection(frame);
    }
    choose_network();
    const bool is_due = now() >= channel_.deadline();
    channel_.transmit(now());
    if (is_due && network_.transmitted) network_.transmitted(channel_);
    const bool needs_dial = !connection_ && (wants_dial_ || channel_.is_up() || !unsent_.empty());
    if (needs_dial && now() < dial_at_) return std::min(dial_at_, channel_.deadline());
    if (needs_dial) dial();
    if (!connection_) return channel_.deadline();
    // See StreamLinks::awaits_second_connection().
    if (carries_heartbeats_ && is_backlogged() && !channel_.is_up()) {
        if (!second_) dial_second_connection();
        const Nanos until = second_dialled_at_ + channel::handshake_head_start;
        if (second_->state() != TcpConnection::State::open && now() < until)
            return std::min({until, check_at_, channel_.deadline()});
    }
    connection_->transmit();
    return std::min(check_at_, channel_.deadline());
}

std::span<const io::MeasuredPath> PacketLink::paths() const {
    const bool tcp_works = is_open_ && !connection_->is_retransmitting();
    for (std::size_t i = 0; i < endpoints_.size(); ++i) {
        const channel::Path path = peer_has_our_offer_ ? channel_.paths()[i] : channel::Path{};
        measured_[i] = {endpoints_[i], path.state};
        if (path.state == PathState::up && channel_.is_up()) {
            measured_[i] = {endpoints_[i], path.state, path.round_trip, path.loss};
        } else if (tcp_works && !channel_.is_up()) {
            measured_[i].state = i == lan_ ? PathState::tcp_only : PathState::unknown;
        } else if (failed_dials_ >= endpoints_.size()) {
            measured_[i].state = PathState::down;
        }
    }
    return std::span(measured_).first(endpoints_.size());
}

// ---- the outgoing connection ----

std::function<void()> PacketLink::waker() const {
    return [&network = network_, life = owner_.life()] {
        if (PacketTransport* transport = network.transport(life)) transport->wake();
    };
}

void PacketLink::dial() {
    far_end_ = std::make_shared<Incoming>(Incoming{owner_.life(), network_.next_connection()});
    connection_ = std::make_shared<TcpConnection>(
        network_, owner_.node(), lan_, waker(), at_peer([](PacketLink& link, Incoming& from) {
            link.owner_.post(io::ConnectionClosed{from.id});
        }));
    connection_->dial(endpoints_.front(), history_.segment_limit);
    const std::size_t round = failed_dials_ / endpoints_.size() + 1;
    const bool is_long = opened_in_ ? round % channel::rounds_a_long_dial == 0
                                    : endpoints_.size() == 1 || round % 4 == 0;
    const Nanos usual =
        std::max<Nanos>({opened_in_.value_or(0ms), owner_.timing().election_min, 50ms});
    dial_at_ = now();
    wants_dial_ = history_.path_was_up = false;
    check_at_ = now() + (is_long ? longest_dial_time : std::min(usual, longest_dial_time));
}

void PacketLink::check_connection() {
    using State = TcpConnection::State;
    const State state = connection_->state();
    if (!is_open_) {
        if (state == State::open) return open();
        if (state == State::greeting) check_at_ = dial_at_ + longest_handshake_time;
        if (state > State::open || now() >= check_at_) try_next_network(state == State::refused);
        return;
    }
    if (state == State::closed) return hang_up();
    if (now() < check_at_) return;
    check_at_ = now() + channel::dead_check_interval;
    if (second_ && (second_->is_dead() || (!is_second_used_ && !is_backlogged()) ||
                    (second_->state() == TcpConnection::State::dialling &&
                     now() >= second_dialled_at_ + longest_dial_time) ||
                    second_->state() > TcpConnection::State::open))
        std::exchange(second_, nullptr)->abort(true);
    if (!connection_->is_dead()) return;
    channel_.stream_failed(now());
    hang_up();
}

/// Finds the network with the best path to the peer. If channel::decide_redial() returns true,
/// drops the TCP connection and reconnects over that network.
void PacketLink::choose_network() {
    const bool is_restored = std::exchange(is_restored_, false);
    channel_.set_stream_path(lan_);
    const auto best = channel::choose_path(channel_, lan_);
    if (!best) return;
    const bool is_connected = connection_ && connection_->state() != TcpConnection::State::dialling;
    const channel::ConnectionState state{
        .path = lan_,
        .is_connected = is_connected,
        .is_open = is_open_,
        .open_since = open_since_,
        .is_restored = is_restored,
        .is_retransmitting = is_connected && connection_->is_retransmitting()};
    if (!channel::decide_redial(channel_, state, *best, history_, now())) return;
    hang_up();
    channel_.redialled();
    lan_ = *best;
    dial_at_ = now();
}

void PacketLink::open() {
    is_open_ = true;
    open_since_ = now();
    check_at_ = now() + channel::dead_check_interval;
    if (connection_->state() == TcpConnection::State::open) opened_in_ = now() - dial_at_;
    failed_dials_ = refusals_ = 0;
    pause_ = channel::first_pause;
    channel_.set_packet_limit(connection_->segment_bytes() - channel::datagram_overhead);
    send_offer();
    std::vector<base::OutgoingFrame> unsent = std::exchange(unsent_, {});
    channel_.connected(unsent, now());
    for (base::OutgoingFrame& frame : deferred_.take()) channel_.send(std::move(frame), now());
    if (peer_has_our_offer_) channel_.probe(now());
}

void PacketLink::hang_up() {
    if (second_) std::exchange(second_, nullptr)->abort(true);
    if (connection_) connection_->abort();
    connection_.reset();
    is_open_ = false;
}

void PacketLink::try_next_network(bool refused) {
    hang_up();
    refusals_ = refused ? refusals_ + 1 : 0;
    if (refusals_ >= endpoints_.size() ||
        failed_dials_ >= channel::rounds_without_tcp * endpoints_.size())
        channel_.suspend(now());
    lan_ = (lan_ + 1) % endpoints_.size();
    if (++failed_dials_ % endpoints_.size() != 0) return;
    deferred_.drop_stale();
    if (refused) dial_at_ = now() + channel::lengthen(pause_);
}

void PacketLink::close() {
    wants_dial_ = false;
    if (!connection_ && unsent_.empty() && channel_.kept_bytes() == 0)
        return channel_.suspend(now());
    if (!connection_) dial();
    if (!is_open_) open();
    channel_.suspend(now());
    std::exchange(connection_, nullptr)->close();
    hang_up();
}

void PacketLink::vanish(bool silently) {
    if (second_) second_->abort(true);
    if (connection_) silently || !is_open_ ? connection_->abort(silently) : connection_->close();
}

void PacketLink::reset_by(Life receiver) {
    if (connection_ && connection_->receiver() == receiver) connection_->reject();
}

// ---- outgoing frames and packets ----

TcpConnection::Arrival PacketLink::at_peer(Handler handler) const {
    return [&network = network_, from = far_end_, handler = std::move(handler)](Life receiver) {
        PacketTransport* const transport = network.transport(receiver);
        if (transport == nullptr) return;
        transport->receive(from->sender, [from, handler](PacketLink& link) {
            link.delivering_ = from->id;
            handler(link, *from);
        });
    };
}

void PacketLink::send_offer() {
    connection_->write(stream_header_bytes, at_peer([to = peer_](PacketLink& link, Incoming& from) {
                           link.receive_offer(from, to);
                       }));
}

void PacketLink::receive_offer(const Incoming& from, Life addressee) {
    if (from.id < newest_incoming_) return;
    newest_incoming_ = from.id;
    if (std::exchange(peer_, from.sender) != from.sender) {
        peer_has_our_offer_ = false;
        channel_.start(endpoints_.size(), now());
        if (is_open_) {
            send_offer();
            channel_.mark();
        } else if (!connection_ || connection_->state() == TcpConnection::State::dialling) {
            // The peer is up, so do not wait for a lost SYN (see StreamLinks::expedite_dial()).
            wants_dial_ |= connection_ != nullptr;
            hang_up();
            dial_at_ = now();
        }
    }
    if (addressee != owner_.life()) return;
    peer_has_our_offer_ = true;
    channel_.probe(now());
}

void PacketLink::stream(base::OutgoingFrame frame) {
    if (!is_open_) return unsent_.push_back(std::move(frame));
    const auto receive = [bytes = frame.whole()](PacketLink& link, Incoming& from) {
        // If the sender has restarted, this frame may come from its old process. The receiver's
        // channel tracks only the newest process (`peer_`), so deliver such a frame directly. That
        // skips the channel's deduplication, so the frame may be delivered twice.
        if (from.sender != link.peer_) return link.owner_.post(io::FrameArrived{bytes, from.id});
        link.channel_.receive_frame(from.position, bytes, link.now());
    };
    connection_->write(stream_header_bytes + frame.size(), at_peer(receive));
}

void PacketLink::stream_marker(channel::Position position) {
    if (!is_open_) return;
    connection_->write(stream_header_bytes, at_peer([position](PacketLink& link, Incoming& from) {
                           from.position = position;
                           if (from.sender == link.peer_) link.channel_.receive_marker(position);
                       }));
}

void PacketLink::send_packet(std::size_t path, std::string_view packet) {
    if (!peer_has_our_offer_ || !network_.weather.passes_datagrams) return;
    const auto arrive = [&network = network_, from = owner_.life(), to = peer_,
                         bytes = base::copy_of(packet)] {
        PacketTransport* const transport = network.transport(to);
        if (transport == nullptr || transport->drops_datagrams()) return;
        transport->receive(from, [from, bytes](PacketLink& link) {
            link.delivering_ = link.newest_incoming_;
            if (from == link.peer_) link.channel_.receive_packet(bytes.view(), link.now());
        });
    };
    network_.carry({owner_.node(), network_.node_of(peer_), path, packet.size(), true}, arrive);
}

void PacketLink::deliver(Payload frame) {
    owner_.deliver(peer_, {std::move(frame), delivering_});
}

void PacketLink::restored(Nanos silence) {
    is_restored_ |= silence >= 100ms;
    owner_.post(io::LinkRestored{});
}

}  // namespace quorate::sim
