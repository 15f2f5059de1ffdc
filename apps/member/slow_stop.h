// Reports a member's stop while it waits for a successor. The commands set no limit for that wait,
// so the operator must see its reason, and must be able to end it.
#pragma once

#include <functional>
#include <string>

#include "quorate/group.h"
#include "support/hand_over_text.h"

namespace quorate::apps {

class SlowStop {
public:
    /// GroupStatus::waiting_for changes without an event, so update() must be called this often.
    static constexpr int poll_ms = 100;
    static constexpr const char* abandoned_by_signal =
        "abandoned the hand-over after a second signal: the group may have no quorum until this "
        "member is started again";

    /// Reads the status of a member that is leaving, and passes a new reason for the wait to `say`.
    void update(const Group& group, const std::function<void(const std::string&)>& say) {
        std::string reason = group.status().waiting_for;
        if (!reason.ends_with(support::awaits_successor)) reason.clear();
        if (reason == reason_) return;
        reason_ = reason;
        if (!reason.empty()) say("waiting " + reason + ". A second signal ends the wait");
    }
    /// Returns GroupStatus::waiting_for, which is empty unless the stop waits for a successor.
    const std::string& reason() const { return reason_; }

private:
    std::string reason_;
};

}  // namespace quorate::apps
