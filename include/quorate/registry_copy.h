// Copies a tree between two ensembles that speak ZooKeeper's protocol: Apache's servers, or `quorate serve`.
// `quorate registry copy` does this as a command. It is in the library quorate::observe.
//
//   const auto report = quorate::copy_registry({.from = {"old1:2181,old2:2181"}, .to = {"new1:2181"}});
//   if (!report) return complain(report.error());
//   if (!report->is_whole()) return complain("the trees differ");
//
// docs/how-to/moving.md says what is copied, and how to move clients without losing a write.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "quorate/result.h"

namespace [[gnu::visibility("default")]] quorate {

/// One of the two ensembles. The connection has no TLS.
struct CopySide {
    std::string servers;                   ///< HOST[:PORT],...[/CHROOT]
    std::vector<std::string> logins = {};  ///< USER:PASSWORD of the scheme `digest`
};

/// What a copy tells while it runs.
struct CopyNews {
    /// Which of these it is.
    enum class Kind : std::uint8_t {
        differs,    ///< the node isn't the same at both sides; `text` says why
        notice,     ///< `text` alone, such as that a connection broke
        caught_up,  ///< while following: a whole pass is done, and what changed during it
        would_make,
        would_change,
        would_remove,
    };
    Kind kind = Kind::notice;
    std::string path = {};  ///< as a client with that side's chroot names it
    std::string text = {};
};

/// What to copy, and how.
struct CopyOptions {
    CopySide from;  ///< is only read
    CopySide to;
    std::string path = "/";  ///< this node and all below it
    /// In access lists, each SCHEME:ID on the left is replaced by that on the right.
    std::map<std::string, std::string> identities = {};
    /// Removes nodes that only `to` has, and overwrites those that are newer there. Without it they stay, and are named;
    /// but if `to` has none such at the beginning, all that it has later counts as a copy.
    bool trim = false;
    bool dry_run = false;  ///< tells what it would do, and changes nothing
    /// If set, `from` is followed for as long as this returns true; then comes a last pass. It is asked ten times a
    /// second, or more often.
    std::function<bool()> follow_while = {};
    /// How long a side may be out of reach. While following, there is no bound once both were reached.
    std::chrono::milliseconds patience = std::chrono::seconds(30);
    /// Apache's server takes one write for each step of a node's version, and two for each of its next sequential number.
    /// A node that needs more steps is named.
    std::uint32_t most_steps = 1'000'000;
    std::function<void(const CopyNews&)> on_news = {};
};

/// How a copy has ended.
struct CopyReport {
    std::uint64_t nodes = 0;      ///< that the last pass found at `from`, without ephemeral ones
    std::uint64_t ephemeral = 0;  ///< that it left out
    std::uint64_t differing = 0;  ///< that it named
    std::uint64_t made = 0;       ///< in all passes, as the next two
    std::uint64_t changed = 0;
    std::uint64_t removed = 0;
    bool is_settled = false;  ///< false: the tree still changed during each of the last passes

    /// Both trees are equal.
    bool is_whole() const { return is_settled && differing == 0; }
};

/// Blocks until it is done; the options' functions run on this thread. It goes on after broken connections, writes no node
/// that is equal, and can be run again after any failure.
/// Errors: bad_argument; no_answer (CopyOptions::patience is over); no_access (a login is refused, or missing); no_node
/// (`from` has nothing at the path); not_empty (`to` looks like the ensemble that is in use).
Result<CopyReport> copy_registry(const CopyOptions& options);

}  // namespace quorate
