// Judges a durable group by what its users see, without assuming that disks keep their contents.
// Invariants: one member holds the lease, it has every acknowledged write, and no group is founded
// beside visible data. tests/sim/README.md argues the exemptions.
#pragma once

#include "tests/sim/world/world.h"

namespace quorate::sim {

class WriteLedger {
public:
    /// Starts from the incarnation of the running members, which must have settled.
    explicit WriteLedger(World& world);

    /// Makes `process` create a registry node with a new name.
    void write(Process& process);
    bool has_acknowledged(const Process& process) const { return writers_.contains(process.life); }
    void forget_writers() { writers_.clear(); }

    // These throw RuleBroken.
    void on_event(Process& process, const Event& event);
    void on_turned(const Process& process);
    /// Checks that auto_repair has a reason to report another history than the leader's.
    void on_divergence(const Process& process);
    /// Checks that `leader` rightly remains, after all incarnations have met.
    void check_survivor(const Process& leader) const;

    void on_frame(const Process& process, const wire::Header& header);
    /// Records that the disk of `node` was damaged or replaced.
    void on_damage(Node node);
    bool is_damaged(Node node) const { return damaged_.contains(node); }
    /// Records that `node` got a copy of the directory of `member`, made after its start number
    /// `run`.
    void on_copy(Node node, MemberId member, std::uint64_t run);
    /// Records that `quorate recover` has turned `log`, of the incarnation `from`, into the
    /// incarnation `to`. The latter must have every acknowledged write in `log`.
    void on_recovery(IncarnationId from, const io::LogStore::Stored& log, IncarnationId to);

    std::size_t damaged_disks() const { return damaged_.size(); }
    /// Returns true once an undetectable rollback has voided all invariants.
    bool is_void() const { return world_.counters().exempt_rollback > 0; }

private:
    struct Write {
        std::string path;
        raft::Index index = 0;
        raft::Term term = 0;  ///< 0 if the entry was compacted before its acknowledgement
    };
    void check_founding(const Process& founder);
    void track_seen_data(const Process& process);
    void track_runs(const Process& process);
    void forget_unsynced_runs(const Process& process);
    void track_reach(const Process& process);
    void note_moved_card(const Process& receiver, const wire::Header& header);
    void check_lease_holder(const Process& leader);
    void end_rollbacks(const Process& leader);
    void track_recovery(const Process& process);
    /// Throws RuleBroken, unless a copied directory is in use that no machine in reach of `process`
    /// can recognize.
    void fail(const Process& process, const std::string& rule, const std::string& details);

    World& world_;
    std::map<std::pair<Life, RequestId>, std::string> pending_;
    std::map<IncarnationId, std::vector<Write>> acknowledged_;
    std::map<Life, std::size_t> verified_;  ///< how many of them each lease holder is known to have
    std::set<Life> writers_;
    std::uint64_t written_ = 0;
    /// A holder of data that has replied to a blank machine.
    struct SeenData {
        Life life = 0;  ///< the process that got the reply
        Nanos at{};
        bool is_stored = false;  ///< true once that process has had the time to store it
    };
    std::map<Node, std::map<Node, SeenData>> seen_data_;  ///< by blank machine and holder
    std::set<Node> refused_;  ///< the machines whose last process was refused
    std::set<Node> damaged_;
    /// For each machine, the newest start of each member that its roster has listed.
    std::map<Node, std::map<MemberId, std::uint64_t>> known_runs_;
    struct Learned {
        MemberId member;
        std::uint64_t former_run = 0;
        raft::Index applied = 0;
        Life life = 0;
    };
    /// For each machine, the changes to known_runs_ in their order.
    std::map<Node, std::vector<Learned>> learned_;
    struct Copy {
        Node node = 0;
        MemberId member;
        std::uint64_t run = 0;
        /// The machines that knew a later start when the copy first ran; nullopt until then.
        std::optional<std::set<Node>> witnesses = {};
        /// Whether the copy was unrecognizable when it applied its first Join; nullopt until then.
        std::optional<bool> was_admitted_unseen = {};
    };
    std::vector<Copy> copies_;
    /// Returns whether `copy` is in use, and no intact machine in reach of `process` knows a later
    /// start.
    bool is_unrecognizable(const Copy& copy, const Process& process) const;
    std::map<MemberId, Node> originals_;    ///< the machine on which each id first ran
    std::set<std::uint32_t> clone_tokens_;  ///< of the starts on any other machine
    /// For a process and a machine, the last time at which that machine was off or out of its
    /// reach.
    std::map<std::pair<Life, Node>, Nanos> unreachable_at_;

    IncarnationId superseded_;
    IncarnationId recovered_;
    /// The latest period in which the superseded incarnation had a leader, apart from failovers.
    Nanos led_since_ = base::never;
    Nanos led_at_ = base::long_ago;
    Nanos recovered_started_at_ = base::never;  ///< the recovered member's first start
    bool was_recovery_needless_ = false;
    FencingToken highest_token_;
};

}  // namespace quorate::sim
