#include "group/component/outstanding_requests.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace quorate::group {
namespace {

TEST(OutstandingRequests, PreservesEachRequestsDataWhileOthersAreAddedAndErased) {
    // Add more requests than the reserved capacity, so that hash buckets collide and pools grow.
    OutstandingRequests requests(2);
    const auto data_of = [](RequestId request) {
        return std::string(request * 40, static_cast<char>(request));
    };
    for (RequestId request = 1; request <= 100; ++request) {
        requests.add(request, std::to_string(request), data_of(request));
        if (request % 3 == 0) requests.erase(*requests.find(request - 1));
    }
    EXPECT_EQ(requests.size(), 67U);
    EXPECT_EQ(requests.find(2), nullptr);
    RequestId previous = 0;
    for (const auto* entry : requests.all()) {
        EXPECT_GT(entry->request, previous);
        EXPECT_EQ(entry->topic, std::to_string(entry->request));
        EXPECT_EQ(entry->data, data_of(entry->request));
        previous = entry->request;
    }
    EXPECT_EQ(previous, 100U);
}

}  // namespace
}  // namespace quorate::group
