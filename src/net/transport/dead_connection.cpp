#include "net/transport/dead_connection.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>

#include "net/addresses/address.h"

namespace quorate::net {

namespace {

/// A connection counts as dead after TCP has retransmitted for this long without an ACK.
constexpr unsigned tried_for_ms = 2000;
/// How long to wait for the ACK of the last retransmission, unless two round trips take longer.
constexpr unsigned answer_ms = 200;
constexpr unsigned unanswered_probes = 3;

}  // namespace

bool is_dead_connection(int socket) {
    const auto info = get_socket_option<tcp_info>(socket, IPPROTO_TCP, TCP_INFO);
    if (info.tcpi_state != TCP_ESTABLISHED) return false;
    // A stopped reader closes its receive window, but its kernel still answers window probes.
    // Unanswered probes therefore mean that the path is dead.
    if (info.tcpi_probes >= unanswered_probes) return true;
    if (info.tcpi_unacked == 0 || info.tcpi_retransmits == 0) return false;
    const bool answered = info.tcpi_last_ack_recv <= info.tcpi_last_data_sent;
    const unsigned answer_takes = std::max(answer_ms, 2 * info.tcpi_rtt / 1000);
    // The retransmission timeout doubles with each attempt, so the earlier timeouts add up to the
    // current timeout minus the first.
    const unsigned pause = info.tcpi_rto / 1000;
    const unsigned tried_for = pause - (pause >> info.tcpi_backoff) + info.tcpi_last_data_sent;
    return !answered && info.tcpi_last_data_sent >= answer_takes && tried_for >= tried_for_ms;
}

bool is_retransmitting(int socket) {
    return get_socket_option<tcp_info>(socket, IPPROTO_TCP, TCP_INFO).tcpi_retransmits > 0;
}

void abort_connection(int socket) {
    const linger nothing{.l_onoff = 1, .l_linger = 0};
    setsockopt(socket, SOL_SOCKET, SO_LINGER, &nothing, sizeof nothing);
    shutdown(socket, SHUT_RDWR);
}

}  // namespace quorate::net
