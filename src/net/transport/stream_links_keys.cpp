// The part of StreamLinks that chooses which CURVE key to dial with and handles security failures.
#include "net/security/curve_mechanism.h"
#include "net/security/null_mechanism.h"
#include "net/transport/stream_links.h"

namespace quorate::net {

void StreamLinks::learn_key(const std::string& endpoint, const KeyHint& hint) {
    if (curve_ == nullptr || !hint.key) return;
    if (key_hints_.size() >= limits_.links) key_hints_.clear();  // safe: the entries are only hints
    key_hints_[endpoint] = hint;
    const auto found = links_.find(endpoint);
    if (found != links_.end()) found->second.search.hint(hint);
}

bool StreamLinks::no_key_fits(const std::string& endpoint) const {
    const auto found = links_.find(endpoint);
    return found != links_.end() && found->second.search.none_fits();
}

/// Returns the security mechanism for the next dial. Returns null, and sets `link.dial_at` to the
/// time of the next attempt, if there is no key to try now.
std::unique_ptr<zmtp::Mechanism> StreamLinks::make_mechanism(Link& link, base::Nanos now) {
    if (curve_ == nullptr) return std::make_unique<NullMechanism>(true);
    const auto key = link.only_key ? link.only_key : link.search.next(*keys_, now);
    if (key) return std::make_unique<CurveDialler>(*curve_, *key);
    link.at = (link.at + 1) % link.addresses.size();  // no authorized key matched this address
    link.dial_at = link.search.waits_until();
    return nullptr;
}

void StreamLinks::disconnect_revoked(base::Nanos now) {
    const std::uint64_t generation = curve_->ring().generation();
    if (generation == generation_) return;
    generation_ = generation;
    keys_ = curve_->ring().keys();
    for_each([&](Link& link) {
        const auto& key = link.only_key ? link.only_key : link.search.trying();
        if (link.stream.is_disconnected() || (key && link.search.allows(*keys_, *key))) return;
        link.stream.hang_up();
        link.dial_at = now;
        if (link.only_key) link.give_up_at = now;
    });
}

/// Handles a peer's rejection of this member's key: reports RefusedByPeer and delays the next dial.
/// A link from knock() reports only a SecurityNotice, because its peer is known only from the
/// beacon and may belong to another deployment on the same network. Without CURVE, just tries the
/// next address.
void StreamLinks::take_refusal(Link& link, base::Nanos now) {
    if (curve_ == nullptr) return try_next_address(link, now);
    std::string why = "the member at " + link.endpoint + " refused the connection: the local key " +
                      to_text(curve_->public_key()) +
                      " is not among its authorized keys; copy the local .pub file into that "
                      "member's authorized keys directory";
    if (link.only_key) {
        news_.emplace_back(io::SecurityNotice{std::move(why)});
    } else {
        news_.emplace_back(io::RefusedByPeer{link.endpoint, std::move(why)});
    }
    link.search.refused(now);
    try_next_address(link, now);
    link.dial_at = link.search.waits_until();
}

void StreamLinks::take_other_mechanism(Link& link, base::Nanos now) {
    const bool keys = curve_ != nullptr;
    news_.emplace_back(
        io::SecurityNotice{keys ? "the process at " + link.endpoint +
                                      " uses plaintext, but this process has a key: set "
                                      "Security::secret_key on both or on neither"
                                : "the member at " + link.endpoint +
                                      " requires encryption, but this process has no key: set "
                                      "Security::secret_key on both or on neither"});
    try_next_address(link, now);
    if (!keys) return;
    link.search.start_again();  // the peer at the next address may have any key
    link.search.wait(now);
    link.dial_at = link.search.waits_until();
}

}  // namespace quorate::net
