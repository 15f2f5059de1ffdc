// A follower batches proposals and forwards them to its leader.
#include "group/log/forwarder.h"

#include <gtest/gtest.h>

#include "consensus/ordered_bytes.h"
#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;

/// Member 1 follows member 2.
struct Forwarding : AmongOthers {
    Forwarding() : AmongOthers(3) {
        enter(3);
        raft::Append append;
        append.term = known.term() + 1;
        known.raft->receive(context.time, member(2), append);
        pump();
    }

    std::vector<std::uint64_t> stuck;
    Forwarder forwarder{services, [this](std::uint64_t request) { stuck.push_back(request); }};
};

TEST(Forwarder, BatchesProposalsIntoOneFramePerFlush) {
    Forwarding here;
    for (const std::uint64_t request : {7, 8, 9}) here.forwarder.add(request, Payload("x"));
    EXPECT_TRUE(here.forwarder.send_if_long());
    EXPECT_TRUE(here.sent<wire::Proposals>().empty()) << "more may come";
    EXPECT_TRUE(here.forwarder.flush());
    const auto frames = here.sent<wire::Proposals>();
    ASSERT_EQ(frames.size(), 1u);
    EXPECT_EQ(frames[0].endpoint, Forwarding::endpoint_of(2));
    ASSERT_EQ(frames[0].body.each.size(), 3u);
    EXPECT_EQ(frames[0].body.each[2].request, 9u);
    EXPECT_TRUE(here.forwarder.flush());
    EXPECT_TRUE(here.sent<wire::Proposals>().empty());
}

TEST(Forwarder, StartsANewFrameAfterTheBatchSizeIsExceeded) {
    Forwarding here;
    const Payload half(std::string(std::size_t{40} << 10, 'x'));
    for (const std::uint64_t request : {7, 8, 9}) here.forwarder.add(request, half);
    EXPECT_TRUE(here.forwarder.send_if_long());
    const auto frames = here.sent<wire::Proposals>();
    ASSERT_EQ(frames.size(), 2u);
    EXPECT_EQ(frames[0].body.each.size(), 2u);
    EXPECT_EQ(frames[1].body.each.size(), 1u);
}

base::PayloadList run_of_three() {
    const consensus::OrderedMessage first{member(1), 7, 0, Payload("x")};
    consensus::RunEncoder encoder(first, 3, 3 * consensus::ordered_size(1));
    for (const char* const data : {"x", "y", "z"}) encoder.add(data);
    return std::move(encoder).finish();
}

TEST(Forwarder, SendsARunWholeOnlyToALeaderThatHasAnnouncedItsLevel) {
    Forwarding here;
    const base::PayloadList run = run_of_three();
    here.forwarder.add_run(7, run);
    EXPECT_TRUE(here.forwarder.flush());
    auto frames = here.sent<wire::Proposals>();
    ASSERT_EQ(frames.size(), 1U);
    ASSERT_EQ(frames[0].body.each.size(), 3U);
    EXPECT_EQ(frames[0].body.each[2].request, 9U);
    EXPECT_EQ(frames[0].body.each[2].command, run.at(2));
    EXPECT_EQ(frames[0].body.each[2].starts, "");

    here.announce(2);
    here.forwarder.add_run(7, run);
    EXPECT_TRUE(here.forwarder.flush());
    frames = here.sent<wire::Proposals>();
    ASSERT_EQ(frames.size(), 1U);
    ASSERT_EQ(frames[0].body.each.size(), 1U);
    EXPECT_EQ(frames[0].body.each[0].command, run.stored());
    EXPECT_EQ(frames[0].body.each[0].starts, run.starts());
}

TEST(Forwarder, ReportsEachRequestOfARunThatCannotBeSent) {
    Forwarding here;
    here.announce(2);
    here.transport.is_full = true;
    here.forwarder.add_run(7, run_of_three());
    EXPECT_FALSE(here.forwarder.flush());
    EXPECT_EQ(here.stuck, (std::vector<std::uint64_t>{7, 8, 9}));
}

TEST(Forwarder, LaterProposalsDoNotOvertakeAnUnsentOne) {
    Forwarding here;
    here.transport.longest = 1000;
    here.forwarder.add(7, Payload(std::string(std::size_t{70} << 10, 'x')));
    here.forwarder.add(8, Payload("x"));
    EXPECT_FALSE(here.forwarder.flush());
    EXPECT_EQ(here.stuck, (std::vector<std::uint64_t>{7, 8}));
}

TEST(Forwarder, ReportsAndDiscardsProposalsThatCannotBeSent) {
    Forwarding here;
    here.transport.is_full = true;
    for (const std::uint64_t request : {7, 8}) here.forwarder.add(request, Payload("x"));
    EXPECT_FALSE(here.forwarder.flush());
    EXPECT_EQ(here.stuck, (std::vector<std::uint64_t>{7, 8}));
    here.transport.is_full = false;
    EXPECT_TRUE(here.forwarder.flush());
    EXPECT_TRUE(here.sent<wire::Proposals>().empty()) << "whoever had asked asks again";
}

}  // namespace
}  // namespace quorate::group
