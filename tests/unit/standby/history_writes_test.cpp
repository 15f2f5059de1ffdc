// Tests how often SharedState repeats a write of the history that does not take effect.
#include <gtest/gtest.h>

#include "standby/shared_state.h"

namespace quorate::standby {
namespace {

/// A host whose writes never commit.
struct StuckHost : Host {
    std::optional<StoredNode> find(const char* /*path*/) override { return std::nullopt; }
    void store(const char* /*path*/, std::string /*data*/,
               std::optional<std::uint32_t> /*version*/) override {
        ++writes;
    }
    void publish(std::string_view /*topic*/, std::string /*data*/) override {}
    bool set_property(const char* /*name*/, std::string /*value*/) override { return true; }
    void warn(const std::string& text) override { ADD_FAILURE() << text; }
    std::int64_t wall_clock_ms() override { return 100; }

    int writes = 0;
};

TEST(HistoryWrites, BackOffWhileNoneCommits) {
    using std::chrono::milliseconds;
    using std::chrono::seconds;
    GroupStatus status;
    status.id = status.leader = MemberId{1, 1};
    status.quorum = true;
    status.members = {{status.id, "anna", Role::member, true, true}};
    StuckHost host;
    SharedState shared(host, {.size = 1}, nullptr);
    shared.set_name("anna");
    shared.record_activation({}, {1, 1});
    for (Duration now{}; now < seconds(20); now += milliseconds(50)) shared.update(now, status);
    EXPECT_GE(host.writes, 6);
    EXPECT_LE(host.writes, 10);
}

}  // namespace
}  // namespace quorate::standby
