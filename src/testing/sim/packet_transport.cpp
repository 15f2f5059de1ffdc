#include "testing/sim/packet_transport.h"

#include <algorithm>
#include <utility>

namespace quorate::sim {

std::unique_ptr<SimTransport> make_transport(Network& network, Life life, std::string endpoint,
                                             std::function<bool()> is_stopped) {
    if (network.lans() == 0)
        return std::make_unique<SimTransport>(network, life, std::move(endpoint));
    return std::make_unique<PacketTransport>(network, life, std::move(endpoint),
                                             std::move(is_stopped));
}

PacketTransport::PacketTransport(Network& network, Life life, std::string endpoint,
                                 std::function<bool()> is_stopped)
    : SimTransport(network, life, std::move(endpoint)), is_stopped_(std::move(is_stopped)) {
    network.attach(life, this);
}

PacketTransport::~PacketTransport() {
    network().attach(life(), nullptr);
}

PacketLink& PacketTransport::link(const std::string& to) {
    return links_.try_emplace(to, *this, to).first->second;
}

bool PacketTransport::queue(const std::string& to, const Payload& frame, Network::Order order) {
    if (network().handed_over) network().handed_over(life(), frame);
    if (network().queued) network().queued(life(), to, frame, order);
    wake();
    return link(to).send(frame, order);
}

bool PacketTransport::is_held_up(const std::string& to) const {
    const auto found = links_.find(to);
    return found != links_.end() && found->second.is_held_up();
}

bool PacketTransport::may_be_held_up(const std::string& to) const {
    const auto found = links_.find(to);
    return found != links_.end() && found->second.may_be_held_up();
}

void PacketTransport::close(const std::string& to) {
    link(to).close();
}

void PacketTransport::close_others(const std::function<bool(const std::string&)>& keeps) {
    for (auto& [to, each] : links_) {
        if (!keeps(to)) each.close();
    }
}

void PacketTransport::finish() {
    for (auto& [to, each] : links_) each.close();
}

void PacketTransport::monitor(const std::string& to) {
    link(to).monitor();
    wake();
}

void PacketTransport::report_no_progress() {
    for (auto& [to, each] : links_) each.report_no_progress();
}

std::span<const io::MeasuredPath> PacketTransport::paths(const std::string& to) const {
    const auto found = links_.find(to);
    return found != links_.end() ? found->second.paths() : std::span<const io::MeasuredPath>();
}

void PacketTransport::begin_turn(const Timing& timing) {
    timing_ = timing;
    if (!std::exchange(is_overdue_, false)) return;
    for (auto& [sender, input] : std::exchange(unread_, {})) receive(sender, std::move(input));
    wake();
}

void PacketTransport::receive(Life sender, Input input) {
    is_overdue_ |= is_stopped_();
    if (is_overdue_) {
        unread_.emplace_back(sender, std::move(input));
        return;
    }
    input(link(network().endpoint_of(sender)));
    // Delay the channel's acknowledgement, so that it can share a packet with the member's
    // response. The simulated worker wakes up within 50 us (testing/worker.cpp).
    wake(std::chrono::microseconds(51));
}

void PacketTransport::deliver(Life sender, io::FrameArrived frame) {
    if (network().tap) network().tap(sender, endpoint(), frame.bytes);
    if (network().delivered) network().delivered(sender, life(), frame);
    post(std::move(frame));
}

void PacketTransport::wake(Nanos delay) {
    Scheduler& scheduler = network().scheduler();
    if (scheduler.now() + delay >= serve_at_) return;
    serve_at_ = scheduler.now() + delay;
    scheduler.at(serve_at_, [&net = network(), own = life()] {
        PacketTransport* const self = net.transport(own);
        if (self != nullptr && self->serve_at_ == net.scheduler().now()) self->serve();
    });
}

void PacketTransport::serve() {
    serve_at_ = base::never;
    is_overdue_ |= is_stopped_();
    if (is_overdue_) return;
    Nanos next = base::never;
    for (auto& [to, each] : links_) next = std::min(next, each.serve());
    if (next != base::never) wake(std::max(next - network().scheduler().now(), Nanos(1)));
}

}  // namespace quorate::sim
