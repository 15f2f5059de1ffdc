#include "tests/sim/rules/fencing_tokens.h"

#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

void FencingTokens::entered(IncarnationId incarnation, std::uint64_t epoch, std::uint64_t known) {
    if (epoch > known) return;
    broken("fencing tokens grow", brief(incarnation) + " has epoch " + std::to_string(epoch) +
                                      ", and is entered by a founder that was in one with " +
                                      std::to_string(known));
}

void FencingTokens::leased(const std::string& who, IncarnationId incarnation, FencingToken token) {
    const FencingToken before = std::exchange(leases_[incarnation], token);
    if (before < token) return;
    const auto text = [](FencingToken each) {
        return std::to_string(each.epoch) + "." + std::to_string(each.term);
    };
    broken("fencing tokens grow", who + " holds the lease with the token " + text(token) +
                                      " after " + text(before) + " in " + brief(incarnation));
}

bool FencingTokens::elected(IncarnationId incarnation, std::uint64_t epoch, raft::Term term) {
    raft::Term& latest = terms_[incarnation];
    if (term <= latest) {
        broken("fencing tokens grow", brief(incarnation) + " elects in term " +
                                          std::to_string(term) + " after term " +
                                          std::to_string(latest));
    }
    latest = term;
    const std::pair token{epoch, term};
    const bool repeated = incarnation != last_incarnation_ && token <= last_;
    last_ = token;
    last_incarnation_ = incarnation;
    return repeated;
}

}  // namespace quorate::sim
