// Asks whether anybody listens at an endpoint, by a plain TCP connection: a refusal is the kernel's
// word that the process is gone (rule 7); acceptance says nothing about who it is, or how it feels.
//
// A name may stand for several addresses, and a process listens at any of them: all are dialled
// beside each other, and only where none but refusals come back nobody listens.
//
// One thread; no call blocks. Every probe is answered exactly once, within `patience`.
#pragma once

#include <poll.h>

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/time.h"
#include "io/transport.h"
#include "net/addresses/address.h"
#include "net/addresses/assigned_addresses.h"
#include "net/addresses/resolver.h"

namespace quorate::net {

class Prober {
public:
    /// `resolver` must outlive the prober.
    explicit Prober(Resolver& resolver, std::uint8_t dscp = 0) : resolver_(resolver), dscp_(dscp) {}

    /// The answer is `refused` only if the peer's `further` endpoints refuse too. `sources` are
    /// this member's advertised addresses (see choose_source()).
    void probe(const std::string& endpoint, base::Nanos now, std::span<const std::string> further,
               std::vector<AssignedAddress> sources);
    /// Adds what to wait for.
    void add_to(std::vector<pollfd>& fds) const;
    /// When collect() has something to say at the latest (CLOCK_MONOTONIC); base::never: not at
    /// all.
    base::Nanos next_deadline() const;
    void collect(base::Nanos now, std::vector<io::TransportEvent>& out);

    /// More at once than this are answered `unknown` right away.
    static constexpr std::size_t max_probes = 64;
    static constexpr base::Nanos patience = std::chrono::milliseconds(900);

private:
    using Answer = io::ProbeAnswered::Answer;
    struct Probe {
        std::string endpoint;
        HostPort where;
        std::vector<AssignedAddress> sources;
        base::Nanos deadline{};
        std::vector<HostPort> further = {};
        std::vector<Fd> dials = {};  ///< that are under way; none while the name is being resolved
        bool refused = false;        ///< by one address at least
        bool doubtful = false;  ///< another may have been that of the process, and has not answered
        std::optional<Answer> answer = {};
    };
    void dial(Probe& probe);
    void dial(Probe& probe, const SocketAddress& address) const;
    static void take(Probe& probe, int error);
    static void conclude(Probe& probe);

    Resolver& resolver_;
    const std::uint8_t dscp_;
    std::vector<Probe> probes_;
    std::vector<io::ProbeAnswered> answered_;
};

}  // namespace quorate::net
