// Hosts in network namespaces that share one or more switched LANs, into which the caller injects
// faults. Host H has the interface ethL on LAN L, and each LAN is a bridge in a further namespace.
//
//   Lans lans(3, 2);
//   lans.drop({Lans::random_loss(5), Lans::whole_lan(0)});
//   lans.drop({});
//
// The bridge drops the packets, because a sender's TCP would notice a drop on its own host and
// retry early. Segmentation offload is off, so that each drop loses one packet. TCP uses CUBIC,
// whatever the machine's default is. All functions throw std::runtime_error if a command fails.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cables.h"

namespace quorate::netns {

class Lans {
public:
    /// Returns the missing privilege, tool or kernel feature, or nothing if Lans can be used.
    static std::optional<std::string> why_not();

    /// With `has_cables`, the first LAN consists of cables().
    Lans(std::size_t hosts, std::size_t lans, bool has_cables = false);
    ~Lans();
    Lans(const Lans&) = delete;
    Lans& operator=(const Lans&) = delete;

    std::size_t size() const { return lans_; }
    Cables& cables() { return cables_.value(); }
    /// Returns the name of the host's namespace.
    std::string space(std::size_t host) const { return prefix_ + std::to_string(host); }
    static std::string endpoint(std::size_t host, std::size_t lan);
    /// Runs a program on `host`, and returns its output. `command` is parsed by the shell.
    std::string run(std::size_t host, const std::string& command) const;

    // Packet match expressions for drop(), in the syntax of nft(8).
    static std::string random_loss(double percent);
    static std::string whole_lan(std::size_t lan);
    static constexpr const char* all_udp = "ip protocol udp";

    /// Drops every packet that satisfies one of `matches`. Atomically replaces the previous rules.
    void drop(const std::vector<std::string>& matches);
    /// Stops all forwarding on `lan` for `length`, and returns when it resumes. The hosts' links
    /// stay up. Unlike drop(), it spawns no process, so even short outages have an accurate length.
    void black_out(std::size_t lan, std::chrono::milliseconds length);
    void set_carrier(std::size_t host, std::size_t lan, bool present);
    /// Limits the bandwidth of the host's link in both directions, queueing packets up to `queue`.
    void limit_rate(std::size_t host, std::size_t lan, int kbit_per_second,
                    std::chrono::milliseconds queue = std::chrono::milliseconds(50));
    /// Returns the bytes that the host has received, including all headers.
    std::uint64_t received_bytes(std::size_t host, std::size_t lan) const;

private:
    std::string switch_space() const { return prefix_ + "switch"; }
    void create(bool has_cables);
    void remove() noexcept;

    std::size_t hosts_;
    std::size_t lans_;
    std::string prefix_;
    std::optional<Cables> cables_;
    int switch_socket_ = -1;  ///< a socket in the bridges' network namespace, for ioctl()
};

}  // namespace quorate::netns
