#include "net/diagnostics/tcp_trials.h"

#include <algorithm>
#include <thread>

#include "io/monotonic_clock.h"
#include "net/addresses/interfaces.h"
#include "net/diagnostics/examination.h"
#include "wire/codec.h"

namespace quorate::net {

namespace {

using namespace std::chrono_literals;

constexpr base::Nanos trial_step = 10ms;
/// How long a peer has to connect back. A member may wait a second before it redials an endpoint
/// that did not respond.
constexpr base::Nanos dials_back_within = 3s;
constexpr base::Nanos trial_again_after = 400ms;
/// How long to wait for a peer's next announcement. Members of large groups announce every 3 s.
constexpr base::Nanos heard_again_within = 3300ms;
/// The time allowed for packets in flight to arrive, such as those of a member that has just
/// exited.
constexpr base::Nanos last_words_within = 200ms;

/// The registry path in the doctor's queries. It is unlikely to exist, so a registry query gets a
/// short response. A status query is used to get a long response.
constexpr const char* doctors_path = "/quorate.doctor";
/// The number of bytes that fills an Ethernet packet.
constexpr std::size_t full_packet = 1500;
/// The number of queries that a member answers in one loop iteration.
constexpr std::size_t most_questions_at_once = 8;

/// A query's nonce holds the index of the check (from bit 8), a flag for a long response (bit 7),
/// and the query's position in its batch.
constexpr unsigned trial_shift = 8;
constexpr std::uint64_t long_question = 0x80;

std::string host_in(const std::string& endpoint) {
    return base::parse_endpoint(endpoint).value_or(HostPort{}).host;
}

bool has_answered(const Trial& trial, TrialCall::Answer answer) {
    return trial.call && trial.call->answer() == answer;
}

}  // namespace

Trial* TcpTrials::find(const std::string& endpoint) {
    const auto found = std::find_if(trials_.begin(), trials_.end(), [&](const Trial& each) {
        return each.who.endpoint == endpoint;
    });
    return found == trials_.end() ? nullptr : &*found;
}

Trial* TcpTrials::add(const Heard& who, base::Nanos now) {
    if (!base::is_dialable(who.endpoint)) return nullptr;
    if (trials_.size() < most) return &trials_.emplace_back(Trial{.who = who, .begun = now});
    left_some_out_ = true;
    return nullptr;
}

void TcpTrials::add_seed(const std::string& endpoint, base::Nanos now) {
    if (find(endpoint) != nullptr) return;
    if (Trial* trial = add({"", endpoint}, now)) trial->seed = true;
}

void TcpTrials::hear(const Heard& who, bool is_wanted, base::Nanos now) {
    Trial* trial = find(who.endpoint);
    if (trial == nullptr && is_wanted) trial = add(who, now);
    if (trial == nullptr) return;
    if (!trial->heard_at) {
        trial->who = who;
        if (who.examination) trial->needed_until = now + dials_back_within;
    }
    if (trial->who.name.empty()) trial->who.name = who.name;
    trial->heard_at = now;
}

std::size_t TcpTrials::met() const {
    const auto was_met = [](const Trial& each) {
        const bool answered = each.short_in == Passage::arrived;
        const bool greeted = has_answered(each, TrialCall::Answer::greeted);
        // While the response is pending, the endpoint may still turn out to be this process.
        return !each.itself && (answered || (greeted && each.short_in != Passage::under_way));
    };
    return static_cast<std::size_t>(std::count_if(trials_.begin(), trials_.end(), was_met));
}

void TcpTrials::go_on(bool seeds_may_come) {
    std::vector<io::TransportEvent> events;
    if (transport_ == nullptr) {
        std::this_thread::sleep_for(trial_step);
    } else {
        transport_->wait(trial_step);
        transport_->collect(events);
    }
    const base::Nanos now = io::read_monotonic();
    for (const io::TransportEvent& event : events) take(event, now);
    resolver_.collect();
    for (std::size_t number = 0; number < trials_.size(); ++number) {
        try_out(trials_[number], seeds_may_come, now);
        if (transport_ == nullptr) continue;
        try_in(trials_[number], number, now);
        send_long_answer(trials_[number], now);
    }
}

bool TcpTrials::are_over(base::Nanos now) const {
    return std::all_of(trials_.begin(), trials_.end(), [&](const Trial& each) {
        if (!each.call) return now >= each.begun + TrialCall::patience;
        const bool may_have_ended = has_answered(each, TrialCall::Answer::refused) &&
                                    each.heard_at && !each.refused_alive &&
                                    now < each.refused_at + heard_again_within;
        return each.call->is_over() && !may_have_ended && each.short_in != Passage::under_way &&
               each.long_in != Passage::under_way && now >= each.needed_until;
    });
}

// ---- outbound connections ----

/// Starts or advances the outbound connection attempt. A refusal is attributed to a firewall only
/// if the peer announces itself afterwards, which shows that it is still running, and refuses
/// again.
void TcpTrials::try_out(Trial& trial, bool seeds_may_come, base::Nanos now) {
    const bool refused = has_answered(trial, TrialCall::Answer::refused);
    const bool lives =
        refused && trial.heard_at && *trial.heard_at > trial.refused_at + last_words_within;
    const bool again = refused && !trial.refused_alive &&
                       (lives || (seeds_may_come && !trial.heard_at &&
                                  now >= trial.refused_at + trial_again_after));
    if (!trial.call || again) {
        const auto addresses = resolver_.look_up(*base::parse_endpoint(trial.who.endpoint));
        if (addresses.empty()) return;
        trial.call.emplace(addresses, now);
        trial.refused_alive = lives;
    }
    if (trial.call->is_over()) return;
    trial.call->go_on(now);
    if (has_answered(trial, TrialCall::Answer::refused)) trial.refused_at = now;
}

// ---- inbound connections ----

/// Returns the reason why the peer could not respond to a query, or an empty string if none is
/// known. Sending such a query would only add a security notice to the member's log.
std::string TcpTrials::find_obstacle(const Trial& trial) const {
    const bool own_keys = static_cast<bool>(transport_->key());
    const base::PublicKey& key = trial.who.key;
    const bool named = !trial.who.name.empty();  // a named peer has announced its key on the beacon
    const auto told = trial.call ? trial.call->has_keys() : std::nullopt;
    if (told.value_or(named ? static_cast<bool>(key) : own_keys) != own_keys) {
        return own_keys
                   ? "the peer uses plaintext, but this member has a key (Security::secret_key)"
                   : "the peer uses encryption, but this member has no key (Security::secret_key)";
    }
    if ((own_keys && key && !transport_->lets_in(key)) ||
        transport_->no_key_fits(trial.who.endpoint)) {
        return "the peer's key is not among this member's authorized keys "
               "(Security::authorized_keys)";
    }
    if (is_loopback(host_in(endpoint_)) && !is_of_this_host(host_in(trial.who.endpoint))) {
        return "this member advertises a loopback address, which other hosts cannot connect to";
    }
    return "";
}

void TcpTrials::try_in(Trial& trial, std::size_t number, base::Nanos now) {
    if (!trial.call || trial.itself || !trial.not_asked.empty()) return;
    const bool greeted = has_answered(trial, TrialCall::Answer::greeted);
    // Another doctor run connects without being queried, as soon as it hears this run on the
    // beacon.
    const bool may_have_ended =
        has_answered(trial, TrialCall::Answer::refused) && !trial.refused_alive;
    const bool expected =
        greeted || (trial.who.examination && trial.call->is_over() && !may_have_ended);
    const bool open = trial.short_in == Passage::untried || trial.short_in == Passage::under_way;
    if (expected && open) {
        trial.not_asked = find_obstacle(trial);
        if (!trial.not_asked.empty()) {
            trial.short_in = Passage::untried;
            transport_->close(trial.who.endpoint);
            return;
        }
        if (trial.short_in == Passage::untried) {
            trial.short_in = Passage::under_way;
            trial.due = (greeted ? now : trial.begun) + dials_back_within;
        }
        if (greeted && now >= trial.asked_at + trial_again_after) ask(trial, number, 1, now);
        if (now >= trial.due) trial.short_in = Passage::lost;
    }
    if (greeted && trial.short_in == Passage::arrived && !trial.long_asked) {
        trial.long_asked = true;
        trial.long_in = Passage::under_way;
        ask(trial, number, 1, now);
    }
    if (trial.long_in == Passage::under_way && now >= trial.due) trial.long_in = Passage::lost;
}

void TcpTrials::ask(Trial& trial, std::size_t number, std::size_t times, base::Nanos now) {
    using Subject = wire::Inspect::Subject;
    const bool is_long = trial.long_in == Passage::under_way;
    trial.asked_at = now;
    if (is_long) {
        trial.due = now + TrialCall::patience;
        trial.answers_wanted = times;
        trial.bytes_answered = 0;
    }
    transport_->learn_key(trial.who.endpoint, trial.who.key);
    for (std::size_t each = 0; each < times; ++each) {
        wire::Frame frame;
        frame.header.sender = id_;
        frame.body = wire::Inspect{
            .subject = is_long ? Subject::status : Subject::registry,
            .nonce = (std::uint64_t{number} << trial_shift) + (is_long ? long_question : 0) + each,
            .reply_to = endpoint_,
            .path = doctors_path};
        (void)transport_->send(trial.who.endpoint, wire::encode(frame));
    }
}

void TcpTrials::take(const io::TransportEvent& event, base::Nanos now) {
    if (const auto* refusal = std::get_if<io::RefusedByPeer>(&event)) {
        Trial* trial = find(refusal->endpoint);
        if (trial == nullptr) return;
        trial->not_asked = "this member's key is not among the peer's authorized keys";
        trial->short_in = trial->long_in = Passage::untried;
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
    const auto* said = std::get_if<wire::Inspection>(&frame->body);
    if (said == nullptr || frame->header.receiver != id_) return;
    if (said->nonce >> trial_shift >= trials_.size()) return;
    take_answer(static_cast<std::size_t>(said->nonce >> trial_shift),
                (said->nonce & long_question) != 0, arrived->bytes.size(), now);
}

/// Records a response. The status of a small group does not fill a packet, so in that case the
/// status is requested several times at once, and the responses arrive together.
void TcpTrials::take_answer(std::size_t number, bool is_long, std::size_t bytes, base::Nanos now) {
    Trial& trial = trials_[number];
    trial.short_in = Passage::arrived;
    if (!is_long || trial.long_in != Passage::under_way) return;
    const bool alone = trial.answers_wanted == 1 && trial.bytes_answered == 0;
    trial.bytes_answered += bytes;
    if (--trial.answers_wanted > 0) return;
    if (!alone || bytes >= full_packet) {
        trial.long_in = Passage::arrived;
    } else if (trial.call->long_packet() == Passage::arrived) {
        ask(trial, number, std::min(most_questions_at_once, 2 * full_packet / bytes), now);
    } else {
        // The batch of queries would need a full-size outbound packet
        trial.long_in = Passage::untried;
    }
}

void TcpTrials::answer(MemberId asker, const wire::Inspect& question, base::Nanos now) {
    if (asker == id_) {
        const std::uint64_t number = question.nonce >> trial_shift;
        if (number >= trials_.size()) return;
        Trial& own = trials_[static_cast<std::size_t>(number)];
        own.itself = true;
        own.short_in = Passage::untried;
        return;
    }
    hear({.name = "", .endpoint = question.reply_to, .examination = true}, true, now);
    Trial* trial = find(question.reply_to);
    if (trial == nullptr) return;
    trial->short_in = Passage::arrived;
    const bool is_long = question.subject == wire::Inspect::Subject::status;
    trial->needed_until = now + dials_back_within;
    wire::RegistryPage page;
    if (is_long) page.nodes.push_back({doctors_path, Payload(std::string(2 * full_packet, ' '))});
    wire::Frame frame;
    frame.header.group = doctors_group;
    frame.header.sender = id_;
    frame.header.receiver = asker;
    frame.body = wire::Inspection{question.nonce, "doctor", std::move(page)};
    if (is_long) {
        trial->long_answer = std::move(frame);
    } else {
        (void)transport_->send(question.reply_to, wire::encode(frame));
    }
}

/// Sends the pending long response to another doctor run, after this run's own queries. If the
/// network drops the long packet, everything behind it stalls and the wrong direction would be
/// blamed.
void TcpTrials::send_long_answer(Trial& trial, base::Nanos now) {
    const bool will_ask = !trial.long_asked && trial.call && !trial.call->is_over();
    if (!trial.long_answer || will_ask || now < trial.asked_at + last_words_within) return;
    (void)transport_->send(trial.who.endpoint, wire::encode(*trial.long_answer));
    trial.long_answer.reset();
    trial.needed_until = now + last_words_within;
}

}  // namespace quorate::net
