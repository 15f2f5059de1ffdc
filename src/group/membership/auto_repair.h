// Decides when MemberOptions::auto_repair may set a damaged or copied data directory aside.
//
// While it waits for that decision, the member is in no incarnation and only exchanges Hellos under
// a new id. If a leader renews its lease during the wait, it has a quorum without this member. That
// quorum intersects every quorum that has acknowledged a write, so discarding the directory loses
// no acknowledged write. The argument requires that the leader's log extends the log in the
// directory. AutoRepair checks this against the part of the directory that is still readable.
#pragma once

#include <optional>

#include "group/core/context.h"
#include "io/log_store.h"

namespace quorate::group {

class AutoRepair {
public:
    explicit AutoRepair(Context& context) : context_(context) {}

    /// Begins waiting for a leader that renews its lease without this member. This member must have
    /// stopped using its old id.
    void begin(io::Remains remains);
    bool is_waiting() const { return remains_.has_value(); }
    /// Handles the reply to a Hello that was sent at `asked_at`. Returns true if the reply ends the
    /// wait. The caller must then move the member's old files aside (storage/replaced_files.h).
    bool is_ended_by(const wire::HelloReply& reply, Nanos asked_at);

private:
    Context& context_;
    std::optional<io::Remains> remains_;
    Nanos since_{};
};

}  // namespace quorate::group
