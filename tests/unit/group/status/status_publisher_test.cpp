// StatusPublisher publishes the registry, the status and the lease to the component, in that order.
#include "group/status/status_publisher.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

struct ShownThings final : io::Mailbox {
    std::vector<std::string> order;
    GroupStatus status;
    Nanos lease = base::long_ago;
    registry::Tree tree;

    bool accept(Event&) override { return true; }
    void publish(const GroupStatus& shown) override {
        order.emplace_back("status");
        status = shown;
    }
    void publish_lease(Nanos until) override {
        order.emplace_back(until == base::long_ago ? "no lease" : "lease");
        lease = until;
    }
    void publish_commit(std::uint64_t) override {}
    void publish_lateness(const Lateness&) override {}
    void publish_registry(const registry::Tree& shown) override {
        order.emplace_back("registry");
        tree = shown;
    }
};

struct ShownBoard : AmongOthers {
    ShownBoard() : AmongOthers(3) {}
    /// Enters the incarnation as a leader whose component has all data.
    void lead() {
        enter();
        watch.entered();
        context.status_changed();
        leadership.data().take_over();
    }

    /// Takes the loop's steps that publish.
    void publish() {
        const Nanos until = leadership.shorten();
        board.publish();
        leadership.extend(until);
    }

    ShownThings shown;
    SeatWatch seats{services, detection, watch};
    Leadership leadership{services_with(shown)};
    DiskWatch disk{context};
    StatusPublisher board{services_with(shown), watch, seats,
                          leadership,           disk,  [](GroupStatus&) {}};
};

TEST(StatusPublisher, PublishesTheStatusWithTheFencingTokenBeforeTheLease) {
    ShownBoard here;
    here.publish();
    EXPECT_EQ(here.shown.status.state, State::outside);
    here.lead();
    here.shown.order.clear();
    here.publish();
    EXPECT_EQ(here.shown.order, (std::vector<std::string>{"registry", "status", "lease"}));
    EXPECT_EQ(here.shown.status.state, State::leader);
    EXPECT_EQ(here.shown.status.term, here.known.term());
}

TEST(StatusPublisher, WithdrawsALeaseAtOnce) {
    ShownBoard here;
    here.lead();
    here.publish();
    ASSERT_GT(here.shown.lease, here.context.time.elapsed);
    here.leadership.withdraw(here.shown.lease + 1s);
    EXPECT_GT(here.shown.lease, here.context.time.elapsed) << "it ends before that anyway";
    here.leadership.withdraw();
    EXPECT_EQ(here.shown.lease, base::long_ago);
}

TEST(Leadership, ExplainsWhyALeaderHasLongBeenWithoutTheLease) {
    ShownBoard here;
    here.lead();
    here.leadership.resign(1h);
    here.publish();
    EXPECT_EQ(here.shown.lease, base::long_ago);
    EXPECT_EQ(here.leadership.waiting_for(), "") << "every new leader waits briefly";
    here.pass(here.context.timing().election_max);
    EXPECT_TRUE(here.leadership.waiting_for().starts_with(
        "for the lease, because the component has resigned"));
}

TEST(StatusPublisher, PublishesTheRegistryOnlyWhenItHasChanged) {
    ShownBoard here;
    here.lead();
    here.publish();
    here.shown.order.clear();
    here.publish();
    EXPECT_TRUE(here.shown.order.empty());
    const consensus::ChangeRegistry change{
        .from = consensus::member(1), .request = 1, .parts = {registry::Create{.path = "/limit"}}};
    here.known.machine->apply(100, consensus::encode(change));
    here.publish();
    EXPECT_EQ(here.shown.order, std::vector<std::string>{"registry"});
    EXPECT_NE(here.shown.tree.find("/limit"), nullptr);
}

TEST(StatusPublisher, PublishesNoRegistryChangeUntilTheMemberHasJoined) {
    ShownBoard here;
    here.lead();
    here.publish();
    here.live_through({LifeEvent::enter});
    const consensus::ChangeRegistry change{
        .from = consensus::member(1), .request = 1, .parts = {registry::Create{.path = "/limit"}}};
    here.known.machine->apply(100, consensus::encode(change));
    here.publish();
    EXPECT_EQ(here.shown.tree.find("/limit"), nullptr);
    here.context.life.apply(LifeEvent::join);
    here.publish();
    EXPECT_NE(here.shown.tree.find("/limit"), nullptr);
}

}  // namespace
}  // namespace quorate::group
