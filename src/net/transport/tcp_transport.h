// The Transport by ZeroMQ's protocol: one port for what comes in, a connection to each peer, plain
// TCP for probes, a line to the beacon.
//
// One thread, the GroupThread: all calls come from it, and it moves the bytes itself, when it waits
// and collects. No call blocks, but open() (it may resolve the name to bind), wait() and
// close_all(). Nothing throws or aborts: what the network or the system refuses is a value, or is
// tried again.
//
//   auto opened = net::TcpTransport::open({.listen = "tcp://127.0.0.1:0"});
//   if (!opened) return opened.error();                  // cannot_bind, bad_argument
//   net::TcpTransport& transport = **opened;
//   std::vector<io::TransportEvent> arrived;
//   transport.wake_on(mailbox_descriptor);
//   while (!loop.finished()) {
//       transport.wait(loop.next_deadline() - now());
//       transport.collect(inputs.arrived);
//       loop.turn(inputs);
//   }
//   transport.close_all(std::chrono::milliseconds(500));
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/time.h"
#include "io/monotonic_clock.h"
#include "io/transport.h"
#include "net/addresses/advertised.h"
#include "net/addresses/own_endpoint.h"
#include "net/beacon/beacon_station.h"
#include "net/datagram/peer_channels.h"
#include "net/security/account_gate.h"
#include "net/security/watched_keys.h"
#include "net/transport/poller.h"
#include "net/transport/prober.h"
#include "net/transport/stream_inbox.h"
#include "net/transport/stream_links.h"
#include "quorate/result.h"
#include "quorate/security.h"

namespace quorate::net {

struct TcpOptions {
    std::string listen = "tcp://127.0.0.1:0";  ///< port 0 picks one
    std::string advertise = {};                ///< empty: what was bound, see advertised.h
    PeerLocationHints surroundings = {};       ///< tell which address is bound by a wildcard
    std::size_t link_messages = 16384;         ///< frames waiting for one peer's link
    std::size_t link_bytes = 256 << 20;        ///< their bytes; one frame may always wait
    base::Nanos redial_after = std::chrono::seconds(1);  ///< as in LinkLimits
    std::size_t frame_bytes = 64 << 20;  ///< longer frames are neither sent nor taken
    Security security = {};              ///< CURVE on every connection; see docs/how-to/security.md
    SharedPorts* ports = nullptr;  ///< where `group` may share its port with others; null: nowhere
    std::string group = {};
    /// By which endpoint() follows what a wildcard stands for (own_endpoint.h); null: it stays.
    Refresher* addresses = nullptr;
    Refresher* keys = nullptr;  ///< rereads the authorized keys; null: a thread of its own does
    /// Sends short frames as datagrams to peers that do the same (channel/channel.h).
    bool channels = false;
    std::vector<std::string> also_advertise = {};  ///< needs `channels`
    std::uint16_t beacon_port = 0;  ///< channels must leave this UDP port to the beacon
    std::uint8_t dscp = 0;
    /// The accounts that a member without keys admits. A client leaves it empty: it then admits
    /// all, and gets RefusedByPeer for each refusal instead of one SecurityNotice.
    std::optional<Accounts> accounts = {};
};

class TcpTransport final : public io::Transport {
public:
    /// Errors: cannot_bind; bad_argument for addresses that are none, and keys that can't be read;
    /// not_permitted: no descriptors are left.
    static Result<std::unique_ptr<TcpTransport>> open(const TcpOptions& options,
                                                      BeaconLine beacon = {});

    bool send(const std::string& endpoint, io::OutgoingFrame frame) override {
        return links_.send(endpoint, std::move(frame));
    }
    bool send_ahead(const std::string& endpoint, io::OutgoingFrame frame) override {
        return links_.send_ahead(endpoint, std::move(frame));
    }
    bool stream_ahead(const std::string& endpoint, io::OutgoingFrame frame) override {
        return links_.send_ahead(endpoint, std::move(frame), false);
    }
    bool is_held_up(const std::string& endpoint) const override {
        return links_.is_held_up(endpoint);
    }
    bool may_be_held_up(const std::string& endpoint) const override {
        return links_.may_be_held_up(endpoint);
    }
    void flush() override { links_.flush(); }
    void close(const std::string& endpoint) override { links_.close(endpoint); }
    void close_others(const std::function<bool(const std::string&)>& keeps) override {
        links_.close_others(keeps);
    }
    void probe(const std::string& endpoint) override;
    void announce(Payload datagram) override { beacon_.announce(datagram.view()); }
    const std::string& endpoint() const override { return advertised_; }
    void monitor(const std::string& endpoint) override { links_.monitor(endpoint); }
    void report_no_progress() override {
        if (channels_) channels_->report_no_progress();
    }
    std::span<const io::MeasuredPath> paths(const std::string& endpoint) const override {
        return links_.paths(endpoint);
    }
    std::string_view datagram_problem() const override { return datagram_problem_; }
    std::uint64_t datagram_send_errors() const override {
        return channels_ ? channels_->send_errors() : 0;
    }
    base::PublicKey key() const override {
        return curve_ ? curve_->public_key() : base::PublicKey();
    }
    bool lets_in(const base::PublicKey& key) const override { return links_.lets_in(key); }
    void learn_key(const std::string& endpoint, const base::PublicKey& key) override {
        links_.learn_key(endpoint, key);
    }
    bool send_to_reader(const std::string& endpoint, const base::PublicKey& key,
                        io::OutgoingFrame frame) override {
        return links_.send_to_reader(endpoint, key, std::move(frame));
    }
    std::string key_file(const base::PublicKey& key) const override { return links_.key_file(key); }
    std::uint64_t keys_digest() const override { return curve_ ? curve_->ring().digest() : 0; }
    std::string source_of(io::ConnectionId connection) const override {
        return inbox_.source_of(connection);
    }
    bool is_own(const std::string& source) const override;
    bool knock(const std::string& endpoint, const base::PublicKey& key, Payload frame) override {
        return links_.knock(endpoint, key, frame);
    }

