// Tests several groups of one Coordinator that share a listening port.
#include <gtest/gtest.h>

#include <map>

#include "members.h"
#include "quorate/inspector.h"
#include "temporary_keys.h"
#include "tests/unused_port.h"

namespace quorate::testing {
namespace {

std::string unused_endpoint() {
    return "tcp://127.0.0.1:" + std::to_string(unused_port(SOCK_STREAM));
}

/// A component that joins several two-member groups, all on one listening port.
struct HostOfGroups {
    HostOfGroups(const std::string& name, const std::vector<std::string>& seeds,
                 const Security& security)
        : options{.component = name,
                  .listen = unused_endpoint(),
                  .seeds = seeds,
                  .beacon = "",
                  .security = security},
          coordinator(options) {}

    Group& join(const std::string& type, const std::string& token = {}) {
        MemberOptions member = options.member();
        if (member.security.enabled()) member.security.token = token;
        Group& group = coordinator.join_group(type, "A", spec_of(2), member);
        group.on_message([this, type](const Message& message) {
            heard[type].emplace_back(message.data.view());
        });
        group.on_left([this, type](const Left&) { ++left[type]; });
        return group;
    }

    CoordinatorOptions options;
    Coordinator coordinator;
    std::map<std::string, std::vector<std::string>> heard;  ///< received messages, by group type
    std::map<std::string, int> left;
};

class OnePort : public ::testing::TestWithParam<bool> {
protected:
    bool until(const std::function<bool()>& condition) {
        return await({}, [&] {
            north_.coordinator.dispatch(std::chrono::milliseconds(1));
            south_.coordinator.dispatch(std::chrono::milliseconds(1));
            return condition();
        });
    }
    bool gets_a_leader(const Group& group) {
        return until([&] { return group.leader() && group.members().size() == 2; });
    }
    void leave(Group& group, const std::string& type) {
        const int before = north_.left[type];
        ASSERT_TRUE(north_.coordinator.leave_group(group));
        ASSERT_TRUE(until([&] { return north_.left[type] > before; }));
    }
    /// Queries north's port without a group name. Returns the name of the group that responds, or
    /// the error message.
    std::string answering(Duration patience = std::chrono::seconds(15)) {
        auto inspector = Inspector::open(
            {.endpoint = north_.options.listen, .timeout = patience, .security = security_});
        const auto answer = (*inspector)->status();
        return answer ? answer->group : answer.error().message;
    }

    const TemporaryKeys keys_;
    const Security security_ = GetParam() ? keys_.security() : Security{};
    HostOfGroups north_{"north", {}, security_};
    HostOfGroups south_{"south", {north_.options.listen}, security_};
};

INSTANTIATE_TEST_SUITE_P(, OnePort, ::testing::Bool(),
                         [](const auto& keys) { return keys.param ? "with_keys" : "in_clear"; });

TEST_P(OnePort, routes_the_messages_of_three_groups_separately) {
    std::map<std::string, Group*> groups;
    for (const std::string type : {"feeder", "plant", "fleet"}) {
        north_.join(type, "the token of " + type);
        groups[type] = &south_.join(type, "the token of " + type);
    }
    const std::string padding(300'000, '.');
    for (const auto& [type, group] : groups) {
        ASSERT_TRUE(gets_a_leader(*group)) << type;
        EXPECT_EQ(group->status().endpoint, south_.options.listen);
        ASSERT_TRUE(group->send_ordered(type + padding));
    }
    ASSERT_TRUE(until([&] { return north_.heard.size() == groups.size(); }));
    for (const auto& [type, heard] : north_.heard) {
        EXPECT_TRUE(heard == std::vector{type + padding}) << type;
    }
}

TEST_P(OnePort, serves_a_peer_that_connected_before_its_group_was_joined) {
    const Group& first = north_.join("feeder");
    const Group& early = south_.join("plant");
    ASSERT_TRUE(until([&] {
        return first.metrics().dropped[static_cast<std::size_t>(DropCause::other_group)] > 0;
    }));
    north_.join("plant");
    EXPECT_TRUE(gets_a_leader(early));
}

TEST_P(OnePort, stays_open_until_its_last_group_has_left) {
    Group& first = north_.join("feeder");
    Group& second = north_.join("plant");
    leave(first, "feeder");
    EXPECT_TRUE(gets_a_leader(south_.join("plant")));

    Coordinator other{{.listen = north_.options.listen, .beacon = ""}};
    ASSERT_FALSE(other.join_group("fleet", "A"));
    leave(second, "plant");
    EXPECT_TRUE(other.join_group("fleet", "A"));
}

TEST_P(OnePort, routes_queries_without_a_group_name_to_the_first_group) {
    Group& first = north_.join("plant");
    north_.join("feeder");
    north_.join("fleet");
    for (int i = 0; i < 10; ++i) EXPECT_EQ(answering(), "plant.A") << "whoever accepts";
    leave(first, "plant");
    EXPECT_TRUE(answering(std::chrono::milliseconds(500)).starts_with("no response"))
        << "no other takes its place";
    north_.join("plant");
    EXPECT_EQ(answering(), "plant.A");
}

TEST_P(OnePort, cannot_be_shared_with_a_group_that_uses_different_keys) {
    north_.join("feeder");
    const TemporaryKeys other_keys;
    MemberOptions member = north_.options.member();
    member.security = other_keys.security();
    const auto joined = north_.coordinator.join_group("plant", "A", spec_of(2), member);
    ASSERT_FALSE(joined);
    EXPECT_EQ(joined.error().code, ErrorCode::cannot_bind);
    EXPECT_NE(joined.error().message.find("feeder.A already listens there with different keys"),
              std::string::npos)
        << joined.error().message;
    EXPECT_TRUE(gets_a_leader(south_.join("feeder")));
}

}  // namespace
}  // namespace quorate::testing
