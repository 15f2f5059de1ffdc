// A local copy of an ensemble's subtree. Each znode is read with one-shot watches, and is read
// again when one of them fires.
//
//   copy.begin();
//   for (const Read& read : copy.take_reads()) …        // send all of these reads at once
//   copy.take(read, answer);                            // may schedule further reads
//   copy.hear(Event::data_changed, "/a");               // schedules a read for the next round
//   if (copy.is_settled()) show(copy.tree());
//
// ZooKeeper responds in order, and delivers a watch event before any response that reflects the
// change. So if all reads have completed and no event arrived meanwhile, the copy is a consistent
// snapshot that contains each transaction entirely or not at all. This class does no I/O and is not
// thread-safe.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "registry/tree.h"
#include "zookeeper/ensemble/answer.h"
#include "zookeeper/server/protocol.h"

namespace quorate::ensemble {

struct Read {
    /// The kind of read. `stat` is the fallback if the client is not permitted to read the data.
    enum class What : std::uint8_t { data, children, access, stat } what = What::data;
    std::string path;
    auto operator<=>(const Read&) const = default;
};

using zookeeper::Event;

class TreeCopy {
public:
    /// `hides` names a child of the root to leave out of the copy, or is empty to leave out none.
    explicit TreeCopy(std::string hides) : hides_(std::move(hides)) {}

    /// Discards the copy and schedules a read of the whole tree.
    void begin();
    /// Returns the reads of the current round that have not been returned before.
    std::vector<Read> take_reads();
    /// Starts a new round: makes the reads that were scheduled for it available to take_reads().
    void begin_round();
    /// Returns true if no reads are scheduled for the next round.
    bool is_settled() const { return next_round_.empty(); }

    void take(const Read& read, const Answer& answer);
    void hear(Event event, const std::string& path);
    /// Schedules a read for the next round.
    void schedule_read(Read::What what, const std::string& path) {
        next_round_.insert({what, path});
    }
    /// Schedules all previously denied reads again. Call this when the session gains an identity.
    void retry_denied_reads();
    /// Returns true if the root znode is missing, in which case nothing can be read.
    bool lacks_root() const { return lacks_root_; }

    const registry::Tree& tree() const { return tree_; }

private:
    void take_data(const std::string& path, const Answer& answer);
    void take_children(const std::string& path, const Answer& answer);
    void take_access(const std::string& path, const Answer& answer);
    void take_stat(const std::string& path, const Answer& answer);
    void read_all_of(const std::string& path);
    void forget(const std::string& path);
    void forget_marks_below(const std::string& path, const std::vector<std::string>& names);

    const std::string hides_;
    registry::Tree tree_;
    std::vector<Read> reads_;
    std::set<Read> next_round_;
    std::set<Read> refused_;
    /// Paths that a watch event reported as deleted. If the parent's next child list still contains
    /// such a znode, it was recreated and must be read from scratch.
    std::set<std::string> removed_;
    bool lacks_root_ = false;
};

}  // namespace quorate::ensemble
