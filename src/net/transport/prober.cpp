#include "net/transport/prober.h"

#include <algorithm>
#include <cerrno>
#include <utility>

namespace quorate::net {

namespace {

using Answer = io::ProbeAnswered::Answer;

/// This host has no way there at all: who listens there was never reached from here.
bool leads_nowhere(int error) {
    return error == ENETUNREACH || error == EAFNOSUPPORT || error == EADDRNOTAVAIL;
}

}  // namespace

void Prober::probe(const std::string& endpoint, base::Nanos now,
                   std::span<const std::string> further, std::vector<AssignedAddress> sources) {
    const auto where = base::parse_endpoint(endpoint);
    if (!where || where->port == 0 || probes_.size() >= max_probes) {
        answered_.push_back({endpoint, Answer::unknown});
        return;
    }
    Probe probe{endpoint, *where, std::move(sources), now + patience};
    for (const std::string& each : further) probe.further.push_back(*base::parse_endpoint(each));
    dial(probe);
    if (probe.answer) {  // at once, as refusals on the own host are
        answered_.push_back({endpoint, *probe.answer});
        return;
    }
    probes_.push_back(std::move(probe));
}

void Prober::dial(Probe& probe) {
    const auto addresses = resolver_.look_up(probe.where);
    if (addresses.empty()) return;
    for (const SocketAddress& address : addresses) dial(probe, address);
    for (const HostPort& where : probe.further) {
        const auto more = resolver_.look_up(where);
        probe.doubtful |= more.empty();
        for (const SocketAddress& address : more) dial(probe, address);
    }
    conclude(probe);
}

void Prober::dial(Probe& probe, const SocketAddress& address) const {
    Fd tried = open_socket(address.family(), SOCK_STREAM);
    if (tried && dscp_ != 0) set_dscp(tried.get(), dscp_);
    // A firewall may refuse any other source address, and the peer would then seem dead.
    if (const auto source = tried ? choose_source(probe.sources, address) : std::nullopt)
        bind_source(tried.get(), *source);
    const bool done = tried && connect(tried.get(), address.get(), address.length) == 0;
    if (!done && tried && (errno == EINPROGRESS || errno == EINTR)) {
        probe.dials.push_back(std::move(tried));
    } else {
        take(probe, done ? connect_error(tried.get()) : errno);
    }
}

/// One address has answered.
void Prober::take(Probe& probe, int error) {
    if (error == 0) {
        probe.answer = Answer::connected;
    } else if (error == ECONNREFUSED) {
        probe.refused = true;
    } else if (!leads_nowhere(error) || !probe.further.empty()) {
        probe.doubtful = true;
    }
}

void Prober::conclude(Probe& probe) {
    if (probe.answer || !probe.dials.empty()) return;
    probe.answer = probe.refused && !probe.doubtful ? Answer::refused : Answer::unknown;
}

void Prober::add_to(std::vector<pollfd>& fds) const {
    for (const Probe& probe : probes_) {
        for (const Fd& dial : probe.dials) fds.push_back({dial.get(), POLLOUT, 0});
    }
}

base::Nanos Prober::next_deadline() const {
    if (!answered_.empty()) return base::long_ago;
    base::Nanos next = base::never;
    for (const Probe& probe : probes_) next = std::min(next, probe.deadline);
    return next;
}

void Prober::collect(base::Nanos now, std::vector<io::TransportEvent>& out) {
    std::vector<pollfd> fds;
    add_to(fds);
    if (!fds.empty()) ::poll(fds.data(), fds.size(), 0);
    auto polled = fds.begin();
    for (Probe& probe : probes_) {
        if (probe.dials.empty()) {
            dial(probe);
            continue;
        }
        for (Fd& each : std::exchange(probe.dials, {})) {
            (polled++)->revents == 0 ? probe.dials.push_back(std::move(each))
                                     : take(probe, connect_error(each.get()));
        }
        conclude(probe);
    }
    std::erase_if(probes_, [&](const Probe& probe) {
        if (!probe.answer && now < probe.deadline) return false;
        answered_.push_back({probe.endpoint, probe.answer.value_or(Answer::unknown)});
        return true;
    });
    for (io::ProbeAnswered& answered : answered_) out.emplace_back(std::move(answered));
    answered_.clear();
}

}  // namespace quorate::net
