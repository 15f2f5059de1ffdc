#include "bench/features/zookeeper_client.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "bench/features/stage.h"

namespace quorate::bench::features {

ZooKeeperClient::ZooKeeperClient(std::uint16_t port)
    : port_(port), socket_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    require(
        connect(socket_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0,
        "the ZooKeeper port to accept a connection");
    const int on = 1;
    setsockopt(socket_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    const timeval timeout{wait_limit.count(), 0};
    setsockopt(socket_.get(), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    // The protocol version, the last zxid (two words), the timeout in ms, the session id (two
    // words) and the password.
    send(encode_fields(0, 0, 0, 40'000, 0, 0, std::string(16, '\0')));
    receive();
}

void ZooKeeperClient::call_encoded(const std::string& request) {
    constexpr std::int32_t xid = 1;
    send(encode_fields(xid) + request);
    const std::string response = receive();
    zookeeper::RecordReader header(response);
    header.number();       // xid
    header.long_number();  // zxid
    require(header.number() == 0, "the ZooKeeper server to accept the request");
}

std::string ZooKeeperClient::receive() const {
    const std::string length = read(sizeof(std::int32_t));
    return read(static_cast<std::size_t>(zookeeper::RecordReader(length).number()));
}

void ZooKeeperClient::send(const std::string& frame) const {
    const std::string bytes = encode_fields(frame);
    const ssize_t sent = ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    require(std::cmp_equal(sent, bytes.size()), "the ZooKeeper connection to stay open");
}

std::string ZooKeeperClient::read(std::size_t size) const {
    std::string bytes(size, '\0');
    const ssize_t received = recv(socket_.get(), bytes.data(), size, MSG_WAITALL);
    require(std::cmp_equal(received, size), "a response from the ZooKeeper server");
    return bytes;
}

}  // namespace quorate::bench::features
