// Lets an operator start a volatile pair on one machine, with `quorate continue-alone`
// (docs/internals/pairs.md). A component's or a fence's call never takes this path, because only an
// operator can accept that the pair's state is lost.
#pragma once

#include <vector>

#include "group/membership/founding.h"
#include "group/membership/pair.h"

namespace quorate::group {

class LoneFounding : Services {
public:
    LoneFounding(const Services& services, Founding& founding, Pair& pair)
        : Services(services), founding_(founding), pair_(pair) {}

    /// Works like Pair::continue_alone(), but a volatile member that is in no incarnation first
    /// founds one.
    void continue_alone(Pair::Completion done);
    void on_turn();

private:
    bool hears_other_member() const;
    void fail(const Error& error);

    Founding& founding_;
    Pair& pair_;
    std::vector<Pair::Completion> pending_;
    Nanos since_{};  ///< the time of the first pending order
};

}  // namespace quorate::group
