// Hears members announce themselves, and says nothing: no member notices it. What it hears are
// hints, which anybody may have made up.
//
// One thread; no call blocks.
#pragma once

#include <list>
#include <string>
#include <vector>

#include "net/beacon/beacon.h"
#include "wire/bundle.h"

namespace quorate::observe {

class BeaconListener {
public:
    /// As in MemberOptions. Without an interface, a multicast group is joined on all of them.
    BeaconListener(const std::string& address, const std::string& interface);

    /// Some of what has come, or all of it.
    std::vector<wire::Announcement> collect();

    /// To wait on. None: the beacon is off, or has a problem.
    const std::vector<int>& descriptors() const { return descriptors_; }
    /// Why nothing can be heard, as a sentence; else empty.
    const std::string& problem() const { return problem_; }

private:
    std::list<net::Beacon> beacons_;
    std::vector<int> descriptors_;
    std::string problem_;
};

}  // namespace quorate::observe
