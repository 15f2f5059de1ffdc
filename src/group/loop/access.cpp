#include "group/loop/access.h"

#include <atomic>
#include <functional>
#include <set>

namespace quorate::group {

namespace {

/// How long a member that has not joined keeps trying while every peer rejects it. This is longer
/// than the peers need to load a newly authorized key.
constexpr Nanos refusal_patience = std::chrono::seconds(5);
/// A rejection is forgotten if it is not repeated within this time.
constexpr Nanos refusal_memory = std::chrono::seconds(2);
/// The rate limit for notices: each text once per interval, and at most 10 notices in total.
constexpr Nanos notice_interval = std::chrono::minutes(1);
constexpr std::size_t notices_an_interval = 10;

/// Returns whether an attacker who tries a million tokens per second might find `token`.
bool is_guessable(const std::string& token) {
    constexpr std::size_t characters = 20;
    constexpr std::size_t different_ones = 8;
    return token.size() < characters ||
           std::set<char>(token.begin(), token.end()).size() < different_ones;
}

/// Returns whether `token` was the last token checked in this process. A process may use one token
/// in many groups, and should warn only once.
bool was_judged_before(const std::string& token) {
    static std::atomic<std::size_t> last{0};
    const std::size_t hash = std::hash<std::string>{}(token);
    return last.exchange(hash) == hash;
}

}  // namespace

void Access::judge_token() {
    const std::string& token = context_.options.member.security.token;
    if (token.empty() || !is_guessable(token) || was_judged_before(token)) return;
    tell(
        "the deployment's token (Security::token) is easily guessed by anybody whose key is let "
        "in: give all members one that `quorate keygen --token FILE` has made");
}

void Access::met_other_deployment(const io::FrameArrived& arrived, const wire::Frame& frame) {
    ++context_.drops.other_deployment;
    const std::string name = "the deployment's token (Security::token) differs from that of ";
    if (const auto* hello = std::get_if<wire::Hello>(&frame.body)) {
        tell(name + hello->self.name + " at " + hello->self.endpoint);
        transport_.learn_key(hello->self.endpoint, arrived.key);
        post_.send(frame.header.sender, hello->self.endpoint, wire::OtherDeployment{hello->nonce});
    } else if (const auto* answer = std::get_if<wire::OtherDeployment>(&frame.body)) {
        for (const auto& [endpoint, greeting] : peers_.greetings()) {
            const bool ours = greeting.nonce == answer->nonce && greeting.sent_at != base::long_ago;
            if (!ours) continue;
            // Only a seed's mismatch counts as a rejection. Other peers may belong to a separate
            // deployment that shares the network, and perhaps the keys.
            const std::string sentence = name + "the member at " + endpoint;
            return greeting.seed ? refused(sentence) : tell(sentence);
        }
    }
}

bool Access::may_speak_for(const io::FrameArrived& arrived, const wire::Header& header) {
    if (!arrived.key) {
        const bool nobody_has_one = !transport_.key();
        if (!nobody_has_one) ++context_.drops.forged_sender;
        return nobody_has_one;
    }
    // An authenticated frame shows that a peer has accepted this member's key.
    refused_since_ = base::never;
    const Peer* peer = peers_.find(header.sender);
    if (peer == nullptr || !peer->key || peer->key == arrived.key) return true;
    if (!transport_.lets_in(peer->key)) return true;
    ++context_.drops.forged_sender;
    tell("a member with another key speaks in the name of " + peer->intro.name + " (" +
         header.sender.hex() + "): it is not heard");
    return false;
}

void Access::refused(const std::string& reason) {
    const Nanos now = context_.now();
    if (refused_since_ == base::never || refused_at_ + refusal_memory < now) refused_since_ = now;
    refused_at_ = now;
    reason_ = reason;
    tell(reason);
}

std::optional<std::string> Access::refused_by_all() const {
    if (refused_since_ == base::never) return std::nullopt;
    if (refused_at_ + refusal_memory < context_.now()) return std::nullopt;
    if (refused_since_ + refusal_patience > context_.now()) return std::nullopt;
    return reason_;
}

void Access::tell(const std::string& sentence) {
    const Nanos now = context_.now();
    std::erase_if(told_, [&](const auto& entry) { return entry.second + notice_interval <= now; });
    if (told_.size() >= notices_an_interval || told_.contains(sentence)) return;
    told_[sentence] = now;
    context_.outbox.post(SecurityNotice{sentence});
}

}  // namespace quorate::group
