// Retries stores requests with an unknown outcome, within limits on count, size and age.
#include "group/log/requests.h"

#include <gtest/gtest.h>

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

PendingRequest pending(RequestId component_request, std::size_t bytes = 10) {
    return {.component_request = component_request,
            .term = 1,
            .commands = Payload(std::string(bytes, 'x'))};
}

TEST(Retries, AreFoundByTheOriginalOrTheLatestRequestId) {
    Retries retries;
    retries.keep(7, pending(7), 0s);
    EXPECT_EQ(retries.find(7), 7u);
    EXPECT_EQ(retries.find(8), std::nullopt);
    retries.keep(7, pending(9), 1s);  // retried as 9, again with an unknown outcome
    EXPECT_EQ(retries.find(9), 7u);
    EXPECT_EQ(retries.find(7), 7u) << "the first number stays good";
    retries.forget(7);
    EXPECT_EQ(retries.find(9), std::nullopt);
}

TEST(Retries, EvictTheOldestRequestWhenTheCountLimitIsExceeded) {
    Retries retries;
    for (RequestId id = 1; id <= Retries::most + 1; ++id) retries.keep(id, pending(id), 0s);
    EXPECT_EQ(retries.find(1), std::nullopt);
    EXPECT_EQ(retries.find(2), 2u);
    EXPECT_EQ(retries.find(Retries::most + 1), Retries::most + 1);
}

TEST(Retries, EvictTheOldestOverTheByteLimit) {
    Retries retries;
    const std::size_t third = Retries::most_bytes / 3;
    for (RequestId id = 1; id <= 3; ++id) retries.keep(id, pending(id, third), 0s);
    EXPECT_EQ(retries.find(1), 1u);
    retries.keep(4, pending(4, third), 0s);
    EXPECT_EQ(retries.find(1), std::nullopt);
    EXPECT_EQ(retries.find(2), 2u);
    retries.keep(5, pending(5, 2 * Retries::most_bytes), 0s);
    EXPECT_EQ(retries.find(4), std::nullopt);
    EXPECT_EQ(retries.find(5), 5u) << "one is kept, however long";
    retries.forget(5);
    for (RequestId id = 6; id <= 8; ++id) retries.keep(id, pending(id, third), 0s);
    EXPECT_EQ(retries.find(6), 6u) << "what was forgotten counts no more";
}

TEST(Retries, ExpireAfterMaxAge) {
    Retries retries;
    retries.keep(1, pending(1), 0s);
    retries.keep(2, pending(2), 10s);
    retries.expire(Retries::max_age);
    EXPECT_EQ(retries.find(1), 1u);
    retries.expire(Retries::max_age + 1ns);
    EXPECT_EQ(retries.find(1), std::nullopt);
    EXPECT_EQ(retries.find(2), 2u);
}

TEST(Retries, RefusedRetryRestartsTheExpiryTimer) {
    Retries retries;
    retries.keep(1, pending(1), 0s);
    retries.asked_again(1, 5, 10s);
    retries.expire(Retries::max_age + 10s);
    EXPECT_EQ(retries.find(5), 1u) << "the caller may pass the number of the refused retry";
    EXPECT_EQ(retries.find(1), 1u);
    retries.expire(Retries::max_age + 10s + 1ns);
    EXPECT_EQ(retries.find(1), std::nullopt);
}

TEST(Retries, EvictARequestThatLagsByMoreThanHalfTheDeduplicationWindow) {
    Retries retries;
    retries.keep(5, pending(5), 0s);
    EXPECT_EQ(retries.lowest(100), 5u);
    retries.settled(5, RequestDone{5, {}, 42, {}});
    EXPECT_EQ(retries.lowest(100), 100u) << "committed meanwhile: nothing is proposed under it";
    EXPECT_EQ(retries.find(5), 5u) << "but whoever asks is told";
    retries.keep(6, pending(6), 0s);
    const RequestId reach = consensus::SeenRequests::window / 2;
    EXPECT_EQ(retries.lowest(6 + reach), 6u);
    EXPECT_EQ(retries.lowest(7 + reach), 7 + reach);
    EXPECT_EQ(retries.find(6), std::nullopt);
}

}  // namespace
}  // namespace quorate::group
