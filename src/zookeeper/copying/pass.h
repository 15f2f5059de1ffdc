// One pass over the source and target trees, which makes the target equal to the source.
//
//   Pass pass(sides, target, options, tally, Pass::Purpose::copy, trims);
//   pass.over_all();
//
// A pass compares the current trees and needs no state from earlier passes, so it can follow an
// interrupted pass. It handles znodes in batches of up to 1000: it reads them on both sides, writes
// their data, recurses into their children, and finally sets their Stat counters and ACLs. The
// children are copied before that last step because creating a child advances the parent's sequence
// counter, and because the parent's final ACL may forbid creating children.
#pragma once

#include <set>
#include <span>
#include <string>
#include <unordered_set>
#include <vector>

#include "zookeeper/copying/target.h"

namespace quorate::copying {

/// The state shared by all passes of one copy.
struct Tally {
    CopyReport report;
    std::uint64_t writes = 0;  ///< The number of successful writes.
    /// Hashes of the differences already reported, so that each is reported only once.
    std::unordered_set<std::uint64_t> named;
};

class Pass {
public:
    /// A survey runs before the copy begins, and looks for target znodes that the copy would
    /// remove, overwrite or recreate. It neither writes znodes nor reports differences.
    enum class Purpose : bool { survey, copy };

    /// `trims` has the meaning of CopyOptions::trim. Any pass aborts the copy if it finds an
    /// ephemeral znode on the target.
    Pass(Sides& sides, Target& target, const CopyOptions& options, Tally& tally, Purpose purpose,
         bool trims);

    void over_all();
    /// Copies only the znodes in `paths`. If a znode exists on only one side, its subtree is
    /// included.
    void over(const std::set<std::string>& paths);

    /// Returns true if the pass noticed that a znode changed while being copied, or if a resent
    /// write failed because its first attempt had been applied. The trees may then still differ.
    bool was_overtaken() const { return was_overtaken_; }
    /// Returns "PATH: REASON" for the first target znode that only trimming would have removed,
    /// overwritten or recreated. Returns nullopt if there was no such znode or `trims` is true.
    const std::optional<std::string>& spared() const { return spared_; }

private:
    enum class Plan : std::uint8_t { skip, children_only, bring, remove, recreate };
    struct Node;
    /// A znode to visit, and the sides on which it may exist.
    struct Wanted {
        Node* parent;      ///< The parent znode, or null if the walk starts at this znode.
        std::string name;  ///< The znode's name, or its path if `parent` is null.
        bool at_from = true;
        bool at_to = true;
    };
    struct Node {
        const Wanted* wanted = nullptr;
        std::string path;
        ZnodeState from, to;  ///< The znode on the source and on the target. Writes update `to`.
        Acl list;             ///< The ACL that the target znode should end up with.
        Plan plan = Plan::skip;
        bool is_deep = false;  ///< True if the pass also visits the children.
        bool is_counted = false;
        bool is_named = false;
        /// True if the target znode was given the temporary ACL from Target::working_list().
        bool is_opened = false;
        /// True if the data fits into a setData request but not into a create request.
        bool needs_two_writes = false;
        // The remaining fields are used only in a dry run.
        bool is_simulated = false;       ///< True if the znode's creation was only simulated.
        std::uint8_t tried_rights = 0;   ///< The permissions already tested with Target::denies().
        std::uint8_t denied_rights = 0;  ///< The tested permissions that were denied.
    };

    // pass.cpp
    void visit(const std::vector<Wanted>& all);
    void copy(std::span<Node> nodes);
    void read(Node& node);
    Plan plan_for(Node& node);
    std::optional<std::string> check_size(Node& node, const Acl& list);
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
    bool is_done(Node& node, Code code, CopyNews::Kind kind = CopyNews::Kind::would_change);
    Target::Callback noting(Node& node);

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
