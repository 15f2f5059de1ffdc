// Long messages arrive intact and in order, over real connections with and without encryption.
#include "members.h"
#include "temporary_keys.h"

namespace quorate::testing {
namespace {

class LongMessages : public ::testing::TestWithParam<bool> {};

TEST_P(LongMessages, arrive_intact_and_in_order) {
    const TemporaryKeys keys;
    Room room(3, [&](CoordinatorOptions& options) {
        options.message_bytes = 4 << 20;
        if (GetParam()) options.security = keys.security();
    });
    // The odd lengths need padding on the wire.
    std::vector<Payload> sent;
    for (const std::size_t size : {5, 3'000'001, 70'003, 9, 300'000}) {
        std::string text;
        while (text.size() < size) text += std::to_string(text.size());
        sent.emplace_back(text.substr(0, size));
    }
    for (const bool ordered : {true, false}) {
        Group& sender = room.follower().group;
        for (const Payload& data : sent) {
            ASSERT_TRUE(ordered ? sender.send_ordered(data) : sender.send(data));
        }
        for (Member* member : room.pointers()) {
            ASSERT_TRUE(room.await([&] { return member->messages.size() == sent.size(); }));
            for (std::size_t i = 0; i < sent.size(); ++i) {
                EXPECT_TRUE(member->messages[i].data == sent[i]) << ordered << " " << i;
            }
            member->messages.clear();
        }
    }
}

TEST_P(LongMessages, arrive_intact_if_the_caller_reuses_its_buffer_after_the_send_completes) {
    constexpr std::size_t bytes = 16 << 20;
    const TemporaryKeys keys;
    Room room(2, [&](CoordinatorOptions& options) {
        options.message_bytes = bytes;
        if (GetParam()) options.security = keys.security();
    });
    const auto buffer = std::make_shared<std::string>(bytes, 'x');
    ASSERT_TRUE(room[0].group.send_to_member(room[1].group.id(), Payload(*buffer, buffer),
                                             [buffer](const RequestDone& done) {
                                                 EXPECT_FALSE(done.error);
                                                 buffer->back() = 'y';
                                             }));
    ASSERT_TRUE(room.await([&] { return buffer->back() == 'y' && !room[1].direct.empty(); }));
    ASSERT_EQ(room[1].direct[0].data.size(), bytes);
    EXPECT_EQ(room[1].direct[0].data.view().find_first_not_of('x'), std::string_view::npos);
}

INSTANTIATE_TEST_SUITE_P(Encrypted, LongMessages, ::testing::Bool());

}  // namespace
}  // namespace quorate::testing
