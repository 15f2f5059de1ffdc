// Leaving cleanly, within 2 s in any case (rule 4; docs/internals/protocol.md, Leaving).
//
//   leaving.begin(request);
//   if (leaving.on_turn()) …     // every turn from then on; true: this member is free to go
//
// One loop owns it.
#pragma once

#include <functional>
#include <optional>

#include "group/membership/quorum_watch.h"

namespace quorate::group {

class Leaving {
public:
    /// `propose`: tried once.
    Leaving(Context& context, const GroupState& group, const QuorumWatch& watch,
            std::function<void(const consensus::Command&)> propose)
        : context_(context), group_(group), watch_(watch), propose_(std::move(propose)) {}

    /// `stays_member`: it only ends; its place in the group and its seat stay its own.
    void begin(RequestId request, bool stays_member);
    /// True: it is over.
    bool on_turn();
    /// The request that is answered when this member has left.
    RequestId request() const { return under_way_ ? under_way_->request : 0; }
    Nanos next_deadline() const { return under_way_ ? under_way_->deadline : base::never; }

private:
    bool all_know();

    struct UnderWay {
        RequestId request = 0;
        bool stays_member = false;
        Nanos deadline{};
        Nanos ask_at{};
        Moment told_at{.monotonic = base::never};  ///< what is decided; never: not yet
        Nanos hand_on_deadline = base::never;
    };
    Context& context_;
    const GroupState& group_;
    const QuorumWatch& watch_;
    std::function<void(const consensus::Command&)> propose_;
    std::optional<UnderWay> under_way_;
};

}  // namespace quorate::group
