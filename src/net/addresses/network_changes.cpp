#include "net/addresses/network_changes.h"

#include <linux/rtnetlink.h>

#include <cerrno>

namespace quorate::net {

NetworkChanges::NetworkChanges() : socket_(open_socket(AF_NETLINK, SOCK_RAW)) {
    sockaddr_nl wanted{};
    wanted.nl_family = AF_NETLINK;
    wanted.nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV4_ROUTE | RTMGRP_IPV6_IFADDR |
                       RTMGRP_IPV6_ROUTE;
    if (bind(socket_.get(), reinterpret_cast<const sockaddr*>(&wanted), sizeof wanted) != 0) {
        socket_ = Fd();
    }
}

bool NetworkChanges::take() {
    constexpr int at_once = 256;
    int count = 0;
    char unread = 0;
    // ENOBUFS means that notifications overflowed the socket's buffer, so it counts as a change.
    while (count < at_once && (recv(socket_.get(), &unread, 1, 0) >= 0 || errno == ENOBUFS)) {
        ++count;
    }
    return count > 0;
}

}  // namespace quorate::net
