// The session leases that protect locks, at the member and at the leader.
#include <gtest/gtest.h>

#include "group/sessions/member_sessions.h"
#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;

struct ShowingMailbox final : io::Mailbox {
    std::uint64_t session = 0;
    Nanos until = base::long_ago;
    Nanos last_until = base::long_ago;

    bool accept(Event&) override { return true; }
    void publish(const GroupStatus&) override {}
    void publish_lease(Nanos) override {}
    void publish_commit(std::uint64_t) override {}
    void publish_lateness(const Lateness&) override {}
    void publish_session(std::uint64_t shown, Nanos end, Nanos last_end) override {
        session = shown;
        until = end;
        last_until = last_end;
    }
};

/// Member 1 as the leader. The test applies commands directly to its state machine.
struct Plant : AmongOthers {
    Plant() : AmongOthers(3) { enter(); }

    void apply(const consensus::Command& command) {
        known.machine->apply(++index, consensus::encode(command));
    }
    void take_lock(std::uint64_t who) {
        apply(consensus::ChangeRegistry{
            .from = member(who),
            .request = ++request,
            .parts = {registry::Create{.path = "/lock/" + std::to_string(who),
                                       .lifetime = registry::Lifetime::lock,
                                       .make_parents = true}}});
    }
    std::uint64_t index = 0;
    std::uint64_t request = 0;
};

struct Holder : Plant {
    ShowingMailbox shown;
    std::vector<wire::KeepSession> asked;
    SessionLease lease{services_with(shown),
                       [this](const wire::KeepSession& ask) { asked.push_back(ask); }};
};

TEST(SessionLease, IsRequestedOnlyWhileTheMemberHasALock) {
    Holder here;
    here.lease.on_turn();
    EXPECT_EQ(here.shown.session, 0u) << "the status may tell of no quorum yet";
    here.lease.publish();
    EXPECT_EQ(here.shown.session, here.known.session_of(here.context.self));
    EXPECT_TRUE(here.asked.empty());
    EXPECT_EQ(here.run(here.lease, Timer::session_lease), base::never);
    here.take_lock(1);
    here.lease.on_turn();
    here.lease.on_turn();
    EXPECT_EQ(here.asked.size(), 1u);
    here.pass(here.context.timing().heartbeat);
    here.lease.on_turn();
    EXPECT_EQ(here.asked.size(), 2u);
}

TEST(SessionLease, IsMeasuredFromTheTimeOfTheRequest) {
    Holder here;
    here.take_lock(1);
    here.lease.on_turn();
    here.lease.publish();
    const std::uint64_t session = here.shown.session;
    const Nanos asked = here.context.time.elapsed;
    here.pass(30ms);
    here.lease.answered({asked, session, 100ms});
    EXPECT_GT(here.shown.until, here.context.time.elapsed);
    EXPECT_LE(here.shown.until, asked + 100ms);
    here.lease.answered({asked, session + 1, 140ms});
    EXPECT_LE(here.shown.until, asked + 100ms) << "of another session";
    here.pass(here.run(here.lease, Timer::session_lease) - here.context.now());
    here.pass(100ms);
    here.lease.on_turn();
    EXPECT_EQ(here.shown.until, base::long_ago) << "its end is shown";
}

TEST(SessionLease, CoversAShareOnlyOnceTheLeadersRemovalOfALockNodeIsApplied) {
    Holder here;
    here.take_lock(1);
    here.lease.on_turn();
    here.lease.publish();
    const std::uint64_t session = here.shown.session;
    const std::uint64_t removed_at = here.known.machine->change_number(here.index + 1);
    here.lease.answered({here.context.time.elapsed, session, 100ms, removed_at});
    here.lease.publish();
    const Nanos first = here.shown.until;
    EXPECT_GT(first, here.context.time.elapsed) << "a lagging member keeps its locks";
    EXPECT_EQ(here.shown.last_until, base::long_ago);

    // Further removals must not postpone the first lease for ever.
    here.pass(10ms);
    here.lease.answered({here.context.time.elapsed, session, 100ms, removed_at + 1});
    here.take_lock(2);
    here.lease.publish();
    EXPECT_EQ(here.shown.last_until, first);
    here.pass(10ms);
    here.lease.answered({here.context.time.elapsed, session, 100ms, removed_at});
    EXPECT_EQ(here.shown.last_until, here.shown.until);
}

