// Copies a tree between two ensembles that implement ZooKeeper's protocol: Apache ZooKeeper or
// `quorate serve`. The command `quorate registry copy` uses this API, which is part of the library
// quorate::observe.
//
//   const auto report = quorate::copy_registry({.from = {"old1:2181,old2:2181"}, .to = {"new1:2181"}});
//   if (!report) return fail(report.error());
//   if (!report->is_whole()) return fail("the trees differ");
//
// docs/how-to/moving.md describes what is copied, and how to migrate clients without losing writes.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "quorate/result.h"

namespace [[gnu::visibility("default")]] quorate {

/// The source or the target ensemble of a copy. The connection does not use TLS.
struct CopySide {
    std::string servers;                   ///< HOST[:PORT],...[/CHROOT]
    std::vector<std::string> logins = {};  ///< USER:PASSWORD credentials for the `digest` scheme
};

/// A progress notification from a running copy.
struct CopyNews {
    /// The type of notification. The `would_` kinds report what a dry run would do.
    enum class Kind : std::uint8_t {
        differs,  ///< the node differs between source and target; `text` gives the reason
        notice,  ///< a general message in `text`, for example about a lost connection
        /// The target has caught up with the source (only with CopyOptions::follow_while)
        caught_up,
        would_make,
        would_change,
        would_remove,
    };
    Kind kind = Kind::notice;
    std::string path = {};  ///< the node's path, relative to the ensemble's chroot
    std::string text = {};
};

/// Options for copy_registry().
struct CopyOptions {
    CopySide from;  ///< the source, which is never modified
    CopySide to;    ///< the target
    std::string path = "/";  ///< the root of the subtree to copy
    /// Rewrites identities in access lists: each key (SCHEME:ID) is replaced by its value.
    std::map<std::string, std::string> identities = {};
    /// If true, the copy removes nodes that exist only in the target and overwrites nodes that are
    /// newer there. If false, it keeps and reports such nodes, or fails with not_empty if
    /// `follow_while` is set. If the target has no such nodes at the start, the copy behaves as if
    /// this were true: it assumes that any that appear later result from its own writes.
    bool trim = false;
    bool dry_run = false;  ///< if true, reports the planned changes without making them
    /// If set, enables follow mode: the copy keeps replicating changes from the source while this
    /// function returns true, and then makes a final pass. The function is called at least ten
    /// times per second.
    std::function<bool()> follow_while = {};
    /// How long either ensemble may be unreachable before the copy fails. Once both ensembles have
    /// been reached, there is no limit while `follow_while` returns true.
    std::chrono::milliseconds patience = std::chrono::seconds(30);
    /// The maximum number of steps by which the copy advances a target node's version or next
    /// sequence number to match the source. Apache's server needs one write per version step and
    /// two per sequence number step. A node that would need more steps is reported as differing.
    std::uint32_t most_steps = 1'000'000;
    std::function<void(const CopyNews&)> on_news = {};
};

/// The result of a copy, which makes one or more passes over the tree. For a dry run, `made`,
/// `changed` and `removed` count the planned changes.
struct CopyReport {
    std::uint64_t nodes = 0;  ///< non-ephemeral nodes that the last pass found in the source
    std::uint64_t ephemeral = 0;  ///< ephemeral nodes that the last pass skipped
    std::uint64_t differing = 0;  ///< nodes that the last pass could not make equal
    std::uint64_t made = 0;       ///< nodes created in all passes
    std::uint64_t changed = 0;    ///< nodes changed in all passes
    std::uint64_t removed = 0;    ///< nodes removed in all passes
    /// True if the last pass confirmed that it missed no change in the source, and always true
    /// after a dry run
    bool is_settled = false;

    /// Returns true if the last pass confirmed that the two trees are equal. After a dry run,
    /// returns true if the planned changes are expected to make them equal.
    bool is_whole() const { return is_settled && differing == 0; }
};

/// Copies the tree and returns a report. Blocks until the copy is finished, and runs the callbacks
/// in `options` on the calling thread. The copy survives broken connections and skips nodes that
/// are already equal, so it can be run again after any failure.
///
/// Errors: bad_argument; no_answer (an ensemble was unreachable for CopyOptions::patience);
/// no_access (a login is missing or was rejected); no_node (the path does not exist in the source);
/// not_empty (source and target appear to be swapped, the target has an ephemeral node, or follow
/// mode needs CopyOptions::trim).
Result<CopyReport> copy_registry(const CopyOptions& options);

}  // namespace quorate
