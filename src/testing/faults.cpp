#include "testing/faults.h"

#include <string>
#include <utility>

namespace quorate::kit {

using namespace std::chrono_literals;

namespace {

std::string names_of(const std::vector<Host*>& hosts) {
    std::string names;
    for (const Host* host : hosts) names += (names.empty() ? "" : ", ") + host->name();
    return "{" + names + "}";
}

std::string describe(const Partition& partition) {
    return (partition.both_ways ? "partition between " : "one-way partition from ") +
           names_of(partition.senders) + (partition.both_ways ? " and " : " to ") +
           names_of(partition.receivers);
}

void for_each_link(const Partition& partition, sim::Network& network,
                   void (sim::Network::*change)(sim::Node, sim::Node)) {
    for (const Host* sender : partition.senders) {
        for (const Host* receiver : partition.receivers) {
            (network.*change)(sender->node, receiver->node);
            if (partition.both_ways) (network.*change)(receiver->node, sender->node);
        }
    }
}

}  // namespace

Partition Partition::around(Simulation& simulation, Host& host) {
    Partition partition{{&host}, {}};
    for (Host& other : simulation.hosts()) {
        if (&other != &host) partition.receivers.push_back(&other);
    }
    return partition;
}

void Partition::begin(Simulation& simulation) const {
    simulation.timeline().add({}, describe(*this));
    for_each_link(*this, simulation.network(), &sim::Network::cut);
}

void Partition::end(Simulation& simulation) const {
    simulation.timeline().add({}, "healed the " + describe(*this));
    for_each_link(*this, simulation.network(), &sim::Network::mend);
}

void set_network(Simulation& simulation, const testing::NetworkConditions& conditions) {
    const std::string delay =
        format_time(conditions.min_delay) + " to " + format_time(conditions.max_delay);
    if (conditions.min_delay < 0ns || conditions.max_delay < conditions.min_delay ||
        conditions.max_delay > 1h) {
        simulation.fail("invalid network delay of " + delay +
                        ": expected 0 <= min_delay <= max_delay <= 1 h");
    }
    const bool has_packets = simulation.network().lans() > 0;
    if (!conditions.datagrams && !has_packets) {
        simulation.fail(
            "cannot block datagrams in a cluster that simulates no packets: set its option "
            "networks to 1");
    }
    sim::Weather& weather = simulation.network().weather;
    if (std::exchange(weather.passes_datagrams, conditions.datagrams) != conditions.datagrams)
        simulation.timeline().add({}, conditions.datagrams ? "unblocked UDP" : "blocked UDP");
    const bool changes = weather.delay_min != conditions.min_delay ||
                         weather.delay_max != conditions.max_delay ||
                         weather.loss_one_in != conditions.lose_one_in;
    if (!changes) return;
    weather.delay_min = conditions.min_delay;
    weather.delay_max = conditions.max_delay;
    weather.loss_one_in = weather.beacon_loss_one_in = conditions.lose_one_in;
    const std::string loss = conditions.lose_one_in == 0
                                 ? "no loss"
                                 : "1 of " + std::to_string(conditions.lose_one_in) +
                                       (has_packets ? " packets lost" : " frames lost");
    simulation.timeline().add({}, "network delay " + delay + ", " + loss);
}

}  // namespace quorate::kit
