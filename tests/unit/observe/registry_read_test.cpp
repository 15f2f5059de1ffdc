// Tests linearizable reads through a member of 0.4.0, and reads whose pages do not fit together.
#include "observe/registry_read.h"

#include <gtest/gtest.h>

namespace quorate::observe {
namespace {

/// A member of 0.4.0 that applies a missed write together with the barrier.
struct MemberOf040 {
    Result<QueryClient::Answer> operator()(const wire::Inspect& question) {
        QueryClient::Answer answer;
        if (question.subject == wire::Inspect::Subject::change) {
            if (!refusal) data = "new";
            answer.response.answer = RequestDone{0, refusal, 0, {}};
        } else {
            answer.response.answer = wire::RegistryPage{{{"/a", Payload(data)}}};
        }
        return answer;
    }
    std::optional<Error> refusal;
    std::string data = "old";
};

TEST(RegistryRead, CommitsABarrierIfTheMemberCannotSync) {
    const Subtree node{"/a", 0, {}};
    EXPECT_EQ(read_registry(MemberOf040{}, {}, node)->nodes.at(0).data, "new");
    EXPECT_EQ(read_registry(MemberOf040{}, {.stale = true}, node)->nodes.at(0).data, "old");
    for (const ErrorCode code : {ErrorCode::no_quorum, ErrorCode::no_access}) {
        const auto read = read_registry(MemberOf040{Error{code, "refused"}},
                                        {.timeout = std::chrono::milliseconds(1)}, node);
        ASSERT_FALSE(read);
        EXPECT_EQ(read.error().code, code);
        EXPECT_TRUE(read.error().message.ends_with("InspectorOptions::stale"));
    }
}

TEST(RegistryRead, KeepsTheTransportErrorOfABarrier) {
    const auto member = [](const wire::Inspect& question) -> Result<QueryClient::Answer> {
        if (question.subject != wire::Inspect::Subject::change) return MemberOf040{}(question);
        return Error{ErrorCode::no_answer, "connection refused"};
    };
    const auto read = read_registry(member, {}, {"/a", 0, {}});
    ASSERT_FALSE(read);
    EXPECT_EQ(read.error().code, ErrorCode::no_answer);
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "connection refused", read.error().message);
}

TEST(RegistryRead, StartsAgainIfItsPagesComeFromTwoVersionsOfTheTree) {
    std::uint64_t asked = 0;
    const auto member = [&](const wire::Inspect& question) -> Result<QueryClient::Answer> {
        const std::uint64_t version = ++asked == 1 ? 1 : 2;
        const bool is_first = question.after.empty();
        QueryClient::Answer answer;
        answer.response.answer = wire::RegistryPage{
            {{is_first ? "/" : "/a", Payload(std::to_string(version))}}, is_first, version, true};
        return answer;
    };
    const auto read = read_registry(member, {}, {"/", 1, {}});
    ASSERT_TRUE(read);
    ASSERT_EQ(read->nodes.size(), 2U);
    EXPECT_EQ(read->nodes[0].data, "2");
}

}  // namespace
}  // namespace quorate::observe
