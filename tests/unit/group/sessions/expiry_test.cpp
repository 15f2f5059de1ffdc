// The leader proposes the removal of expired nodes and emptied containers.
#include "group/sessions/expiry.h"

#include <gtest/gtest.h>

#include <variant>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

/// Runs member 1 as the leader, and records the paths that it proposes to remove.
struct Leading : AmongOthers {
    Leading() : AmongOthers(3) { enter(); }

    void change(registry::Part part) {
        ++index;
        known.machine->apply(
            index,
            consensus::encode(consensus::ChangeRegistry{
                .from = consensus::member(1), .request = index, .parts = {std::move(part)}}));
    }
    void make_note() {
        change(registry::Create{
            .path = "/note", .lifetime = registry::Lifetime::expiring, .expires_after_ms = 100});
        expiry.on_heartbeat();
    }
    /// Advances the clock by `time`, and returns the paths proposed for removal.
    std::vector<std::string> ended_after(Nanos time) {
        pass(time);
        ended.clear();
        expiry.on_heartbeat();
        return ended;
    }

    using Paths = std::vector<std::string>;
    std::uint64_t index = 0;
    Paths ended;
    Expiry expiry{context, known, [this](const consensus::Command& command) {
                      ended.push_back(std::get<consensus::Expire>(command).path);
                  }};
};

TEST(Expiry, RemovesANodeWhenItsTtlHasElapsedDespiteClockDrift) {
    Leading here;
    here.make_note();
    EXPECT_EQ(here.ended_after(101ms), Leading::Paths{});
    EXPECT_EQ(here.ended_after(1ms), Leading::Paths{"/note"});
    EXPECT_EQ(here.ended_after(1ms), Leading::Paths{"/note"}) << "until it is gone";
}

TEST(Expiry, RestartsTheTtlAfterEachChange) {
    Leading here;
    here.make_note();
    EXPECT_EQ(here.ended_after(99ms), Leading::Paths{});
    here.change(registry::Set{"/note", Payload("again")});
    EXPECT_EQ(here.ended_after(1ms), Leading::Paths{});
    EXPECT_EQ(here.ended_after(99ms), Leading::Paths{});
    here.change(registry::Create{.path = "/note/below"});
    EXPECT_EQ(here.ended_after(1s), Leading::Paths{}) << "it has a child";
    here.change(registry::Remove{"/note/below"});
    EXPECT_EQ(here.ended_after(1ms), Leading::Paths{});
    EXPECT_EQ(here.ended_after(102ms), Leading::Paths{"/note"});
}

TEST(Expiry, DoesNotCountTimeInSuspend) {
    Leading here;
    here.make_note();
    here.context.time.elapsed += 1h;  // the machine was suspended
    EXPECT_EQ(here.ended_after(99ms), Leading::Paths{});
}

TEST(Expiry, RestartsTheTtlAfterALeaderChange) {
    Leading here;
    here.make_note();
    EXPECT_EQ(here.ended_after(99ms), Leading::Paths{});
    std::unique_ptr<Raft> raft =
        std::exchange(here.known.raft, nullptr);  // this member stops leading
    EXPECT_EQ(here.ended_after(50ms), Leading::Paths{});
    here.known.raft = std::move(raft);
    EXPECT_EQ(here.ended_after(50ms), Leading::Paths{});
    EXPECT_EQ(here.ended_after(102ms), Leading::Paths{"/note"});
}

TEST(Expiry, RemovesAContainerOnceItsLastChildIsRemoved) {
    Leading here;
    here.change(registry::Create{.path = "/jobs", .lifetime = registry::Lifetime::container});
    EXPECT_EQ(here.ended_after(1h), Leading::Paths{}) << "it never had one";
    here.change(registry::Create{.path = "/jobs/one"});
    EXPECT_EQ(here.ended_after(1h), Leading::Paths{});
    here.change(registry::Remove{"/jobs/one"});
    EXPECT_EQ(here.ended_after(0ms), Leading::Paths{"/jobs"});
}

TEST(Expiry, KeepsAnEmptyContainerForTheGracePeriod) {
    Leading here;
    here.context.options.member.container_grace = 60s;
    here.change(registry::Create{.path = "/jobs", .lifetime = registry::Lifetime::container});
    for (const char* job : {"/jobs/one", "/jobs/two"}) {
        here.change(registry::Create{.path = job});
        here.change(registry::Remove{job});
        EXPECT_EQ(here.ended_after(0s), Leading::Paths{}) << "it was used just now";
        EXPECT_EQ(here.ended_after(59s), Leading::Paths{});
    }
    EXPECT_EQ(here.ended_after(1s), Leading::Paths{"/jobs"});
}

}  // namespace
}  // namespace quorate::group
