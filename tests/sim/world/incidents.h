// Ends a durable run with random incidents that damage or replace data directories, between random
// stops, starts and partitions. An operator then follows the manual, and one working group must
// remain.
//
// The Referee's invariants assume that disks keep their contents, so a WriteLedger judges this
// phase.
#pragma once

#include "tests/sim/rules/write_ledger.h"

namespace quorate::sim {

class Incidents {
public:
    /// Takes over the callbacks of `world`, which must have settled. It cannot run without this
    /// object afterwards.
    Incidents(World& world, std::uint64_t seed);
    /// Throws RuleBroken.
    void run();

private:
    using Incident = void (Incidents::*)(Node);

    Node any_of(const std::vector<Node>& nodes) { return nodes[random_.below(nodes.size())]; }
    void keep_writing();
    void step();
    void stop(Node node);
    /// Returns false if the member refuses to open its directory.
    bool start(Node node);
    void partition();
    void settle();
    const Process* find_sole_leader();

    // ---- incidents_disks.cpp: each requires a stopped machine ----
    void install(Node node, const DiskImage& image, const std::string& incident);
    void install_copy(Node node, const DiskImage& image, const std::string& incident);
    void flip_bit(Node node);
    void lose_last_page(Node node);
    void lose_last_file(Node node);
    void restore_image(Node node);
    void clone_disk(Node node);
    void replace_machine(Node node);
    void recover(Node node);
    void repair(Node node);

    World& world_;
    base::Random random_;
    WriteLedger ledger_{world_};
    std::vector<Node> members_;        ///< the machines of the group's members, without observers
    std::vector<Node> victims_;        ///< those that incidents may affect
    std::vector<Incident> incidents_;  ///< the kinds that this seed enables
    std::map<Node, DiskImage> images_;
    /// True if a recovery without a quorum has stopped a member of its predecessor.
    bool is_blocked_by_recovery_ = false;
    std::set<Node> refused_;
    std::set<std::string> history_;  ///< the kinds of incident so far, for failure messages
    bool has_recovered_ = false;
};

}  // namespace quorate::sim
