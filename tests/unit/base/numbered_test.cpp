// Numbered maps sequence numbers to values, which can be removed in any order. Gaps between the
// numbers cost little memory.
#include "base/numbered.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "base/random.h"

namespace quorate::base {
namespace {

TEST(Numbered, ReturnsEachValueOnce) {
    Numbered<std::string> requests;
    requests.add(1, "vote");
    requests.add(2, "message");
    requests.add(5, "lock");
    EXPECT_EQ(requests.take(2), "message");
    EXPECT_EQ(requests.take(2), std::nullopt);
    EXPECT_EQ(requests.take(3), std::nullopt) << "there never was one";
    EXPECT_FALSE(requests.contains(2));
    EXPECT_TRUE(requests.contains(5));
    EXPECT_EQ(requests.lowest(), 1u);
    EXPECT_EQ(requests.take(1), "vote");
    EXPECT_EQ(requests.lowest(), 5u);
    EXPECT_EQ(requests.take(5), "lock");
    EXPECT_TRUE(requests.empty());
}

TEST(Numbered, LongLivedValueDoesNotRetainSlotsOfLaterValues) {
    Numbered<std::string> requests;
    requests.add(1, "a vote of an hour");
    for (std::uint64_t number = 2; number < 100'000; ++number) {
        requests.add(number, "a message");
        requests.take(number);
        ASSERT_LT(requests.places(), 100u);
    }
    EXPECT_EQ(requests.take(1), "a vote of an hour");
}

TEST(Numbered, ErasesExactlyTheValuesOfARange) {
    for (std::uint64_t first = 0; first <= 12; ++first) {
        for (std::uint64_t end = first; end <= 12; ++end) {
            Numbered<std::uint64_t> numbered;
            std::map<std::uint64_t, std::uint64_t> model;
            for (const std::uint64_t number : {2U, 3U, 4U, 5U, 8U, 9U})
                numbered.add(number, model[number] = 7 * number);
            numbered.take(4);  // leaves an empty slot, whereas 6 and 7 have none
            model.erase(4);

            numbered.erase(first, end);
            model.erase(model.lower_bound(first), model.lower_bound(end));
            ASSERT_EQ(numbered.size(), model.size()) << first << " to " << end;
            if (!model.empty()) {
                EXPECT_EQ(numbered.lowest(), model.begin()->first);
            }
            for (std::uint64_t number = first; number < end; ++number)
                EXPECT_FALSE(numbered.contains(number));
            for (const auto& [number, value] : model) EXPECT_EQ(numbered.take(number), value);
        }
    }
}

TEST(Numbered, ErasedRangesLeaveNoSlotsBehindALongLivedValue) {
    Numbered<int> requests;
    requests.erase(0, 10);
    requests.add(1, 0);
    for (std::uint64_t first = 2; first < 10'000; first += 50) {
        for (std::uint64_t i = 0; i < 50; ++i) requests.add(first + i, 0);
        requests.erase(first, first + 50);
        ASSERT_LT(requests.places(), 100U);
    }
    EXPECT_EQ(requests.size(), 1U);
}

/// Some numbers are added out of order, as happens with retried requests.
TEST(Numbered, MatchesStdMapUnderRandomOperations) {
    Random random(20261221);
    Numbered<std::uint64_t> numbered;
    std::map<std::uint64_t, std::uint64_t> model;
    std::uint64_t newest = 0;
    for (int step = 0; step < 200'000; ++step) {
        const std::uint64_t any = random.below(newest + 2);
        switch (random.below(8)) {
            case 0:
            case 1:
            case 2:
                newest += 1 + random.below(3);
                numbered.add(newest, newest * 7);
                model[newest] = newest * 7;
                break;
            case 3:
                if (any == 0) break;
                numbered.add(any, any * 9);
                model[any] = any * 9;
                break;
            case 4: {
                const std::uint64_t remainder = random.below(50);
                const auto wanted = [&](std::uint64_t value) { return value % 50 == remainder; };
                std::vector<std::uint64_t> taken;
                numbered.take_if(wanted, [&](std::uint64_t number, std::uint64_t value) {
                    EXPECT_EQ(model.at(number), value);
                    taken.push_back(number);
                });
                std::vector<std::uint64_t> expected;
                for (auto each = model.begin(); each != model.end();) {
                    const bool goes = wanted(each->second);
                    if (goes) expected.push_back(each->first);
                    each = goes ? model.erase(each) : std::next(each);
                }
                ASSERT_EQ(taken, expected);
                break;
            }
            default: {
                const std::uint64_t number =
                    random.below(2) == 0 && !model.empty() ? model.begin()->first : any;
                const auto found = model.find(number);
                ASSERT_EQ(numbered.contains(number), found != model.end());
                const auto taken = numbered.take(number);
                ASSERT_EQ(taken.has_value(), found != model.end());
                if (!taken) break;
                ASSERT_EQ(*taken, found->second);
                model.erase(found);
            }
        }
        ASSERT_EQ(numbered.size(), model.size());
        if (!model.empty()) {
            ASSERT_EQ(numbered.lowest(), model.begin()->first);
        }
    }
}

TEST(Numbered, CopiesTheValueOfARangeThatItSplits) {
    Numbered<std::string> requests;
    requests.add(10, "run", 1000);
    EXPECT_EQ(requests.places(), 1U);
    EXPECT_EQ(requests.take(500), "run");
    EXPECT_EQ(requests.take(500), std::nullopt);
    EXPECT_EQ(requests.take(10), "run");
    EXPECT_EQ(requests.take(1009), "run");
    EXPECT_EQ(requests.take(1010), std::nullopt);
    EXPECT_EQ(requests.size(), 997U);
    EXPECT_EQ(requests.lowest(), 11U);
}

/// A value with one letter for each number of its range.
struct RangeOfLetters {
    std::string text;

