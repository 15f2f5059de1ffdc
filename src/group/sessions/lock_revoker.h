// Releases the registry locks of a component that has exceeded MemberOptions::component_timeout.
//
// The revoker first marks all lock tokens up to a limit as revoked in the component's mailbox,
// which makes Lock::held() false. Only then does the revoker propose to remove the lock nodes. A
// revoked token stays invalid after the component resumes, because that proposal may still be in
// flight. The component's session and the session's other nodes remain.
//
// It also revokes the existing locks when the group raises the epoch of its fencing tokens
// (consensus::RaiseEpoch). Their holders must acquire them again, and so get the higher tokens.
//
// Each incarnation has its own instance.
#pragma once

#include <string>
#include <vector>

#include "group/core/services.h"

namespace quorate::group {

class LockRevoker : Services {
public:
    LockRevoker(const Services& services, Propose propose);

    /// If `change` creates a lock node, remembers the access control identities that `change`
    /// carries. To revoke the lock, the revoker must remove that node, and the parent node's access
    /// list may allow the removal only to those identities.
    void note_identities(const io::SendTransaction& change);
    /// `hung` is whether the component is unresponsive now.
    void on_turn(bool hung);

private:
    /// Proposes the removal of each revoked lock node. Returns false if there is none.
    bool remove_revoked();

    const Propose propose_;
    std::vector<std::string> identities_;  ///< The most recently used identity is last.
    bool hung_ = false;
    std::uint64_t revoked_ = 0;  ///< The locks with tokens up to this value are revoked.
    Nanos check_at_ = base::never;
    Nanos retry_delay_{};
};

}  // namespace quorate::group
