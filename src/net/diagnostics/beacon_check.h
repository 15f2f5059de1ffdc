// Tests the beacon for `quorate doctor` with two sockets. The first socket sends announcements. The
// second receives them, along with those of members and of other doctor runs.
//
// Not thread-safe. No call blocks.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "net/beacon/beacon.h"
#include "net/diagnostics/tcp_checks.h"
#include "wire/bundle.h"

namespace quorate::net {

class BeaconCheck {
public:
    BeaconCheck(const BeaconPlace& place, MemberId id);

    /// Sets the endpoint and key in later announcements, so that other doctor runs can connect.
    void advertise(const std::string& endpoint, const base::PublicKey& key);

    /// Sends an announcement if one is due. Returns the peers that have announced an endpoint since
    /// the last call.
    std::vector<HeardPeer> advance(base::Nanos now);

    bool heard_itself() const { return heard_itself_; }
    /// Returns a description of each peer heard so far, for use in findings.
    const std::set<std::string>& others() const { return names_; }
    std::size_t count() const { return others_.size(); }
    /// Returns the sending socket. The receiving one uses the same interfaces.
    const Beacon& beacon() const { return sender_; }
    /// Returns this host's address on the network where another host was first heard. Returns an
    /// empty string if no other host was heard, or if the beacon does not span several networks.
    const std::string& heard_at() const { return heard_at_; }
    const std::string& problem() const {
        return sender_.problem().empty() ? receiver_.problem() : sender_.problem();
    }

private:
    void take(const wire::Announcement& other, std::vector<HeardPeer>& heard);

    Beacon sender_;
    Beacon receiver_;
    MemberId id_;
    std::string frame_;
    std::string heard_at_;
    base::Nanos announce_at_ = base::long_ago;
    bool heard_itself_ = false;
    std::set<MemberId> others_;
    std::set<std::string> names_;
};

}  // namespace quorate::net
