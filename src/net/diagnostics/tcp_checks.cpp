#include "net/diagnostics/tcp_checks.h"

#include <algorithm>
#include <thread>

#include "io/monotonic_clock.h"
#include "net/addresses/interfaces.h"
#include "support/host_text.h"
#include "wire/codec.h"

namespace quorate::net {

namespace {

using namespace std::chrono_literals;

constexpr base::Nanos check_step = 10ms;
/// How long a peer has to connect back. A member may wait a second before it redials an endpoint
/// that did not respond.
constexpr base::Nanos dials_back_within = 3s;
constexpr base::Nanos check_retry_interval = 400ms;
/// How long to wait for a peer's next announcement. Members of large groups announce every 3 s.
constexpr base::Nanos heard_again_within = 3300ms;
/// The time allowed for packets in flight to arrive, such as those of a member that has just
/// exited.
constexpr base::Nanos in_flight_grace = 200ms;

/// The registry path in the doctor's queries. It is unlikely to exist, so a registry query gets a
/// short response. A status query is used to get a long response.
constexpr const char* doctors_path = "/quorate.doctor";
/// The number of bytes that fills an Ethernet packet.
constexpr std::size_t full_packet = 1500;
/// The maximum number of queries in one batch. A member answers this many in one loop iteration.
constexpr std::size_t most_questions_at_once = 8;

/// A query's nonce holds the index of the check (from bit 8), a flag for a long response (bit 7),
/// and the query's position in its batch.
constexpr unsigned check_index_shift = 8;
constexpr std::uint64_t long_question = 0x80;

bool has_answered(const EndpointCheck& check, TestConnection::Answer answer) {
    return check.call && check.call->answer() == answer;
}

}  // namespace

EndpointCheck* TcpChecks::find(const std::string& endpoint) {
    const auto found = std::find_if(checks_.begin(), checks_.end(), [&](const EndpointCheck& each) {
        return each.peer.endpoint == endpoint;
    });
    return found == checks_.end() ? nullptr : &*found;
}

EndpointCheck* TcpChecks::add(const HeardPeer& peer, base::Nanos now) {
    if (!base::is_dialable(peer.endpoint)) return nullptr;
    if (checks_.size() < max_endpoints)
        return &checks_.emplace_back(EndpointCheck{.peer = peer, .begun = now});
    skipped_endpoints_ = true;
    return nullptr;
}

void TcpChecks::add_seed(const std::string& endpoint, base::Nanos now) {
    if (find(endpoint) != nullptr) return;
    if (EndpointCheck* check = add({"", endpoint}, now)) check->seed = true;
}

void TcpChecks::hear(const HeardPeer& peer, bool is_wanted, base::Nanos now) {
    EndpointCheck* check = find(peer.endpoint);
    if (check == nullptr && is_wanted) check = add(peer, now);
    if (check == nullptr) return;
    if (!check->heard_at) {
        check->peer = peer;
        if (peer.examination) check->needed_until = now + dials_back_within;
    }
    if (check->peer.name.empty()) check->peer.name = peer.name;
    check->heard_at = now;
}

std::size_t TcpChecks::met() const {
    const auto was_met = [](const EndpointCheck& each) {
        const bool answered = each.short_in == DeliveryStatus::arrived;
        const bool greeted = has_answered(each, TestConnection::Answer::greeted);
        // Do not count a peer while the query to it is pending, because the endpoint may still turn
        // out to be this process.
        return !each.itself &&
               (answered || (greeted && each.short_in != DeliveryStatus::under_way));
    };
    return static_cast<std::size_t>(std::count_if(checks_.begin(), checks_.end(), was_met));
}

void TcpChecks::advance(bool seeds_may_come) {
    std::vector<io::TransportEvent> events;
    if (transport_ == nullptr) {
        std::this_thread::sleep_for(check_step);
    } else {
        transport_->wait(check_step);
        transport_->collect(events);
    }
    const base::Nanos now = io::read_monotonic();
    for (const io::TransportEvent& event : events) take(event, now);
    resolver_.collect();
    for (std::size_t number = 0; number < checks_.size(); ++number) {
        test_outbound(checks_[number], seeds_may_come, now);
        if (transport_ == nullptr) continue;
        test_inbound(checks_[number], number, now);
        send_long_answer(checks_[number], now);
    }
}

bool TcpChecks::are_over(base::Nanos now) const {
    return std::all_of(checks_.begin(), checks_.end(), [&](const EndpointCheck& each) {
        if (!each.call) return now >= each.begun + TestConnection::step_timeout;
        const bool may_have_ended = has_answered(each, TestConnection::Answer::refused) &&
                                    each.heard_at && !each.refused_alive &&
                                    now < each.refused_at + heard_again_within;
        return each.call->is_over() && !may_have_ended &&
               each.short_in != DeliveryStatus::under_way &&
               each.long_in != DeliveryStatus::under_way && now >= each.needed_until;
    });
}

// ---- outbound connections ----

/// Starts or advances the outbound connection attempt. If a peer refuses the connection but
/// announces itself afterwards, it is still running, so it is dialled once more. Only that second
/// refusal is attributed to a firewall.
void TcpChecks::test_outbound(EndpointCheck& check, bool seeds_may_come, base::Nanos now) {
    const bool refused = has_answered(check, TestConnection::Answer::refused);
    const bool lives =
        refused && check.heard_at && *check.heard_at > check.refused_at + in_flight_grace;
    const bool again = refused && !check.refused_alive &&
                       (lives || (seeds_may_come && !check.heard_at &&
                                  now >= check.refused_at + check_retry_interval));
    if (!check.call || again) {
        const auto addresses = resolver_.look_up(*base::parse_endpoint(check.peer.endpoint));
        if (addresses.empty()) return;
        check.call.emplace(addresses, now);
        check.addresses = addresses;
        check.refused_alive = lives;
    }
    if (check.call->is_over()) return;
    check.call->advance(now);
    if (has_answered(check, TestConnection::Answer::refused)) check.refused_at = now;
}

// ---- inbound connections ----

/// Returns the reason why the peer would be unable to respond to a query, or an empty string if
/// none is known. If there is a reason, a query is pointless, and could add a security notice to
/// the peer's log.
std::string TcpChecks::find_obstacle(const EndpointCheck& check) const {
    const bool own_keys = static_cast<bool>(transport_->key());
    const base::PublicKey& key = check.peer.key;
    // Find out whether the peer uses encryption. Its ZMTP greeting decides, if there is one.
    // Otherwise use its beacon announcement, in which an empty key means plaintext; only peers
    // heard on the beacon have a name. With neither source, assume that the peer matches this
    // member.
    const bool named = !check.peer.name.empty();
    const auto peer_has_keys = check.call ? check.call->has_keys() : std::nullopt;
    if (peer_has_keys.value_or(named ? static_cast<bool>(key) : own_keys) != own_keys) {
        return own_keys
                   ? "the peer uses plaintext, but this member has a key (Security::secret_key)"
                   : "the peer uses encryption, but this member has no key (Security::secret_key)";
    }
    if ((own_keys && key && !transport_->lets_in(key)) ||
        transport_->no_key_fits(check.peer.endpoint)) {
        return "the peer's key is not among this member's authorized keys "
               "(Security::authorized_keys)";
    }
    if (is_loopback(support::host_in(endpoint_)) &&
        !is_of_this_host(support::host_in(check.peer.endpoint))) {
        return "this member advertises a loopback address, which other hosts cannot connect to";
    }
    return "";
}

void TcpChecks::test_inbound(EndpointCheck& check, std::size_t number, base::Nanos now) {
    if (!check.call || check.itself || !check.skip_reason.empty()) return;
    const bool greeted = has_answered(check, TestConnection::Answer::greeted);
    // Expect an inbound connection from a peer that has sent a greeting. Another doctor run
    // connects without being queried, as soon as it hears this run on the beacon. So expect its
    // connection even if the outbound test failed, unless the failure suggests that it has exited.
    const bool may_have_ended =
        has_answered(check, TestConnection::Answer::refused) && !check.refused_alive;
    const bool expected =
        greeted || (check.peer.examination && check.call->is_over() && !may_have_ended);
    const bool open =
        check.short_in == DeliveryStatus::untried || check.short_in == DeliveryStatus::under_way;
    if (expected && open) {
        check.skip_reason = find_obstacle(check);
        if (!check.skip_reason.empty()) {
            check.short_in = DeliveryStatus::untried;
            transport_->close(check.peer.endpoint);
            return;
        }
        if (check.short_in == DeliveryStatus::untried) {
            check.short_in = DeliveryStatus::under_way;
            check.due = (greeted ? now : check.begun) + dials_back_within;
        }
        if (greeted && now >= check.asked_at + check_retry_interval) ask(check, number, 1, now);
        if (now >= check.due) check.short_in = DeliveryStatus::lost;
    }
    if (greeted && check.short_in == DeliveryStatus::arrived && !check.long_asked) {
        check.long_asked = true;
        check.long_in = DeliveryStatus::under_way;
        ask(check, number, 1, now);
    }
    if (check.long_in == DeliveryStatus::under_way && now >= check.due)
        check.long_in = DeliveryStatus::lost;
}

void TcpChecks::ask(EndpointCheck& check, std::size_t number, std::size_t times, base::Nanos now) {
    using Subject = wire::Inspect::Subject;
    const bool is_long = check.long_in == DeliveryStatus::under_way;
    check.asked_at = now;
    if (is_long) {
        check.due = now + TestConnection::step_timeout;
        check.answers_wanted = times;
        check.bytes_answered = 0;
    }
    transport_->learn_key(check.peer.endpoint, check.peer.key);
    for (std::size_t each = 0; each < times; ++each) {
        wire::Frame frame;
        frame.header.sender = id_;
        frame.body = wire::Inspect{.subject = is_long ? Subject::status : Subject::registry,
                                   .nonce = (std::uint64_t{number} << check_index_shift) +
                                            (is_long ? long_question : 0) + each,
                                   .reply_to = endpoint_,
                                   .path = doctors_path};
        (void)transport_->send(check.peer.endpoint, wire::encode(frame));
    }
}

void TcpChecks::take(const io::TransportEvent& event, base::Nanos now) {
    if (const auto* refusal = std::get_if<io::RefusedByPeer>(&event)) {
        EndpointCheck* check = find(refusal->endpoint);
        if (check == nullptr) return;
        check->skip_reason = transport_->key()
                                 ? "this member's key is not among the peer's authorized keys"
                                 : refusal->reason;
        check->short_in = check->long_in = DeliveryStatus::untried;
        transport_->close(refusal->endpoint);
    }
    const auto* arrived = std::get_if<io::FrameArrived>(&event);
    if (arrived == nullptr) return;
    const auto decoded = wire::decode(arrived->bytes, {});
    const auto* frame = std::get_if<wire::Frame>(&decoded);
    if (frame == nullptr) return;
    const auto* question = std::get_if<wire::Inspect>(&frame->body);
    if (question != nullptr && question->path == doctors_path) {
        answer(frame->header.sender, *question, now);
    }
    const auto* response = std::get_if<wire::Inspection>(&frame->body);
    if (response == nullptr || frame->header.receiver != id_) return;
    if (response->nonce >> check_index_shift >= checks_.size()) return;
    if (std::holds_alternative<GroupStatus>(response->answer) && statuses_.size() < max_endpoints)
        statuses_.insert_or_assign(frame->header.sender, *response);
    take_answer(static_cast<std::size_t>(response->nonce >> check_index_shift),
                (response->nonce & long_question) != 0, arrived->bytes.size(), now);
}

/// Records the response to a query. The test of long packets needs a full-size packet, which the
/// status of a small group does not fill. If the first status response is too short, the status is
/// therefore requested several times at once, so that the responses arrive together.
void TcpChecks::take_answer(std::size_t number, bool is_long, std::size_t bytes, base::Nanos now) {
    EndpointCheck& check = checks_[number];
    check.short_in = DeliveryStatus::arrived;
    if (!is_long || check.long_in != DeliveryStatus::under_way) return;
    const bool alone = check.answers_wanted == 1 && check.bytes_answered == 0;
    check.bytes_answered += bytes;
    if (--check.answers_wanted > 0) return;
    if (!alone || bytes >= full_packet) {
        check.long_in = DeliveryStatus::arrived;
    } else if (check.call->long_packet() == DeliveryStatus::arrived) {
        ask(check, number, std::min(most_questions_at_once, 2 * full_packet / bytes), now);
    } else {
        // Skip the test: the batch of queries would itself need a full-size outbound packet, and
        // none is known to get through.
        check.long_in = DeliveryStatus::untried;
    }
}

void TcpChecks::answer(MemberId asker, const wire::Inspect& question, base::Nanos now) {
    if (asker == id_) {
        const std::uint64_t number = question.nonce >> check_index_shift;
        if (number >= checks_.size()) return;
        EndpointCheck& own = checks_[static_cast<std::size_t>(number)];
        own.itself = true;
        own.short_in = DeliveryStatus::untried;
        return;
    }
    hear({.name = "", .endpoint = question.reply_to, .examination = true}, true, now);
    EndpointCheck* check = find(question.reply_to);
    if (check == nullptr) return;
    check->short_in = DeliveryStatus::arrived;
    const bool is_long = question.subject == wire::Inspect::Subject::status;
    check->needed_until = now + dials_back_within;
    wire::RegistryPage page;
    if (is_long) page.nodes.push_back({doctors_path, Payload(std::string(2 * full_packet, ' '))});
    wire::Frame frame;
    frame.header.group = doctors_group;
    frame.header.sender = id_;
    frame.header.receiver = asker;
    frame.body = wire::Inspection{question.nonce, "doctor", std::move(page)};
    if (is_long) {
        check->long_answer = std::move(frame);
    } else {
        (void)transport_->send(question.reply_to, wire::encode(frame));
    }
}

/// Sends the pending long response to another doctor run, but only after this run's own queries to
/// it. If the network dropped the long packet, queries behind it would stall, and this run would
/// wrongly report the inbound direction as broken.
void TcpChecks::send_long_answer(EndpointCheck& check, base::Nanos now) {
    const bool will_ask = !check.long_asked && check.call && !check.call->is_over();
    if (!check.long_answer || will_ask || now < check.asked_at + in_flight_grace) return;
    (void)transport_->send(check.peer.endpoint, wire::encode(*check.long_answer));
    check.long_answer.reset();
    check.needed_until = now + in_flight_grace;
}

}  // namespace quorate::net
