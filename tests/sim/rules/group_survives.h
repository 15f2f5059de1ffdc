// Checks that no stray, copied or misconfigured process ends a working group or costs acknowledged
// data. It judges only by what users see: events, status and the registry.
//
// A *suspect* is a machine on which an operator has made a mistake. The other machines are
// *intact*. A *rival* is any incarnation other than the group's.
#pragma once

#include "tests/sim/world/world.h"

namespace quorate::sim {

class GroupSurvives {
public:
    explicit GroupSurvives(World& world) : world_(world) {}

    /// Makes `incarnation` the one that must survive, with all writes acknowledged so far.
    void protect(IncarnationId incarnation) { incarnation_ = incarnation; }
    IncarnationId incarnation() const { return incarnation_; }
    void add_suspect(Node node) { suspects_.insert(node); }
    const std::set<Node>& suspects() const { return suspects_; }
    /// Makes any rival a violation, for suspects that are blank replacements.
    void forbid_rivals() { allows_rivals_ = false; }

    /// Makes `process` create a registry node with a new name.
    void write(Process& process);

    // These throw RuleBroken.
    void on_event(const Process& process, const Event& event);
    void on_turned(const Process& process);
    void on_frame(const Process& process, const wire::Header& header);

    /// Returns whether `process` has restarted, and waits for the place that a spare has taken. It
    /// waits instead of being refused if a rival admitted it first.
    bool awaits_lost_place(const Process& process) const;
    /// Returns the group's lease holder, or null if there is none.
    Process* lease_holder() const;
    /// Runs the world until the members on `nodes` work together: they follow one lease holder, and
    /// each has had a new write acknowledged. `supervise` is called every heartbeat, and may change
    /// `nodes`. Throws RuleBroken after `timeout`, or if the lease holder lacks an earlier write.
    void expect_working(const std::vector<Node>& nodes, Nanos timeout,
                        const std::function<void()>& supervise);
    /// Runs the world until every rival whose spec differs at most in size has ended, and the
    /// group's token exceeds those of the rivals that have yielded. Throws RuleBroken after
    /// `timeout`.
    void expect_rivals_ended(Nanos timeout);

private:
    bool has_admitted_spare() const;
    std::optional<std::string> find_idle_member(const std::vector<Node>& nodes);
    const Process* find_rival() const;

    World& world_;
    IncarnationId incarnation_;
    std::set<Node> suspects_;
    bool allows_rivals_ = true;
    std::map<Life, IncarnationId> last_incarnations_;  ///< after each process's previous turn
    std::set<Life> entered_;  ///< the processes that have been in the group's incarnation

    std::uint64_t written_ = 0;
    std::map<std::pair<Life, RequestId>, std::uint64_t> pending_;  ///< the writes' numbers
    std::vector<std::uint64_t> acknowledged_;
    std::map<Life, std::uint64_t> last_acknowledged_;
    std::uint64_t old_writes_ = 0;  ///< `written_` when expect_working() was last called

    std::map<IncarnationId, FencingToken> highest_tokens_;
    std::set<std::pair<Life, IncarnationId>> met_;  ///< rivals' members that have heard the group
    FencingToken losers_token_;
};

}  // namespace quorate::sim
