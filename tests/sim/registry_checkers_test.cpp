// Tests the invariant checkers for registries, locks and views, each with a valid and an invalid
// history.
#include <gtest/gtest.h>

#include "consensus/commands.h"
#include "registry/registry.h"
#include "tests/sim/rules/ephemerals_owned.h"
#include "tests/sim/rules/locks_held.h"
#include "tests/sim/rules/reads_go_forward.h"
#include "tests/sim/rules/rule_broken.h"
#include "tests/sim/rules/views_followed.h"
#include "tests/sim/rules/written_by_holder.h"

namespace quorate::sim::registry_checkers {
namespace {

using namespace std::chrono_literals;
using registry::Lifetime;

const IncarnationId first_life{1, 1};
const IncarnationId second_life{2, 2};
constexpr Life ann = 1;
constexpr Life bob = 2;
constexpr std::uint64_t session_of_ann = 11;
constexpr std::uint64_t session_of_bob = 12;

/// Applies changes to a registry, and returns the tree after each.
class Changes {
public:
    explicit Changes(std::uint64_t before = 0) : at_(before) {}

    registry::Tree make(const std::string& path, std::uint64_t session = 0,
                        Lifetime lifetime = Lifetime::persistent, const std::string& data = {}) {
        return apply(
            registry::Create{
                .path = path, .data = Payload(data), .lifetime = lifetime, .make_parents = true},
            session);
    }
    registry::Tree queue(const std::string& name, std::uint64_t session) {
        return make(std::string(LocksHeld::queue) + "/" + name, session, Lifetime::lock);
    }
    registry::Tree apply(const registry::Part& part, std::uint64_t session = 0) {
        const registry::Outcome outcome =
            registry_.apply({.session = session, .at = ++at_}, std::span(&part, 1));
        EXPECT_FALSE(outcome.error) << outcome.error->message;
        return registry_.tree();
    }
    std::uint64_t at() const { return at_; }

private:
    registry::Registry registry_;
    std::uint64_t at_;
};

TEST(LocksHeld, detects_two_simultaneous_holders) {
    Changes changes;
    const registry::Tree alone = changes.queue("ann", session_of_ann);
    const registry::Tree both = changes.queue("bob", session_of_bob);
    LocksHeld rule(true);
    rule.looked(ann, first_life, alone, session_of_ann, 5s, 1s);
    EXPECT_NO_THROW(rule.looked(bob, first_life, both, session_of_bob, 5s, 1s));
    const registry::Tree without_ann = changes.apply(registry::Remove{"/lock/ann"});
    EXPECT_THROW(rule.looked(bob, first_life, without_ann, session_of_bob, 5s, 1s), RuleBroken);
    EXPECT_NO_THROW(rule.looked(bob, first_life, without_ann, session_of_bob, 9s, 6s));
}

TEST(LocksHeld, accepts_a_new_holder_after_the_previous_one_releases_the_lock_or_dies) {
    Changes changes;
    const registry::Tree alone = changes.queue("ann", session_of_ann);
    changes.queue("bob", session_of_bob);
    const registry::Tree without_ann = changes.apply(registry::Remove{"/lock/ann"});
    LocksHeld rule(true);
    rule.looked(ann, first_life, alone, session_of_ann, 5s, 1s);
    rule.released(ann);
    rule.looked(ann, first_life, alone, session_of_ann, 5s, 1s);
    EXPECT_NO_THROW(rule.looked(bob, first_life, without_ann, session_of_bob, 5s, 1s));
    rule.died(bob);
    EXPECT_NO_THROW(rule.looked(3, second_life, Changes(9).queue("cem", 13), 13, 5s, 2s));
}

TEST(LocksHeld, detects_a_decreasing_fencing_token) {
    const registry::Tree early = Changes().queue("ann", session_of_ann);
    const registry::Tree late = Changes(5).queue("bob", session_of_bob);
    LocksHeld rule(true);
    rule.looked(ann, first_life, early, session_of_ann, 2s, 1s);
    rule.looked(bob, first_life, late, session_of_bob, 4s, 3s);
    EXPECT_THROW(rule.looked(ann, first_life, early, session_of_ann, 6s, 5s), RuleBroken);
}

TEST(LocksHeld, accepts_simultaneous_holders_in_different_incarnations_if_configured_to) {
    const registry::Tree early = Changes().queue("ann", session_of_ann);
    const registry::Tree late = Changes(5).queue("bob", session_of_bob);
    LocksHeld rule(false);
    rule.looked(bob, first_life, late, session_of_bob, 5s, 1s);
    EXPECT_NO_THROW(rule.looked(ann, second_life, early, session_of_ann, 5s, 1s));
}

TEST(WrittenByHolder, detects_a_write_with_a_former_holders_token) {
    Changes changes;
    changes.queue("ann", session_of_ann);
    const std::string token = std::to_string(changes.at());
    changes.queue("bob", session_of_bob);
    const registry::Tree right = changes.make(guarded, 0, Lifetime::persistent, token);
    EXPECT_NO_THROW(expect_written_by_holder("ann", right, changes.at()));
    const std::uint64_t written = changes.at();
    const registry::Tree later = changes.apply(registry::Remove{"/lock/ann"});
    EXPECT_NO_THROW(expect_written_by_holder("ann", later, changes.at()));
    EXPECT_THROW(expect_written_by_holder("ann", later, written), RuleBroken);
    const registry::Tree late = changes.apply(registry::Set{guarded, Payload(token)});
    EXPECT_THROW(expect_written_by_holder("ann", late, changes.at()), RuleBroken);
    changes.apply(registry::Remove{"/lock/bob"});
    const registry::Tree alone = changes.apply(registry::Set{guarded, Payload(token)});
    EXPECT_THROW(expect_written_by_holder("ann", alone, changes.at()), RuleBroken);
}

TEST(ReadsGoForward, detects_a_non_monotonic_read_within_an_incarnation) {
    ReadsGoForward rule;
    rule.shown(ann, first_life, 0);
    rule.shown(ann, first_life, 7);
    rule.shown(ann, first_life, 7);
    rule.shown(bob, first_life, 3);
    EXPECT_THROW(rule.shown(ann, first_life, 6), RuleBroken);
    EXPECT_THROW(rule.shown(ann, first_life, 0), RuleBroken);
    EXPECT_NO_THROW(rule.shown(ann, second_life, 0));
    EXPECT_NO_THROW(rule.shown(ann, second_life, 5));
    EXPECT_THROW(rule.shown(ann, first_life, 5), RuleBroken);
    rule.died(ann);
    EXPECT_NO_THROW(rule.shown(ann, second_life, 1));
}

TEST(EphemeralsOwned, detects_a_node_without_a_live_session) {
    const MemberId member{1, 1};
    consensus::StateMachine machine{consensus::Founding{
        first_life, 1, {.size = 1}, {{member, "relay", "tcp://10.0.0.1:1", Role::member}}}};
    const auto make = [](std::uint64_t session) {
        registry::Registry registry;
        const registry::Part part = registry::Create{.path = "/a", .lifetime = Lifetime::ephemeral};
        registry.apply({.session = session, .at = 1}, std::span(&part, 1));
        return registry;
    };
    EXPECT_NO_THROW(expect_owners("ann", machine));
    machine.take_registry(make(machine.sessions().at(member)));
    EXPECT_NO_THROW(expect_owners("ann", machine));
    machine.take_registry(make(machine.sessions().at(member) + 1));
    EXPECT_THROW(expect_owners("ann", machine), RuleBroken);
}

/// Applies the differences `told` to a view that holds "/a/1" = "old". Throws RuleBroken unless the
/// result matches `after`.
void follow(const registry::Differences& told, const registry::Tree& after) {
    Changes changes;
    const registry::Tree before = changes.make("/a/1", 0, Lifetime::persistent, "old");
    FollowedView view("/a");
    registry::Differences begin;
    begin.came = {"1"};
    view.told(begin, before.find("/a")->children);
    view.told(told, after.find("/a")->children);
}

TEST(ViewsFollowed, detects_missing_and_spurious_change_notifications) {
    Changes changes;
    const registry::Tree same = changes.make("/a/1", 0, Lifetime::persistent, "old");
    const registry::Tree written = changes.apply(registry::Set{"/a/1", Payload("new")});
    const registry::Tree more = changes.make("/a/2");
    const registry::Tree fewer = changes.apply(registry::Remove{"/a/1"});
    const auto told = [](std::vector<std::string_view> came, std::vector<std::string_view> went,
                         std::vector<std::string_view> changed) {
        registry::Differences differences;
        differences.came = std::move(came);
        differences.went = std::move(went);
        differences.changed = std::move(changed);
        return differences;
    };
    EXPECT_NO_THROW(follow(told({}, {}, {}), same));
    EXPECT_NO_THROW(follow(told({}, {}, {"1"}), written));
    EXPECT_NO_THROW(follow(told({"2"}, {}, {"1"}), more));
    EXPECT_NO_THROW(follow(told({"2"}, {"1"}, {}), fewer));
    EXPECT_THROW(follow(told({}, {}, {}), written), RuleBroken);
    EXPECT_THROW(follow(told({}, {}, {"1"}), more), RuleBroken);
    EXPECT_THROW(follow(told({"2"}, {}, {}), fewer), RuleBroken);
    EXPECT_THROW(follow(told({"1"}, {}, {}), same), RuleBroken);
    EXPECT_THROW(follow(told({}, {"2"}, {}), same), RuleBroken);
}

}  // namespace
}  // namespace quorate::sim::registry_checkers
