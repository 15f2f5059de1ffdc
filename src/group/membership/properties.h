// Publishes this member's properties, which are small named values. A coordinated group replicates
// them through the log. In a leaderless group each member sends its own directly to the others.
//
//   properties.set(command);     // handles the component's request
//   properties.on_heartbeat();   // publishes any changes
#pragma once

#include <algorithm>

#include "group/membership/leaderless_group.h"
#include "support/reserved_properties.h"

namespace quorate::group {

class Properties : Services {
public:
    Properties(const Services& services, LeaderlessGroup& leaderless, Propose propose)
        : Services(services), leaderless_(leaderless), propose_(std::move(propose)) {}

    void set(const io::SetProperty& command);
    /// Sets a property, or removes it if the value is empty. Returns false if that would exceed
    /// consensus::max_properties.
    bool assign(const Property& wanted);
    void on_heartbeat();
    /// Maintains support::silent_property. Call it before any lock is revoked,
    /// because the lock nodes identify the component's budgets.
    void report_silence(bool is_silent);
    /// Writes this member's latest value of the property `name` into its entry in `members`, for a
    /// property that matters most while nothing can commit. Does nothing if it is not set.
    void show_uncommitted(std::string_view name, std::vector<MemberInfo>& members) const;
    /// Sends the properties to a member of a leaderless group that may lack them.
    void send_own_to(MemberId id);

private:
    LeaderlessGroup& leaderless_;
    const Propose propose_;
    std::vector<Property>& own_ = context_.options.retained->properties;
    /// True once a property is set. It stays true after the last property is removed, so that the
    /// empty list is still sent to peers.
    bool has_any_ = !own_.empty();
    bool is_silent_ = std::ranges::count(own_, support::silent_property, &Property::name) > 0;
    Nanos again_at_ = base::long_ago;
};

}  // namespace quorate::group
