// Checks that a link delivers only frames that were sent on it, each at most once, and in order.
// Heartbeats that bypass the send queue are exempt, and a replaced connection may deliver its
// frames late. Frames from a process whose replacement has already connected are not checked.
#pragma once

#include <algorithm>
#include <map>
#include <unordered_set>

#include "testing/sim/network.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

class LinkOrder {
public:
    explicit LinkOrder(Network& network) {
        network.queued = [this](Life from, const std::string& to, const Payload& frame,
                                Network::Order order) {
            Link& link = links_[{from, to}];
            if (order == Network::Order::kept) return link.ordered.push_back(frame);
            link.ahead.insert(frame.str());
        };
        network.delivered = [this, &network](Life from, Life to, const io::FrameArrived& frame) {
            if (links_[{from, network.endpoint_of(to)}].accepts(to, frame)) return;
            broken("a link delivers frames in order",
                   "life " + std::to_string(to) +
                       " received a reordered, repeated or damaged frame from life " +
                       std::to_string(from));
        };
    }

private:
    struct Receiver {
        std::size_t next = 0;
        io::ConnectionId connection = 0;
        std::vector<std::string_view> skipped;
    };
    struct Link {
        std::deque<Payload> ordered;
        std::unordered_set<std::string> ahead;
        std::map<Life, Receiver> receivers;

        bool accepts(Life to, const io::FrameArrived& frame) {
            if (ahead.contains(frame.bytes.str())) return true;
            auto& [next, connection, skipped] = receivers[to];
            connection = std::max(connection, frame.connection);
            const auto late = frame.connection < connection
                                  ? std::ranges::find(skipped, frame.bytes.view())
                                  : skipped.end();
            if (late != skipped.end()) {
                skipped.erase(late);
                return true;
            }
            while (next < ordered.size() && ordered[next].view() != frame.bytes.view())
                skipped.push_back(ordered[next++].view());
            return next++ < ordered.size();
        }
    };

    std::map<std::pair<Life, std::string>, Link> links_;
};

}  // namespace quorate::sim
