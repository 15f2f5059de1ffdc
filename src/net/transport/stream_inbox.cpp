#include "net/transport/stream_inbox.h"

#include <netinet/tcp.h>
#include <sodium.h>

#include <algorithm>
#include <cerrno>

#include "io/monotonic_clock.h"
#include "net/addresses/listening.h"
#include "net/security/null_mechanism.h"
#include "wire/bundle.h"

namespace quorate::net {

namespace {

/// More than that waits: what frames bring takes time, too, and timers have to be looked at.
constexpr std::size_t stream_bytes_per_turn = 64 * 1024;
constexpr std::size_t scratch_bytes = 64 * 1024;
/// Frames that aren't whole yet may hold as much as so many of the longest ones. Then some of them
/// wait for others, which may take as much as one more.
constexpr std::size_t unfinished_frames = 4;
/// For those few.
constexpr base::Nanos longest_wait = std::chrono::seconds(5);
/// Of a frame that begins while others wait: short ones, as heartbeats, come whole.
constexpr std::size_t first_portion = 4 * 1024;
constexpr int accepted_at_once = 64;
constexpr std::ptrdiff_t most_silent = 256;
/// Coming to terms with keys takes a tenth of a millisecond or more: a flood of it waits.
constexpr std::size_t openings_per_turn = 8;
/// What CURVE and the proof of the deployment put around a frame.
constexpr std::size_t sealing_bytes = 33 + sizeof(DeploymentProof);
/// Whoever connects and says nothing does not stay for ever.
constexpr base::Nanos silent_for = std::chrono::seconds(5);
constexpr base::Nanos between_silence_checks = std::chrono::seconds(1);
/// Without a descriptor to spare nobody can be let in.
constexpr base::Nanos accept_again_after = std::chrono::milliseconds(100);

void set_options(int socket) {
    const auto set = [socket](int level, int option, int value) {
        setsockopt(socket, level, option, &value, sizeof value);
    };
    set(IPPROTO_TCP, TCP_NODELAY, 1);
    // Nor does whoever vanishes without a word.
    set(SOL_SOCKET, SO_KEEPALIVE, 1);
    set(IPPROTO_TCP, TCP_KEEPIDLE, 30);
    set(IPPROTO_TCP, TCP_KEEPINTVL, 10);
    set(IPPROTO_TCP, TCP_KEEPCNT, 3);
}

/// Empty: it names none.
std::string group_named_by(std::string_view frame) {
    const auto offer = WayBackOffer::in(frame);
    return offer ? offer->group : wire::group_of(frame).value_or("");
}

}  // namespace

Result<> StreamInbox::open(const std::string& listen, std::size_t frame_bytes, const Curve* curve,
                           std::unique_ptr<PortShare> share) {
    share_ = std::move(share);
    if (!share_) {
        auto own = listen_on(listen);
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

void StreamInbox::add_to(std::vector<pollfd>& fds, base::Nanos now) {
    first_place_ = fds.size();
    fds.push_back({now >= accept_at_ ? listener() : -1, POLLIN, 0});
    fds.push_back({share_ ? share_->bell() : -1, POLLIN, 0});
    for (const Connection& each : connections_) {
        fds.push_back({each.waits ? -1 : each.stream.socket(), POLLIN, 0});
    }
}

std::size_t StreamInbox::place_of_next() const {
    const auto found =
        std::find_if(connections_.begin(), connections_.end(),
                     [this](const Connection& each) { return each.stream.id() == next_; });
    return found == connections_.end() ? 0 : static_cast<std::size_t>(found - connections_.begin());
}

bool StreamInbox::holds_too_much() const {
    return held_ > unfinished_frames * frame_bytes_;
}

/// Where frames hold too much, those that need least more are read to their end, and the others
/// wait. Somebody is always read, so that there is an end to it.
void StreamInbox::share_memory(base::Nanos now) {
    std::vector<Connection*> growing;
    bool anyone_is_read = false;
    const bool scarce = holds_too_much();
    for (Connection& each : connections_) {
        each.waits = false;
        if (!scarce || each.stream.held() == 0) continue;
        if (each.stream.needs() > 0) growing.push_back(&each);
        anyone_is_read |= each.stream.needs() == 0;
    }
    // Where they need the same, who came first is first.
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
}

void StreamInbox::collect(std::span<const pollfd> polled, std::size_t max,
                          std::vector<io::TransportEvent>& out) {
    has_more_ = false;
    if (first_place_ >= polled.size()) return;  // nobody has waited since
    const auto ready = polled.subspan(first_place_ + first_connection, connections_.size());
    const std::size_t first = place_of_next();
    IncomingStream::Allowance allowance{max, stream_bytes_per_turn, frame_bytes_, dropped_};
    const bool scarce = holds_too_much();
    std::size_t openings = openings_per_turn;
    std::vector<io::ConnectionId> over;
    next_ = 0;
    for (std::size_t i = 0; i < connections_.size(); ++i) {
        const std::size_t at = (first + i) % connections_.size();
        Connection& each = connections_[at];
        if (ready[at].revents == 0 && !each.stream.has_more()) continue;
        const bool opens = !each.stream.opened();
        if (allowance.used_up() || (opens && openings == 0)) {
            // Its turn comes next, so that nobody keeps the others from being heard.
            if (next_ == 0) next_ = each.stream.id();
        } else {
            if (opens) --openings;
            const std::size_t held = each.stream.held();
            const bool goes_on =
                scarce ? read_little(each, allowance, out) : read(each, scratch_, allowance, out);
            if (!goes_on) {
                over.push_back(each.stream.id());
                continue;
            }
            held_ += each.stream.held() - held;
            // Who may go on from here is decided first.
            if (!scarce && holds_too_much()) allowance.bytes = 0;
        }
        has_more_ |= each.stream.has_more();
    }
    close(over, out);
    if (polled[first_place_ + bell_place].revents != 0) take_passed(out);
    if (curve_ != nullptr && curve_->ring().generation() != generation_) close_revoked(out);
    const base::Nanos now = io::read_monotonic();
    if (now >= look_at_) hang_up_on_the_silent(now, out);
    share_memory(now);
    if (polled[first_place_ + listener_place].revents != 0) accept_all(now, out);
    first_place_ = polled.size();
}

void StreamInbox::close(const std::vector<io::ConnectionId>& over,
                        std::vector<io::TransportEvent>& out) {
    if (over.empty()) return;
    for (const io::ConnectionId id : over) out.push_back(io::ConnectionClosed{id});
    std::erase_if(connections_, [&](const Connection& each) {
        return std::find(over.begin(), over.end(), each.stream.id()) != over.end();
    });
    held_ = 0;
    for (const Connection& each : connections_) held_ += each.stream.held();
}

/// What waits from them is counted, and not heard.
void StreamInbox::close_revoked(std::vector<io::TransportEvent>& out) {
    generation_ = curve_->ring().generation();
    keys_ = curve_->ring().keys();
    std::vector<io::ConnectionId> over;
    for (Connection& each : connections_) {
        if (!each.stream.opened() || keys_->contains(each.proof->sender())) continue;
        IncomingStream::Allowance allowance{stream_bytes_per_turn, stream_bytes_per_turn,
                                            frame_bytes_, dropped_};
        (void)read(each, scratch_, allowance, out);
        over.push_back(each.stream.id());
    }
    close(over, out);
}

/// False: it is over, or another group has it now.
bool StreamInbox::read(Connection& connection, std::span<char> scratch,
                       IncomingStream::Allowance& allowance, std::vector<io::TransportEvent>& out) {
    const std::size_t first = out.size();
    const bool goes_on = connection.stream.read(scratch, allowance, out);
    if (!connection.stream.opened()) {
        if (!goes_on) tell_why(connection, out);
        return goes_on;
    }
    if (pass_on(connection, goes_on, first, out)) return false;
    return let_in(connection, first, out) && goes_on;
}

/// Whether another group of this port has the connection now, with its frames from `first` on. One
/// whose group isn't here stays, and is looked at again: that group may be joined yet.
bool StreamInbox::pass_on(Connection& connection, bool goes_on, std::size_t first,
                          std::vector<io::TransportEvent>& out) {
    if (!share_ || connection.own || first == out.size()) return false;
    const auto bytes_at = [&](std::size_t i) { return std::get<io::FrameArrived>(out[i]).bytes; };
    const std::string named = group_named_by(bytes_at(first).view());
    const PortShare::Whose whose = share_->whose(named);
    connection.own = whose == PortShare::Whose::own;
    if (whose != PortShare::Whose::other) return false;
    std::vector<Payload> frames;
    for (std::size_t i = first; i < out.size(); ++i) frames.push_back(bytes_at(i));
    out.resize(first);
    share_->pass_on(named,
                    {std::move(connection.stream), connection.proof, std::move(frames), goes_on});
    return true;
}

void StreamInbox::take_passed(std::vector<io::TransportEvent>& out) {
    std::vector<io::ConnectionId> over;
    for (PassedConnection& passed : share_->take_passed()) {
        passed.stream.set_id(++last_id_);
        Connection& connection = connections_.emplace_back(
            Connection{.stream = std::move(passed.stream), .proof = passed.proof, .own = true});
        const std::size_t first = out.size();
        for (Payload& frame : passed.frames) {
            out.push_back(io::FrameArrived{std::move(frame), last_id_});
        }
        if (!let_in(connection, first, out) || !passed.goes_on) over.push_back(last_id_);
        held_ += connection.stream.held();
        has_more_ |= connection.stream.has_more();
    }
    close(over, out);
}

/// Of an open connection's frames, from `first` on. False: they are dropped, and it is over.
bool StreamInbox::let_in(Connection& connection, std::size_t first,
                         std::vector<io::TransportEvent>& out) {
    if (connection.proof != nullptr) {
        if (!keys_->contains(connection.proof->sender())) {
            // It was let in, and is no more.
            dropped_.unknown_key += out.size() - first;
            out.resize(first);
            return false;
        }
        prove(connection, first, out);
    }
    return !take_offer(connection, first, out);
}

/// Whether the frame at `first` offers the connection as a way back. Then nothing else counts.
bool StreamInbox::take_offer(Connection& connection, std::size_t first,
                             std::vector<io::TransportEvent>& out) {
    if (first == out.size()) return false;
    const auto& frame = std::get<io::FrameArrived>(out[first]);
    auto offer = WayBackOffer::in(frame.bytes.view());
    if (!offer) return false;
    if (frame.same_deployment) {
        offers_.push_back(
            {std::move(offer->endpoint), frame.key, connection.stream.release_socket()});
    }
    out.resize(first);
    return true;
}

/// The same where memory is short: to the end of what the frame has room for, or a first portion of
/// the next one.
bool StreamInbox::read_little(Connection& connection, IncomingStream::Allowance& allowance,
                              std::vector<io::TransportEvent>& out) {
    IncomingStream::Allowance little = allowance;
    little.bytes =
        std::min(allowance.bytes, std::max(first_portion, connection.stream.has_room_for()));
    allowance.bytes -= little.bytes;
    const bool goes_on = read(connection, std::span(scratch_).first(first_portion), little, out);
    allowance.bytes += little.bytes;
    allowance.frames = little.frames;
    return goes_on;
}

/// Takes the proofs off the frames' ends, and notes in the frames what they are worth.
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

/// Who dials with a wrong key is still looking for the right one; that is told by nobody.
void StreamInbox::tell_why(const Connection& connection,
                           std::vector<io::TransportEvent>& out) const {
    using State = zmtp::Opening::State;
    if (connection.proof == nullptr) return;
    if (connection.stream.state() == State::other_mechanism) {
        out.push_back(
            io::SecurityNotice{"refuses a connection in clear: start that process with "
                               "Security::secret_key too, or this one without"});
    }
    if (connection.stream.state() == State::refused) {
        const auto from = remote_address(connection.stream.socket());
        out.push_back(io::SecurityNotice{
            "refuses a connection from " + (from ? from->host() : "a host that has gone") +
            ": its key " + to_text(connection.proof->sender()) + " is not in " +
            curve_->ring().directory() + "; to let it in, put its .pub file there"});
    }
}

void StreamInbox::hang_up_on_the_silent(base::Nanos now, std::vector<io::TransportEvent>& out) {
    look_at_ = now + between_silence_checks;
    std::vector<io::ConnectionId> over;
    for (Connection& each : connections_) {
        const bool goes_on =
            each.stream.opened() ? each.stream.keeps_up() : now < each.stream.since() + silent_for;
        if (!goes_on) over.push_back(each.stream.id());
    }
    close(over, out);
    if (holds_too_much()) hang_up_on_some(now, out);
}

/// Of those that hold a frame back. Members don't pay for strangers: whoever holds most goes first.
/// Where all others have waited for long, so does one that is only slow.
void StreamInbox::hang_up_on_some(base::Nanos now, std::vector<io::TransportEvent>& out) {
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
        mechanism = std::make_unique<NullMechanism>(false);
    } else {
        // It looks at this inbox only until the connection is open: so that can be passed on.
        auto curve = std::make_unique<CurveListener>(
            *curve_, [this](const PublicKey& key) { return keys_->contains(key); });
        proof = curve.get();
        mechanism = std::move(curve);
    }
    connections_.push_back(
        {IncomingStream(std::move(socket), std::move(mechanism), ++last_id_, now, way_back),
         proof});
}

/// Whoever connects and says nothing must not take every descriptor: the first of them goes.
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
