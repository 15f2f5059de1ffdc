// A copy of what an ensemble holds below a path. Each node is read with watches, which tell once
// that something has changed; then it is read again.
//
//   copy.begin();
//   for (const Read& read : copy.take_reads()) …        // ask for each, all at once
//   copy.take(read, answer);                            // then there may be more to read
//   copy.hear(Event::data_changed, "/a");               // what it means is read in the next round
//   if (copy.is_settled()) show(copy.tree());
//
// An ensemble answers in order, and tells of a change before it answers what was asked later. So
// where all that was to be read has been, and no event came meanwhile, the copy is the tree of one
// moment, with all of a transaction or nothing. Pure; one thread.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "registry/tree.h"
#include "zookeeper/ensemble/answer.h"

namespace quorate::ensemble {

struct Read {
    /// stat: what is known of a node whose data may not be read.
    enum class What : std::uint8_t { data, children, access, stat } what = What::data;
    std::string path;
    auto operator<=>(const Read&) const = default;
};

enum class Event : std::uint8_t { created, removed, data_changed, children_changed };

class TreeCopy {
public:
    /// `hides`: a child of the root that is not the registry's; empty: none is hidden.
    explicit TreeCopy(std::string hides) : hides_(std::move(hides)) {}

    /// All is to be read anew.
    void begin();
    /// What belongs to the round that goes on.
    std::vector<Read> take_reads();
    /// From now on, what has changed since the last one belongs to it.
    void begin_round();
    /// Nothing has changed since the round began.
    bool is_settled() const { return next_round_.empty(); }

    void take(const Read& read, const Answer& answer);
    void hear(Event event, const std::string& path);
    /// In the next round.
    void look_again(Read::What what, const std::string& path) { next_round_.insert({what, path}); }
    /// This component may read more than before: what was refused is read again.
    void look_again_at_refused();
    /// Whether the root is missing: then nothing can be read.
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
    std::set<std::string> removed_;  ///< and maybe made again: the parent's children tell
    bool lacks_root_ = false;
};

}  // namespace quorate::ensemble
