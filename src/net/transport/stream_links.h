// Manages the outgoing links, one per endpoint. A link dials when its first frame is queued, and
// redials whenever it has queued frames and no connection. A congested link opens a second
// connection for heartbeats. Frames queued during a loop iteration are written together at the end
// of the iteration, or earlier by flush().
//
// A peer may have endpoints on several networks, and a host name may resolve to several addresses.
// The link dials the addresses in turn until one responds, and again when the connection is lost.
//
// If both members support UDP, frames first pass through a *channel* (channel/channel.h), which
// keeps them in order. It sends most of them as datagrams, and queues the others on the TCP link.
//
// With CURVE, the link tries the authorized keys in turn until one matches the peer (key_search.h).
// Frames are never sent to a peer whose key is not authorized. The holder of a read-only key, a
// *reader*, has a link of its own, which carries only the frames of send_to_reader().
//
// Not thread-safe. No call blocks except close_all().
#pragma once

#include <array>
#include <chrono>
#include <functional>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "channel/deferred_frames.h"
#include "channel/packet.h"
#include "channel/redial.h"
#include "io/transport.h"
#include "net/addresses/resolver.h"
#include "net/security/curve.h"
#include "net/security/key_search.h"
#include "net/transport/link_limits.h"
#include "net/transport/outgoing_stream.h"
#include "net/transport/reverse_connection.h"

namespace quorate::net {

class AccountGate;
class PeerChannel;
class PeerChannels;

class StreamLinks {
public:
    /// `poller`, `resolver` and `curve` must outlive this object. `curve` is null for plaintext.
    StreamLinks(const LinkLimits& limits, Poller& poller, Resolver& resolver, const Curve* curve);
    void set_redial_after(base::Nanos time) { limits_.redial_after = time; }
    /// Applies `gate` to plaintext connections. It must outlive this object.
    void use_gate(AccountGate& gate) { gate_ = &gate; }

    /// Queues a frame for `endpoint`. Returns false if the frame is too long, the endpoint is
    /// invalid, the link's queue is full, or there are too many links.
    bool send(const std::string& endpoint, io::OutgoingFrame frame);
    /// Queues a heartbeat. If the link is congested or full, the frame goes as a datagram, or over
    /// a second connection that the first backlog opens, so that it does not wait behind long
    /// frames. Without `prefers_datagram`, a datagram carries only a copy, and only until that
    /// connection is open. While dials fail, newer frames supersede the frame (deferred_frames.h).
    /// Returns false if the frame could not be queued.
    bool send_ahead(const std::string& endpoint, io::OutgoingFrame frame,
                    bool prefers_datagram = true);
    bool is_held_up(const std::string& endpoint) const;
    bool may_be_held_up(const std::string& endpoint) const;
    /// Writes the queue of every link that has at most 64 KiB queued. Longer queues and the second
    /// connections for heartbeats wait for prepare(), which bounds the bytes written in one
    /// iteration.
    void flush();
    /// Closes the link without blocking. The link keeps trying to send its queued frames for up to
    /// a second, but drops them sooner if the peer appears to be unreachable.
    void close(const std::string& endpoint);
    void close_others(const std::function<bool(const std::string&)>& keeps);
    /// Closes all links, and blocks for up to `linger` until their queued frames are sent.
    void close_all(std::chrono::milliseconds linger);
    /// Sends one frame over a temporary connection. The dial is not retried, and expects the peer
    /// to hold `key`. For a host name, dials each of its first four addresses. Returns false if the
    /// key is not authorized, the rate limit is reached, or the endpoint is invalid or not yet
    /// resolved.
    bool knock(const std::string& endpoint, const PublicKey& key, const Payload& frame);
    /// Aborts and redials the connections whose local address is `former`, because replies to that
    /// address may no longer reach this host.
    void redial_connections_from(const SocketAddress& former, base::Nanos now);
    /// Updates the links that use host names. Call this when the resolver has new results.
    void names_resolved();