TEST(SessionLease, EndsImmediatelyWhenWithdrawn) {
    Holder here;
    here.take_lock(1);
    here.lease.on_turn();
    here.lease.publish();
    here.lease.answered({here.context.time.elapsed, here.shown.session, 100ms});
    here.lease.withdraw();
    EXPECT_EQ(here.shown.session, 0u);
    EXPECT_EQ(here.shown.until, base::long_ago);
}

struct Keeper : Plant {
    std::vector<consensus::Command> proposed;
    ShowingMailbox shown;
    SessionLease own{services_with(shown), [](const wire::KeepSession&) {}};
    MemberSessionManager keeper{
        services, own, [this](const consensus::Command& command) { proposed.push_back(command); }};

    /// Requests a session lease for member `who`. Returns the response, or nullopt if none is sent.
    std::optional<wire::SessionKept> ask(std::uint64_t who, raft::Term applied) {
        meet(who);
        keeper.asked(member(who), {Nanos(7)}, applied);
        const auto answers = sent<wire::SessionKept>();
        return answers.empty() ? std::nullopt : std::optional(answers[0].body);
    }
    std::optional<wire::SessionKept> ask(std::uint64_t who) { return ask(who, known.term()); }
};

TEST(MemberSessionManager, ReportsTheLastRemovalOfTheSessionsLockNodes) {
    Keeper here;
    here.pass(1s);
    here.known.raft->tick(here.context.time);
    here.pump();
    here.take_lock(2);
    here.take_lock(3);
    here.apply(consensus::ChangeRegistry{
        .from = member(1), .request = ++here.request, .parts = {registry::Remove{"/lock/2"}}});
    const std::uint64_t removed_at = here.known.machine->change_number(here.index);
    EXPECT_EQ(here.ask(2).value().lock_removed_at, removed_at);
    EXPECT_LT(here.ask(3).value().lock_removed_at, removed_at);
    const auto restored = consensus::StateMachine::restore(here.known.machine->serialize());
    EXPECT_GE(restored->registry().lock_removed_at(here.known.session_of(member(2))), removed_at);
}

TEST(MemberSessionManager, GrantsSessionLeasesOnlyWithinTheLeadersLease) {
    Keeper here;
    EXPECT_FALSE(here.ask(2)) << "somebody may hold a lock of the incarnation before this one";
    here.pass(1s);
    here.known.raft->tick(here.context.time);
    here.pump();
    const auto kept = here.ask(2);
    ASSERT_TRUE(kept);
    EXPECT_EQ(kept->asked, Nanos(7));
    EXPECT_EQ(kept->session, here.known.session_of(member(2)));
    EXPECT_LE(here.context.time.elapsed + kept->left, here.known.raft->lease_until());
    EXPECT_FALSE(here.ask(9)) << "nobody";
    EXPECT_FALSE(here.ask(2, here.known.term() - 1))
        << "its session may be over by what isn't applied yet";
    here.own.on_turn();
    here.own.publish();
    here.keeper.asked(here.context.self, {here.context.time.elapsed}, here.known.term());
    EXPECT_GT(here.shown.until, here.context.time.elapsed) << "its own, at once";
    // The leader's lease stays valid, so only the eviction can make it deny the next request.
    here.apply(consensus::Leave{member(2), Departure::lost});
    EXPECT_FALSE(here.ask(2));
}

TEST(MemberSessionManager, ReleasesTheLocksOfALostMemberAfterItsSessionLeaseExpires) {
    Keeper here;
    here.take_lock(2);
    here.keeper.on_turn();
    here.pass(1s);
    here.known.raft->tick(here.context.time);
    here.pump();
    ASSERT_TRUE(here.ask(2));
    const std::uint64_t session = here.known.session_of(member(2));
    here.apply(consensus::Leave{member(2), Departure::lost});
    here.keeper.on_turn();
    EXPECT_TRUE(here.proposed.empty()) << "it may believe that it has the lock";
    here.pass(here.context.timing().election_max);
    here.known.raft->tick(here.context.time);
    here.pump();
    here.keeper.on_turn();
    ASSERT_EQ(here.proposed.size(), 1u);
    EXPECT_EQ(std::get<consensus::EndLocks>(here.proposed[0]).session, session);
    here.keeper.on_turn();
    EXPECT_EQ(here.proposed.size(), 1u) << "it is on its way";
    here.pass(here.context.timing().heartbeat);
    here.keeper.on_turn();
    EXPECT_EQ(here.proposed.size(), 2u) << "it was lost";
}

}  // namespace
}  // namespace quorate::group
