#include "group/membership/restart_guard.h"

#include <algorithm>

#include "base/endpoint.h"

namespace quorate::group {

namespace {

/// The most bytes of frames to buffer from a new process that uses a known member id (a contender)
/// until the guard accepts or rejects that process. Further frames are dropped.
constexpr std::size_t max_contender_bytes = 1 << 20;

/// The time within which a running peer dials this member again. It covers 1 s for TCP to resend a
/// SYN that was lost while this host booted, plus the transport's backoff of up to 250 ms.
constexpr Nanos longest_redial = std::chrono::milliseconds(1300);

bool have_one_host(const std::string& one, const std::string& other) {
    const auto first = base::parse_endpoint(one);
    const auto second = base::parse_endpoint(other);
    return first && second && first->host == second->host;
}

}  // namespace

RestartGuard::Contender* RestartGuard::find(MemberId id, base::Start start) {
    const auto found = std::ranges::find_if(contenders_, [&](const Contender& each) {
        return each.id == id && each.lineage.latest() == start;
    });
    return found == contenders_.end() ? nullptr : &*found;
}

/// Returns the run number and start token in the last Join entry of `id`, committed or not.
base::Start RestartGuard::logged_start(MemberId id) const {
    base::Start start = group_.machine->last_start(id);
    group_.for_each_unapplied([&](const consensus::Command& command) {
        const auto* join = std::get_if<consensus::Join>(&command);
        if (join == nullptr || join->member.id != id) return;
        if (join->member.run > start.run || (join->member.run == start.run && start.token == 0))
            start = join->member.start();
    });
    return start;
}

/// Returns the name and endpoint of the process that this member currently accepts as `id`. They
/// are empty if they are unknown.
wire::Introduction RestartGuard::accepted_introduction(MemberId id) const {
    const std::string& endpoint = sender_.endpoint_of(id);
    const MemberRecord* record = group_.machine->find_last_join(id);
    if (endpoint.empty() && record != nullptr) return {record->name, record->endpoint};
    return {sender_.name_of(id), endpoint};
}

std::optional<wire::Objection> RestartGuard::screen(const io::FrameArrived& arrived,
                                                    const wire::Frame& frame) {
    const wire::Header& from = frame.header;
    if (from.token == 0 || context_.start().token == 0 || !group_.machine)
        return wire::Objection::none;
    const base::Start accepted = peers_.start_of(from.sender);
    Contender* contender = find(from.sender, from.start());
    if (contender == nullptr && from.start() != accepted) {
        // To detect a clone, the guard needs a known start token of the sender's id. If the
        // accepted process has no token, let the frame pass in two cases:
        // - The log has no token either.
        // - The frame is from an earlier run than the accepted process. The caller checks for
        //   outdated runs itself.
        const base::Start logged = logged_start(from.sender);
        if (accepted.token == 0 && (logged.token == 0 || from.run < accepted.run))
            return wire::Objection::none;
        if (contenders_.size() >= context_.options.member.peers) contenders_.pop_front();
        contenders_.push_back(
            {from.sender, {from.run, {from.token}}, context_.random.next(), context_.now()});
        contender = &contenders_.back();
    }
    const auto* hello = std::get_if<wire::Hello>(&frame.body);
    const auto* reply = std::get_if<wire::HelloReply>(&frame.body);
    if (contender != nullptr) {
        contender->heard_at = now();
        context_.timers.arm(Timer::membership_watch, now());
        const auto introduce = [&](const auto* body) {
            if (body == nullptr || body->provenance.tokens.empty() ||
                body->provenance.tokens.front() != from.token)
                return;
            contender->introduction = body->self;
            contender->lineage.tokens = body->provenance.tokens;
        };
        introduce(hello);
        introduce(reply);
    }
    if (reply != nullptr && note_reply(from, *reply)) return std::nullopt;
    if (contender == nullptr) return wire::Objection::none;
    if (const auto objection = objection_to(*contender); objection != wire::Objection::none)
        return objection;
    if (contender->held_bytes < max_contender_bytes) {
        contender->held_bytes += arrived.bytes.size();
        contender->held.push_back(arrived);
    } else {
        ++context_.drops[DropCause::overflow];
    }
    return std::nullopt;
}

/// Returns true if `reply` answers one of the guard's own Hellos.
bool RestartGuard::note_reply(const wire::Header& from, const wire::HelloReply& reply) {
    const auto contender = std::ranges::find(contenders_, reply.nonce, &Contender::nonce);
    if (contender == contenders_.end() || contender->id != from.sender) return false;
    if (from.start() == contender->lineage.latest()) {
        contender->has_replied = true;
    } else if (from.start() == peers_.start_of(from.sender)) {
        contender->twin = from.start();
    }
    return true;
}

/// Checks whether `contender` is a clone, that is, runs on a copied data directory. Returns `none`,
/// `suspected` (its frames are dropped) or `confirmed` (it must also stop).
///
/// Any member may confirm a clone that conflicts with the committed log. In all other cases, only
/// the lease holder may. Otherwise two followers could disagree on which process is the clone, and
/// stop both.
wire::Objection RestartGuard::objection_to(const Contender& contender) const {
    const base::Start start = contender.lineage.latest();
    const base::Start accepted = peers_.start_of(contender.id);
    const base::Start committed = group_.machine->last_start(contender.id);
    const base::Start logged = logged_start(contender.id);
    if (start == accepted || start == logged) return wire::Objection::none;
    const auto conflicts_with = [&](base::Start other) {
        return contender.lineage.excludes(other) || contender.twin == other;
    };
    if (conflicts_with(committed)) return wire::Objection::confirmed;
    if (!conflicts_with(logged) && !conflicts_with(accepted)) return wire::Objection::none;
    return holds_raft_lease() ? wire::Objection::confirmed : wire::Objection::suspected;
}

/// Returns whether the new process `contender` may now replace the previous process with the same
/// member id. If the contender has a different endpoint, the previous process may still be running,
/// and first gets time to reply. Requires that objection_to(contender) is `none`.
bool RestartGuard::is_acceptable(const Contender& contender) const {
    const base::Start start = contender.lineage.latest();
    const base::Start accepted = peers_.start_of(contender.id);
    if (start == accepted) return true;
    // If the log's last Join entry for this id names the contender, accept the contender in either
    // of two cases:
    // - It has a higher run number than the accepted process.
    // - It has replied to a Hello. The reply shows that its frames are not just delayed frames from
    //   a process that has exited.
    if (start == logged_start(contender.id))
        return start.run > accepted.run || contender.has_replied;
    if (!contender.introduction) return false;
    const wire::Introduction& self = *contender.introduction;
    const wire::Introduction known = accepted_introduction(contender.id);
    const std::string& endpoint = known.endpoint;
    if (endpoint.empty() || endpoint == self.endpoint) return true;

    const Timing& timing = context_.timing();
    const Peer* peer = peers_.find(contender.id);
    Nanos until = std::max(contender.first_heard_at, context_.stall_ended_at);
    // A changed name or host suggests that the new process is a clone. Wait longer, so that the
    // original member wins if it is restarting at the same time.
    if (self.name != known.name || !have_one_host(self.endpoint, endpoint))
        until += timing.election_min;

    // The handshakes after the redial take up to five round trips of at most election_min / 5.
    if (!have_one_host(self.endpoint, endpoint))
        until = std::max(until, contender.first_heard_at + longest_redial + timing.election_min);
    if (group_.has(contender.id) && peer != nullptr && !peer->is_dead())
        until = std::max(until + timing.election_min, peer->raft_heard_at + timing.peer_timeout);
    return context_.now() >= until;
}

/// Requests Hellos to the two processes that use the same member id. The Hello to the currently
/// accepted process checks whether it still runs. The Hello to `contender` requests the start
/// tokens in its data directory, which show whether that directory is a copy.
void RestartGuard::challenge(const Contender& contender) {
    if (context_.now() > contender.heard_at + context_.timing().peer_timeout) return;
    const std::string endpoint = accepted_introduction(contender.id).endpoint;
    hellos_.challenge(endpoint, contender.nonce);
    const MemberRecord* member = group_.find(contender.id);
    const std::string& other = contender.introduction ? contender.introduction->endpoint
                               : member != nullptr    ? member->endpoint
                                                      : endpoint;
    if (!contender.has_replied) hellos_.challenge(other, contender.nonce);
}

std::vector<io::FrameArrived> RestartGuard::on_turn() {
    std::vector<io::FrameArrived> released;
    std::erase_if(contenders_, [&](const Contender& contender) {
        const bool is_forgotten =
            !group_.machine || contender.heard_at + context_.forgets_after() < context_.now();
        if (is_forgotten) context_.drops[DropCause::stale] += contender.held.size();
        return is_forgotten;
    });
    for (auto next = contenders_.begin(); next != contenders_.end();) {
        const auto contender = next++;
        if (contender->held.empty() &&
            contender->heard_at + context_.timing().election_max < context_.now())
            continue;
        const bool is_rejected = objection_to(*contender) != wire::Objection::none;
        if (!is_rejected && !is_acceptable(*contender)) {
            challenge(*contender);
            continue;
        }
        std::ranges::move(std::exchange(contender->held, {}), std::back_inserter(released));
        contender->held_bytes = 0;
        if (is_rejected) continue;
        accept_(contender->id, contender->lineage.latest());
        contenders_.erase(contender);
    }
    return released;
}

}  // namespace quorate::group
