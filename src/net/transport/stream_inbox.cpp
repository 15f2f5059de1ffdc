#include "net/transport/stream_inbox.h"

#include <netinet/tcp.h>
#include <sodium.h>

#include <algorithm>
#include <cerrno>

#include "net/addresses/listening.h"
#include "net/datagram/control_frames.h"
#include "net/security/null_mechanism.h"
#include "wire/bundle.h"

namespace quorate::net {

namespace {

constexpr std::size_t scratch_bytes = 64 * 1024;
/// The memory limit for incomplete frames, as a multiple of the maximum frame size. Above the
/// limit, some connections are paused. To finish their frames, the others may together exceed the
/// limit by the size of one maximum frame.
constexpr std::size_t unfinished_frames = 4;
/// How long the inbox tolerates a standstill, in which all connections that need a larger frame
/// buffer are paused. It then frees memory by closing a connection, even if none is below the
/// minimum receive rate.
constexpr base::Nanos longest_wait = std::chrono::seconds(5);
/// How many bytes are read from a connection at a time while memory is scarce, unless its frame
/// buffer has space for more. Short frames, such as heartbeats, fit into one such read.
constexpr std::size_t first_portion = 4 * 1024;
constexpr int accepted_at_once = 64;
constexpr std::ptrdiff_t most_silent = 256;
/// The limit on handshake steps per loop iteration. A CURVE step takes 0.1 ms or more, so a flood
/// of connections must not be handled at once.
constexpr std::size_t openings_per_turn = 8;
/// The bytes that CURVE (33) and the proof of the deployment's token (curve.h) add to a frame.
constexpr std::size_t sealing_bytes = 33 + sizeof(DeploymentProof);
/// A connection that has not completed its handshake within this time is closed.
constexpr base::Nanos silent_for = std::chrono::seconds(5);
constexpr base::Nanos between_silence_checks = std::chrono::seconds(1);
/// How long to pause accepting connections after descriptors or memory have run out.
constexpr base::Nanos accept_again_after = std::chrono::milliseconds(100);

void set_options(int socket) {
    set_socket_option(socket, IPPROTO_TCP, TCP_NODELAY, 1);
    // TCP keepalive detects peers that vanish without closing the connection.
    set_socket_option(socket, SOL_SOCKET, SO_KEEPALIVE, 1);
    set_socket_option(socket, IPPROTO_TCP, TCP_KEEPIDLE, 30);
    set_socket_option(socket, IPPROTO_TCP, TCP_KEEPINTVL, 10);
    set_socket_option(socket, IPPROTO_TCP, TCP_KEEPCNT, 3);
}

/// Returns the group that `frame` names, or an empty string if it names none.
std::string group_named_by(std::string_view frame) {
    if (is_control_frame(frame)) return std::string(group_of_control_frame(frame));
    const auto offer = ReverseConnectionOffer::in(frame);
    return offer ? offer->group : wire::group_of(frame).value_or("");
}

}  // namespace

Result<> StreamInbox::open(const std::string& listen, std::size_t frame_bytes, const Curve* curve,
                           std::unique_ptr<PortShare> share, std::uint8_t dscp) {
    share_ = std::move(share);
    if (!share_) {
        auto own = listen_on(listen, dscp);
        if (!own) return own.error();
        listener_ = std::move(*own);
    }
    const auto bound = local_address(listener());
    if (!bound) return cannot_bind({listen}, errno);
    bound_endpoint_ = HostPort{bound->host(), bound->port()}.endpoint();
    curve_ = curve;
    frame_bytes_ = frame_bytes + (curve == nullptr ? 0 : sealing_bytes);
    if (curve != nullptr) keys_ = curve->ring().keys();
    scratch_.resize(scratch_bytes);
    listener_watch_.emplace(poller_, listener(), POLLIN);
    wakeup_watch_.emplace(poller_, share_ ? share_->wakeup() : -1, POLLIN);
    return Done{};
}

bool StreamInbox::is_reached_at(const SocketAddress& own) const {
    return std::any_of(connections_.begin(), connections_.end(), [&](const Connection& each) {
        const auto here = local_address(each.stream.socket());
        const auto there = remote_address(each.stream.socket());
        return each.stream.opened() && here && there && same_host(*here, own) &&
               !same_host(*there, own);
    });
}

std::string StreamInbox::source_of(io::ConnectionId connection) const {
    for (const Connection& each : connections_) {
        if (each.stream.id() == connection && each.from) return each.from->host();
    }
    for (const auto& [id, from] : closed_) {
        if (id == connection) return from.host();
    }
    return {};
}

/// Returns null if there is no such connection.
StreamInbox::Connection* StreamInbox::find(io::ConnectionId id) {
    const auto found = std::ranges::lower_bound(
        connections_, id, {}, [](const Connection& each) { return each.stream.id(); });
    return found != connections_.end() && found->stream.id() == id ? &*found : nullptr;
}

StreamInbox::Connection& StreamInbox::adopt(Connection connection) {
    connection.watch = std::make_unique<Poller::Watch>(poller_, connection.stream.socket(), POLLIN,
                                                       connection.stream.id());
    return connections_.emplace_back(std::move(connection));
}

void StreamInbox::schedule(Connection& connection) {
    if (!std::exchange(connection.is_due, true)) due_.push_back(connection.stream.id());
}

bool StreamInbox::holds_too_much() const {
    return held_ > unfinished_frames * frame_bytes_;
}

/// Decides which connections to pause while incomplete frames exceed the memory limit. The frames
/// that need the least additional memory may finish. At least one connection is always read, so the
/// inbox makes progress.
void StreamInbox::share_memory(base::Nanos now) {
    const bool scarce = holds_too_much();
    if (!std::exchange(was_scarce_, scarce) && !scarce) {
        shared_at_ = now;
        return;
    }
    std::vector<Connection*> growing;
    bool anyone_is_read = false;
    for (Connection& each : connections_) {
        each.waits = false;
        if (!scarce || each.stream.held() == 0) continue;
        if (each.stream.needs() > 0) growing.push_back(&each);
        anyone_is_read |= each.stream.needs() == 0;
    }
    // The stable sort breaks ties in favour of the older connection.
    std::stable_sort(growing.begin(), growing.end(), [](const Connection* a, const Connection* b) {
        return a->stream.needs() < b->stream.needs();
    });
    std::size_t promised = held_;
    for (Connection* each : growing) {
        promised += each->stream.needs();
        each->waits = anyone_is_read && promised > (unfinished_frames + 1) * frame_bytes_;
        anyone_is_read = true;
    }
    if (growing.empty() || !growing.front()->waits) shared_at_ = now;
    for (Connection& each : connections_) each.watch->set(each.waits ? 0 : POLLIN);
}

void StreamInbox::collect(std::size_t max, std::vector<io::TransportEvent>& out,
                          std::size_t max_bytes) {
    const base::Nanos now = poller_.woke_at();
    closed_.clear();
    const auto left_over = std::ssize(due_);
    for (const std::uint64_t id : poller_.ready_ids()) {
        if (Connection* const ready = find(id)) schedule(*ready);
    }
    // Read a peer's former connection before the one that replaces it.
    std::sort(due_.begin() + left_over, due_.end());
    if (!due_.empty()) read_due(max, max_bytes, out);
    if (wakeup_watch_->ready() != 0) take_passed(out);
    if (curve_ != nullptr && curve_->ring().generation() != generation_) close_revoked(out);
    if (now >= stall_check_at_) close_stalled(now, out);
    share_memory(now);
    if (now >= accept_at_) accept_at_ = base::never;
    if (listener_watch_->ready() != 0) accept_all(now, out);
    listener_watch_->set(accept_at_ == base::never ? POLLIN : 0);
}

void StreamInbox::read_due(std::size_t max, std::size_t max_bytes,
                           std::vector<io::TransportEvent>& out) {
    IncomingStream::ReadBudget budget{max, max_bytes, frame_bytes_, dropped_};
    const bool scarce = holds_too_much();
    std::size_t openings = openings_per_turn;
    std::vector<io::ConnectionId> over;
    reading_.swap(due_);
    due_.clear();
    for (const io::ConnectionId id : reading_) {
        Connection* const each = find(id);
        if (each == nullptr) continue;
        each->is_due = false;
        if (each->waits) continue;
        const bool opens = !each->stream.opened();
        if (budget.used_up() || (opens && openings == 0)) {
            schedule(*each);  // It goes first next time, so that a busy peer cannot starve it.
            continue;
        }
        if (opens) --openings;
        const std::size_t held = each->stream.held();
        if (!(scarce ? read_little(*each, budget, out) : read(*each, scratch_, budget, out))) {
            over.push_back(id);
            continue;
        }
        held_ += each->stream.held() - held;
        // Memory has just become scarce. Stop reading until share_memory() has decided what to
        // pause.
        if (!scarce && holds_too_much()) budget.bytes = 0;
    }
    close(over, out);
    for (const io::ConnectionId id : reading_) {
        if (Connection* const each = find(id); each != nullptr && each->stream.has_more())
            schedule(*each);
    }
}

void StreamInbox::close(const std::vector<io::ConnectionId>& over,
                        std::vector<io::TransportEvent>& out) {
    if (over.empty()) return;
    for (const io::ConnectionId id : over) out.emplace_back(io::ConnectionClosed{id});
    std::erase_if(connections_, [&](const Connection& each) {
        if (std::find(over.begin(), over.end(), each.stream.id()) == over.end()) return false;
        if (each.from) closed_.emplace_back(each.stream.id(), *each.from);
        return true;
    });
    held_ = 0;
    for (const Connection& each : connections_) held_ += each.stream.held();
}

/// Closes the connections whose keys are no longer authorized. Their pending frames are counted as
/// dropped, and are not delivered.
void StreamInbox::close_revoked(std::vector<io::TransportEvent>& out) {
    generation_ = curve_->ring().generation();
    keys_ = curve_->ring().keys();
    std::vector<io::ConnectionId> over;
    for (Connection& each : connections_) {
        if (!each.stream.opened() || keys_->contains(each.proof->sender())) continue;
        IncomingStream::ReadBudget budget{stream_bytes_per_turn, stream_bytes_per_turn,
                                          frame_bytes_, dropped_};
        (void)read(each, scratch_, budget, out);
        over.push_back(each.stream.id());
    }
    close(over, out);
}

/// Reads frames from the connection into `out`. Returns false if the caller must remove the
/// connection: it has ended, uses a revoked key, was passed to another group, or was offered as a
/// reverse connection.
bool StreamInbox::read(Connection& connection, std::span<char> scratch,
                       IncomingStream::ReadBudget& budget, std::vector<io::TransportEvent>& out) {
    const std::size_t first = out.size();
    const bool goes_on = connection.stream.read(scratch, budget, out);
    if (!connection.stream.opened()) {
        if (!goes_on) report_handshake_failure(connection, out);
        return goes_on;
    }
    if (pass_on(connection, goes_on, first, out)) return false;
    return authorize(connection, first, out) && goes_on;
}

/// Passes the connection, with its frames in `out` from index `first`, to another group on this
/// port if the frames name that group. Returns true if it did. A connection for an unknown group
/// stays here and is checked again at its next frame, since the component may still join that
/// group.
bool StreamInbox::pass_on(Connection& connection, bool goes_on, std::size_t first,
                          std::vector<io::TransportEvent>& out) {
    if (!share_ || connection.own || first == out.size()) return false;
    const auto frame_at = [&](std::size_t i) { return std::get<io::FrameArrived>(out[i]); };
    const std::string named = group_named_by(frame_at(first).bytes.view());
    const PortShare::Owner owner = share_->owner(named);
    connection.own = owner == PortShare::Owner::own;
    if (owner != PortShare::Owner::other) return false;
    std::vector<io::FrameArrived> frames;
    for (std::size_t i = first; i < out.size(); ++i) frames.push_back(frame_at(i));
    out.resize(first);
    connection.watch.reset();
    share_->pass_on(named, {std::move(connection.stream), connection.proof, std::move(frames),
                            goes_on, connection.from});
    return true;
}

void StreamInbox::take_passed(std::vector<io::TransportEvent>& out) {
    std::vector<io::ConnectionId> over;
    for (PassedConnection& passed : share_->take_passed()) {
        passed.stream.set_id(++last_id_);
        Connection& connection = adopt({.stream = std::move(passed.stream),
                                        .proof = passed.proof,
                                        .from = passed.from,
                                        .own = true});
        const std::size_t first = out.size();
        for (io::FrameArrived& frame : passed.frames) {
            frame.connection = last_id_;
            out.emplace_back(std::move(frame));
        }
        if (!authorize(connection, first, out) || !passed.goes_on) over.push_back(last_id_);
        held_ += connection.stream.held();
        if (connection.stream.has_more()) schedule(connection);
    }
    close(over, out);
}

/// Authorizes the connection's frames in `out`, from index `first`. Returns false, and removes the
/// frames, if the sender's key was revoked or the first frame offers a reverse connection.
bool StreamInbox::authorize(Connection& connection, std::size_t first,
                            std::vector<io::TransportEvent>& out) {
    if (connection.proof != nullptr) {
        const auto key = keys_->find(connection.proof->sender());
        if (key == keys_->end()) {
            // The key was authorized during the handshake but has since been revoked.
            dropped_.unknown_key += out.size() - first;
            out.resize(first);
            return false;
        }
        prove(connection, first, out);
        for (io::TransportEvent& frame : std::span(out).subspan(first))
            std::get<io::FrameArrived>(frame).read_only = key->second.read_only;
    }
    return !take_offer(connection, first, out);
}

/// Returns true if `out[first]` offers this connection as a reverse connection. In that case,
/// discards the frames from index `first` on, and queues the offer for take_offers() unless the
/// sender has a different token (Security::token).
bool StreamInbox::take_offer(Connection& connection, std::size_t first,
                             std::vector<io::TransportEvent>& out) {
    if (first == out.size()) return false;
    const auto& frame = std::get<io::FrameArrived>(out[first]);
    auto offer = ReverseConnectionOffer::in(frame.bytes.view());
    if (!offer) return false;
    if (frame.same_deployment) {
        connection.watch.reset();
        offers_.push_back(
            {std::move(offer->endpoint), frame.key, connection.stream.release_socket()});
    }
    out.resize(first);
    return true;
}

/// Works like read(), but for scarce memory: reads only what fits into the current frame's buffer,
/// or `first_portion` bytes if that is more.
bool StreamInbox::read_little(Connection& connection, IncomingStream::ReadBudget& budget,
                              std::vector<io::TransportEvent>& out) {
    IncomingStream::ReadBudget little = budget;
    little.bytes =
        std::min(budget.bytes, std::max(first_portion, connection.stream.has_room_for()));
    budget.bytes -= little.bytes;
    const bool goes_on = read(connection, std::span(scratch_).first(first_portion), little, out);
    budget.bytes += little.bytes;
    budget.frames = little.frames;
    return goes_on;
}

/// Strips the proof of the deployment's token (curve.h) from the end of each frame in `out`, from
/// index `first`. Records in each event the sender's key and whether the proof matched. Drops
/// frames that are too short to hold a proof.
void StreamInbox::prove(Connection& connection, std::size_t first,
                        std::vector<io::TransportEvent>& out) {
    const PublicKey& sender = connection.proof->sender();
    if (!connection.expected) connection.expected = curve_->proof_of(sender);
    const DeploymentProof& expected = *connection.expected;
    std::size_t kept = first;
    for (std::size_t i = first; i < out.size(); ++i) {
        auto& frame = std::get<io::FrameArrived>(out[i]);
        const std::string_view bytes = frame.bytes.view();
        if (bytes.size() < expected.size()) {
            ++dropped_.garbage;
            continue;
        }
        const std::size_t length = bytes.size() - expected.size();
        frame.key = sender;
        frame.same_deployment =
            sodium_memcmp(bytes.data() + length, expected.data(), expected.size()) == 0;
        frame.bytes = Payload(bytes.substr(0, length), frame.bytes.owner());
        if (kept != i) out[kept] = std::move(out[i]);
        ++kept;
    }
    out.resize(kept);
}

/// Emits a security notice if this member uses CURVE and the handshake failed because the peer uses
/// plaintext or an unauthorized key. A peer that dialled with the wrong public key for this member
/// is not reported, because diallers normally try their authorized keys in turn.
void StreamInbox::report_handshake_failure(const Connection& connection,
                                           std::vector<io::TransportEvent>& out) const {
    using State = zmtp::Handshake::State;
    if (connection.proof == nullptr) return;
    if (connection.stream.state() == State::other_mechanism) {
        out.push_back(
            io::SecurityNotice{"refused a plaintext connection: set Security::secret_key on both "
                               "this process and the connecting process, or on neither"});
    }
    if (connection.stream.state() == State::refused) {
        const auto& from = connection.from;
        out.emplace_back(io::SecurityNotice{
            "refused a connection from " + (from ? from->host() : "an unknown host") +
            ": its key " + to_text(connection.proof->sender()) + " is not in " +
            curve_->ring().directory() +
            "; to authorize the key, copy its .pub file into that directory"});
    }
}

void StreamInbox::close_stalled(base::Nanos now, std::vector<io::TransportEvent>& out) {
    stall_check_at_ = now + between_silence_checks;
    std::vector<io::ConnectionId> over;
    for (Connection& each : connections_) {
        const bool goes_on =
            each.stream.opened() ? each.stream.keeps_up() : now < each.stream.since() + silent_for;
        if (!goes_on) over.push_back(each.stream.id());
    }
    close(over, out);
    if (holds_too_much()) close_to_free_memory(now, out);
}

/// Frees memory by closing connections, so that a stalled sender cannot block other peers. Closes
/// the unpaused connections whose incomplete frames arrive too slowly, largest buffer first, until
/// memory is within the limit. If there are none, and every connection that needs a larger buffer
/// has been paused for `longest_wait`, closes the unpaused connection with the largest buffer.
void StreamInbox::close_to_free_memory(base::Nanos now, std::vector<io::TransportEvent>& out) {
    std::vector<const IncomingStream*> holding;
    for (const Connection& each : connections_) {
        if (each.stream.held() > 0 && !each.waits) holding.push_back(&each.stream);
    }
    std::stable_sort(
        holding.begin(), holding.end(), [](const IncomingStream* a, const IncomingStream* b) {
            return std::pair(a->held(), a->missing()) > std::pair(b->held(), b->missing());
        });
    std::vector<io::ConnectionId> over;
    for (const IncomingStream* each : holding) {
        if (!holds_too_much()) break;
        if (!each->lags()) continue;
        held_ -= each->held();
        over.push_back(each->id());
    }
    if (over.empty() && !holding.empty() && now >= shared_at_ + longest_wait) {
        over.push_back(holding.front()->id());
    }
    close(over, out);
}

void StreamInbox::add(Fd socket, base::Nanos now, bool way_back) {
    set_options(socket.get());
    std::unique_ptr<zmtp::Mechanism> mechanism;
    const CurveListener* proof = nullptr;
    if (curve_ == nullptr) {
        mechanism = std::make_unique<NullMechanism>(false, gate_);
    } else {
        // The callback refers to this inbox, but is used only during the handshake. The connection
        // can therefore be passed to another inbox afterwards.
        auto curve = std::make_unique<CurveListener>(
            *curve_, [this](const PublicKey& key) { return keys_->contains(key); });
        proof = curve.get();
        mechanism = std::move(curve);
    }
    mechanism->listener_has_channels = has_channels_;
    const auto from = remote_address(socket.get());
    adopt({.stream =
               IncomingStream(std::move(socket), std::move(mechanism), ++last_id_, now, way_back),
           .proof = proof,
           .from = from});
}

/// If too many connections are still in their handshake, closes the oldest of them, so that clients
/// that connect and stay silent cannot use up all descriptors.
void StreamInbox::make_room(std::vector<io::TransportEvent>& out) {
    const auto is_silent = [](const Connection& each) { return !each.stream.opened(); };
    const auto silent = std::count_if(connections_.begin(), connections_.end(), is_silent);
    if (silent < most_silent) return;
    const auto first = std::find_if(connections_.begin(), connections_.end(), is_silent);
    close({first->stream.id()}, out);
}

void StreamInbox::accept_all(base::Nanos now, std::vector<io::TransportEvent>& out) {
    for (int count = 0; count < accepted_at_once; ++count) {
        Fd socket(
            [&] { return accept4(listener(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC); });
        if (!socket) {
            const bool none_left =
                errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM;
            if (none_left) accept_at_ = now + accept_again_after;
            if (errno == EINTR || errno == ECONNABORTED) continue;
            return;
        }
        make_room(out);
        add(std::move(socket), now, false);
    }
}

}  // namespace quorate::net
