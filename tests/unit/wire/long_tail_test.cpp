// A long payload is sent without being copied, and the bytes on the wire stay the same.
#include <gtest/gtest.h>

#include "tests/unit/wire/samples.h"

namespace quorate::wire {
namespace {

/// Returns a frame body of each kind whose encoding ends with `payload`.
std::vector<Body> bodies_ending_with(const Payload& payload) {
    std::vector<Body> bodies;
    for (const auto kind : {raft::EntryKind::command, raft::EntryKind::application}) {
        raft::Append alone = append(0, 0);
        alone.entries = {};
        alone.entries.push_back({7, alone.prev_index + 1, kind, 0, payload, nullptr});
        bodies.emplace_back(RaftFrame{alone});
        bodies.emplace_back(RaftFrame{alone, Tick{}});
    }
    bodies.emplace_back(Proposals{{{1, payload}}});
    bodies.emplace_back(Proposals{{{1, Payload(std::string(60'000, 'a'))}, {2, payload}}});
    AppMessages messages = one_message(std::string(60'001, 'b'));
    messages.messages.push_back({AppMessage::Address::question, 5, payload, 9});
    bodies.emplace_back(std::move(messages));
    return bodies;
}

TEST(LongTail, ALargeTrailingPayloadIsSentWithoutCopyingAndEncodesIdentically) {
    for (std::size_t size = 100'000; size <= 100'008; ++size) {
        const Payload payload(std::string(size - 1, 'x') + 'y');
        for (const Body& body : bodies_ending_with(payload)) {
            Frame frame = frame_of(body);
            const base::OutgoingFrame sent = encode_for_sending(frame);
            EXPECT_TRUE(sent.rest.view().data() == payload.view().data()) << body.index();
            EXPECT_TRUE(sent.whole() == encode(frame)) << body.index() << " " << size;

            FrameEncoder encoder(frame);
            const base::OutgoingFrame first = encoder.bytes_for(member(7));
            const base::OutgoingFrame second = encoder.bytes_for(member(8));
            EXPECT_TRUE(second.rest.view().data() == payload.view().data()) << body.index();
            frame.header.receiver = member(7);
            EXPECT_TRUE(first.whole() == encode(frame)) << body.index() << " " << size;
        }
    }
}

TEST(LongTail, ALargeTrailingPayloadIsCopiedIfItDoesNotOwnItsBuffer) {
    const std::string bytes(100'000, 'x');
    for (const Body& body : bodies_ending_with(Payload(bytes, nullptr))) {
        const base::OutgoingFrame sent = encode_for_sending(frame_of(body));
        EXPECT_EQ(sent.rest.size(), 0u);
        EXPECT_TRUE(sent.whole() == encode(frame_of(body)));
    }
}

}  // namespace
}  // namespace quorate::wire
