// A fingerprint of the listener's public key, which it sends in the filler of its ZMTP greeting. It
// spares a dialler from trying every authorized key (docs/decisions/security.md).
//
// A fingerprint is 16 random bytes, followed by the SipHash of the public key under those bytes. So
// it reveals nothing to a peer that lacks the public key. Thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "base/public_key.h"

namespace quorate::net {

/// Returns a new fingerprint of `key`.
std::string make_fingerprint(const base::PublicKey& key);
/// Returns true if `filler` starts with a fingerprint of another key than `key`. Returns false if
/// `filler` has no fingerprint, as from libzmq.
bool rules_out(std::string_view filler, const base::PublicKey& key);

}  // namespace quorate::net
