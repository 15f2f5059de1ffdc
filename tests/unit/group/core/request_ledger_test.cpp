// RequestLedger completes each request exactly once.
#include "group/core/request_ledger.h"

#include <gtest/gtest.h>

#include "tests/unit/group/one_member.h"

namespace quorate::group {
namespace {

struct Ledger : ::testing::Test {
    using Errors = std::map<RequestId, ErrorCode>;

    /// Opens the requests 1 to 8, one for each Wait.
    Ledger() {
        for (RequestId request = 1; request <= 8; ++request)
            requests.open(request, static_cast<Wait>(request - 1));
    }
    Errors take_errors() {
        Errors errors;
        for (const Event& event : std::exchange(mailbox.events, {})) {
            const auto& done = std::get<RequestDone>(event);
            EXPECT_TRUE(errors.emplace(done.request, done.error.value().code).second);
        }
        return errors;
    }

    NotingMailbox mailbox;
    EventOutbox outbox{mailbox};
    RequestLedger requests{outbox};
};

TEST_F(Ledger, DropsASecondCompletion) {
    requests.complete({2, {}, 17, {}});
    requests.complete({2, Error{ErrorCode::timeout, "too late"}, 0, {}});
    ASSERT_EQ(mailbox.events.size(), 1u);
    EXPECT_EQ(std::get<RequestDone>(mailbox.events[0]).index, 17u);
}

TEST_F(Ledger, FailsAtAResetOnlyTheRequestsThatNeedTheIncarnation) {
    using enum ErrorCode;
    requests.fail_all(LifeEvent::abandon);
    EXPECT_EQ(take_errors(), (Errors{{1, no_quorum},
                                     {2, unknown_outcome},
                                     {3, no_quorum},
                                     {4, lost},
                                     {5, unknown_outcome},
                                     {6, lost}}));
    EXPECT_EQ(requests.size(), 2u);
}

TEST_F(Ledger, FailsAtAStopAllRequestsButTheStopItself) {
    using enum ErrorCode;
    requests.fail_all(LifeEvent::stop);
    EXPECT_EQ(take_errors(), (Errors{{1, left},
                                     {2, unknown_outcome},
                                     {3, left},
                                     {4, left},
                                     {5, unknown_outcome},
                                     {6, left},
                                     {7, left}}));
    EXPECT_EQ(requests.size(), 1u);
}

}  // namespace
}  // namespace quorate::group
