#include "channel/packet.h"

namespace quorate::channel {

namespace {

/// Calls `field(value, width)` for each header field, in wire order.
template <class AnyPacket, class Field>
void for_each_field(AnyPacket& packet, Field field) {
    field(packet.number, nonce_bytes - 1);
    field(packet.path, 1);
    field(packet.sequence, 4);
    field(packet.sent_us, 4);
    field(packet.ack, 1);
    field(packet.newest, 8);
    field(packet.received, 8);
    field(packet.delivered, 8);
    field(packet.is_ahead, 1);
    field(packet.position, 8);
    field(packet.report_count, 1);
    for (std::size_t i = 0; i < packet.report_count && i < max_paths; ++i) {
        field(packet.reports[i].sequence, 4);
        field(packet.reports[i].echo_us, 4);
        field(packet.reports[i].loss, 2);
    }
}

}  // namespace

std::string_view encode(const Packet& packet, std::span<char, max_packet_bytes> buffer) {
    std::size_t size = 0;
    for_each_field(packet, [&](auto value, std::size_t width) {
        for (std::size_t i = 0; i < width; ++i)
            buffer[size++] = static_cast<char>(static_cast<std::uint64_t>(value) >> (8 * i));
    });
    size += packet.data.copy(buffer.data() + size, buffer.size() - size);
    return {buffer.data(), size};
}

std::optional<Packet> decode(std::string_view bytes) {
    Packet packet;
    bool is_valid = bytes.size() <= max_packet_bytes;
    for_each_field(packet, [&]<class Value>(Value& value, std::size_t width) {
        is_valid = is_valid && bytes.size() >= width;
        if (!is_valid) return;
        std::uint64_t number = 0;
        for (std::size_t i = 0; i < width; ++i)
            number |= std::uint64_t{static_cast<unsigned char>(bytes[i])} << (8 * i);
        value = static_cast<Value>(number);
        bytes.remove_prefix(width);
    });
    packet.data = bytes;
    is_valid = is_valid && packet.number != 0 && packet.path < max_paths &&
               packet.report_count <= max_paths && packet.ack <= Packet::Ack::immediately;
    return is_valid ? std::optional(packet) : std::nullopt;
}

}  // namespace quorate::channel
