// The simulated network between the machines of a test cluster, or of a World in tests/sim.
//
// Keeps what io::Transport promises (frames of one connection arrive in order or not at all, but
// for signs of life) and nothing more: a link's next connection overtakes what is left on the last
// one; links come up late and break, frames are lost, doubled, held back by a cut and delivered
// after it, and reach a new process at an old endpoint. A closed connection is told to the
// receiving side, except over a cut. A probe finds a listening process even when that is stopped.
//
// After use_packets(), the weather and the cuts act on packets instead of frames, and the links are
// those of PacketTransport. Machines then keep their addresses, and `per_byte` has no effect.
//
// Endpoints are spelt tcp://10.0.0.HOST:PORT. Single-threaded.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <unordered_map>
#include <vector>

#include "base/random.h"
#include "io/transport.h"
#include "testing/sim/scheduler.h"

namespace quorate::channel {
class Channel;
}

namespace quorate::sim {

class PacketTransport;

/// How the network behaves; faults change it for a while.
struct Weather {
    Nanos delay_min = std::chrono::microseconds(100);
    Nanos delay_max = std::chrono::microseconds(500);
    std::uint64_t spike_one_in = 0;  ///< frames that take up to spike_max instead; 0: none
    Nanos spike_max{};
    Nanos per_byte{};  ///< long frames take long; signs of life don't wait for them
    std::uint64_t loss_one_in = 0;
    std::uint64_t duplicate_one_in = 0;
    bool hold_when_cut = true;  ///< what is sent into a cut arrives after it; otherwise it is lost
    std::uint64_t stale_one_in = 4;  ///< frames for a dead process that reach its successor instead
    Nanos reconnect = std::chrono::milliseconds(10);
    std::uint64_t beacon_loss_one_in = 0;
    bool passes_datagrams = true;  ///< false blocks UDP between members, but not the beacon
};

struct Packet {
    Node from = 0;
    Node to = 0;
    std::size_t lan = 0;
    std::uint64_t bytes = 0;  ///< the payload, without TCP, UDP and IP headers
    bool is_datagram = false;
};

class Network {
public:
    using Receive = std::function<void(Life, io::TransportEvent)>;
    /// Sees every frame on its way; for the replaying of them.
    using Tap = std::function<void(Life from, const std::string& endpoint, const Payload&)>;

    Network(Scheduler& scheduler, std::uint64_t seed, Node nodes, Receive receive);

    /// Adds a machine that reaches all others, and returns its number.
    Node add_node();

    // ---- processes ----
    /// A process receives the announcements of those with the same `beacon`; 0 turns it off.
    void listen(Life life, Node node, std::string endpoint, std::size_t link_bound,
                std::uint32_t beacon);
    /// The process is gone. `silently`: with its machine, so that nobody is told.
    void vanish(Life life, bool silently);
    /// Its machine has another address; connections from and to the former one lead nowhere, and
    /// nobody is told. `refused`: a host has that one now, and refuses connections.
    void move(Life life, std::string endpoint, bool refused);
    /// Receivers count what waits with them towards the sender's bound.
    void taken(const io::TransportEvent& event);

    // ---- what SimTransport calls ----
    enum class Order : std::uint8_t { kept, ahead, streamed_ahead };
    bool send(Life from, const std::string& endpoint, Payload frame, Order order);
    /// What was sent last takes longer than a frame should.
    bool is_held_up(Life from, const std::string& endpoint) const;
    void close(Life from, const std::string& endpoint);
    void close_others(Life from, const std::function<bool(const std::string&)>& keeps);
    void probe(Life from, const std::string& endpoint);
    void announce(Life from, Payload datagram);

    // ---- packets ----
    /// Connects all machines to `lans` separate networks. Call it before any process starts.
    void use_packets(std::size_t lans) { lans_ = lans; }
    /// Returns 0 if the network carries frames.
    std::size_t lans() const { return lans_; }
    /// Returns the endpoints on the networks 10.1, 10.2 and so on.
    std::vector<std::string> further_endpoints(const std::string& endpoint) const;
    /// Calls `arrive` unless the packet is lost. Only delay spikes and duplicates reorder packets.
    void carry(const Packet& packet, Scheduler::Action arrive);
    /// If set, replaces the weather's delays. It returns a packet's transit time, or nullopt to
    /// drop it.
    std::function<std::optional<Nanos>(const Packet&)> route;
    void attach(Life life, PacketTransport* transport);
    /// Returns null if the process has ended.
    PacketTransport* transport(Life life) const { return processes_[life].transport; }
    /// Returns false if the host of `life` resets connections to it.
    bool accepts(Life life) const { return processes_[life].alive && !refusing_[node_of(life)]; }
    Life listener(const std::string& endpoint) const;
    std::optional<Node> home(const std::string& endpoint) const;
    Node node_of(Life life) const { return processes_[life].node; }
    const std::string& endpoint_of(Life life) const { return processes_[life].endpoint; }
    std::size_t link_bound(Life life) const { return processes_[life].bound; }
    io::ConnectionId next_connection() { return ++tcp_connections_; }
    Scheduler& scheduler() const { return scheduler_; }
    void post(Life to, io::TransportEvent event) { receive_(to, std::move(event)); }
    /// These two see each frame enter and leave a PacketTransport's link.
    std::function<void(Life from, const std::string& to, const Payload&, Order)> queued;
    std::function<void(Life from, Life to, const io::FrameArrived&)> delivered;
    /// Sees a link's channel after each call of Channel::transmit() that was due.
    std::function<void(const channel::Channel&)> transmitted;

