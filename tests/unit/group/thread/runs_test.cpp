// Tests the runs that the mailbox carries: requests (io::Inputs::add()) and events
// (io::MessageRun).
#include <gtest/gtest.h>

#include <string>
#include <tuple>
#include <vector>

#include "io/inputs.h"
#include "tests/unit/group/message_runs.h"

namespace quorate::group {
namespace {

io::SendOrdered ordered_request(RequestId request, std::size_t bytes = 1) {
    return {request, Payload(std::string(bytes, 'x'))};
}

io::SendOrdered machine_request(RequestId request, std::string_view machine) {
    const consensus::AddressedCommand command{machine, "command"};
    std::string bytes(command.size(), '\0');
    command.write(bytes.data());
    return {.request = request, .data = Payload(std::move(bytes)), .for_machine = true};
}

/// Returns the number of requests in each command that Inputs::add() makes of `commands`.
std::vector<std::size_t> run_lengths(std::vector<io::Command> commands) {
    io::Inputs inputs;
    for (io::Command& command : commands) inputs.add(std::move(command));
    std::vector<std::size_t> lengths;
    for (const io::Command& command : inputs.commands) {
        const auto* run = std::get_if<io::SendOrdered>(&command);
        lengths.push_back(run != nullptr ? run->following.size() + 1 : 1);
        if (const auto* writes = std::get_if<io::SendTransaction>(&command))
            lengths.back() += writes->following.size();
    }
    return lengths;
}

bool form_one_run(io::Command first, io::Command second) {
    return run_lengths({std::move(first), std::move(second)}).size() == 1;
}

TEST(RequestRuns, KeepTheDataOfEachRequestAndItsEncodedSize) {
    io::Inputs inputs;
    inputs.add(io::SendOrdered{7, Payload("first")});
    inputs.add(io::SendOrdered{8, Payload()});
    inputs.add(io::SendOrdered{9, Payload("nine byte")});
    ASSERT_EQ(inputs.commands.size(), 1U);
    const auto& run = std::get<io::SendOrdered>(inputs.commands[0]);
    EXPECT_EQ(run.request, 7U);
    EXPECT_EQ(run.end(), 10U);
    EXPECT_EQ(run.data.view(), "first");
    ASSERT_EQ(run.following.size(), 2U);
    EXPECT_EQ(run.following[0].view(), "");
    EXPECT_EQ(run.following[1].view(), "nine byte");
    EXPECT_EQ(run.following_bytes, 2 * consensus::ordered_head_bytes + 16);
}

TEST(RequestRuns, EndAtAnotherCommandAndAtAGapInTheNumbers) {
    EXPECT_EQ(run_lengths({ordered_request(1), ordered_request(2), io::ActionWoke{},
                           ordered_request(3), ordered_request(5), ordered_request(6)}),
              (std::vector<std::size_t>{2, 1, 1, 2}));
}

TEST(RequestRuns, HoldOnlyRequestsOfOneKind) {
    const auto as_leader = [](RequestId request) { return io::SendOrdered{request, {}, true}; };
    EXPECT_TRUE(form_one_run(as_leader(1), as_leader(2)));
    EXPECT_FALSE(form_one_run(as_leader(1), ordered_request(2)));
    EXPECT_FALSE(form_one_run(ordered_request(1), as_leader(2)));
    EXPECT_FALSE(form_one_run(ordered_request(1), machine_request(2, "meter")));
    EXPECT_FALSE(form_one_run(machine_request(1, "meter"),
                              io::SendOrdered{2, machine_request(2, "meter").data}));
}

TEST(RequestRuns, HoldOnlyTheCommandsOfOneMachine) {
    EXPECT_TRUE(form_one_run(machine_request(1, "meter"), machine_request(2, "meter")));
    EXPECT_FALSE(form_one_run(machine_request(1, "meter"), machine_request(2, "valve")));
    EXPECT_FALSE(form_one_run(machine_request(1, "meter"), machine_request(2, "meter#")));
    EXPECT_FALSE(form_one_run(machine_request(1, ""), machine_request(2, ""))) << "removals";
}

TEST(RequestRuns, ExcludeACommandWhoseSourceIsNew) {
    const auto of_new_source = [](RequestId request) {
        io::SendOrdered command = machine_request(request, "meter#");
        command.start = std::make_shared<io::SourceStart>(io::SourceStart{1});
        return command;
    };
    EXPECT_TRUE(form_one_run(machine_request(1, "meter#"), machine_request(2, "meter#")));
    EXPECT_FALSE(form_one_run(of_new_source(1), machine_request(2, "meter#")));
    EXPECT_FALSE(form_one_run(machine_request(1, "meter#"), of_new_source(2)));
}

TEST(RequestRuns, ReachButDoNotExceedTheirSizeLimit) {
    constexpr std::size_t table = 16;  // three offsets, rounded up to a word
    constexpr std::size_t rest =
        io::max_run_bytes - table - 2 * consensus::ordered_size(1) - consensus::ordered_head_bytes;
    EXPECT_EQ(run_lengths({ordered_request(1), ordered_request(2), ordered_request(3, rest),
                           ordered_request(4, 0)}),
              (std::vector<std::size_t>{3, 1}));
    EXPECT_EQ(run_lengths({ordered_request(1), ordered_request(2), ordered_request(3, rest + 1)}),
              (std::vector<std::size_t>{2, 1}));
    EXPECT_FALSE(form_one_run(ordered_request(1, io::max_run_bytes), ordered_request(2)));
}

io::SendTransaction write_request(RequestId request, std::size_t bytes = 1) {
    return {request,
            {registry::Create{.path = "/" + std::to_string(request),
                              .data = Payload(std::string(bytes, 'x'))}}};
}

TEST(RequestRuns, OfRegistryWritesKeepTheOperationsOfEachRequest) {
    io::Inputs inputs;
    for (const RequestId request : {7U, 8U, 9U}) inputs.add(write_request(request));
    ASSERT_EQ(inputs.commands.size(), 1U);
    const auto& run = std::get<io::SendTransaction>(inputs.commands[0]);
    ASSERT_EQ(run.end(), 10U);
    EXPECT_EQ(std::get<registry::Create>(run.parts.at(0)).path, "/7");
    EXPECT_EQ(std::get<registry::Create>(run.following[1].at(0)).path, "/9");
}

TEST(RequestRuns, OfRegistryWritesEndAtAGapAMessageOtherIdentitiesAndTheSizeLimit) {
    EXPECT_FALSE(form_one_run(write_request(1), write_request(3)));
    EXPECT_EQ(
        run_lengths({write_request(1), ordered_request(2), write_request(3), write_request(4)}),
        (std::vector<std::size_t>{1, 1, 2}));
    io::SendTransaction identified = write_request(2);
    identified.identities = {"digest:operator"};
    EXPECT_FALSE(form_one_run(write_request(1), identified));
    constexpr std::size_t third = io::max_run_bytes / 3;
    EXPECT_EQ(
        run_lengths({write_request(1, third), write_request(2, third), write_request(3, third)}),
        (std::vector<std::size_t>{2, 1}));
}

std::string describe_run(io::MessageRun run) {
    std::string text;
    for (; run.events() > 0; run.pop_front()) text += describe_next(run);
    return text;
}

TEST(MessageRun, PrecedesEachOwnMessageWithItsOutcome) {
    EXPECT_EQ(describe_run(run_of({"a", "", "nine byte"}, 7)), "+7 a +8  +9 nine byte ");
    EXPECT_EQ(describe_run(run_of({"a", "b"})), "a b ");
    EXPECT_EQ(describe_run({}), "");
}

TEST(MessageRun, CountsWhatRemains) {
    io::MessageRun run = run_of({"a", "bc", "def"}, 7);
    EXPECT_EQ(run.data_bytes(), 6U);
    for (std::size_t left = 6; left > 0; --left, run.pop_front()) {
        EXPECT_EQ(run.events(), left);
        EXPECT_EQ(run.outcomes(), left / 2);
        EXPECT_EQ(run.messages(), left - left / 2);
        EXPECT_EQ(run.index(), 103 - run.messages());
    }
    EXPECT_EQ(run.messages(), 0U);
}

TEST(MessageRun, GivesEachMessageItsIndexAndTheOtherFieldsOfTheFirst) {
    const Message first{{1, 2}, {}, true, 100, 3, 4, true, 5, 6, Duration(7)};
    io::MessageRun run = run_of({"a", "b"}, 0, first);
    run.pop_front();
    const Message second = run.message();
    run = {};
    EXPECT_EQ(second.data.view(), "b") << "the message keeps the buffer alive";
    EXPECT_EQ(second.index, 101U);
    const auto shared_fields = [](const Message& message) {
        return std::tie(message.from, message.ordered, message.sent_ns, message.received_ns,
                        message.from_leader, message.epoch, message.term, message.age);
    };
    EXPECT_TRUE(shared_fields(second) == shared_fields(first));
}

TEST(MessageRun, UpdatesAnEarlierMessageInPlace) {
    io::MessageRun run = run_of({"a", "nine byte"});
    Message message = run.message();
    run.pop_front();
    run.update(message);
    run = {};
    EXPECT_EQ(message.data.view(), "nine byte");
    EXPECT_EQ(message.index, 101U);
}

TEST(MessageRun, FindsOnlyTheOutcomesThatRemain) {
    io::MessageRun run = run_of({"a", "b", "c"}, 7);
    for (RequestId popped = 0; popped < 6; ++popped, run.pop_front()) {
        for (RequestId request = 0; request < 12; ++request) {
            const std::optional<RequestDone> outcome = run.find_outcome(request);
            ASSERT_EQ(outcome.has_value(), request >= 7 + (popped + 1) / 2 && request < 10);
            if (!outcome) continue;
            EXPECT_EQ(outcome->request, request);
            EXPECT_EQ(outcome->index, 100 + request - 7);
        }
    }
    EXPECT_FALSE(run.find_outcome(9));
    EXPECT_FALSE(run_of({"a", "b", "c"}).find_outcome(1)) << "another member has sent it";
}

TEST(MessageRun, RenumbersOnlyOwnRequests) {
    io::MessageRun own = run_of({"a", "b"}, 1007);
    io::MessageRun other = run_of({"a", "b"});
    own.renumber(1000);
    other.renumber(1000);
    EXPECT_EQ(describe_run(own), "+7 a +8 b ");
    EXPECT_EQ(describe_run(other), "a b ");
}

}  // namespace
}  // namespace quorate::group