    /// Writes queued frames, starts the dials that are due, and updates the poller. Returns the
    /// time at which the links need attention even if no socket is ready. Call it before each wait.
    /// It derives all of this from the links' state, so no change to a link has to be announced.
    base::Nanos prepare(base::Nanos now);
    /// Handles the results of the poller's last wait. Returns the number of links that were ready.
    std::size_t advance(base::Nanos now);
    bool has_news() const { return !news_.empty(); }
    void take_events(std::vector<io::TransportEvent>& out);

    /// Sets the preferred source addresses for new connections and their datagrams. `sources` are
    /// the local addresses that this member advertises; see choose_source().
    void set_sources(std::vector<AssignedAddress> sources) { sources_ = std::move(sources); }
    const std::vector<AssignedAddress>& sources() const { return sources_; }

    // ---- reverse connections (reverse_connection.h) ----
    /// Opens a second connection to `endpoint` and sends `offer` over it. Does nothing unless the
    /// link to `endpoint` has completed its handshake.
    void offer_way_back(const std::string& endpoint, Payload offer);
    /// Returns and clears the sockets on which an offer has been sent. The caller must receive on
    /// them.
    std::vector<Fd> take_offered() { return std::exchange(offered_, {}); }
    /// Uses an offered reverse connection for the link to `offered.endpoint`, if the offer comes
    /// from that endpoint's host and the link has queued frames but no connection. Otherwise closes
    /// the offered connection.
    void take_way_back(ReverseConnection offered);

    // ---- channels and paths ----
    /// Enables channels. Call it before sending the first frame. `channels` must stay valid as long
    /// as this object is in use.
    void use_channels(PeerChannels& channels) { channels_ = &channels; }
    /// Updates the addresses that each link may dial. Call it when PeerChannels::take_book_change()
    /// reports a change in a peer's further endpoints (its addresses on redundant networks).
    void update_further_endpoints(base::Nanos now);
    /// Redials `endpoint` at once if its link has no connection. Call it when the peer has proved
    /// to be up: a SYN that was lost while its host booted would delay all replies by up to 1 s.
    void expedite_dial(const std::string& endpoint, base::Nanos now);
    /// These two functions implement io::Transport::monitor() and io::Transport::paths().
    void monitor(const std::string& endpoint);
    std::span<const io::MeasuredPath> paths(const std::string& endpoint) const;

    // ---- CURVE keys ----
    /// Records an unverified hint that the peer at `endpoint` holds `key`.
    void learn_key(const std::string& endpoint, const PublicKey& key);
    /// These three functions implement those of io::Transport.
    bool lets_in(const PublicKey& key) const {
        return keys_ == nullptr || is_member_key(*keys_, key);
    }
    std::string key_file(const PublicKey& key) const;
    bool send_to_reader(const std::string& endpoint, const PublicKey& key, io::OutgoingFrame frame);
    /// Returns true if the peer at `endpoint` was found to hold none of the authorized keys.
    bool no_key_fits(const std::string& endpoint) const;

private:
    struct Link : channel::DialHistory {
        std::string endpoint;
        HostPort where;
        bool by_name = false;  ///< the host needs the resolver; it is not a fixed numeric address
        std::vector<SocketAddress> addresses;  ///< the addresses that the endpoint resolves to
        std::size_t at = 0;                    ///< the index of the address in use
        std::size_t tried = 0;  ///< the number of consecutive addresses that have failed
        KeySearch search;
        /// The only key to try; set on the temporary links of knock(), and on readers' links
        std::optional<PublicKey> only_key;
        bool is_for_reader = false;
        bool offers = false;  ///< true if the link exists only to offer a reverse connection
        OutgoingStream stream;
        /// Frames from send_ahead() that wait for the end of an outage.
        channel::DeferredFrames deferred;
        bool heard = false;  ///< the link has completed a handshake at least once
        base::Nanos opened{};
        base::Nanos open_since{};  ///< when the current connection completed its handshake
        base::Nanos dialled_at{};
        std::size_t rounds = 0;  ///< consecutive rounds in which every address failed
        base::Nanos dial_at = base::long_ago;
        /// The next backoff, used when every address has failed or a connection was short-lived
        base::Nanos pause = channel::first_pause;
        base::Nanos follow_name_at = base::long_ago;
        base::Nanos give_up_at = base::never;  ///< when a closing link is abandoned
        /// The second link, for heartbeats while this one is congested
        std::unique_ptr<Link> ahead = {};
        bool carries_heartbeats = false;  ///< send_ahead() has been called for this link
        bool is_used = false;             ///< on a second link: send_ahead() has needed it

