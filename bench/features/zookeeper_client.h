// A blocking ZooKeeper session on the loopback that can send any request, and ignores the bodies of
// the responses. It sends no pings, so it lasts 40 s after its last request.
//
//   ZooKeeperClient client(2181);
//   client.call(zookeeper::Operation::set_data, "/path", "data", -1);
//
// All functions throw Failed if the connection fails or the server rejects a request.
#pragma once

#include <string>
#include <type_traits>

#include "support/descriptor.h"
#include "zookeeper/server/protocol.h"
#include "zookeeper/server/records.h"

namespace quorate::bench::features {

/// Encodes booleans, strings and 32-bit numbers in the protocol's format.
template <class... Fields>
std::string encode_fields(const Fields&... fields) {
    std::string encoded;
    zookeeper::RecordWriter writer(encoded);
    const auto write = [&]<class Field>(const Field& field) {
        if constexpr (std::is_same_v<Field, bool>) {
            writer.flag(field);
        } else if constexpr (std::is_convertible_v<Field, std::string_view>) {
            writer.bytes(field);
        } else {
            writer.number(static_cast<std::int32_t>(field));
        }
    };
    (write(fields), ...);
    return encoded;
}

class ZooKeeperClient {
public:
    explicit ZooKeeperClient(std::uint16_t port);
    std::uint16_t port() const { return port_; }

    /// Sends a request, and waits for its response.
    template <class... Fields>
    void call(zookeeper::Operation operation, const Fields&... fields) {
        call_encoded(encode_fields(operation, fields...));
    }
    void call_encoded(const std::string& request);
    /// Waits for the next frame, such as a watch event, and returns it.
    std::string receive() const;

private:
    void send(const std::string& frame) const;
    std::string read(std::size_t size) const;

    std::uint16_t port_;
    support::BasicDescriptor<> socket_;
};

}  // namespace quorate::bench::features