    // ---- faults ----
    Weather weather;
    Tap tap;
    /// Sees every frame when it is handed over, by whom: for the referee.
    std::function<void(Life from, const Payload&)> handed_over;
    /// Sees every frame that was taken to be sent.
    std::function<void(const Payload&)> took;
    /// Cuts overlap: a way is open when it was mended as often as it was cut.
    void cut(Node from, Node to);
    void mend(Node from, Node to);
    void mend_all();
    void cut_lan(std::size_t lan) { cut_lans_.insert(lan); }
    void mend_lan(std::size_t lan) { cut_lans_.erase(lan); }
    bool is_cut(Node from, Node to) const {
        return cuts_[from][to] > 0 || (lans_ > 0 && cut_lans_.size() == lans_ && from != to);
    }
    /// Its firewall resets every connection, old and new, though the process there lives.
    void refuse(Node node, bool refuses);
    /// Off or suspended: nothing there answers.
    void set_answering(Node node, bool answering) { answering_[node] = answering; }
    /// Closes one open connection without a death. False if there is none.
    bool break_a_connection();
    /// Hands bytes to a process, as from a stranger's connection.
    void inject(Life to, Payload bytes);

    /// Returns the number of frames, or packets, that were sent.
    std::uint64_t frames() const { return frames_; }

private:
    struct Link {
        io::ConnectionId connection = 0;
        bool connecting = false;
        bool was_connected = false;
        Nanos last_arrival{};  ///< of what a closed connection still flushes: a new one comes after
        std::deque<Payload> waiting;
    };
    struct Process {
        Node node = 0;
        std::string endpoint;
        std::size_t bound = 0;
        std::uint32_t beacon = 0;
        bool alive = true;
        std::unordered_map<std::string, Link> links;
        PacketTransport* transport = nullptr;
    };
    struct Connection {
        Life from = 0;
        Life to = 0;
        bool open = true;     ///< as the sender sees it
        bool broken = false;  ///< what is on its way is lost
        bool closing = false;
        Nanos last_arrival{};
        std::size_t unread = 0;
        std::deque<Payload> held{};  ///< by a cut
    };

    Nanos delay();
    /// Neither cut nor refused.
    bool passes(Node from, Node to) const {
        return !is_cut(from, to) && !refusing_[from] && !refusing_[to];
    }
    void close_sockets(Life life, bool silently);
    bool break_a_tcp_connection();
    void connect(Life from, const std::string& endpoint, Nanos delay);
    void try_to_connect(Life from, const std::string& endpoint);
    void expedite_dial(Life from, const std::string& endpoint);
    bool transmit(io::ConnectionId id, const std::string& endpoint, Payload frame, Order order);
    void put_on_wire(io::ConnectionId id, Payload frame, Order order = Order::kept);
    void deliver(io::ConnectionId id, Payload frame);
    void deliver_stale(const Connection& connection, Payload frame);
    void close_at_receiver(io::ConnectionId id);
    void answer_probe(Life from, const std::string& endpoint, Nanos asked_at);
    void reply_to_probe(Life from, const std::string& endpoint, io::ProbeAnswered::Answer answer,
                        Nanos when);

    Scheduler& scheduler_;
    base::Random random_;
    Receive receive_;
    std::vector<std::vector<int>> cuts_;
    std::vector<char> answering_;
    std::vector<char> refusing_;
    std::vector<Process> processes_;  ///< by life
    std::map<std::string, Life> listeners_;
    std::unordered_map<std::string, Node> homes_;  ///< of every endpoint there ever was
    std::set<std::string> strangers_;              ///< endpoints at which other hosts refuse
    std::vector<Connection> connections_;          ///< by id
    std::uint64_t frames_ = 0;
    std::size_t lans_ = 0;
    std::set<std::size_t> cut_lans_;
    std::map<std::tuple<Node, Node, std::size_t>, Nanos> last_packets_;  ///< their arrival times
    io::ConnectionId tcp_connections_ = 0;
};

/// io::Transport for one process.
class SimTransport : public io::Transport {
public:
    SimTransport(Network& network, Life life, std::string endpoint)
        : network_(network), life_(life), endpoint_(std::move(endpoint)) {}

    bool send(const std::string& to, io::OutgoingFrame frame) override {
        const Payload whole = frame.whole();
        const bool taken = queue(to, whole, Network::Order::kept);
        if (taken && network_.took) network_.took(whole);
        return taken;
    }
    bool send_ahead(const std::string& to, io::OutgoingFrame frame) override {
        return queue(to, frame.whole(), Network::Order::ahead);
    }
    bool stream_ahead(const std::string& to, io::OutgoingFrame frame) override {
        return queue(to, frame.whole(), Network::Order::streamed_ahead);
    }
    bool is_held_up(const std::string& to) const override { return network_.is_held_up(life_, to); }
    void close(const std::string& to) override { network_.close(life_, to); }
    void close_others(const std::function<bool(const std::string&)>& keeps) override {
        network_.close_others(life_, keeps);
    }
    void probe(const std::string& to) override { network_.probe(life_, to); }
    void announce(Payload datagram) override { network_.announce(life_, std::move(datagram)); }
    const std::string& endpoint() const override { return endpoint_; }
    void set_endpoint(std::string endpoint) { endpoint_ = std::move(endpoint); }
    /// The driver calls this before it collects the inputs of a loop iteration.
    virtual void begin_turn(const Timing& /*timing*/) {}
    /// The driver calls this before Network::vanish() if the process ends cleanly.
    virtual void finish() {}
    Network& network() const { return network_; }
    Life life() const { return life_; }

private:
    virtual bool queue(const std::string& to, const Payload& frame, Network::Order order) {
        return network_.send(life_, to, frame, order);
    }

    Network& network_;
    Life life_;
    std::string endpoint_;
};

}  // namespace quorate::sim
