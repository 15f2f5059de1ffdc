// Slices of a log are shared with the network and the disk while the log grows and is truncated at
// both ends.
#include "base/shared_sequence.h"

#include <gtest/gtest.h>

#include <deque>
#include <thread>
#include <vector>

#include "base/random.h"

namespace quorate::base {
namespace {

using Numbers = SharedSequence<std::shared_ptr<int>>;

std::vector<int> values(const Numbers& numbers) {
    std::vector<int> values;
    for (const auto& each : numbers) values.push_back(*each);
    return values;
}

Numbers numbers(int from, int count) {
    Numbers made;
    for (int i = 0; i < count; ++i) made.push_back(std::make_shared<int>(from + i));
    return made;
}

TEST(SharedSequence, SlicesAndCopiesAreUnaffectedByChangesToTheOriginal) {
    Numbers log = numbers(0, 100);
    const Numbers part = log.part(40, 3);
    Numbers copy = log;
    log.shorten_to(41);
    log.push_back(std::make_shared<int>(-1));
    copy.push_back(std::make_shared<int>(-2));
    log.drop_front(40);
    EXPECT_EQ(values(log), (std::vector{40, -1}));
    EXPECT_EQ(values(part), (std::vector{40, 41, 42}));
    EXPECT_EQ(*copy[99], 99);
    EXPECT_EQ(*copy.back(), -2);
}

TEST(SharedSequence, DestroysElementsWithTheirLastOwner) {
    Numbers log = numbers(0, 1000);
    std::vector<std::weak_ptr<int>> all(log.begin(), log.end());
    Numbers part = log.part(5, 10);
    log.drop_front(900);
    EXPECT_FALSE(all[10].expired());
    part.clear();
    const auto gone =
        std::count_if(all.begin(), all.end(), [](auto& each) { return each.expired(); });
    EXPECT_EQ(gone, 900) << "none stays for its neighbour";
}

TEST(SharedSequence, SliceIsReadableWhileAnotherThreadAppends) {
    Numbers log = numbers(0, 10);
    std::thread reader([part = log.part(0, 10)] { EXPECT_EQ(values(part).back(), 9); });
    for (int i = 10; i < 1000; ++i) log.push_back(std::make_shared<int>(i));
    reader.join();
    EXPECT_EQ(values(log).back(), 999);
}

/// Applies each operation to a std::deque too, and compares the two.
TEST(SharedSequence, MatchesStdDequeUnderRandomOperations) {
    Random random(1);
    Numbers log;
    std::deque<int> plain;
    int next = 0;
    for (int step = 0; step < 20'000; ++step) {
        const std::size_t some = random.below(plain.size() + 1);
        switch (random.below(8)) {
            case 0:
                log.drop_front(some / 2);
                plain.erase(plain.begin(), plain.begin() + static_cast<std::ptrdiff_t>(some / 2));
                break;
            case 1:
                log.shorten_to(plain.size() - some / 4);
                plain.resize(plain.size() - some / 4);
                break;
            case 2:
            case 3: {
                const Numbers more = numbers(next, static_cast<int>(random.below(80)));
                log.append(more);
                for (const auto& each : more) plain.push_back(*each);
                next += static_cast<int>(more.size());
                break;
            }
            case 4:
                if (random.one_in(2)) log = Numbers(log);
                log.reserve(random.below(10));
                break;
            default:
                log.push_back(std::make_shared<int>(next));
                plain.push_back(next++);
        }
        ASSERT_EQ(log.size(), plain.size());
        const std::size_t from = random.below(plain.size() + 1);
        const std::size_t count = random.below(plain.size() - from + 1);
        const auto begin = plain.begin() + static_cast<std::ptrdiff_t>(from);
        ASSERT_EQ(values(log.part(from, count)),
                  std::vector(begin, begin + static_cast<std::ptrdiff_t>(count)));
        if (from == plain.size()) continue;
        ASSERT_EQ(*log[from], plain[from]);
        ASSERT_EQ(**--log.find(from + 1), plain[from]);
    }
    ASSERT_EQ(values(log), std::vector(plain.begin(), plain.end()));
}

}  // namespace
}  // namespace quorate::base
