// Outgoing links: one connection for each endpoint, dialled by the first frame, and again whenever
// frames wait and it is gone; and one more for signs of life, where they would wait for long. What
// is sent in a turn is written at its end, together, or by flush().
//
// An endpoint by name may stand for several addresses. They are dialled one after the other until
// one answers, and again when a connection is lost.
//
// With keys each is dialled with one after the other until one fits (key_search.h): frames go to
// nobody whose key is not let in.
//
// One thread; no call blocks but close_all().
#pragma once

#include <poll.h>

#include <chrono>
#include <functional>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "io/transport.h"
#include "net/addresses/resolver.h"
#include "net/security/curve.h"
#include "net/security/key_search.h"
#include "net/transport/link_limits.h"
#include "net/transport/outgoing_stream.h"
#include "net/transport/way_back.h"

namespace quorate::net {

class StreamLinks {
public:
    /// `resolver` and `curve` must outlive the links. `curve`: null for everything in clear.
    StreamLinks(const LinkLimits& limits, Resolver& resolver, const Curve* curve = nullptr);
    void set_redial_after(base::Nanos time) { limits_.redial_after = time; }

    /// False: too long, unusable endpoint, or the link's bound or that of links is reached.
    bool send(const std::string& endpoint, io::OutgoingFrame frame);
    /// A sign of life. Where much waits on the link, it goes by a second connection, which is
    /// opened when it is first needed: a short frame doesn't wait for a long one then.
    bool send_ahead(const std::string& endpoint, io::OutgoingFrame frame);
    bool is_held_up(const std::string& endpoint) const;
    /// Writes the queues of up to 64 KiB. Longer ones wait for add_to(), which bounds the bytes
    /// written in one iteration.
    void flush();
    /// Drops the link; what waits is still sent if that takes less than a second.
    void close(const std::string& endpoint);
    void close_others(const std::function<bool(const std::string&)>& keeps);
    /// Closes all, and blocks until what waits is sent, for up to `linger`.
    void close_all(std::chrono::milliseconds linger);
    /// One frame over a connection of its own, dialled once, with that key alone; of a name, over
    /// one to each of its first few addresses. False: the key is not let in, there were too many
    /// lately, or nobody knows yet where that is.
    bool knock(const std::string& endpoint, const PublicKey& key, const Payload& frame);
    /// Connections from that address of this host are dialled anew: no answer may come there.
    void break_off_those_from(const SocketAddress& former, base::Nanos now);
    /// The resolver has news.
    void names_resolved();

    /// Writes what waits, dials where that is due, and adds what to wait for.
    void add_to(std::vector<pollfd>& fds, base::Nanos now);
    /// When there is something to do whatever is polled.
    base::Nanos next_deadline() const { return deadline_; }
    /// Goes on with what was polled; `polled`: what add_to() was given. How many were ready.
    std::size_t go_on(std::span<const pollfd> polled, base::Nanos now);
    bool has_news() const { return !news_.empty(); }
    void tell(std::vector<io::TransportEvent>& out);

    /// Sets the source address that later connections prefer (bind_source()).
    void dial_from(const std::optional<AssignedAddress>& source) { source_ = source; }

    // ---- ways back (way_back.h) ----
    /// Sends `offer` over a second connection to `endpoint`, if the first one is open.
    void offer_way_back(const std::string& endpoint, Payload offer);
    /// The connections that such offers have left by, to be listened to.
    std::vector<Fd> take_offered() { return std::exchange(offered_, {}); }
    /// Takes one that comes from its endpoint's host, if frames wait for that and dialling brings
    /// nothing.
    void take_way_back(WayBack offered);

    // ---- with keys ----
    /// Somebody says that the holder of `key` is at `endpoint`.
    void learn_key(const std::string& endpoint, const PublicKey& key);
    /// Whether the holder of `key` may be talked to; always in clear.
    bool lets_in(const PublicKey& key) const { return keys_ == nullptr || keys_->contains(key); }
    /// Whoever is at `endpoint` has none of the keys that are let in.
    bool no_key_fits(const std::string& endpoint) const;

private:
    struct Link {
        std::string endpoint;
        HostPort where;
        bool by_name = false;                  ///< or else in digits that say all
        std::vector<SocketAddress> addresses;  ///< that it stands for
        std::size_t at = 0;                    ///< the one that is dialled
        std::size_t tried = 0;                 ///< addresses in a row, in vain
        KeySearch search;
        std::optional<PublicKey> only_key;  ///< of a knock
        bool offers = false;                ///< its one frame offers a way back
        OutgoingStream stream;
        bool heard = false;  ///< somebody has answered
        base::Nanos opened{};
        base::Nanos open_since{};  ///< the connection
        base::Nanos dialled_at{};
        std::size_t rounds = 0;  ///< in which all addresses were dialled in vain
        base::Nanos dial_at = base::long_ago;
        base::Nanos pause = std::chrono::milliseconds(10);  ///< until all are tried again
        base::Nanos follow_name_at = base::long_ago;
        base::Nanos give_up_at = base::never;  ///< of one that is closing
        std::size_t place = 0;                 ///< in what is polled
        std::unique_ptr<Link> ahead = {};      ///< for signs of life while much waits here
    };

    Link* find_or_open(const std::string& endpoint, base::Nanos now);
    static Link beside(const Link& link);
    void follow_name(Link& link, base::Nanos now, bool news);
    base::Nanos patience_for(const Link& link) const;
    void dial(Link& link, base::Nanos now);
    void take(Link& link, OutgoingStream::News news, base::Nanos now);
    void try_next_address(Link& link, base::Nanos now);
    std::size_t share_of_each() const;
    void let_go(Link&& link, base::Nanos until, base::Nanos now);
    void prepare(Link& link, std::vector<pollfd>& fds, base::Nanos now);
    static void dial_anew(Link& link, base::Nanos now);
    void break_off_the_cut(base::Nanos now);
    bool push(Link& link, io::OutgoingFrame frame) const;
    template <class Each>
    void for_each(Each each) {
        for (auto& [endpoint, link] : links_) {
            each(link);
            if (link.ahead) each(*link.ahead);
        }
        for (Link& link : closing_) each(link);
    }
    // stream_links_keys.cpp
    std::unique_ptr<zmtp::Mechanism> make_mechanism(Link& link, base::Nanos now);
    void hang_up_on_the_removed(base::Nanos now);
    void take_refusal(Link& link, base::Nanos now);
    void take_other_mechanism(Link& link, base::Nanos now);

    LinkLimits limits_;
    Resolver& resolver_;
    std::optional<AssignedAddress> source_;
    const Curve* const curve_;
    std::uint64_t generation_ = 0;  ///< of the keys
    std::shared_ptr<const AuthorizedKeys> keys_;
    std::unordered_map<std::string, PublicKey> told_keys_;  ///< by endpoint
    std::unordered_map<std::string, Link> links_;
    /// How long the last connection to an endpoint took to open. It outlives the link.
    std::unordered_map<std::string, base::Nanos> opened_in_;
    std::vector<Link> closing_;
    std::vector<Fd> offered_;
    std::vector<io::TransportEvent> news_;
    base::Nanos deadline_ = base::never;
    base::Nanos look_for_cut_at_ = base::long_ago;
    base::Nanos knocks_since_ = base::long_ago;
    std::size_t knocks_ = 0;
};

}  // namespace quorate::net