    RangeOfLetters split_off(std::size_t count) {
        RangeOfLetters front{text.substr(0, count)};
        text.erase(0, count);
        return front;
    }
};

TEST(Numbered, MatchesStdMapUnderRandomOperationsOnRanges) {
    Random random(1);
    Numbered<RangeOfLetters> numbered;
    std::map<std::uint64_t, std::string> model;
    const auto matches_model = [&](std::uint64_t number, const RangeOfLetters& value) {
        std::string expected;
        for (std::size_t i = 0; i < value.text.size(); ++i) expected += model.at(number + i);
        return value.text == expected;
    };
    for (std::uint64_t step = 0; step < 20'000; ++step) {
        const std::uint64_t first = step / 4 + random.below(60);
        const std::uint64_t end = first + 1 + random.below(9);
        if (random.one_in(3)) {
            std::string text;
            for (std::uint64_t number = first; number < end; ++number)
                text += model[number] = std::string(1, static_cast<char>('a' + random.below(26)));
            numbered.add(first, {text}, text.size());
        } else if (random.one_in(4)) {
            numbered.erase(first, end);
            model.erase(model.lower_bound(first), model.lower_bound(end));
        } else if (random.one_in(100)) {
            std::map<std::uint64_t, std::string> taken;
            numbered.take_if([](const RangeOfLetters&) { return true; },
                             [&](std::uint64_t number, const RangeOfLetters& value) {
                                 taken.emplace(number, value.text);
                             });
            ASSERT_EQ(taken, model);
            model.clear();
        } else {
            const auto held = std::distance(model.lower_bound(first), model.lower_bound(end));
            ASSERT_EQ(numbered.all_of(first, end, matches_model),
                      static_cast<std::uint64_t>(held) == end - first);
            ASSERT_EQ(numbered.take(first).value_or(RangeOfLetters{}).text, model[first]);
            model.erase(first);
        }
        ASSERT_EQ(numbered.size(), model.size());
        ASSERT_TRUE(model.empty() || numbered.lowest() == model.begin()->first);
    }
}

}  // namespace
}  // namespace quorate::base
