// Tests that requests submitted before a member has joined its group are queued until it joins.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

class Newcomer : SmallWorld {
public:
    explicit Newcomer(bool durable = false) : SmallWorld(group_of(3, durable)) {
        world_.dismiss_referee();  // the invariant checkers support only Workload's requests
        world_.on_event = [this](Process& process, const Event& event) {
            const auto* done = std::get_if<RequestDone>(&event);
            if (done == nullptr || process.life != life_) return;
            answers_[done->request] = done->error ? done->error->code : ErrorCode::internal;
        };
    }
    void start(Node machines) {
        for (Node node = 0; node < machines; ++node) world_.start(node);
    }
    /// Starts the member, and submits `requests` once it follows the leader but is not yet in the
    /// roster.
    void ask_on_the_way_in(Node node, std::vector<io::Command> requests) {
        world_.on_turned = [this, node, requests](Process& process) {
            const raft::Raft* raft = process.loop->raft();
            if (process.node != node || life_ != 0 || raft == nullptr || !raft->leader()) return;
            if (process.loop->machine()->find_member(process.loop->id()) != nullptr) return;
            life_ = process.life;
            for (const io::Command& request : requests) world_.submit(process, request);
        };
        world_.start(node);
    }
    void ask(Node node, std::vector<io::Command> requests) {
        life_ = world_.process(node)->life;
        for (io::Command& request : requests) {
            world_.submit(*world_.process(node), std::move(request));
        }
    }
    /// Kills all members, and restarts `machines` of them.
    void start_again(Node machines) {
        for (Node node = 0; node < world_.machines(); ++node) world_.kill(node);
        start(machines);
    }
    /// Queues `request` for the member's next loop iteration, without waking the loop.
    void ask_in_next_turn(Node node, io::Command request) {
        Process& process = *world_.process(node);
        std::visit([&](auto& each) { each.request = ++process.last_request; }, request);
        process.inputs.commands.push_back(std::move(request));
    }
    bool has_leader(Node node) {
        const Process* process = world_.process(node);
        return process != nullptr && process->loop->raft() && process->loop->raft()->leader();
    }
    /// Calls `then` after each loop iteration of `node`.
    void after_turns(Node node, std::function<void()> then) {
        world_.on_turned = [node, then](Process& process) {
            if (process.node == node) then();
        };
    }
    using SmallWorld::run_for;
    /// Returns each request's outcome. ErrorCode::internal represents success.
    const std::map<RequestId, ErrorCode>& answers() const { return answers_; }

private:
    Life life_ = 0;
    std::map<RequestId, ErrorCode> answers_;
};

std::vector<io::Command> requests() {
    return {io::SendOrdered{0, Payload("to all")},
            io::SendTransaction{0, {registry::Create{.path = "/a", .data = Payload("x")}}},
            io::SendOrdered{0, Payload("after it")},
            io::SendToLeader{0, Payload("to it")},
            io::StartPoll{0, "is all well", Voting::majority, 1s},
            io::Sync{0},
            io::AskForSize{0, 3}};
}

TEST(EarlyRequests, succeed_once_the_member_is_admitted) {
    Newcomer here;
    here.start(2);
    here.run_for(5s);
    here.ask_on_the_way_in(2, requests());
    here.run_for(5s);
    ASSERT_EQ(here.answers().size(), requests().size());
    for (const auto& [request, code] : here.answers()) {
        EXPECT_EQ(code, ErrorCode::internal) << "request " << request << ": " << to_string(code);
    }
}

TEST(EarlyRequests, fail_with_no_quorum_if_the_member_is_never_admitted) {
    Newcomer here;
    here.start(1);
    here.ask(0, requests());
    here.run_for(5s);
    ASSERT_EQ(here.answers().size(), requests().size());
    for (const auto& [request, code] : here.answers()) {
        EXPECT_EQ(code, ErrorCode::no_quorum) << "request " << request;
    }
}

TEST(EarlyRequests, fail_with_no_quorum_if_only_a_minority_restarts) {
    Newcomer here(true);
    here.start(3);
    here.run_for(5s);
    here.start_again(1);
    here.run_for(2s);
    here.ask(0, requests());
    here.run_for(10ms);
    // Registry writes wait in a separate queue, and must fail too.
    ASSERT_EQ(here.answers().size(), requests().size());
    for (const auto& [request, code] : here.answers()) {
        EXPECT_EQ(code, ErrorCode::no_quorum) << "request " << request;
    }
}

/// Restarts the group with an ordered message pending, and returns the loop iteration in which
/// member 2 learns of its leader. If `change_in` is nonzero, submits a registry write in that
/// iteration.
int turns_until_led(Newcomer& here, int change_in = 0) {
    here.start(3);
    here.run_for(5s);
    here.start_again(3);
    here.ask(2, {io::SendOrdered{0, Payload("first")}});
    int turns = 0;
    int led_in = 0;
    here.after_turns(2, [&] {
        ++turns;
        if (led_in == 0 && here.has_leader(2)) led_in = turns;
        if (turns + 1 != change_in) return;
        here.ask_in_next_turn(
            2, io::SendTransaction{0, {registry::Create{.path = "/a", .data = Payload("x")}}});
    });
    here.run_for(5s);
    return led_in;
}

TEST(EarlyRequests, still_succeed_if_a_registry_write_is_submitted_just_as_the_leader_is_found) {
    Newcomer before(true);
    const int turn = turns_until_led(before);
    Newcomer here(true);
    EXPECT_EQ(turns_until_led(here, turn), turn);
    ASSERT_EQ(here.answers().size(), 2u);
    for (const auto& [request, code] : here.answers()) {
        EXPECT_EQ(code, ErrorCode::internal) << "request " << request << ": " << to_string(code);
    }
}

class LeaderlessStart : public ::testing::Test, protected SmallWorld {
protected:
    LeaderlessStart() : SmallWorld(leaderless()) { world_.dismiss_referee(); }

    static Profile leaderless() {
        Profile profile = group_of(1);
        profile.spec.kind = Kind::membership;
        return profile;
    }
};

TEST_F(LeaderlessStart, DeliversMessagesSubmittedBeforeTheFirstLoopIteration) {
    std::vector<std::string> received;
    world_.on_event = [&](Process&, const Event& event) {
        if (const auto* done = std::get_if<RequestDone>(&event); done != nullptr && !done->ok())
            ADD_FAILURE() << done->error->message;
        if (const auto* message = std::get_if<MessageToMember>(&event))
            received.push_back(message->data.str());
    };
    world_.start(0);
    Process& process = *world_.process(0);
    world_.submit(process, io::SendToMember{0, process.loop->id(), Payload("direct")});
    world_.submit(process, io::SendToGroup{0, Payload("to all")});
    run_for(1s);
    EXPECT_EQ(received, std::vector<std::string>{"direct"});
}

}  // namespace
}  // namespace quorate::sim
