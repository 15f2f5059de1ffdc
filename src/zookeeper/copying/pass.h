// One pass over both trees, which makes the target equal to the source.
//
//   Pass pass(sides, target, options, tally, Pass::Purpose::copy, trims);
//   pass.over_all();
//
// It compares what is there and remembers nothing, so it can follow any pass that was broken off.
// Nodes are taken a thousand at a time: read at both sides, written, then their children, and last
// their numbers and lists. Children come before these since making one raises its parent's next
// number, and since the parent's list may forbid it.
#pragma once

#include <set>
#include <span>
#include <string>
#include <unordered_set>
#include <vector>

#include "zookeeper/copying/target.h"

namespace quorate::copying {

/// What the passes of one copy share.
struct Tally {
    CopyReport report;
    std::uint64_t writes = 0;                 ///< that were done
    std::unordered_set<std::uint64_t> named;  ///< hashes of what was told, so that it is told once
};

class Pass {
public:
    /// A survey writes and tells nothing. It looks at what the target has, before a copy begins.
    enum class Purpose : bool { survey, copy };

    /// `trims`: as CopyOptions::trim. Each pass ends the copy if the target has an ephemeral node.
    Pass(Sides& sides, Target& target, const CopyOptions& options, Tally& tally, Purpose purpose,
         bool trims);

    void over_all();
    /// These nodes alone; those that only one side has, with all below them.
    void over(const std::set<std::string>& paths);

    /// A node changed between a read and a write, or a write was repeated: the trees may differ.
    bool was_overtaken() const { return was_overtaken_; }
    /// The first node that stayed for want of `trims`, and why.
    const std::optional<std::string>& spared() const { return spared_; }

private:
    enum class Plan : std::uint8_t { skip, children_only, bring, remove, make_anew };
    struct Node;
    /// A node that is to be looked at, and where it may be.
    struct Wanted {
        Node* parent;      ///< null: not looked at
        std::string name;  ///< without a parent, the path
        bool at_from = true;
        bool at_to = true;
    };
    struct Node {
        const Wanted* wanted = nullptr;
        std::string path;
        Seen from, to;  ///< `to` follows what is written
        List list;      ///< that it is to have in the end
        Plan plan = Plan::skip;
        bool is_deep = false;  ///< its children are looked at
        bool is_counted = false;
        bool is_named = false;
        bool is_opened = false;  ///< it has the working list
        /// Its data fits into a request that sets it, but not into one that creates the node.
        bool needs_two_writes = false;
        // Of a dry run.
        bool is_simulated = false;       ///< the target does not really have it
        std::uint8_t tried_rights = 0;   ///< of its list, by Target::denies()
        std::uint8_t denied_rights = 0;  ///< of those
    };

    // pass.cpp
    void visit(const std::vector<Wanted>& all);
    void copy(std::span<Node> nodes);
    void read(Node& node);
    Plan plan_for(Node& node);
    std::optional<std::string> check_size(Node& node, const List& list);
    Plan plan_for_both(Node& node);
    Plan spare(Node& node, const std::string& why);
    void visit_children(std::span<Node> nodes);
    void name(Node& node, const std::string& why);
    std::string shown(const Node& node) const;

    // pass_writes.cpp
    void make(Node& node);
    void set_data(Node& node);
    void raise_next_numbers(std::span<Node> nodes);
    void finish(Node& node);
    void open(Node* node, std::uint8_t rights);
    bool would_be_denied(Node& node, Node* guard, std::uint8_t right, const std::string& path);
    bool is_done(Node& node, Code code, CopyNews::Kind deed = CopyNews::Kind::would_change);
    Target::Told noting(Node& node);

    Sides& sides_;
    Target& target_;
    const CopyOptions& options_;
    Tally& tally_;
    const Purpose purpose_;
    const bool trims_;
    bool is_whole_ = false;
    bool was_overtaken_ = false;
    std::optional<std::string> spared_;
    std::uint64_t nodes_ = 0, ephemeral_ = 0, differing_ = 0;
};

}  // namespace quorate::copying
