// The beacon's socket: datagrams on a broadcast or multicast address, by which members find each
// other without seeds. Hints only. Many processes of one host may share the port; each hears every
// datagram, its own included. The groups of one process share one socket: see beacon_station.h.
//
// One thread; no call blocks. What can't be set up or sent is told by problem(), and is no error: a
// member with seeds needs no beacon.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "net/addresses/address.h"
#include "quorate/events.h"
#include "quorate/spec.h"

namespace quorate::net {

/// Where a beacon is said and heard. Groups with equal places share one.
struct BeaconPlace {
    /// HOST:PORT with HOST in digits, broadcast (127.255.255.255, 10.0.0.255, 255.255.255.255) or
    /// multicast (224.0.0.0/4, ff00::/8); empty: off.
    std::string address;
    /// The interface's name. Empty: the one that has the address or the name `listen_host`, so that
    /// a host with several of them doesn't pick another one than its members listen on; else the
    /// one that the routes lead by; else all that are on a network.
    std::string interface = {};
    std::string listen_host = {};
    /// How many networks a multicast datagram may cross, 1 to 255.
    std::uint32_t hops = 1;
    /// The advertised addresses of a member that is on several networks; otherwise empty.
    std::vector<std::string> advertised_hosts = {};
    auto operator<=>(const BeaconPlace&) const = default;
};

/// Blocks until the member's own host names, if any, are looked up.
BeaconPlace beacon_place(const MemberOptions& member);

/// Goes by the interfaces and routes as they are when it is made. Make another when they change.
class Beacon {
public:
    explicit Beacon(const BeaconPlace& place);

    void announce(std::string_view datagram);
    struct Datagram {
        Payload bytes;
        /// Where spans_networks(), and another host sent it: this host's address on the way there.
        std::string heard_at;
    };
    /// Takes up to `max` datagrams.
    std::vector<Datagram> receive(std::size_t max);
    /// -1 when off or not usable.
    int fd() const { return socket_.get(); }
    /// Returns whether the beacon's address and options allow it to use several networks.
    bool can_use_several_networks() const;
    /// The names of those that it is on; empty where the system chooses for each datagram.
    std::string interface() const;
    /// It needs a network, and no interface is on one: it is heard on this host alone.
    bool lacks_network() const { return lacks_network_; }
    /// It is on several networks of IPv4, because nothing says on which one the others are.
    bool spans_networks() const { return spans_networks_; }
    /// Why the beacon doesn't work, as a sentence; empty while it does.
    const std::string& problem() const { return problem_; }

    /// Fits into one Ethernet frame whatever the options in its headers.
    static constexpr std::size_t max_datagram = 1400;

private:
    /// An interface that datagrams leave by.
    struct Way {
        std::string name;
        unsigned index = 0;  ///< 0: the system chooses
    };

    bool open();
    bool set(int level, int option, int value);
    bool take_named_way();
    void choose_ways();
    void add_advertised_ways();
    bool join(const Way& way);
    bool send(const Way& way, std::string_view datagram);
    void fail(const std::string& doing, int error);
    void tell(const std::string& trouble);

    BeaconPlace place_;
    SocketAddress address_;
    std::vector<Way> ways_;  ///< one at least while there is a socket
    bool lacks_network_ = false;
    bool spans_networks_ = false;
    Fd socket_;
    std::string problem_;
};

}  // namespace quorate::net
