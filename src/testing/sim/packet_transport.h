// Implements io::Transport for a process on a Network that carries packets instead of frames.
#pragma once

#include <map>

#include "testing/sim/packet_link.h"

namespace quorate::sim {

/// Returns a PacketTransport if `network` carries packets, and otherwise a plain SimTransport.
/// `is_stopped` returns true while the process is paused, as by SIGSTOP. A PacketTransport then
/// neither reads nor sends, but its host still acknowledges and retransmits TCP segments.
std::unique_ptr<SimTransport> make_transport(Network& network, Life life, std::string endpoint,
                                             std::function<bool()> is_stopped);

class PacketTransport final : public SimTransport {
public:
    using Input = std::function<void(PacketLink&)>;

    PacketTransport(Network& network, Life life, std::string endpoint,
                    std::function<bool()> is_stopped);
    ~PacketTransport() override;

    bool is_held_up(const std::string& to) const override;
    bool may_be_held_up(const std::string& to) const override;
    void flush() override { serve(); }
    void close(const std::string& to) override;
    void close_others(const std::function<bool(const std::string&)>& keeps) override;
    void monitor(const std::string& to) override;
    void report_no_progress() override;
    std::span<const io::MeasuredPath> paths(const std::string& to) const override;
    void begin_turn(const Timing& timing) override;
    void finish() override;

    // ---- for the Network and the links ----
    Node node() const { return network().node_of(life()); }
    const Timing& timing() const { return timing_; }
    std::map<std::string, PacketLink>& links() { return links_; }
    /// Schedules a call of PacketLink::serve() on all links after `delay`. Does nothing if such a
    /// call is already scheduled for that time or earlier.
    void wake(Nanos delay = {});
    /// Calls `input` with the link to `sender`. The call is deferred while this process is paused.
    void receive(Life sender, Input input);
    /// Returns true if incoming datagrams must be dropped. This models the socket's receive buffer,
    /// which fills up while the process is paused.
    bool drops_datagrams() const { return unread_.size() >= 256; }
    void deliver(Life sender, io::FrameArrived frame);
    void post(io::TransportEvent event) { network().post(life(), std::move(event)); }

private:
    bool queue(const std::string& to, const Payload& frame, Network::Order order) override;
    PacketLink& link(const std::string& to);
    void serve();

    const std::function<bool()> is_stopped_;
    Timing timing_;
    std::map<std::string, PacketLink> links_;
    std::vector<std::pair<Life, Input>> unread_;
    Nanos serve_at_ = base::never;
    /// True if input arrived or a timer expired while the process was paused. That work waits until
    /// the member's event loop runs again and calls begin_turn(), which clears this flag.
    bool is_overdue_ = false;
};

}  // namespace quorate::sim