        PeerChannel* peer = nullptr;       ///< set while the link is attached to a channel
        std::vector<std::string> further;  ///< the peer's endpoints on redundant networks
        /// For each entry of `addresses`, the endpoint that it was resolved from: 0 for `endpoint`,
        /// and i + 1 for further[i].
        std::vector<std::size_t> paths;
        bool timed_out = false;   ///< a dial in this pass over `addresses` has timed out
        bool is_reverse = false;  ///< the peer dialled this connection, so its path is unknown
        bool wants_dial = false;  ///< dial once, even without queued frames
        std::size_t path_of(std::size_t address) const {
            return paths.empty() ? 0 : paths[address];
        }
    };

    Link* find_or_open(const std::string& endpoint);
    static std::optional<Link> make_link(const std::string& endpoint, base::Nanos now);
    static Link second_link_to(const Link& link);
    void follow_name(Link& link, base::Nanos now, bool news);
    base::Nanos dial_timeout_for(const Link& link) const;
    void dial(Link& link, base::Nanos now);
    void take(Link& link, OutgoingStream::StreamEvent news, base::Nanos now);
    void try_next_address(Link& link, base::Nanos now);
    std::size_t write_budget_per_link() const;
    void begin_close(Link&& link, base::Nanos until, base::Nanos now);
    void prepare(Link& link, base::Nanos now);
    bool awaits_second_connection(Link& link, base::Nanos now);
    static void redial(Link& link, base::Nanos now);
    void check_connections(base::Nanos now);
    bool is_backlogged(const Link& link) const;
    bool expects_backlog(const Link& link) const;
    bool has_room(const Link& link, const io::OutgoingFrame& frame) const;
    bool push(Link& link, io::OutgoingFrame frame) const;
    template <class Each>
    void for_each(Each each) {
        for (auto& [endpoint, link] : links_) {
            each(link);
            if (link.ahead) each(*link.ahead);
        }
        for (auto& [endpoint, link] : reader_links_) each(link);
        for (Link& link : closing_) each(link);
    }
    // Defined in stream_links_paths.cpp:
    void attach_channel(Link& link);
    static void detach_channel(Link& link);
    void share_addresses(const Link& link) const;
    static void expedite_dial(Link& link, base::Nanos now);
    void follow_further_endpoints(Link& link, base::Nanos now);
    void choose_path(Link& link, base::Nanos now);
    // Defined in stream_links_keys.cpp:
    std::unique_ptr<zmtp::Mechanism> make_mechanism(Link& link, base::Nanos now);
    void disconnect_revoked(base::Nanos now);
    void take_refusal(Link& link, base::Nanos now);
    void take_other_mechanism(Link& link, base::Nanos now);

    LinkLimits limits_;
    Poller& poller_;
    Resolver& resolver_;
    PeerChannels* channels_ = nullptr;
    mutable std::array<io::MeasuredPath, channel::max_paths> reported_;  ///< the result of paths()
    std::vector<AssignedAddress> sources_;
    const Curve* const curve_;
    AccountGate* gate_ = nullptr;
    std::uint64_t generation_ = 0;  ///< the key ring's generation when keys_ was last refreshed
    std::shared_ptr<const AuthorizedKeys> keys_;
    std::unordered_map<std::string, PublicKey> key_hints_;  ///< hints from learn_key(), by endpoint
    std::unordered_map<std::string, Link> links_;
    std::unordered_map<std::string, Link> reader_links_;
    /// How long the last connection to each endpoint took to open. Entries outlive their links.
    std::unordered_map<std::string, base::Nanos> opened_in_;
    std::vector<Link> closing_;
    std::vector<Fd> offered_;
    std::vector<io::TransportEvent> news_;
    base::Nanos deadline_ = base::never;
    base::Nanos dead_check_at_ = base::long_ago;
    base::Nanos knocks_since_ = base::long_ago;
    std::size_t knocks_ = 0;
};

}  // namespace quorate::net
