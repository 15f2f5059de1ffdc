// Carries out one server's part in reconfiguring its ensemble. The node /zookeeper/config holds the
// desired list of servers. It is written by a client's `reconfig`, and by a server whose zoo.cfg
// has changed. Each server then takes the steps that ensemble_plan.h computes.
//
//   EnsembleManager manager(config);
//   Group& group = *coordinator.join_group(…, manager.member_options());
//   if (manager.advance(group)) coordinator.leave_group(group);   // every check_interval
//
// Use it only on the component's thread, and create a new instance each time the server joins its
// group.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "apps/serve/server_notes.h"
#include "apps/serve/zoo_config.h"

namespace quorate::apps {

class EnsembleManager {
public:
    static constexpr std::chrono::milliseconds check_interval{250};

    explicit EnsembleManager(const ZooConfig& config);

    /// Returns the member options from zoo.cfg. If the data directory has saved state
    /// (ServerNotes), its role replaces the file's role, and the servers that it lists are added as
    /// seeds.
    MemberOptions member_options() const;

    /// Checks the ensemble and starts the next reconfiguration step, if any. Returns true if this
    /// server must leave the group, call take_other_role() and join again.
    bool advance(Group& group);
    /// Moves the member's files aside with repair_data(), and saves the opposite role: observer for
    /// a participant, and vice versa. The server then rejoins under a new member id, so that
    /// another member can take the old id's seat, if it had one. Errors: unusable_data.
    std::optional<Error> take_other_role();

private:
    struct Step {
        enum class Kind { none, publish_id, publish_file, save_notes, resize, change_role };
        Kind kind = Kind::none;
        std::uint32_t size = 0;
        bool operator==(const Step&) const = default;
    };

    Step find_step(const GroupStatus& status, const Node& node) const;
    bool must_publish_file(const GroupStatus& status, const Node& node) const;
    EnsembleConfig with_own_file(const Node& node) const;
    ServerNotes notes_of(const Node& node) const;
    void publish_file(Registry& registry, const Node& node);
    void save_notes(const Node& node);
    /// Returns a completion callback that clears `is_busy_`. No other step starts until it runs.
    Completion when_done();

    const ZooConfig& config_;
    std::optional<ServerNotes> notes_;
    const Role role_;
    /// The step that the last call of advance() found. A step is taken only if two consecutive
    /// checks find it, with a sync in between. This avoids acting on a stale registry, or on a
    /// GroupStatus::may_fail that is about to change.
    Step found_;
    bool is_synced_ = false;
    bool is_busy_ = false;
    bool has_warned_ = false;
    std::uint32_t asked_size_ = 0;  ///< the size that this object last requested; 0 if none
};

}  // namespace quorate::apps
