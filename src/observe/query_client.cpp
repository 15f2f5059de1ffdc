#include "observe/query_client.h"

#include <poll.h>
#include <sys/random.h>

#include <algorithm>

#include "base/text.h"
#include "io/monotonic_clock.h"
#include "net/addresses/interfaces.h"
#include "net/addresses/resolver.h"
#include "wire/codec.h"

namespace quorate::observe {

namespace {

using base::Nanos;

/// The interval at which a query is resent. It may have been lost because the member had too many
/// queries queued, or was still starting.
constexpr Nanos ask_again_after = std::chrono::milliseconds(400);
/// How long to wait for a response before probing whether the endpoint refuses connections. The
/// delay applies only to a member that answered its last query. Such a member usually responds in
/// time, which avoids the probe's extra connection.
constexpr Nanos probe_after = std::chrono::milliseconds(20);
/// The delay before offering a reverse connection, in case a local firewall blocks the response.
constexpr Nanos offer_way_back_after = std::chrono::milliseconds(50);
/// The polling interval when there are several transports, since wait() can block on only one.
constexpr Nanos transport_poll_interval = std::chrono::milliseconds(5);
/// The linger time for close_all(). It is zero, so the destructor does not wait for queued queries
/// to be sent.
constexpr std::chrono::milliseconds no_linger{0};

/// Returns the local address that routes to `where`, or nullopt if there is none. May block on DNS.
std::optional<std::string> own_host_towards(const base::HostPort& where) {
    for (const net::SocketAddress& there : net::resolve_all_blocking(where)) {
        if (const auto own = net::own_address_towards(there)) return own->host();
    }
    return std::nullopt;
}

/// Returns the nonce of the companion query. That query names no group, and reveals which group is
/// at the endpoint (see send_what_is_due()).
std::uint64_t companion_nonce(std::uint64_t nonce) {
    return ~nonce;
}

}  // namespace

/// Falls back on the clock if getrandom() fails. The number need not be secret.
std::uint64_t random_number() {
    std::uint64_t number = 0;
    if (getrandom(&number, sizeof number, 0) == sizeof number) return number;
    return static_cast<std::uint64_t>(io::read_monotonic().count());
}

Error wrong_answer() {
    return {ErrorCode::no_answer,
            "invalid response from the member: its type does not match the query"};
}

Error older_member() {
    return {ErrorCode::refused,
            "the member runs a release of Quorate before 0.5.0: update it, or query it with the "
            "tools of its own release"};
}

QueryClient::QueryClient(InspectorOptions options)
    : options_(std::move(options)), self_{random_number(), random_number()} {}

QueryClient::~QueryClient() {
    for (const auto& [listen, transport] : transports_) transport->close_all(no_linger);
}

Result<net::TcpTransport*> QueryClient::reach(const std::string& endpoint) {
    if (const auto known = transport_by_endpoint_.find(endpoint);
        known != transport_by_endpoint_.end())
        return known->second;
    net::TcpOptions network;
    network.listen = options_.listen;
    network.security = options_.security;
    if (network.listen.empty()) {
        const auto where = base::parse_endpoint(endpoint);
        const auto host = where ? own_host_towards(*where) : std::nullopt;
        if (!host) {
            return Error{ErrorCode::no_answer, "cannot reach " + endpoint +
                                                   ": unknown host name, or no route to the host"};
        }
        network.listen = base::HostPort{*host, 0}.endpoint();
    }
    if (!transports_.contains(network.listen)) {
        auto opened = net::TcpTransport::open(network);
        if (!opened) return opened.error();
        transports_[network.listen] = std::move(*opened);
    }
    return transport_by_endpoint_[endpoint] = transports_[network.listen].get();
}

Result<> QueryClient::begin(const std::string& endpoint, wire::Inspect question) {
    const auto transport = reach(endpoint);
    if (!transport) return transport.error();
    question.nonce = random_number();
    question.reply_to = (*transport)->endpoint();
    const Nanos now = io::read_monotonic();
    questions_.push_back({.endpoint = endpoint,
                          .transport = *transport,
                          .asked = std::move(question),
                          .ask_at = now,
                          .probe_at = answering_.contains(endpoint) ? now + probe_after : now,
                          .offer_at = now + offer_way_back_after,
                          .deadline = now + options_.timeout});
    return Done{};
}

void QueryClient::send(const Question& question, const std::string& group,
                       const wire::Inspect& asked) {
    wire::Frame frame;
    frame.header.group = group;
    frame.header.sender = self_;
    frame.body = asked;
    (void)question.transport->send(question.endpoint, wire::encode(frame));
}

void QueryClient::send_what_is_due(Question& question, Nanos now) {
    if (now >= question.probe_at) {
        question.transport->probe(question.endpoint);
        question.probe_at = base::never;
    }
    if (now >= question.offer_at) {
        question.transport->offer_way_back(question.endpoint, options_.group);
        question.offer_at = now + ask_again_after;
    }
    if (now < question.ask_at) return;
    question.ask_at = now + ask_again_after;
    // A large change may still be on its way over a slow link.
    if (std::exchange(question.was_sent, true) && question.transport->is_held_up(question.endpoint))
        return;
    send(question, options_.group, question.asked);
    // A member ignores queries for another group, but answers one that names no group. Unless the
    // endpoint has just answered, also send such a companion query, so that an error can name the
    // group that is there. The companion goes second, because on a shared port the first frame
    // selects the group.
    const bool is_expected = answering_.erase(question.endpoint) > 0;
    if (options_.group.empty() || is_expected) return;
    send(question, {},
         {.nonce = companion_nonce(question.asked.nonce), .reply_to = question.asked.reply_to});
}

void QueryClient::sleep(Nanos longest, std::span<const int> others) {
    if (transports_.empty()) {
        std::vector<pollfd> watched;
        for (const int descriptor : others) watched.push_back({descriptor, POLLIN, 0});
        const auto pause = std::chrono::ceil<std::chrono::milliseconds>(
            std::min<Nanos>(longest, std::chrono::seconds(1)));
        poll(watched.data(), watched.size(), static_cast<int>(pause.count()));
    }
    if (transports_.size() > 1) longest = std::min(longest, transport_poll_interval);
    for (const auto& [listen, transport] : transports_) {
        transport->wait(std::exchange(longest, Nanos{0}), others);
    }
}

std::vector<QueryClient::Outcome> QueryClient::wait(Nanos until, std::span<const int> others) {
    Nanos now = io::read_monotonic();
    for (Question& question : questions_) {
        send_what_is_due(question, now);
        until = std::min(
            {until, question.ask_at, question.probe_at, question.offer_at, question.deadline});
    }
    sleep(std::max(until - now, Nanos{0}), others);
    std::vector<io::TransportEvent> arrived;
    for (const auto& [listen, transport] : transports_) transport->collect(arrived);
    for (const io::TransportEvent& event : arrived) take(event);

    now = io::read_monotonic();
    std::vector<Outcome> outcomes;
    for (auto next = questions_.begin(); next != questions_.end();) {
        const auto each = next++;
        const bool is_known = each->answer || each->refused || !each->other_group.empty();
        if (!is_known && now < each->deadline) continue;
        outcomes.push_back({each->endpoint, end(*each)});
        questions_.erase(each);
    }
    return outcomes;
}

void QueryClient::take(const io::TransportEvent& event) {
    if (const auto* arrived = std::get_if<io::FrameArrived>(&event)) {
        return take_frame(arrived->bytes);
    }
    for (Question& question : questions_) {
        if (const auto* probed = std::get_if<io::ProbeAnswered>(&event)) {
            question.refused |= probed->endpoint == question.endpoint &&
                                probed->answer == io::ProbeAnswered::Answer::refused;
        } else if (const auto* refusal = std::get_if<io::RefusedByPeer>(&event)) {
            if (refusal->endpoint == question.endpoint) question.key_error = refusal->reason;
        } else if (const auto* notice = std::get_if<io::SecurityNotice>(&event)) {
            // Use only notices that mention the queried endpoint. Other notices concern unknown
            // peers or invalid key files, for example.
            const bool of_it = notice->sentence.find(question.endpoint) != std::string::npos;
            if (of_it) question.key_error = notice->sentence;
        }
    }
}

void QueryClient::take_frame(const Payload& bytes) {
    auto decoded = wire::decode(bytes, {});
    if (const auto* error = std::get_if<wire::DecodeError>(&decoded)) {
        for (Question& question : questions_) {
            question.other_version |= error->drop == wire::Drop::other_version;
        }
        return;
    }
    wire::Frame& frame = std::get<wire::Frame>(decoded);
    auto* response = std::get_if<wire::Inspection>(&frame.body);
    if (response == nullptr || frame.header.receiver != self_) return;
    const std::string group(frame.header.group);
    for (Question& question : questions_) {
        if (response->nonce == question.asked.nonce) {
            question.answer = Answer{std::move(frame.header), std::move(*response)};
            return;
        }
        if (response->nonce == companion_nonce(question.asked.nonce) && group != options_.group) {
            question.other_group = group;
        }
    }
}

Result<QueryClient::Answer> QueryClient::end(Question& question) {
    if (question.answer) {
        answering_.insert(question.endpoint);
        return std::move(*question.answer);
    }
    // On a shared port, a connection stays with the group that it first reached. Close the
    // connection, so that a later query can reach the requested group if that group has started by
    // then.
    if (!question.other_group.empty()) question.transport->close(question.endpoint);
    return no_answer(question);
}

Error QueryClient::no_answer(const Question& question) const {
    const std::string& where = question.endpoint;
    if (question.refused) {
        return {ErrorCode::no_answer,
                "connection to " + where +
                    " refused: check that the member is running and that this is its endpoint"};
    }
    if (!question.other_group.empty()) {
        return {ErrorCode::no_answer, "the member at " + where + " is in the group " +
                                          question.other_group + ", not in " + options_.group +
                                          ": check the endpoint and the group name"};
    }
    if (question.other_version) {
        return {ErrorCode::no_answer, "the member at " + where +
                                          " uses a different protocol version: query it with the "
                                          "same version of quorate that it runs"};
    }
    if (!question.key_error.empty()) return {ErrorCode::no_answer, question.key_error};
    const Security& security = options_.security;
    if (question.transport->no_key_fits(where)) {
        return {ErrorCode::no_answer,
                "the key of the member at " + where + " is not in " + security.authorized_keys +
                    " (Security::authorized_keys): copy the member's .pub file there"};
    }
    return {ErrorCode::no_answer,
            "no response from " + where + " within " + base::in_milliseconds(options_.timeout) +
                " ms: check that this is a member's endpoint, and that the member is not stalled "
                "and can connect back to " +
                question.asked.reply_to +
                (security.enabled() ? ", and that it has the same token (Security::token)" : "")};
}

Result<QueryClient::Answer> QueryClient::ask(const std::string& endpoint, wire::Inspect question) {
    questions_.clear();
    if (auto begun = begin(endpoint, std::move(question)); !begun) return begun.error();
    for (;;) {
        std::vector<Outcome> outcomes = wait(base::never);
        if (!outcomes.empty()) return std::move(outcomes.front().answer);
    }
}

void QueryClient::keep_only(const std::string& endpoint) {
    questions_.clear();
    for (const auto& [listen, transport] : transports_) {
        transport->close_others([&](const std::string& each) { return each == endpoint; });
    }
    std::erase_if(transport_by_endpoint_, [&](const auto& way) { return way.first != endpoint; });
    std::erase_if(answering_, [&](const std::string& each) { return each != endpoint; });
}

}  // namespace quorate::observe
