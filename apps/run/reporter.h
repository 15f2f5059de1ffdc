// Reports the state of a `quorate run` member's program to the other members, to Prometheus and to
// the service manager, and detects changes of the group's redundancy. No method blocks.
#pragma once

#include <optional>

#include "apps/member/member_groups.h"
#include "apps/member/service_manager.h"
#include "standby/program_publisher.h"

namespace quorate::apps {

class Reporter {
public:
    /// All times are boot_time() values. `groups` must hold exactly one group at each update().
    Reporter(MemberGroups& groups, ServiceManager& manager, Duration now)
        : groups_(groups), manager_(manager), started_at_(now), differs_since_(now) {}

    /// Publishes `program` if it is due. Returns the group's assessment if the redundancy has
    /// changed and the change has lasted long enough to alert an operator; otherwise nullopt.
    std::optional<standby::Assessment> update(Duration now, const standby::ProgramStatus& program,
                                              const GroupStatus& status, standby::Host& host);
    /// Sets the program's own status text, which is appended to the service manager's status line.
    void set_program_text(std::string_view text);
    /// Sets the state of the fence, for the metrics.
    void set_fence(const standby::FenceStatus& fence);
    /// Returns the time by which update() must be called again, or Duration::max().
    Duration next_update_at() const { return publisher_.next_update_at(); }
    /// Returns true if the latest assessment found a member that is ready to take over.
    bool standby_is_ready() const { return !assessment_.ready.empty(); }

private:
    void show_metrics() const;
    bool redundancy_has_changed(Duration now);

    MemberGroups& groups_;
    ServiceManager& manager_;
    const Duration started_at_;

    standby::ProgramPublisher publisher_;
    std::string program_text_;
    std::optional<standby::FenceStatus> fence_;  ///< empty without --fence

    standby::Assessment assessment_;
    Duration assessed_at_{};
    bool was_good_ = false;
    standby::Redundancy alerted_ = standby::Redundancy::good;
    Duration differs_since_;  ///< since when the assessed redundancy has differed from `alerted_`
};

}  // namespace quorate::apps
