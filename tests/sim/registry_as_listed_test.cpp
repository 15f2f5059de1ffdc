// Tests that the RegistryAsListed checker detects a registry that deviates from the reference
// model.
#include "tests/sim/rules/registry_as_listed.h"

#include <gtest/gtest.h>

#include "consensus/commands.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {
namespace {

const IncarnationId incarnation{1, 1};
const MemberId asker{1, 1};
constexpr Life life = 1;

/// A member's state machine and the checker that observes it.
class RegistryAsListedTest : public testing::Test {
protected:
    static consensus::Command create(const std::string& path, const std::string& data) {
        const std::uint64_t request = data.size();
        return consensus::ChangeRegistry{
            .from = asker,
            .request = request,
            .parts = {registry::Create{.path = path, .data = Payload(data)}}};
    }
    /// Passes `seen` to the checker, but applies `done` to the state machine.
    void commit(const consensus::Command& seen, const consensus::Command& done) {
        const raft::Entry entry{.term = 1,
                                .index = ++index_,
                                .kind = raft::EntryKind::command,
                                .data = consensus::encode(seen),
                                .configuration = nullptr};
        rule_.applies("ann", machine_, entry);
        machine_.apply(index_, consensus::encode(done));
    }
    void commit(const consensus::Command& command) { commit(command, command); }

    consensus::StateMachine machine_{consensus::Founding{
        incarnation, 1, {.size = 1}, {{asker, "relay", "tcp://10.0.0.1:1", Role::member}}}};
    RegistryAsListed rule_;
    std::uint64_t index_ = 0;
};

TEST_F(RegistryAsListedTest, detects_a_registry_that_differs_from_the_model) {
    commit(create("/a", "1"));
    commit(create("/b", "22"));
    commit(create("/c", "333"), create("/c", "444"));
    EXPECT_THROW(commit(create("/d", "4444")), RuleBroken);
}

TEST_F(RegistryAsListedTest, detects_a_request_outcome_that_differs_from_the_model) {
    commit(create("/a", "1"));
    commit(create("/a", "22"));  // fails with node_exists
    const auto tell = [&](std::uint64_t at, RequestDone done) {
        done.request = 7;
        done.index = at;
        rule_.asked(life, done.request, incarnation);
        rule_.answered(life, done);
    };
    const auto made = [](const char* path, std::uint32_t version) {
        RequestDone done;
        done.parts.emplace_back().path = path;
        done.parts.back().version = version;
        return done;
    };
    RequestDone refused;
    refused.error = Error{ErrorCode::node_exists, "there is one"};
    EXPECT_NO_THROW(tell(1, made("/a", 0)));
    EXPECT_THROW(tell(1, made("/b", 0)), RuleBroken);
    EXPECT_THROW(tell(1, made("/a", 1)), RuleBroken);
    EXPECT_THROW(tell(1, refused), RuleBroken);
    EXPECT_NO_THROW(tell(2, refused));
    EXPECT_THROW(tell(2, made("/a", 0)), RuleBroken);
}

}  // namespace
}  // namespace quorate::sim
