// Requests accept views of bytes, such as spans and arrays, and copy the bytes before returning.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "members.h"

namespace quorate::testing {
namespace {

static_assert(ByteView<std::span<const std::byte>> && ByteView<std::vector<std::uint8_t>>);
static_assert(ByteView<std::byte[8]> && ByteView<unsigned char[8]>);
static_assert(!ByteView<std::vector<int>> && !ByteView<Payload>);
static_assert(FencingToken{1, 9} < FencingToken{2, 1} && FencingToken{2, 1} < FencingToken{2, 2});

TEST(ByteViews, CallerMayOverwriteItsBufferWhenTheRequestReturns) {
    Room room(2);
    Member& sender = room.follower();
    std::vector<std::string> sent;
    for (const std::size_t size : {0, 1, 320, 321, 4096, 4097, 100'000}) {
        std::vector<char> buffer(size, static_cast<char>('a' + sent.size()));
        sent.emplace_back(buffer.begin(), buffer.end());
        ASSERT_TRUE(sender.group.send(buffer));
        ASSERT_TRUE(sender.group.send_ordered(buffer));
        std::fill(buffer.begin(), buffer.end(), '!');
    }
    for (Member* member : room.pointers()) {
        ASSERT_TRUE(room.await([&] { return member->messages.size() == 2 * sent.size(); }));
    }
    // These requests overwrite the buffers of the earlier ones. That would corrupt a stored message
    // that still pointed into those buffers.
    for (const std::size_t size : {320, 4096}) {
        ASSERT_TRUE(sender.group.await(sender.group.send_to_leader(std::string(size, '!'))));
    }
    for (Member* member : room.pointers()) {
        std::array<std::vector<std::string>, 2> received;
        for (const Message& message : member->messages) {
            received.at(message.ordered ? 1 : 0).push_back(message.data.str());
        }
        EXPECT_EQ(received[0], sent);
        EXPECT_EQ(received[1], sent);
    }
}

TEST(ByteViews, TopicsOfAnyLengthArriveUnchanged) {
    Room room(1);
    Group& group = room[0].group;
    for (const std::size_t size : {0, 15, 256, 4096, 4097, 65'536}) {
        const std::string topic(size, 't');
        room[0].asked.clear();
        ASSERT_TRUE(group.request_vote(std::string_view(topic)));
        ASSERT_TRUE(room.await([&] { return !room[0].asked.empty(); }));
        EXPECT_EQ(room[0].asked[0].topic, topic);
    }
    std::vector<News> news;
    group.on_news([&](const News& each) { news.push_back(each); });
    ASSERT_TRUE(group.await(group.subscribe("")));
    const std::string topic(1024, 't');
    const std::string data(4096, 'd');
    ASSERT_TRUE(group.publish(std::string_view(topic), std::string_view(data)));
    ASSERT_TRUE(room.await([&] { return !news.empty(); }));
    EXPECT_EQ(news[0].topic, topic);
    EXPECT_EQ(news[0].data.view(), data);
}

}  // namespace
}  // namespace quorate::testing
