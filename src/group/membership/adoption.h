// Lets a new, empty incarnation of a volatile group adopt the state of a survivor that its founders
// did not reach in time (docs/internals/protocol.md, Late survivors).
//
// The leader *dissolves* the incarnation: it abandons it, and asks its followers to do the same.
// They keep their promises, as in any reset, and the next founding carries the state over. No
// acknowledged write is lost, because the leader decides only if its whole log holds none, and
// leaves in the same step.
#pragma once

#include "group/membership/quorum_watch.h"

namespace quorate::group {

/// Returns whether the incarnation of `peer` would adopt the state that this member offers. This
/// member must then keep its state instead of joining.
bool would_adopt(const Context& context, const Peer& peer);

class Adoption : Services {
public:
    Adoption(const Services& services, const QuorumWatch& watch)
        : Services(services), watch_(watch) {}

    /// Returns whether this member's incarnation, founded `age` ago, would adopt a survivor's
    /// state. Only the leader's result is authoritative. This member must be in an incarnation.
    bool is_open(Nanos age) const;
    /// Returns whether this member leads, and must dissolve its incarnation for the state that
    /// `peer` has just offered.
    bool is_due(const Peer& peer, Nanos age) const;
    /// Returns whether `hello` is the request of this member's leader to dissolve.
    bool is_ordered_by(const wire::Header& from, const wire::Hello& hello) const;
    void on_dissolution() { ++dissolutions_; }
    void on_heartbeat();

private:
    bool has_writes() const;
    bool has_founders() const;

    const QuorumWatch& watch_;
    int dissolutions_ = 0;  ///< since this member's group last had state
};

}  // namespace quorate::group
