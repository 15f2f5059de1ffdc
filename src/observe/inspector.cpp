#include "quorate/inspector.h"

#include <sys/random.h>

#include <cstring>

#include "base/hidden.h"
#include "io/fork_watch.h"
#include "io/monotonic_clock.h"
#include "net/interfaces.h"
#include "net/resolver.h"
#include "net/tcp_transport.h"
#include "registry/transaction_parts.h"
#include "wire/codec.h"

namespace quorate {

namespace {

using base::Nanos;

/// A member drops questions where too many wait, and one that is starting up may not hear yet.
constexpr Nanos ask_again_after = std::chrono::milliseconds(400);
/// An answer that takes longer may be held up by a firewall here.
constexpr Nanos offer_way_back_after = std::chrono::milliseconds(50);
/// How long a question may still be on its way when the inspector goes.
constexpr std::chrono::milliseconds no_linger{0};

/// By which an answer is known, and who asked. Where the machine gives no randomness, the time is
/// as good: it is no secret.
std::uint64_t random_number() {
    std::uint64_t number = 0;
    if (getrandom(&number, sizeof number, 0) == sizeof number) return number;
    return static_cast<std::uint64_t>(io::read_monotonic().count());
}

/// The address of this machine that leads to `where`. May ask a name server.
std::optional<std::string> own_host_towards(const base::HostPort& where) {
    for (const net::SocketAddress& there : net::resolve_all_blocking(where)) {
        if (const auto own = net::own_address_towards(there)) return own->host();
    }
    return std::nullopt;
}

/// What the inspector's one socket is like; whoever secures the members' sockets secures it here.
net::TcpOptions network_options(const std::string& listen, const Security& security) {
    net::TcpOptions options;
    options.listen = listen;
    options.security = security;
    return options;
}

}  // namespace

class QUORATE_HIDDEN Inspector::Impl {
public:
    explicit Impl(const InspectorOptions& options)
        : options_(options), self_{random_number(), random_number()} {}
    ~Impl() {
        if (transport_) transport_->close_all(no_linger);
    }

    Result<> open(const std::string& listen) {
        auto opened = net::TcpTransport::open(network_options(listen, options_.security));
        if (!opened) return opened.error();
        transport_ = std::move(*opened);
        return Done{};
    }

    const std::string& endpoint() const { return options_.endpoint; }
    bool in_child() const { return fork_.in_child(); }

    struct Answer {
        wire::Header from;
        wire::Inspection said;
    };
    Result<Answer> ask(wire::Inspect question);

private:
    void send_question(const wire::Inspect& question);
    /// What came, if it is the answer; else what it tells of why there is none.
    std::optional<Answer> take(const io::TransportEvent& event);
    Error no_answer() const;

