// Bounds as options, reached: what is full says so, and goes on when there is room (rule 11).
// Mailbox and events: group_test.cpp; links: tests/integration/net/links_test.cpp; peers:
// tests/unit/group/core/peers_test.cpp; messages, votes and the log: tests/api/bounds_test.cpp.
#include <gtest/gtest.h>
#include <zmq.h>

#include "members.h"
#include "wire/codec.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

std::vector<ErrorCode> errors_of(Room& room, int times,
                                 const std::function<Request(Completion)>& ask) {
    int answered = 0;
    std::vector<ErrorCode> errors;
    for (int i = 0; i < times; ++i) {
        EXPECT_TRUE(ask([&](const RequestDone& done) {
            ++answered;
            if (done.error) errors.push_back(done.error->code);
        }));
    }
    EXPECT_TRUE(room.await([&] { return answered == times; }));
    return errors;
}

/// A machine that is busy with other tests may stop a leader for an election timeout, which deposes
/// it, and what it was asked for then says nothing here. Bursts take milliseconds, so that hits one
/// of them at most. A burst that itself deposes its leader does so again and again.
TEST(Bounds, what_no_quorum_has_yet_is_bounded) {
    constexpr std::size_t bound = 64 << 10;
    Room room(3, [](CoordinatorOptions& options) { options.uncommitted_bytes = bound; });
    const std::string message(bound / 4, 'x');
    int deposed = 0;
    for (int burst = 0; burst < 5; ++burst) {
        Member* leading = nullptr;
        ASSERT_TRUE(room.await([&] { return (leading = room.leader_now()) != nullptr; }));
        Group& leader = leading->group;
        const std::uint64_t term = leader.status().term;
        // More than the bound at once: the worker takes them in one turn, before any answer can
        // come.
        const auto errors = errors_of(room, 64, [&](Completion done) {
            return leader.send_ordered(message, std::move(done));
        });
        const bool took_room = static_cast<bool>(leader.await(leader.send_ordered(message)));
        if (leader.status().state != State::leader || leader.status().term != term) {
            ++deposed;
            continue;
        }
        EXPECT_FALSE(errors.empty());
        for (const ErrorCode code : errors) EXPECT_EQ(code, ErrorCode::would_block);
        EXPECT_TRUE(took_room) << "there is room again";
    }
    EXPECT_LE(deposed, 1) << "bursts cost their leaders the leadership";
}

/// Says to a member what others of its group say, and was never let in.
class Stranger {
public:
    Stranger(const Member& to, const std::string& group) : to_(to.group.id()) {
        frame_.header = {base::RecyclingString(group), to.group.status().incarnation, {}, to_};
        zmq_connect(socket_, to.endpoint.c_str());
    }
    Stranger(const Stranger&) = delete;
    Stranger& operator=(const Stranger&) = delete;
    ~Stranger() {
        const int none = 0;
        zmq_setsockopt(socket_, ZMQ_LINGER, &none, sizeof none);
        zmq_close(socket_);
        zmq_ctx_term(context_);
    }
    void say(MemberId as, int times) {
        frame_.header.sender = as;
        for (int i = 0; i < times; ++i) {
            wire::AppMessages said{.sequence = ++sequence_, .messages = {}};
            said.messages.push_back({.data = Payload(std::string("let me in"))});
            frame_.body = std::move(said);
            const Payload bytes = wire::encode(frame_);
            ASSERT_EQ(zmq_send(socket_, bytes.view().data(), bytes.size(), 0),
                      static_cast<int>(bytes.size()));
        }
    }

private:
    MemberId to_;
    wire::Frame frame_;
    std::uint64_t sequence_ = 0;
    void* context_ = zmq_ctx_new();
    void* socket_ = zmq_socket(context_, ZMQ_PUSH);
};

/// Who was let in may be heard before the log says so: its messages wait, so many of each and of
/// all.
TEST(Bounds, messages_of_members_that_are_not_known_yet_wait_up_to_a_bound) {
    GroupSpec spec = spec_of(1);
    spec.timing.peer_timeout = 10s;  // for so long they wait
    Member member("alone", spec);
    const auto await = [&](const auto& condition) { return testing::await({&member}, condition); };
    const auto dropped = [&](DropCause cause) {
        return member.group.metrics().dropped[static_cast<std::size_t>(cause)];
    };
    ASSERT_TRUE(await([&] { return member.joined; }));
    Stranger stranger(member, "room.A");
    stranger.say({1, 1}, 1024 + 6);
    ASSERT_TRUE(await([&] { return dropped(DropCause::overflow) >= 6; }));
    EXPECT_EQ(dropped(DropCause::overflow), 6u) << "of one sender 1,024 wait";
    for (const std::uint64_t id : {2, 3, 4}) stranger.say({1, id}, 1024);
    stranger.say({1, 5}, 4);
    ASSERT_TRUE(await([&] { return dropped(DropCause::overflow) >= 6 + 4; }));
    EXPECT_EQ(dropped(DropCause::overflow), 6u + 4u) << "of all 4,096 wait";
    ASSERT_TRUE(await([&] { return dropped(DropCause::unknown_sender) >= 4096; }));
    EXPECT_EQ(dropped(DropCause::unknown_sender), 4096u) << "nobody of these ids came in";
    EXPECT_TRUE(member.messages.empty());
}

}  // namespace
}  // namespace quorate::testing
