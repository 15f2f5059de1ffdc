// Checks TCP connectivity between this host and its peers for `quorate doctor`, in both directions
// and with both short and full-size packets. Each endpoint is checked once, even if several groups
// share it.
//
// A TestConnection tests the outbound direction. To test the inbound direction, this class listens
// on the member's address and sends each peer an Inspect query, as `quorate status` does. The peer
// responds over a connection that it dials itself. The first query gets a short response and the
// second a long one. Other doctor runs respond in the same way as members.
//
//   TcpChecks checks(transport.get(), id);
//   checks.advertise(transport->endpoint());
//   checks.add_seed("tcp://10.0.0.8:5600", now);
//   while (!checks.are_over(now)) checks.advance(false);
//   judge_trials(checks, options, findings);
//
// Not thread-safe.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "net/addresses/resolver.h"
#include "net/diagnostics/test_connection.h"
#include "net/transport/tcp_transport.h"
#include "wire/frame.h"

namespace quorate::net {

/// The group name in the doctor's announcements. Members ignore those announcements, as they do
/// those of any other group.
inline constexpr const char* doctors_group = "quorate.doctor";

/// A peer to check: a member or another doctor run.
struct HeardPeer {
    std::string name;  ///< shown in findings; empty if unknown
    std::string endpoint;
    base::PublicKey key = {};
    bool examination = false;  ///< the peer is another doctor run
};

/// The state and results of the connectivity check for one endpoint, in both directions.
struct EndpointCheck {
    HeardPeer peer;
    bool seed = false;
    bool itself = false;  ///< the endpoint leads back to this process
    base::Nanos begun{};
    /// When the peer last announced itself on the beacon or, if it is another doctor run, last sent
    /// a query. Unset for a seed that has done neither and may be down.
    std::optional<base::Nanos> heard_at = {};

    std::optional<TestConnection> call = {};    ///< unset until the host name has been resolved
    std::vector<SocketAddress> addresses = {};  ///< the resolved addresses that `call` dials
    base::Nanos refused_at = base::never;
    /// True if the peer was redialled because it proved to be running after a refused connection
    bool refused_alive = false;

    DeliveryStatus short_in = DeliveryStatus::untried;
    DeliveryStatus long_in = DeliveryStatus::untried;
    std::string skip_reason = {};  ///< why the inbound test was skipped; empty if it was not

    /// True once this process has received the peer's short response and requested a long one.
    bool long_asked = false;
    // The latest batch of queries: when it was sent, when it times out, how many long responses are
    // outstanding, and how many bytes of them have arrived.
    base::Nanos asked_at{};
    base::Nanos due{};
    std::size_t answers_wanted = 0;
    std::size_t bytes_answered = 0;
    /// If the peer is another doctor run, the time until which this run keeps running to answer the
    /// peer's queries.
    base::Nanos needed_until = base::long_ago;
    std::optional<wire::Frame> long_answer = {};  ///< a long response that has yet to be sent

    /// Returns whether the peer is another `quorate doctor` process that has answered over TCP.
    bool is_connected_doctor() const { return peer.examination && long_asked && !itself; }
};

class TcpChecks {
public:
    /// The maximum number of endpoints. All are checked at once, and each uses up to three
    /// descriptors.
    static constexpr std::size_t max_endpoints = 200;

    /// `transport` listens on the member's address. It is null if listening failed; then only
    /// outbound connections are tested. `id` identifies this doctor run.
    TcpChecks(TcpTransport* transport, MemberId id) : transport_(transport), id_(id) {}

    /// Sets the endpoint that peers are asked to connect back to. Must be called before the first
    /// advance() that has a peer to query.
    void advertise(const std::string& endpoint) { endpoint_ = endpoint; }
    const std::string& endpoint() const { return endpoint_; }

    void add_seed(const std::string& endpoint, base::Nanos now);
    /// Records that `peer` has announced itself or sent a query. If its endpoint is new, starts a
    /// check for it only if `is_wanted` is true.
    void hear(const HeardPeer& peer, bool is_wanted, base::Nanos now);
    /// Advances all checks, blocking for up to 10 ms. If `seeds_may_come` is true, redials the
    /// seeds that refused the connection and have not been heard from, since they may still be
    /// starting.
    void advance(bool seeds_may_come);
    bool are_over(base::Nanos now) const;

    const std::deque<EndpointCheck>& all() const { return checks_; }
    /// Returns the responses of the members that have reported their status.
    const std::map<MemberId, wire::Inspection>& statuses() const { return statuses_; }
    /// Returns the number of peers with which a TCP connection has worked in at least one
    /// direction. A peer does not count while the first query to it is pending, because its
    /// endpoint may turn out to lead back to this process.
    std::size_t met() const;
    /// Returns true if some endpoints were not checked because the limit was reached.
    bool skipped_endpoints() const { return skipped_endpoints_; }

private:
    EndpointCheck* find(const std::string& endpoint);
    EndpointCheck* add(const HeardPeer& peer, base::Nanos now);
    void test_outbound(EndpointCheck& check, bool seeds_may_come, base::Nanos now);
    void send_long_answer(EndpointCheck& check, base::Nanos now);
    void test_inbound(EndpointCheck& check, std::size_t number, base::Nanos now);
    std::string find_obstacle(const EndpointCheck& check) const;
    void ask(EndpointCheck& check, std::size_t number, std::size_t times, base::Nanos now);
    void take(const io::TransportEvent& event, base::Nanos now);
    void take_answer(std::size_t number, bool is_long, std::size_t bytes, base::Nanos now);
    void answer(MemberId asker, const wire::Inspect& question, base::Nanos now);

    TcpTransport* transport_;
    MemberId id_;
    std::string endpoint_;
    Resolver resolver_;
    std::deque<EndpointCheck> checks_;
    std::map<MemberId, wire::Inspection> statuses_;
    bool skipped_endpoints_ = false;
};

}  // namespace quorate::net
