// Tests lock-free queries such as am_leader() while the worker thread publishes new values.
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <csignal>
#include <map>
#include <thread>

#include "../steady/allocations.h"
#include "group/lock_free/multi_reader_value.h"
#include "group/thread/published.h"
#include "members.h"

namespace quorate::testing {
namespace {

using EqualWords = std::array<std::uint64_t, 16>;

bool is_torn(const EqualWords& words) {
    return std::ranges::count(words, words[0]) != std::ssize(words);
}

TEST(MultiReaderValue, ReaderSeesCompleteValuesInOrder) {
    constexpr std::uint64_t last = 200'000;
    group::MultiReaderValue<EqualWords> value;
    const std::jthread writer([&] {
        EqualWords words{};
        for (std::uint64_t number = 1; number <= last; ++number) {
            words.fill(number);
            value.store(words);
        }
    });
    for (std::uint64_t seen = 0; seen < last;) {
        const EqualWords words = value.load();
        ASSERT_FALSE(is_torn(words));
        ASSERT_GE(words[0], seen);
        seen = words[0];
    }
}

// A signal handler on the writer's thread simulates a reader that has preempted it. If the
// reader waited for the store to finish, this test would hang.
TEST(MultiReaderValue, ReaderDoesNotWaitForAnInterruptedWriter) {
    static group::MultiReaderValue<EqualWords> value;
    static std::atomic<int> reads;
    static std::atomic<int> torn;
    reads = 0;
    const auto former = std::signal(SIGALRM, [](int) {
        torn += is_torn(value.load()) ? 1 : 0;
        ++reads;
    });
    ualarm(200, 200);
    for (EqualWords words{}; reads < 200; value.store(words)) words.fill(words[0] + 1);
    ualarm(0, 0);
    std::signal(SIGALRM, former);
    EXPECT_EQ(torn, 0);
}

TEST(PublishedStatus, IsNeverOverwrittenWhileAReaderHoldsIt) {
    group::Published published;
    GroupStatus status;
    status.members.resize(1);
    std::vector<std::shared_ptr<const GroupStatus>> held;
    for (status.term = 0; status.term < 20; ++status.term) {
        status.members[0].name = std::to_string(status.term);
        published.set_status(status);
        EXPECT_EQ(published.status()->term, status.term);
        if (status.term % 5 == 0) held.push_back(published.status());
    }
    for (std::size_t i = 0; i < held.size(); ++i) {
        EXPECT_EQ(held[i]->term, 5 * i);
        EXPECT_EQ(held[i]->members.at(0).name, std::to_string(5 * i));
    }
}

TEST(PublishedStatus, IsFreedByTheWriterAndNotByTheLastReader) {
    group::Published published;
    auto status = published.status();
    auto elections = published.elections();
    const std::weak_ptr<const void> first_status = status;
    const std::weak_ptr<const void> first_elections = elections;
    published.set_status({});
    published.set_elections({});
    status.reset();
    elections.reset();
    EXPECT_FALSE(first_status.expired());
    EXPECT_FALSE(first_elections.expired());
    published.set_status({});
    EXPECT_TRUE(first_status.expired());
    EXPECT_TRUE(first_elections.expired());
}

TEST(LockFreeQueries, AgreeWithStatusAndAllocateNothing) {
    Room room(3, [](CoordinatorOptions& options) { options.clock = ActionClock::group; });
    Group& group = room.leader().group;
    ASSERT_TRUE(room.await([&] { return group.am_leader() && group.action_time_error(); }));
    const GroupStatus status = group.status();

    const std::uint64_t before = steady::allocations();
    const steady::Counting counting;
    EXPECT_TRUE(group.fencing_token() == (FencingToken{status.epoch, status.term}));
    EXPECT_TRUE(group.am_leader());
    EXPECT_EQ(group.leader(), status.leader);
    EXPECT_EQ(group.id(), status.id);
    EXPECT_EQ(group.size(), 3u);
    EXPECT_TRUE(group.has_quorum());
    EXPECT_LT(group.action_time(), std::chrono::hours(1)) << "it counts from the founding";
    EXPECT_TRUE(group.action_time_error());
    EXPECT_FALSE(room.follower().group.fencing_token());
    EXPECT_EQ(steady::allocations(), before);
}

TEST(LockFreeQueries, ReportNoMembershipInAForkedChildAndAllocateNothing) {
    Room room(1);
    Group& group = room[0].group;
    ASSERT_TRUE(room.await([&] { return group.am_leader(); }));
    const pid_t child = fork();
    if (child == 0) {
        const std::uint64_t before = steady::allocations();
        const steady::Counting counting;
        const bool is_member = group.fencing_token() || group.am_leader() || group.leader() ||
                               group.id() || group.size() > 0 || group.has_quorum();
        (void)group.action_time();
        _exit(is_member ? 1 : steady::allocations() != before ? 2 : 0);
    }
    int status = -1;
    ASSERT_EQ(waitpid(child, &status, 0), child);
    EXPECT_EQ(status, 0) << "exit status " << WEXITSTATUS(status);
}

TEST(LockFreeQueries, EachFencingTokenHasOneHolderAcrossTransfers) {
    Room room(3);
    std::map<std::uint64_t, MemberId> elected;  // the leader of each term
    elected[room.leader().group.status().term] = room.leader().group.id();
    for (Member* member : room.pointers()) {
        member->group.on_leader_elected([&elected, member](const LeaderElected& event) {
            elected[event.term] = event.leader;
            const MemberId leader = member->group.leader();
            // leader() must match the event, unless the term has changed or the leader was lost.
            if (member->group.status().term == event.term && leader) {
                EXPECT_EQ(leader, event.leader);
            }
        });
    }

    std::map<FencingToken, MemberId> holders;
    std::atomic<std::uint64_t> newest_term = 0;
    std::jthread reader([&, members = room.pointers()](const std::stop_token& stop) {
        FencingToken newest;
        while (!stop.stop_requested()) {
            for (const Member* member : members) {
                const auto token = member->group.fencing_token();
                if (!token) continue;
                const MemberId id = member->group.id();
                ASSERT_EQ(holders.emplace(*token, id).first->second, id);
                ASSERT_TRUE(*token >= newest) << "term " << token->term << " after " << newest.term;
                newest = *token;
                newest_term = token->term;
            }
        }
    });
    for (std::size_t transfer = 0; transfer < 12; ++transfer) {
        Group& next = room[transfer % 3].group;
        ASSERT_TRUE(room.await([&] {
            // A refused or interrupted transfer is repeated.
            Member* const leader = room.leader_now();
            if (leader != nullptr && &leader->group != &next && leader->group.am_leader()) {
                Group& group = leader->group;
                (void)group.await(group.transfer_leadership(next.id()), std::chrono::seconds(5));
            }
            const auto token = next.fencing_token();
            return token && token->term == newest_term && elected.contains(token->term);
        }));
    }
    reader.request_stop();
    reader.join();

    EXPECT_GE(holders.size(), 12u);
    ASSERT_TRUE(room.await([&] { return elected.contains(newest_term); }));
    for (const auto& [token, holder] : holders) EXPECT_EQ(holder, elected[token.term]);
}

}  // namespace
}  // namespace quorate::testing
