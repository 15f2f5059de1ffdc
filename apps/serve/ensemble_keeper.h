// A server's part in changing its ensemble. The node /zookeeper/config says who the servers are to
// be. A client's `reconfig` writes it, and so does a server whose zoo.cfg has changed. Each server
// then takes the steps of ensemble_plan.h.
//
//   EnsembleKeeper keeper(config);
//   Group& group = *coordinator.join_group(…, keeper.member_options());
//   if (keeper.look(group)) coordinator.leave_group(group);   // every look_every
//
// The component's thread. One for each time that the server joins its group.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "apps/serve/server_notes.h"
#include "apps/serve/zoo_config.h"

namespace quorate::apps {

class EnsembleKeeper {
public:
    static constexpr std::chrono::milliseconds look_every{250};

    explicit EnsembleKeeper(const ZooConfig& config);

    /// Those of the file, with the role and the seeds that this server knew last.
    MemberOptions member_options() const;

    /// True: this server is to leave the group, call take_other_role(), and join again.
    bool look(Group& group);
    /// It comes back as a new member: the seat of its former id is somebody else's to take.
    /// Errors: unusable_data.
    std::optional<Error> take_other_role();

private:
    struct Step {
        enum class Kind { none, tell_id, tell_file, take_notes, resize, change_role };
        Kind kind = Kind::none;
        std::uint32_t size = 0;
        bool operator==(const Step&) const = default;
    };

    Step find_step(const GroupStatus& status, const Node& node) const;
    bool has_news(const GroupStatus& status, const Node& node) const;
    EnsembleConfig with_own_file(const Node& node) const;
    ServerNotes notes_of(const Node& node) const;
    void tell_file(Registry& registry, const Node& node);
    void take_notes(const Node& node);
    /// Nothing else is begun until it is called.
    Completion when_done();

    const ZooConfig& config_;
    std::optional<ServerNotes> notes_;
    const Role role_;
    /// A step is taken when two looks in a row find it, with a sync between them. So it never rests
    /// on an old registry, nor on a `may_fail` that is about to change.
    Step found_;
    bool is_synced_ = false;
    bool is_busy_ = false;
    bool has_warned_ = false;
    std::uint32_t asked_size_ = 0;  ///< last, by this keeper
};

}  // namespace quorate::apps
