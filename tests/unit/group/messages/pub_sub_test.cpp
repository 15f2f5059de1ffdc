// Published messages are delivered only to subscribers of their topic.
#include "group/messages/pub_sub.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using Address = wire::AppMessage::Address;

struct Reader : AmongOthers {
    Reader() : AmongOthers(3) { enter(); }

    /// Returns the error code, or nullopt on success.
    std::optional<ErrorCode> subscribe(const std::string& topic, bool wanted = true) {
        news.subscribe({++request, topic, wanted});
        const auto answers = told<RequestDone>();
        if (answers.size() != 1) throw std::runtime_error("one answer for each request");
        return answers[0].error ? std::optional(answers[0].error->code) : std::nullopt;
    }
    /// Receives `bytes`, and returns the topics of the resulting News events.
    std::vector<std::string> hear(const std::string& bytes) {
        news.arrived(member(2), {Address::news, 0, Payload(bytes)});
        std::vector<std::string> topics;
        for (const News& each : told<News>()) topics.push_back(each.topic);
        return topics;
    }
    using Topics = std::vector<std::string>;
    RequestId request = 0;
    Messages messages{services, [](MemberId, const wire::AppMessage&) {}};
    PubSub news{services, messages};
};

std::string about(const std::string& topic) {
    return topic + '\0' + "12 m/s";
}

TEST(PubSub, DeliversTopicsThatMatchASubscribedPrefix) {
    Reader here;
    EXPECT_EQ(here.hear(about("weather/wind")), Reader::Topics{});
    EXPECT_FALSE(here.subscribe("weather/"));
    EXPECT_EQ(here.hear(about("weather/wind")), Reader::Topics{"weather/wind"});
    EXPECT_EQ(here.hear(about("sport")), Reader::Topics{});
    EXPECT_FALSE(here.subscribe("weather/", false));
    EXPECT_EQ(here.hear(about("weather/wind")), Reader::Topics{});
    EXPECT_FALSE(here.subscribe(""));
    EXPECT_EQ(here.hear(about("sport")), Reader::Topics{"sport"}) << "all of them";
}

TEST(PubSub, FindsAPrefixThatSortsBeforeOtherSubscriptions) {
    Reader here;
    for (const char* prefix : {"a", "ab", "abc", "bb"}) EXPECT_FALSE(here.subscribe(prefix));
    for (const char* topic : {"a", "abd", "ac"})
        EXPECT_EQ(here.hear(about(topic)), Reader::Topics{topic});
    for (const char* topic : {"", "b", "bc"}) EXPECT_EQ(here.hear(about(topic)), Reader::Topics{});
}

TEST(PubSub, WaitsForAGrantToExpireOnTheRawClock) {
    Reader here;
    here.meet(2);
    here.news.grant(member(2), 1);
    here.news.subscribe({1, "a", true});
    here.context.time.monotonic += topic_filter_lease;  // as if a time daemon had slewed it
    here.news.on_heartbeat();
    EXPECT_TRUE(here.told<RequestDone>().empty());
    here.context.time.raw += topic_filter_lease;
    here.news.on_heartbeat();
    EXPECT_EQ(here.told<RequestDone>().size(), 1U);
}

TEST(PubSub, GrantsTheFilterToAPublisherThatIsNotInTheRosterYet) {
    Reader here;
    here.meet(4);
    here.news.grant(member(4), 1);
    EXPECT_EQ(here.sent<wire::TopicFilter>().size(), 1U);
}

TEST(PubSub, HoldsNoMessageForAFilterWhileTheMemberLeaves) {
    for (const bool is_leaving : {false, true}) {
        Reader here;
        if (is_leaving) here.context.life.apply(LifeEvent::leave);
        here.messages.send({}, Address::news, 0, Payload(std::string(2000, 'a') + '\0'));
        here.messages.flush();
        EXPECT_EQ(here.messages.sent_to(member(2)).count, is_leaving ? 1U : 0U);
    }
}

TEST(PubSub, CountsAMessageWithoutATopicAsGarbage) {
    Reader here;
    EXPECT_FALSE(here.subscribe(""));
    EXPECT_EQ(here.hear("no end of a topic"), Reader::Topics{});
    EXPECT_EQ(here.context.drops[DropCause::garbage], 1u);
}

TEST(PubSub, LimitsTheNumberOfSubscriptions) {
    Reader here;
    for (int i = 0; i < 1024; ++i) ASSERT_FALSE(here.subscribe("topic/" + std::to_string(i)));
    EXPECT_EQ(here.subscribe("one more"), ErrorCode::too_large);
    EXPECT_EQ(here.hear(about("one more")), Reader::Topics{});
    EXPECT_FALSE(here.subscribe("topic/7", false));
    EXPECT_FALSE(here.subscribe("one more"));
}

}  // namespace
}  // namespace quorate::group
