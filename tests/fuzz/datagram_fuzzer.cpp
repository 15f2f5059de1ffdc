// Fuzzes the decoders of datagrams and control frames, and a Channel whose peer sends arbitrary
// bytes. An input is a series of steps, each with one byte for its kind and one for its length.
#include "channel/channel.h"
#include "net/datagram/control_frames.h"
#include "tests/fuzz/fuzz.h"

namespace quorate::fuzz {
namespace {

struct CheckingCarrier final : channel::Carrier {
    void stream(base::OutgoingFrame) override {}
    void stream_marker(channel::Position) override {}
    void send_packet(std::size_t path, std::string_view bytes) override {
        const auto packet = channel::decode(bytes);
        require(packet && packet->path == path, "a channel sends only valid packets");
        require(std::exchange(numbers.at(path), packet->number) < packet->number,
                "a channel never repeats a nonce");
    }
    void deliver(Payload) override {}
    void restored(base::Nanos) override {}
    std::array<std::uint64_t, 2> numbers = {};
};

void check_decoders(std::string_view bytes) {
    net::group_of_control_frame(bytes);
    if (const auto offer = net::decode_offer(bytes)) {
        const auto again = net::decode_offer(net::encode_offer("g", *offer).view());
        require(again && again->book == offer->book, "an offer survives encoding");
    }
    net::DatagramKey key;
    key.secret.emplace().fill(7);
    std::string datagram(bytes);
    require(!key.open(datagram), "a forged datagram is rejected");
}

void drive_channel(std::string_view input) {
    CheckingCarrier carrier;
    channel::Channel subject(carrier);
    base::Nanos now{};
    channel::Position position = 0;
    subject.start(2, now);
    subject.connected({}, now);
    subject.probe(now);
    while (input.size() >= 2) {
        subject.transmit(now);
        require(subject.deadline() > now, "a channel causes no busy loop");
        const char kind = input[0];
        const std::size_t length = static_cast<unsigned char>(input[1]);
        const bool has_data = kind == 'p' || kind == 'f';
        const std::string_view data = input.substr(2, has_data ? length : 0);
        input.remove_prefix(2 + data.size());
        if (kind == 'p') subject.receive_packet(data, now);
        if (const auto marker = net::decode_marker(data)) {
            subject.receive_marker(position = *marker);
        } else if (kind == 'f') {
            subject.receive_frame(position, Payload(std::string(data)), now);
        }
        if (kind == 's') subject.send(Payload(std::string(length * length, 's')), now);
        if (kind == 'a') subject.send_ahead(Payload(std::string(length, 'a')), now);
        if (kind == 't') now += std::chrono::microseconds(50 * length * length);
        if (kind == 'c') subject.connected({}, now);
        if (kind == 'd') subject.suspend(now);
        if (kind == 'r') subject.start(length % 3, now);
        if (kind == 'm') subject.monitor(now);
    }
}

}  // namespace
}  // namespace quorate::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view bytes(reinterpret_cast<const char*>(data), size);
    quorate::fuzz::check_decoders(bytes);
    quorate::fuzz::drive_channel(bytes);
    return 0;
}
