// A fixture for one member whose peers the test simulates. It records sent frames, and the test
// supplies incoming ones.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "group/membership/quorum_watch.h"
#include "tests/unit/group/one_member.h"

namespace quorate::group {

struct NotingTransport final : io::Transport {
    struct Sent {
        std::string endpoint;
        Payload frame;
    };
    std::vector<Sent> frames;
    std::vector<std::string> probed;
    std::vector<std::string> linked;  ///< the endpoints with an open link
    std::vector<std::string> closed;
    std::vector<std::string> knocked;
    std::string own = "tcp://10.0.0.1:5601";
    bool is_full = false;
    bool held_up = false;
    std::size_t longest = 1 << 30;  ///< send() rejects longer frames
    base::PublicKey own_key = {};
    bool lets_all_in = true;

    bool send(const std::string& endpoint, io::OutgoingFrame frame) override {
        const bool fits = !is_full && frame.size() <= longest;
        if (fits) frames.push_back({endpoint, frame.whole()});
        return fits;
    }
    bool is_held_up(const std::string&) const override { return held_up; }
    void close(const std::string& endpoint) override { closed.push_back(endpoint); }
    void close_others(const std::function<bool(const std::string&)>& in_use) override {
        for (const std::string& endpoint : linked) {
            if (!in_use(endpoint)) closed.push_back(endpoint);
        }
    }
    void probe(const std::string& endpoint) override { probed.push_back(endpoint); }
    void announce(Payload) override {}
    const std::string& endpoint() const override { return own; }
    base::PublicKey key() const override { return own_key; }
    bool lets_in(const base::PublicKey&) const override { return lets_all_in; }
    bool knock(const std::string& endpoint, const base::PublicKey&, Payload) override {
        knocked.push_back(endpoint);
        return true;
    }
};

/// Member 1 of a group. The helpers identify its peers by number.
struct AmongOthers : OneMember {
    explicit AmongOthers(std::uint32_t members) : OneMember(members) {
        context.options.group = "plant.a";
        context.options.name = "relay-1";
        context.options.spec = group.machine.spec();
        pass(std::chrono::hours(1));  // simulate an hour of host uptime
    }

    template <class Body>
    struct Sent {
        std::string endpoint;
        wire::Header header;
        Body body;
    };
    /// Returns the sent frames of type Body, and clears all recorded frames.
    template <class Body>
    std::vector<Sent<Body>> sent() {
        peers.check_invariants();
        detection.check_invariants();
        std::vector<Sent<Body>> found;
        for (const NotingTransport::Sent& each : std::exchange(transport.frames, {})) {
            const auto frame = std::get<wire::Frame>(wire::decode(each.frame, "plant.a"));
            if (const auto* body = std::get_if<Body>(&frame.body)) {
                found.push_back({each.endpoint, frame.header, *body});
            }
        }
        return found;
    }

    static std::string endpoint_of(std::uint64_t number) {
        return consensus::record(number).endpoint;
    }
    wire::Header from(std::uint64_t number) const {
        return {base::RecyclingString("plant.a"), known.incarnation(), consensus::member(number),
                context.self};
    }
    static wire::Introduction introduction_of(std::uint64_t number, Role role = Role::member) {
        const MemberRecord record = consensus::record(number, role);
        return {record.name, record.endpoint, record.role};
    }
    /// Registers peer `number` as if it had just replied to a Hello.
    const Peer& meet(std::uint64_t number, const wire::Standing& standing = {}) {
        const MemberId id = consensus::member(number);
        peers.introduce(id, introduction_of(number), context.now());
        peers.heard(id, {}, context.now());
        return peers.answered(id, standing, true, true, context.now());
    }
    /// Registers that peer `number` has announced the newest level in a Hello.
    void announce(std::uint64_t number) {
        wire::Standing standing;
        standing.newest_level = consensus::newest_level;
        peers.introduce(consensus::member(number), introduction_of(number), context.now());
        peers.describes_itself(consensus::member(number), standing);
    }
    void mark_dead(std::uint64_t number) {
        meet(number);
        peers.mark_dead(consensus::member(number), false, context.now());
    }

    /// Starts this member's Raft node with the first `voters` members as voters and the next
    /// `learners` as learners. If member 1 is the only voter, it becomes leader immediately.
    void enter(std::uint32_t voters = 1, std::uint32_t learners = 0) {
        known.machine = std::make_unique<consensus::StateMachine>(group.machine);
        auto snapshot = std::make_shared<raft::Snapshot>();
        for (std::uint32_t i = 1; i <= voters; ++i) {
            snapshot->configuration.voters.push_back(consensus::member(i));
        }
        for (std::uint32_t i = 1; i <= learners; ++i) {
            snapshot->configuration.learners.push_back(consensus::member(voters + i));
        }
        snapshot->configuration.seats = voters;
        snapshot->state = known.machine->serialize();
        known.raft = std::make_unique<Raft>(raft_options(), context.time, std::move(snapshot));
        known.raft->campaign(context.time, raft::Trigger::founding);
        pump();
    }
    raft::Options raft_options() const {
        raft::Options options;
        options.self = context.self;
        options.heartbeat = context.timing().heartbeat;
        options.election_min = context.timing().election_min;
        options.election_max = context.timing().election_max;
        return options;
    }
    /// Drains Raft's output, and reports every write as persisted immediately.
    void pump() {
        while (true) {
            const raft::Output output = known.raft->take_output(context.time, {});
            if (output.idle()) return;
            if (output.persists()) known.raft->persisted(context.time, output.last_persisting);
        }
    }

    Services services_with(io::Mailbox& its_mailbox) {
        return {context, known, peers, post, transport, its_mailbox, promises};
    }

    NotingTransport transport;
    GroupState known;
    Peers peers{100, context.timers};
    FrameSender post{context, known, peers, transport};
    ElectionHoldOff promises;
    Services services = services_with(mailbox);
    FailureDetector detection{services, [](MemberId) {}};
    ResizeTracker sizes{context, known};
    QuorumWatch watch{services, detection, sizes,
                      [](MemberId, raft::Term) { return ElectionTrigger{}; }};
};

}  // namespace quorate::group
