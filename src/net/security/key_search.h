// Which key the member at an endpoint has. CURVE has a client know its server's key before it
// connects; an endpoint that was told without a key (a seed, mostly) is dialled with one authorized
// key after the other until one fits (docs/decisions/security.md). A wrong try costs one round
// trip, and tells the other side nothing about this one. It also returns a fingerprint, which rules
// out the other wrong keys. Read-only keys are never tried.
//
// A plain value.
#pragma once

#include <algorithm>
#include <optional>
#include <set>

#include "base/time.h"
#include "net/security/key_fingerprint.h"
#include "net/security/key_ring.h"

namespace quorate::net {

class KeySearch {
public:
    /// Somebody says that this is the key. It is tried first, after one that was seen to fit.
    void hint(const PublicKey& key) { hinted_ = key; }
    /// Skips, in this round, the keys that the fingerprint in the peer's greeting rules out.
    void narrow(const AuthorizedKeys& keys, std::string_view filler) {
        for (const auto& [key, entry] : keys) {
            if (rules_out(filler, key)) tried_.insert(key);
        }
    }
    /// The key to dial with now. Nothing: all have been tried, or there are none; ask again later.
    std::optional<PublicKey> next(const AuthorizedKeys& keys, base::Nanos now) {
        if (waits(now)) return std::nullopt;
        for (const auto& told : {fitting_, hinted_}) {
            if (told && is_member_key(keys, *told) && tried_.insert(*told).second)
                return trying_ = told;
        }
        for (const auto& [key, entry] : keys) {
            if (!entry.read_only && tried_.insert(key).second) return trying_ = key;
        }
        none_fits_ = !keys.empty();
        tried_.clear();
        trying_.reset();
        pause_ = std::min(2 * pause_, longest_pause);
        pause_until_ = now + pause_;
        return std::nullopt;
    }
    /// The one that next() gave out last is the one.
    void fits() {
        fitting_ = trying_;
        none_fits_ = false;
        tried_.clear();
        pause_ = first_pause;
    }
    /// The one that next() gave out last fits, but the other side doesn't let this member in.
    void refused(base::Nanos now) {
        fits();
        wait(now);
    }
    /// Another address is dialled: who is there may have any of the keys.
    void start_again() { tried_.clear(); }
    /// It makes no sense to go on at once.
    void wait(base::Nanos now) { pause_until_ = now + refused_pause; }
    bool waits(base::Nanos now) const { return now < pause_until_; }
    base::Nanos waits_until() const { return pause_until_; }
    const std::optional<PublicKey>& trying() const { return trying_; }
    /// Somebody is there who turned all keys down.
    bool none_fits() const { return none_fits_; }

    static constexpr base::Nanos first_pause = std::chrono::milliseconds(50);
    static constexpr base::Nanos longest_pause = std::chrono::milliseconds(1000);
    static constexpr base::Nanos refused_pause = std::chrono::milliseconds(500);

private:
    std::optional<PublicKey> fitting_;
    std::optional<PublicKey> hinted_;
    std::optional<PublicKey> trying_;
    std::set<PublicKey> tried_;
    bool none_fits_ = false;
    base::Nanos pause_ = first_pause;
    base::Nanos pause_until_ = base::long_ago;
};

}  // namespace quorate::net
