// OrderedReads delays each read until all earlier writes complete or its deadline passes.
#include "apps/member/ordered_reads.h"

#include <gtest/gtest.h>

namespace quorate::apps {
namespace {

void add(OrderedReads& reads, std::uint64_t seq, std::int64_t now_ms = 0) {
    reads.add({{"get", seq}, "/a"}, now_ms);
}
/// Removes the reads that are ready, and returns their sequence numbers.
std::vector<std::uint64_t> taken(OrderedReads& reads, std::int64_t now_ms = 0) {
    std::vector<std::uint64_t> all;
    while (const auto read = reads.take(now_ms)) all.push_back(read->name.seq);
    return all;
}
using Numbers = std::vector<std::uint64_t>;

TEST(OrderedReads, WaitOnlyForEarlierWrites) {
    OrderedReads reads;
    add(reads, 1);
    reads.begin(2);
    reads.begin(3);
    add(reads, 4);
    reads.begin(5);
    add(reads, 6);
    EXPECT_EQ(taken(reads), Numbers{1});
    reads.end(3);
    EXPECT_EQ(taken(reads), Numbers{});
    reads.end(2);
    EXPECT_EQ(taken(reads), Numbers{4});
    reads.end(5);
    EXPECT_EQ(taken(reads), Numbers{6});
}

TEST(OrderedReads, StopWaitingAtTheDeadline) {
    OrderedReads reads;
    reads.begin(1);
    add(reads, 2, 1000);
    const std::int64_t deadline = reads.deadline_ms();
    EXPECT_EQ(taken(reads, deadline - 1), Numbers{});
    EXPECT_EQ(taken(reads, deadline), Numbers{2});
    EXPECT_EQ(reads.deadline_ms(), never_ms);
}

}  // namespace
}  // namespace quorate::apps
