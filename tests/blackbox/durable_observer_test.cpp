// An observer without a data directory in a durable group.
#include <gtest/gtest.h>

#include "durable_members.h"
#include "watch.h"

namespace quorate::blackbox {
namespace {

TEST_F(Durable, DeliversTheMessagesOfAnObserverWithoutADataDirectory) {
    start_whole_group(calm_timing());
    Arguments options = calm_timing();
    options.insert(options.end(),
                   {"--size", "3", "--role", "observer", "--seed", members_[0]->endpoint});
    Member observer("observer", options);
    ASSERT_FALSE(observer.process.await_event("joined").is_null());

    ASSERT_EQ(observer.ask("send to all")["ok"], true);
    for (auto& member : members_) {
        ASSERT_EQ(member->process.await_event("message")["data"], "to all");
    }
    ASSERT_EQ(observer.ask("send-member " + members_[1]->id + " to one")["ok"], true);
    EXPECT_EQ(members_[1]->process.await_event("message_to_member")["data"], "to one");
}

}  // namespace
}  // namespace quorate::blackbox