    InspectorOptions options_;
    MemberId self_;
    const io::ForkWatch fork_;
    std::unique_ptr<net::TcpTransport> transport_;
    std::uint64_t nonce_ = 0;
    bool refused_ = false;        ///< nobody listens there
    bool other_version_ = false;  ///< who answers speaks another version of the protocol
    std::string of_keys_;         ///< why keys keep the two apart; empty: they don't, or not known
};

void Inspector::Impl::send_question(const wire::Inspect& question) {
    wire::Frame frame;
    frame.header.group = options_.group;
    frame.header.sender = self_;
    frame.body = question;
    (void)transport_->send(options_.endpoint, wire::encode(frame));
}

Result<Inspector::Impl::Answer> Inspector::Impl::ask(wire::Inspect question) {
    if (in_child()) {
        return Error{ErrorCode::no_answer,
                     "this process was forked from the one that asks: open an Inspector of its own "
                     "after fork()"};
    }
    question.nonce = nonce_ = random_number();
    question.reply_to = transport_->endpoint();
    refused_ = other_version_ = false;
    of_keys_.clear();
    const Nanos deadline = io::read_monotonic() + options_.timeout;
    Nanos ask_at = io::read_monotonic();
    Nanos offer_at = ask_at + offer_way_back_after;
    transport_->probe(options_.endpoint);
    std::vector<io::TransportEvent> arrived;
    while (!refused_ && io::read_monotonic() < deadline) {
        if (io::read_monotonic() >= ask_at) {
            send_question(question);
            ask_at += ask_again_after;
        }
        if (io::read_monotonic() >= offer_at) {
            transport_->offer_way_back(options_.endpoint, options_.group);
            offer_at += ask_again_after;
        }
        transport_->wait(std::min({ask_at, offer_at, deadline}) - io::read_monotonic());
        arrived.clear();
        transport_->collect(arrived);
        for (const io::TransportEvent& event : arrived) {
            if (auto answer = take(event)) return std::move(*answer);
        }
    }
    return no_answer();
}

std::optional<Inspector::Impl::Answer> Inspector::Impl::take(const io::TransportEvent& event) {
    if (const auto* probed = std::get_if<io::ProbeAnswered>(&event)) {
        refused_ |= probed->answer == io::ProbeAnswered::Answer::refused;
        return std::nullopt;
    }
    if (const auto* refusal = std::get_if<io::RefusedByPeer>(&event)) of_keys_ = refusal->reason;
    if (const auto* notice = std::get_if<io::SecurityNotice>(&event)) {
        // Others tell of strangers who connect, and of files without keys.
        const bool of_the_member = notice->sentence.find(options_.endpoint) != std::string::npos;
        if (of_the_member) of_keys_ = notice->sentence;
    }
    const auto* arrived = std::get_if<io::FrameArrived>(&event);
    if (arrived == nullptr) return std::nullopt;
    auto decoded = wire::decode(arrived->bytes, {});
    if (const auto* error = std::get_if<wire::DecodeError>(&decoded)) {
        other_version_ |= error->drop == wire::Drop::other_version;
        return std::nullopt;
    }
    wire::Frame& frame = std::get<wire::Frame>(decoded);
    auto* said = std::get_if<wire::Inspection>(&frame.body);
    if (said == nullptr || said->nonce != nonce_ || frame.header.receiver != self_) {
        return std::nullopt;
    }
    return Answer{std::move(frame.header), std::move(*said)};
}

Error Inspector::Impl::no_answer() const {
    const std::string where = options_.endpoint;
    if (refused_) {
        return {ErrorCode::no_answer, "nobody listens at " + where +
                                          ": is the member running, and is that its endpoint?"};
    }
    if (other_version_) {
        return {ErrorCode::no_answer, "who answers at " + where +
                                          " speaks another version of the protocol: use the "
                                          "quorate that belongs to it"};
    }
    if (!of_keys_.empty()) return {ErrorCode::no_answer, of_keys_};
    const Security& security = options_.security;
    if (transport_->no_key_fits(where)) {
        return {ErrorCode::no_answer,
                "who listens at " + where + " has none of the keys in " + security.authorized_keys +
                    " (Security::authorized_keys): put the member's .pub file there"};
    }
    return {
        ErrorCode::no_answer,
        "no answer from " + where + " within " +
            std::to_string(
                std::chrono::duration_cast<std::chrono::milliseconds>(options_.timeout).count()) +
            " ms: it must be a member's endpoint, and the member must be able to connect to " +
            transport_->endpoint() +
            (security.enabled() ? ", and have the same token (Security::token)" : "")};
}

Result<std::unique_ptr<Inspector>> Inspector::open(const InspectorOptions& options) {
    if (!base::is_dialable(options.endpoint)) {
        return Error{
            ErrorCode::bad_argument,
            "InspectorOptions::endpoint takes tcp://HOST:PORT with a port other than 0, not \"" +
                options.endpoint + "\""};
    }
    std::string listen = options.listen;
    if (listen.empty()) {
        const auto host = own_host_towards(*base::parse_endpoint(options.endpoint));
        if (!host) {
            return Error{ErrorCode::no_answer,
                         "no way from here to " + options.endpoint +
                             ": the name is not known, or no network leads there"};
        }
        listen = base::HostPort{*host, 0}.endpoint();
    }
    auto impl = std::make_unique<Impl>(options);
    if (auto opened = impl->open(listen); !opened) return opened.error();
    return std::unique_ptr<Inspector>(new Inspector(std::move(impl)));
}

Inspector::Inspector(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Inspector::~Inspector() {
    if (impl_->in_child()) io::leave_to_parent(std::move(impl_));
}

std::string Inspector::endpoint() const {
    return impl_->endpoint();
}

namespace {
/// Whoever answers a question with the answer to another is no member of ours.
Error wrong_answer() {
    return {ErrorCode::no_answer, "what answers there does not answer the question"};
}
}  // namespace

Result<InspectedStatus> Inspector::status() {
    auto answer = impl_->ask({.subject = wire::Inspect::Subject::status, .reply_to = {}});
    if (!answer) return answer.error();
    auto* status = std::get_if<GroupStatus>(&answer->said.answer);
    if (status == nullptr) return wrong_answer();
    status->id = answer->from.sender;
    return InspectedStatus{std::string(answer->from.group), answer->said.name, std::move(*status)};
}

Result<InspectedElections> Inspector::elections() {
    auto answer = impl_->ask({.subject = wire::Inspect::Subject::elections, .reply_to = {}});
    if (!answer) return answer.error();
    auto* elections = std::get_if<std::vector<ElectionRecord>>(&answer->said.answer);
    if (elections == nullptr) return wrong_answer();
    return InspectedElections{std::string(answer->from.group), answer->said.name,
                              answer->from.sender, std::move(*elections)};
}

Result<InspectedPolls> Inspector::polls() {
    auto answer = impl_->ask({.subject = wire::Inspect::Subject::polls, .reply_to = {}});
    if (!answer) return answer.error();
    InspectedPolls told{
        std::string(answer->from.group), answer->said.name, answer->from.sender, {}};
    // An older member doesn't know the question.
    if (std::holds_alternative<GroupStatus>(answer->said.answer)) return told;
    auto* polls = std::get_if<std::vector<PollRecord>>(&answer->said.answer);
    if (polls == nullptr) return wrong_answer();
    told.polls = std::move(*polls);
    return told;
}

Result<InspectedRegistry> Inspector::registry(const std::string& path, std::uint32_t levels) {
    InspectedRegistry all;
    wire::Inspect question{.subject = wire::Inspect::Subject::registry,
                           .reply_to = {},
                           .path = path,
                           .levels = levels,
                           .view = random_number()};
    for (bool more = true; more;) {
        auto answer = impl_->ask(question);
        if (!answer) return answer.error();
        const auto* refused = std::get_if<RequestDone>(&answer->said.answer);
        if (refused != nullptr && refused->error) return *refused->error;
        const auto* page = std::get_if<wire::RegistryPage>(&answer->said.answer);
        if (page == nullptr) return wrong_answer();
        if (all.nodes.empty()) all.changed_at = page->changed_at;
        for (const wire::RegistryNode& node : page->nodes) {
            all.nodes.push_back({node.path, std::string(node.data.view()), node.version,
                                 node.ephemeral, node.created_at, node.changed_at, node.created_ms,
                                 node.changed_ms, node.children, node.withheld, node.children_at});
        }
        more = page->more && !page->nodes.empty();
        if (more) question.after = page->nodes.back().path;
    }
    return all;
}

Result<RequestDone> Inspector::change(const Transaction& parts) {
    if (auto problem = registry::find_problem_in(parts.parts_->all)) return *problem;
    auto answer = impl_->ask(
        {.subject = wire::Inspect::Subject::change, .reply_to = {}, .parts = parts.parts_->all});
    if (!answer) {
        Error unknown = answer.error();
        unknown.message += "; the change may have been made all the same";
        return unknown;
    }
    auto* done = std::get_if<RequestDone>(&answer->said.answer);
    if (done == nullptr) return wrong_answer();
    return std::move(*done);
}

}  // namespace quorate
