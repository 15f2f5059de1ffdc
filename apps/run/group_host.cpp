#include "apps/run/group_host.h"

#include <algorithm>
#include <utility>

namespace quorate::apps {

GroupHost::GroupHost(Group& group, std::function<void(const std::string&)> warn)
    : group_(group), warn_(std::move(warn)) {
    (void)group_.subscribe(standby::ending_topic);
}

std::optional<standby::Host::StoredNode> GroupHost::find(const char* path) {
    found_ = group_.registry().find(path);
    if (!found_) return std::nullopt;
    return StoredNode{found_.data(), found_.version(), found_.created_at(), found_.changed_at(),
                      found_.changed_ms()};
}

void GroupHost::store(const char* path, std::string data, std::optional<std::uint32_t> version) {
    // A lost compare-and-set is normal, so the completion keeps it from being reported.
    (void)group_.registry().commit(standby::compare_and_set(path, std::move(data), version),
                                   [](const RequestDone&) {});
}

void GroupHost::publish(std::string_view topic, std::string data) {
    (void)group_.publish(topic, std::move(data));
}

bool GroupHost::set_property(const char* name, std::string value) {
    return group_.set_property(name, std::move(value)).ok();
}

std::int64_t GroupHost::wall_clock_ms() {
    return std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
}

bool pass_event(const Event& event, standby::SharedState& shared) {
    if (const auto* started = std::get_if<Started>(&event)) shared.set_name(started->name);
    if (const auto* elected = std::get_if<LeaderElected>(&event))
        shared.on_leader_elected({elected->epoch, elected->term}, elected->trigger);
    if (const auto* changed = std::get_if<MemberChanged>(&event)) {
        return std::ranges::count(changed->properties, standby::program_property, &Property::name) >
               0;
    }
    const auto* news = std::get_if<News>(&event);
    if (news == nullptr || news->topic != standby::ending_topic) return false;
    shared.on_ending(news->data.view());
    return true;
}

}  // namespace quorate::apps
