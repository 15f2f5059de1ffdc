// Reports the state of a `quorate run` member's program to the other members, to Prometheus and to
// the service manager, and detects changes of the group's redundancy. No method blocks.
#pragma once

#include <optional>

#include "apps/member/member_groups.h"
#include "apps/member/service_manager.h"
#include "apps/standby/program_status.h"

namespace quorate::apps {

class Reporter {
public:
    /// All times are boot_time() values. `groups` must hold exactly one group at each update().
    Reporter(MemberGroups& groups, ServiceManager& manager, Duration now)
        : groups_(groups), manager_(manager), started_at_(now), differs_since_(now) {}

    /// Publishes `program` if it is due. Returns the group's assessment if the redundancy has
    /// changed and the change has lasted long enough to alert an operator; otherwise nullopt.
    std::optional<standby::Assessment> update(Duration now, standby::ProgramStatus program,
                                              const GroupStatus& status);
    /// Sets the program's own status text, which is appended to the service manager's status line.
    void set_program_text(std::string_view text);
    /// Returns the time by which update() must be called again, or Duration::max().
    Duration next_update_at() const;
    /// Returns true if the latest assessment found a member that is ready to take over.
    bool standby_is_ready() const;

private:
    bool expects_standby(Duration now, const GroupStatus& status);
    void show_metrics(const std::string& group) const;
    bool redundancy_has_changed(Duration now);

    MemberGroups& groups_;
    ServiceManager& manager_;
    const Duration started_at_;

    standby::ProgramStatus program_;
    std::string program_text_;
    Duration changed_at_{};
    /// The time at which to conclude that the group is deployed without a standby, unless a second
    /// member has published a ProgramStatus by then. Set only while
    /// standby::seems_to_have_one_program() is true.
    std::optional<Duration> is_only_program_at_;
    std::optional<standby::ProgramStatus> published_;
    std::optional<Duration> unpublished_since_;  ///< set while `program_` differs from `published_`

    standby::Assessment assessment_;
    Duration assessed_at_{};
    bool was_good_ = false;
    standby::Redundancy alerted_ = standby::Redundancy::good;
    Duration differs_since_;  ///< since when the assessed redundancy has differed from `alerted_`
};

}  // namespace quorate::apps
