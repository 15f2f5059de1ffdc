// Connects the standby rules (src/standby) to the Group of `quorate run`.
#pragma once

#include <functional>
#include <string>

#include "quorate/quorate.h"
#include "standby/shared_state.h"

namespace quorate::apps {

class GroupHost final : public standby::Host {
public:
    /// Subscribes to the other members' announcements. `group` must outlive this object.
    GroupHost(Group& group, std::function<void(const std::string&)> warn);

    std::optional<StoredNode> find(const char* path) override;
    void store(const char* path, std::string data, std::optional<std::uint32_t> version) override;
    void publish(std::string_view topic, std::string data) override;
    bool set_property(const char* name, std::string value) override;
    void warn(const std::string& text) override { warn_(text); }
    std::int64_t wall_clock_ms() override;

private:
    Group& group_;
    const std::function<void(const std::string&)> warn_;
    Node found_;  ///< owns the data that find() last returned
};

/// Passes `event` to `shared`. Returns true if it is internal to `quorate run` and is not printed.
bool pass_event(const Event& event, standby::SharedState& shared);

}  // namespace quorate::apps
