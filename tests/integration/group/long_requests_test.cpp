// Each iteration of the group's event loop copies a bounded number of bytes, however large the
// requests are. The requests are still handled in order.
#include "lone_loop.h"
#include "tests/integration/untouched_payload.h"

namespace quorate::group {
namespace {

/// A group of one, which commits without a network.
class LongRequests : public LoneLoop {
protected:
    static constexpr std::size_t long_bytes = 8 << 20;
    /// The most that one loop iteration may copy: its byte budget, plus the request that exceeds
    /// it.
    static constexpr std::size_t turn_bytes = 2 << 20;

    /// newly_appended() reads the log, so the member must not trim it.
    LongRequests() : LoneLoop({.size = 1, .max_voters = 1}, {.trim_after_bytes = 64 << 20}) {}

    void found_group() {
        wait(2s);
        ASSERT_TRUE(loop.raft() != nullptr && loop.raft()->established());
    }
    void issue(std::vector<io::Command> commands) {
        io::Inputs inputs;
        inputs.commands = std::move(commands);
        loop.turn(inputs);
    }
    /// Runs the loop until it has no immediate work. Returns the maximum of `bytes_of_turn`, which
    /// is sampled once at the start and after each iteration.
    std::size_t most_in_a_turn(const std::function<std::size_t()>& bytes_of_turn) {
        std::size_t most = bytes_of_turn();
        while (loop.next_deadline() <= clock.moment.monotonic) {
            turn();
            most = std::max(most, bytes_of_turn());
        }
        return most;
    }
    /// Returns the bytes appended to the log since the previous call.
    std::size_t newly_appended() {
        std::size_t bytes = 0;
        while (loop.raft() != nullptr && counted_ < loop.raft()->log().last_index()) {
            bytes += loop.raft()->log().at(++counted_).data.size();
        }
        return bytes;
    }
    /// Issues `commands` before the group is founded. Returns the largest number of bytes that one
    /// loop iteration then appends to the log.
    std::size_t most_appended_after_waiting(std::vector<io::Command> commands) {
        issue(std::move(commands));
        std::size_t most = 0;
        for (int step = 0; step < 100; ++step) {
            most = std::max(most, most_in_a_turn([this] { return newly_appended(); }));
            clock.moment.pass(20ms);
        }
        return most;
    }
    void expect_done_in_order(RequestId count) const {
        RequestId next = 1;
        for (const RequestDone& done : component.all<RequestDone>()) {
            EXPECT_FALSE(done.error) << done.request << ": " << done.error->message;
            EXPECT_EQ(done.request, next++);
        }
        EXPECT_EQ(next - 1, count);
    }

private:
    raft::Index counted_ = 0;
};

TEST_F(LongRequests, copies_an_ordered_message_over_many_loop_iterations_and_keeps_the_order) {
    found_group();
    UntouchedPayload zeros(long_bytes + 3);
    issue({io::SendOrdered{1, Payload("before")}, io::SendOrdered{2, zeros.payload()},
           io::SendOrdered{3, Payload("same turn")}});
    const std::size_t first = zeros.newly_read();
    issue({io::SendOrdered{4, Payload("next turn")}});
    EXPECT_GT(first, 0u);
    EXPECT_LE(first, turn_bytes);
    EXPECT_LE(most_in_a_turn([&] { return zeros.newly_read(); }), turn_bytes);
    expect_done_in_order(4);
    const auto messages = component.all<Message>();
    ASSERT_EQ(messages.size(), 4u);
    EXPECT_TRUE(messages[1].data == zeros.payload());
}

TEST_F(LongRequests, copies_published_data_over_many_loop_iterations) {
    found_group();
    UntouchedPayload zeros(long_bytes + 3);
    issue({io::Subscribe{1, "grid"}, io::Publish{2, "grid/a", zeros.payload()}});
    EXPECT_LE(most_in_a_turn([&] { return zeros.newly_read(); }), turn_bytes);
    expect_done_in_order(2);
    const auto news = component.all<News>();
    ASSERT_EQ(news.size(), 1u);
    EXPECT_EQ(news[0].topic, "grid/a");
    EXPECT_TRUE(news[0].data == zeros.payload());
}

TEST_F(LongRequests, vote_topics_count_towards_the_byte_budget_of_a_loop_iteration) {
    found_group();
    std::vector<io::Command> votes;
    for (RequestId request = 1; request <= 100; ++request) {
        votes.emplace_back(
            io::StartPoll{request, std::string(64 << 10, 't'), Voting::majority, 10s});
    }
    issue(std::move(votes));
    EXPECT_LE(most_in_a_turn([this] { return newly_appended(); }), turn_bytes);
    expect_done_in_order(100);
}

TEST_F(LongRequests, spreads_messages_queued_before_the_group_formed_over_many_loop_iterations) {
    const Payload data(std::string(500'000, 'x'));
    std::vector<io::Command> messages;
    for (RequestId request = 1; request <= 20; ++request) {
        messages.emplace_back(io::SendOrdered{request, data});
    }
    EXPECT_LE(most_appended_after_waiting(std::move(messages)), turn_bytes);
    expect_done_in_order(20);
}

TEST_F(LongRequests, spreads_registry_writes_that_waited_for_a_leader_over_many_loop_iterations) {
    const Payload data(std::string(500'000, 'x'));
    std::vector<io::Command> writes;
    for (RequestId request = 1; request <= 20; ++request) {
        writes.emplace_back(io::SendTransaction{request, {registry::Set{"/", data}}});
    }
    EXPECT_LE(most_appended_after_waiting(std::move(writes)), turn_bytes);
    expect_done_in_order(20);
}

TEST_F(LongRequests, completes_every_request_before_the_left_event) {
    found_group();
    const Payload data(std::string(long_bytes, 'x'));
    issue({io::SendOrdered{1, data}, io::LeaveGroup{2}, io::SendOrdered{3, data}});
    wait(3s);
    ASSERT_TRUE(loop.finished());
    EXPECT_EQ(component.all<RequestDone>().size(), 3u);
    EXPECT_TRUE(std::holds_alternative<Left>(component.heard.back()));
}

}  // namespace
}  // namespace quorate::group
