// Publishes the state of this member's program as a member property, once that state has settled.
#pragma once

#include <optional>

#include "standby/host.h"
#include "standby/program_status.h"

namespace quorate::standby {

class ProgramPublisher {
public:
    /// Takes note of `program`, except for its field `expects_standby`, which this class computes.
    /// Returns true if it has set the property. Allocates nothing while `program` stays the same.
    bool update(Duration now, const ProgramStatus& program, const GroupStatus& status, Host& host);
    /// Returns the time by which update() must be called again, or Duration::max().
    Duration next_update_at() const;
    /// Returns the latest status, which may not be published yet.
    const ProgramStatus& program() const { return program_; }
    /// Returns the time at which to conclude that the group is deployed without a standby, unless a
    /// second member has published a ProgramStatus by then. Returns nullopt unless
    /// seems_to_have_one_program() is true.
    std::optional<Duration> is_only_program_at() const { return is_only_program_at_; }

private:
    bool expects_standby(Duration now, const GroupStatus& status);

    ProgramStatus program_;
    ProgramStatus next_;  ///< a scratch value, kept to reuse its memory
    Duration changed_at_{};
    std::optional<Duration> is_only_program_at_;
    std::optional<ProgramStatus> published_;
    std::optional<Duration> unpublished_since_;  ///< set while `program_` differs from `published_`
};

}  // namespace quorate::standby
