#include "tests/sim/rules/pair_writes.h"

#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

void PairWrites::requested(Life life, RequestId request, const std::string& path) {
    if (path.starts_with(prefix)) paths_[{life, request}] = path;
}

void PairWrites::retried(Life life, RequestId request, RequestId original) {
    const auto found = paths_.find({life, original});
    if (found != paths_.end()) paths_[{life, request}] = found->second;
}

void PairWrites::answered(Life life, const RequestDone& done, const Position& position) {
    const auto found = paths_.find({life, done.request});
    if (found != paths_.end() && done.ok()) acknowledged_.push_back({found->second, position});
}

void PairWrites::forget_unless(const std::function<bool(const Write&)>& is_held) {
    std::erase_if(acknowledged_, std::not_fn(is_held));
}

void PairWrites::check(const std::string& who, const registry::Tree& tree,
                       IncarnationId incarnation, raft::Term term) const {
    for (const auto& [path, position] : acknowledged_) {
        if (position.incarnation == incarnation && position.term == term) continue;
        if (tree.find(path) != nullptr) continue;
        broken("a pair loses no acknowledged write",
               who + " holds the lease without " + path + " of " + brief(position.incarnation));
    }
}

}  // namespace quorate::sim
