// Listens passively for members' announcements on the beacon. It sends nothing, so members do not
// notice it. Announcements are only hints, since any host can forge them.
//
// Not thread-safe. No call blocks.
#pragma once

#include <list>
#include <string>
#include <vector>

#include "net/beacon/beacon.h"
#include "wire/bundle.h"

namespace quorate::observe {

class BeaconListener {
public:
    /// The arguments are MemberOptions::beacon and MemberOptions::beacon_interface. If `interface`
    /// is empty, a multicast group is joined on all interfaces.
    BeaconListener(const std::string& address, const std::string& interface);

    /// Returns the announcements received since the last call, except those sent by `quorate
    /// doctor`. Reads up to 256 datagrams per interface.
    std::vector<wire::Announcement> collect();

    /// Returns the descriptors to poll. The list is empty if the beacon is off or could not be
    /// opened.
    const std::vector<int>& descriptors() const { return descriptors_; }
    /// Returns an error message if the beacon could not be opened, and an empty string otherwise.
    const std::string& problem() const { return problem_; }

private:
    std::list<net::Beacon> beacons_;
    std::vector<int> descriptors_;
    std::string problem_;
};

}  // namespace quorate::observe
