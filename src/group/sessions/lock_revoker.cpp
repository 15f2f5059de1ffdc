#include "group/sessions/lock_revoker.h"

#include <algorithm>
#include <utility>

namespace quorate::group {

namespace {
/// An arbitrary nonzero value for ChangeRegistry::visit, which marks a request as coming from an
/// external client. The revoker poses as such a client because a member's own requests need request
/// numbers, and only the component can assign those.
constexpr std::uint64_t revocation_nonce = 0x7265'766f'6b65'6421;
}  // namespace

LockRevoker::LockRevoker(const Services& services, Propose propose)
    : Services(services), propose_(std::move(propose)) {
    // The component treats all lock tokens up to the published value as revoked. Reset that value
    // to 0, because this incarnation's tokens may be lower than the previous incarnation's.
    mailbox_.publish_revoked_locks(0);
}

void LockRevoker::note_identities(const io::SendTransaction& change) {
    const auto creates_lock = [](const registry::Part& part) {
        const auto* create = std::get_if<registry::Create>(&part);
        return create != nullptr && create->lifetime == registry::Lifetime::lock;
    };
    const auto locks = [&](const auto& parts) { return std::ranges::any_of(parts, creates_lock); };
    if (change.identities.empty() ||
        (!locks(change.parts) && std::ranges::none_of(change.following, locks)))
        return;
    for (const std::string& identity : change.identities) {
        std::erase(identities_, identity);
        if (identities_.size() == consensus::max_identities) identities_.erase(identities_.begin());
        identities_.push_back(identity);
    }
}

void LockRevoker::on_turn(bool hung) {
    const consensus::StateMachine& machine = *group_.machine;
    const bool has_new_epoch =
        machine.epoch() > machine.founding().epoch && revoked_ < machine.change_number(0);
    if (has_new_epoch) revoked_ = machine.change_number(0);
    if (std::exchange(hung_, hung) != hung || has_new_epoch) {
        mailbox_.publish_revoked_locks(hung ? io::all_locks : revoked_);
        check_at_ = context_.now();
        retry_delay_ = {};
    }
    if (now() < check_at_) return context_.timers.arm(Timer::session_watch, check_at_);
    if (remove_revoked()) {
        // Retry, because a proposal can be lost. Back off, because an access list may forbid the
        // removal permanently.
        const Timing& timing = context_.timing();
        retry_delay_ = std::clamp<Nanos>(2 * retry_delay_, timing.heartbeat, timing.peer_timeout);
        check_at_ = context_.now() + retry_delay_;
    } else if (!hung) {
        check_at_ = base::never;
    }
    context_.timers.arm(Timer::session_watch, check_at_);
}

bool LockRevoker::remove_revoked() {
    if (!group_.has(context_.self, context_.run)) return false;
    const registry::Registry& nodes = group_.machine->registry();
    const auto own = nodes.locks().find(group_.session_of(context_.self));
    if (own == nodes.locks().end()) return false;
    const std::uint64_t before = revoked_;
    bool found = false;
    for (const std::string& path : own->second) {
        const std::uint64_t token = nodes.tree().find(path)->created_at;
        if (hung_) revoked_ = std::max(revoked_, token);
        if (token > revoked_) continue;
        found = true;
        // One transaction per node, so that one failure does not roll back the other removals.
        propose_(consensus::ChangeRegistry{.from = context_.self,
                                           .parts = {registry::Remove{path}},
                                           .visit = revocation_nonce,
                                           .identities = identities_});
    }
    if (revoked_ != before) context_.log_info("releasing the locks of the unresponsive component");
    return found;
}

}  // namespace quorate::group
