// Invariant: each new lease holder of a pair has every acknowledged write. A volatile pair may lose
// a write only once no running member holds it.
//
// A write is the creation of a persistent registry node below PairWrites::prefix.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "quorate/events.h"
#include "raft/types.h"
#include "registry/tree.h"
#include "testing/sim/names.h"

namespace quorate::sim {

class PairWrites {
public:
    static constexpr std::string_view prefix = "/written/";

    /// The state of the writer when it received the acknowledgement.
    struct Position {
        IncarnationId incarnation;
        raft::Index applied = 0;  ///< no less than the write's index
        raft::Term term = 0;      ///< no less than the write's term
    };
    struct Write {
        std::string path;
        Position position;
    };

    void requested(Life life, RequestId request, const std::string& path);
    void retried(Life life, RequestId request, RequestId original);
    void answered(Life life, const RequestDone& done, const Position& position);
    /// Stops requiring the writes for which `is_held` returns false.
    void forget_unless(const std::function<bool(const Write&)>& is_held);
    /// Checks the registry of a member whose lease has just begun in `term`. It need not have
    /// applied the writes of that term yet.
    void check(const std::string& who, const registry::Tree& tree, IncarnationId incarnation,
               raft::Term term) const;

private:
    std::map<std::pair<Life, RequestId>, std::string> paths_;
    std::vector<Write> acknowledged_;
};

}  // namespace quorate::sim