    /// Somebody listens at `endpoint`, to which something was sent, and has none of the keys that
    /// are let in here.
    bool no_key_fits(const std::string& endpoint) const { return links_.no_key_fits(endpoint); }

    /// For who waits for a frame of `group` at `endpoint`, to which something was sent: lets it
    /// come though this side can't be dialled (reverse_connection.h).
    void offer_way_back(const std::string& endpoint, const std::string& group);

    /// Sleeps until there is something to collect, one of `others` (descriptors) may be read, or
    /// `timeout` has passed (nanosecond precision, as far as the kernel has it; zero or less: only
    /// looks; base::never: no deadline). False: the timeout passed. May return true with nothing to
    /// read. Each call registers `others` with the kernel again, which wake_on() avoids.
    bool wait(base::Nanos timeout, std::span<const int> others = {});
    /// Like wait(), but until `deadline` (CLOCK_MONOTONIC).
    bool wait_until(base::Nanos deadline) { return wait_from(io::read_monotonic(), deadline, {}); }
    /// Makes every wait() end while `descriptor` is readable. It must outlive the transport.
    void wake_on(int descriptor) { caller_watch_.emplace(poller_, descriptor, POLLIN); }
    /// Makes each write to the eventfd of wake_on() end only one wait(), so that the caller need
    /// not read it. Returns false if the kernel refuses.
    bool wake_once_per_write() { return caller_watch_ && caller_watch_->trigger_on_edge(); }
    /// Returns when the last wait() ended.
    base::Nanos woke_at() const { return poller_.woke_at(); }
    /// In all wait()s so far. The rest of their time went into what was sent.
    base::Nanos slept() const { return poller_.slept(); }
    /// Replaces TcpOptions::redial_after, for the dials from now on.
    void set_redial_after(base::Nanos time) { links_.set_redial_after(time); }
    /// Scales the channels' timers to the group's heartbeat interval.
    void set_heartbeat(base::Nanos heartbeat) {
        if (channels_) channels_->set_heartbeat(heartbeat);
    }
    /// Appends what the last wait() found, at most `max_frames` frames (what remains makes the next
    /// wait() return at once, so a flood doesn't keep the caller from its timers). Never blocks.
    /// It stops reading TCP connections once it has read `max_bytes` from them.
    void collect(std::vector<io::TransportEvent>& out, std::size_t max_frames = 1024,
                 std::size_t max_bytes = stream_bytes_per_turn);

    /// Leaving: closes all links. Blocks until what waits on them is sent, for up to `linger`.
    void close_all(std::chrono::milliseconds linger) { links_.close_all(linger); }

    /// Why the beacon doesn't work, as a sentence; empty while it does, or is off.
    std::string beacon_problem() const override { return beacon_.problem(); }
    io::UnseenDrops dropped() const override;

private:
    TcpTransport(const TcpOptions& options, std::unique_ptr<Curve> curve, BeaconLine beacon);
    Result<> start(const TcpOptions& options);
    Result<> open_channels(const TcpOptions& options);
    base::Nanos prepare(std::span<const int> others, base::Nanos now);
    bool wait_from(base::Nanos now, base::Nanos end, std::span<const int> others);
    void follow_address();

    Poller poller_;
    const std::unique_ptr<Curve> curve_;  ///< null: everything in clear
    std::shared_ptr<Refresher::Thread> key_watch_;
    std::shared_ptr<WatchedKeys> watched_keys_;  ///< null likewise
    std::optional<AccountGate> gate_;
    Resolver resolver_;
    Prober prober_;
    StreamLinks links_;
    StreamInbox inbox_{poller_};
    std::unique_ptr<PeerChannels> channels_;  ///< null without TcpOptions::channels
    std::string datagram_problem_;
    BeaconLine beacon_;
    std::string advertised_;
    std::shared_ptr<OwnEndpoint> own_;  ///< null: advertised_ stays as it is
    std::shared_ptr<Refresher::Thread> address_watch_;
    // These follow the owners of their descriptors, so that they are destroyed first.
    std::optional<Poller::Watch> resolver_watch_;
    std::optional<Poller::Watch> beacon_watch_;
    std::optional<Poller::Watch> channels_watch_;
    std::optional<Poller::Watch> caller_watch_;
    std::vector<pollfd> transient_;  ///< the probes' sockets and the `others` of one wait()
    std::vector<io::TransportEvent> from_streams_;  ///< scratch space for collect()
};

}  // namespace quorate::net
