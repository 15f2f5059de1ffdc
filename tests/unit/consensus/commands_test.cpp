// Commands to bytes and back, and bytes that are no commands.
#include "consensus/commands.h"

#include <gtest/gtest.h>

#include <cstring>

#include "tests/protocol/kept_bytes.h"
#include "tests/unit/consensus/group_story.h"
#include "tests/unit/consensus/hostile_bytes.h"

namespace quorate::consensus {
namespace {

using namespace std::chrono_literals;

OpenPoll question() {
    OpenPoll open{poll(1), member(2), 33, "open breaker 7?", Voting::consensus, 1500ms};
    open.action = {1'700'000'000s, 2ms, 50ms, ActionClock::tai};
    open.stamp = {1'600'000'000s, 1'600'000'001s};
    return open;
}

/// One of each kind that level 1 has.
std::vector<Command> kinds_of_level_1() {
    Join join{record(7, Role::witness)};
    join.member.level = 1;
    return {join,
            Leave{member(3), Departure::lost},
            OrderedMessage{member(1), 9, -5, Payload(std::string("a\0b", 3))},
            question(),
            CastVote{poll(4), member(5), true},
            ExpirePoll{poll(6)},
            CloseAction{poll(7), 5s},
            CancelAction{poll(8), member(9), 10, 11s},
            Resize{member(10), 12, 1000},
            FinishResize{1, 2},
            ChangeRegistry{.from = member(3),
                           .request = 4,
                           .settled_below = 2,
                           .again = true,
                           .now_ms = 5,
                           .parts = {registry::Create{.path = "/a", .data = Payload("1")},
                                     registry::Remove{"/b", 7}},
                           .identities = {"digest:ann", "ip:10.0.0.7"}},
            EndLocks{6},
            Expire{"/a", 7, 8},
            SetProperties{member(7), {{"unit", "kW"}, {"zone", "north"}}},
            ChangeRegistry{.from = member(3),
                           .parts = {registry::Set{"/a", Payload(), 1, true}},
                           .client = Turn{8, 9, 10}},
            OpenClient{member(3), 4, 8, {'s', 'e'}, 10'000},
            CloseClient{member(3), {8, 9, 11}},
            RaiseLevel{7}};
}

/// What level 2 adds.
std::vector<Command> kinds_of_level_2() {
    return {ChangeRegistry{.from = member(3),
                           .parts = {registry::SetStat{"/a", 50, 4, 3, 1'000, 2'000}},
                           .client = Turn{8, 9, 12}}};
}

/// What level 3 adds.
std::vector<Command> kinds_of_level_3() {
    return {Retime{member(2), 13, {20ms, 100ms, 200ms, 700ms}}, FinishRetime{14}};
}

/// What level 4 adds.
std::vector<Command> kinds_of_level_4() {
    using Step = ControlMachine::Step;
    const SnapshotReport report{member(2), true, true, true, 1, 0xfedc'ba98'7654'3210, 5, 46};
    return {OrderedMessage{.from = member(1),
                           .request = 15,
                           .sent_ns = 16,
                           .data = Payload(std::string("\5table\0\0a 1", 11)),
                           .for_machine = true},
            ControlMachine{member(2), "table", Step::attach},
            ControlMachine{member(2), "table", Step::open, 17},
            ControlMachine{member(2), "table", Step::report, 18, report},
            ControlMachine{member(2), "table", Step::decide, 18},
            ControlMachine{member(2), "table", Step::upload, 18, {}, 19, Payload("chunk")},
            ControlMachine{member(2), "table", Step::abandon, 18},
            ControlMachine{member(2), "table", Step::detach, 18}};
}

std::vector<Command> all_kinds() {
    std::vector<Command> all = kinds_of_level_1();
    for (Command& each : kinds_of_level_2()) all.push_back(std::move(each));
    for (Command& each : kinds_of_level_3()) all.push_back(std::move(each));
    for (Command& each : kinds_of_level_4()) all.push_back(std::move(each));
    all.emplace_back(RaiseEpoch{20});
    return all;
}

bool is_refused(const Command& command) {
    const auto decoded = decode(encode(command));
    return !decoded && decoded.error().code == ErrorCode::bad_argument;
}

void expect_read_as_meant(const std::string& file, const std::vector<Command>& commands) {
    std::vector<std::string> written;
    for (const Command& command : commands) written.push_back(encode(command).str());
    const std::vector<std::string> kept = kept_bytes(file, written);
    for (std::size_t i = 0; i < kept.size(); ++i) {
        const auto read = decode(Payload(kept[i]));
        ASSERT_TRUE(read) << "command " << i << ": " << read.error().message;
        EXPECT_EQ(to_hex(encode(*read).view()), to_hex(written[i])) << "command " << i;
    }
}

TEST(Commands, OfLevel1AreReadAsTheyWereMeant) {
    expect_read_as_meant("1/commands.txt", kinds_of_level_1());
}

TEST(Commands, DecodeTheMessageCountsInALeaveOfLevel5) {
    Leave leave{member(2), Departure::left, 3, {{member(1), 4, 41}, {member(3), 5, 42}}};
    expect_read_as_meant("5/messages_commands.txt", {leave});
    leave.sent.resize(100'000);
    EXPECT_TRUE(is_refused(leave));
}

TEST(Commands, OfLevel2AreReadAsTheyWereMeant) {
    expect_read_as_meant("2/commands.txt", kinds_of_level_2());
}

TEST(Commands, OfLevel3AreReadAsTheyWereMeant) {
    expect_read_as_meant("3/commands.txt", kinds_of_level_3());
}

TEST(Commands, OfLevel4AreReadAsTheyWereMeant) {
    expect_read_as_meant("4/commands.txt", kinds_of_level_4());
}

TEST(Commands, OfLevel5AreReadAsTheyWereMeant) {
    OpenPoll vote{poll(1), member(2), 8, "open breaker 7", Voting::consensus, 1s};
    vote.min_yes = 4;
    OpenPoll action = vote;
    action.action = ActionTerms{10s, 1ms, 50ms, ActionClock::group, 3h};
    action.stamp = {1s, 2s, 3h};
    expect_read_as_meant("5/commands.txt", {vote, action});
}

TEST(Commands, RejectAnInvalidCheckpointStep) {
    EXPECT_TRUE(is_refused(ControlMachine{{}, "table"}));
    EXPECT_TRUE(is_refused(ControlMachine{member(2), "a/b"}));
    ControlMachine report{member(2), "table", ControlMachine::Step::report};
    report.report.state_bytes = 1;
    EXPECT_TRUE(is_refused(report)) << "the state is longer than the snapshot";
    report.report.total_bytes = UserMachines::max_snapshot_bytes + 1;
    EXPECT_TRUE(is_refused(report));
}

TEST(Commands, AskForNoTimingThatNoGroupCanHave) {
    EXPECT_EQ(std::get<Retime>(*decode(encode(Retime{member(2), 1, Timing::wan()}))).timing,
              Timing::wan());
    EXPECT_TRUE(is_refused(Retime{{}, 1, Timing::wan()}));
    EXPECT_TRUE(is_refused(Retime{member(2), 1, {0ms, 100ms, 200ms, 700ms}}));
    EXPECT_TRUE(is_refused(Retime{member(2), 1, {20ms, 200ms, 200ms, 700ms}}));
    EXPECT_TRUE(is_refused(Retime{member(2), 1, {20ms, 100ms, 200ms, 25h}}));
}

TEST(Commands, ComeBackFromTheirBytes) {
    for (const Command& command : all_kinds()) {
        const Payload bytes = encode(command);
        const auto decoded = decode(bytes);
        ASSERT_TRUE(decoded) << command.index();
        EXPECT_EQ(decoded->index(), command.index());
        EXPECT_EQ(encode(*decoded), bytes) << "equal values give equal bytes";
    }
    const auto join = decode(encode(Join{record(7, Role::witness)}));
    EXPECT_EQ(std::get<Join>(*join).member, record(7, Role::witness));
    const auto open = std::get<OpenPoll>(*decode(encode(question())));
    EXPECT_EQ(open.poll, poll(1));
    EXPECT_EQ(open.requester, member(2));
    EXPECT_EQ(open.request, 33u);
    EXPECT_EQ(open.topic, "open breaker 7?");
    EXPECT_EQ(open.kind, Voting::consensus);
    EXPECT_EQ(open.action, question().action);
    EXPECT_EQ(open.stamp, question().stamp);
    EXPECT_EQ(open.timeout, 1500ms);
    const auto resize = std::get<Resize>(*decode(encode(Resize{member(10), 12, 1000})));
    EXPECT_EQ(resize.requester, member(10));
    EXPECT_EQ(resize.request, 12u);
    EXPECT_EQ(resize.size, 1000u);
    const auto finish = std::get<FinishResize>(*decode(encode(FinishResize{7, 9})));
    EXPECT_EQ(finish.since, 7u);
    EXPECT_EQ(finish.judged, 9u);
    EXPECT_TRUE(is_refused(Resize{member(10), 12, 0}));
    EXPECT_TRUE(is_refused(Resize{member(10), 12, 1001}));
    EXPECT_TRUE(is_refused(Resize{MemberId{}, 12, 5}));
    EXPECT_TRUE(is_refused(FinishResize{9, 7}));
    const auto leave = std::get<Leave>(*decode(encode(Leave{member(3), Departure::lost})));
    EXPECT_EQ(leave.member, member(3));
    EXPECT_EQ(leave.reason, Departure::lost);
    const auto vote = std::get<CastVote>(*decode(encode(CastVote{poll(4), member(5), true})));
    EXPECT_EQ(vote.voter, member(5));
    EXPECT_TRUE(vote.yes);
    EXPECT_EQ(std::get<ExpirePoll>(*decode(encode(ExpirePoll{poll(6)}))).poll, poll(6));
}

TEST(Commands, ReferToTheBytesInsteadOfCopyingData) {
    const Payload bytes = encode(OrderedMessage{member(1), 9, -5, Payload(std::string(5000, 'x'))});
    const auto message = std::get<OrderedMessage>(*decode(bytes));
    EXPECT_EQ(message.data.size(), 5000u);
    EXPECT_GE(message.data.view().data(), bytes.view().data());
    EXPECT_LE(message.data.view().data() + 5000, bytes.view().data() + bytes.size());
}

TEST(Commands, KeepTheirDataWhenTheBytesAreGone) {
    Payload data;
    {
        const auto decoded = decode(encode(OrderedMessage{member(1), 9, -5, Payload("stays")}));
        data = std::get<OrderedMessage>(*decoded).data;
    }
    EXPECT_EQ(data.view(), "stays");
}

TEST(Commands, AreReadFromAnyAddress) {
    for (const Command& command : all_kinds()) {
        const Payload bytes = encode(command);
        for (std::size_t askew = 1; askew < 8; ++askew) {
            auto shifted = std::make_shared<std::string>(askew, '?');
            *shifted += bytes.view();
            const auto decoded = decode(Payload(std::string_view(*shifted).substr(askew), shifted));
            ASSERT_TRUE(decoded);
            EXPECT_EQ(encode(*decoded), bytes);
        }
    }
}

TEST(Commands, AreRefusedOutsideTheLimits) {
    const auto joined_as = [](auto change) {
        Join join{record(1)};
        change(join.member);
        return join;
    };
    EXPECT_FALSE(is_refused(joined_as([](auto& m) { m.name = std::string(64, 'n'); })));
    EXPECT_TRUE(is_refused(joined_as([](auto& m) { m.name = std::string(65, 'n'); })));
    EXPECT_TRUE(is_refused(joined_as([](auto& m) { m.name = ""; })));
    EXPECT_TRUE(is_refused(joined_as([](auto& m) { m.name = "\x1b[2J"; })));
    EXPECT_TRUE(is_refused(joined_as([](auto& m) { m.name = "\xff"; })));
    EXPECT_TRUE(is_refused(joined_as([](auto& m) { m.endpoint = "tcp://host:0"; })));
    EXPECT_TRUE(is_refused(joined_as([](auto& m) { m.endpoint = "ipc://x"; })));
    EXPECT_TRUE(is_refused(joined_as([](auto& m) { m.id = {}; })));
    EXPECT_TRUE(is_refused(joined_as([](auto& m) { m.role = static_cast<Role>(3); })));
    EXPECT_TRUE(is_refused(Leave{}));
    EXPECT_TRUE(is_refused(Leave{member(1), static_cast<Departure>(2)}));
    EXPECT_TRUE(is_refused(OrderedMessage{}));
    EXPECT_TRUE(is_refused(CastVote{poll(1), {}, true}));
    EXPECT_TRUE(is_refused(CastVote{{}, member(1), true}));
    EXPECT_TRUE(is_refused(ExpirePoll{}));

    const auto asked = [](auto change) {
        OpenPoll open = question();
        change(open);
        return open;
    };
    EXPECT_FALSE(is_refused(asked([](auto& p) { p.timeout = 24h; })));
    EXPECT_TRUE(is_refused(asked([](auto& p) { p.timeout = 24h + 1ns; })));
    EXPECT_TRUE(is_refused(asked([](auto& p) { p.timeout = 0ns; })));
    EXPECT_TRUE(is_refused(asked([](auto& p) { p.timeout = -1ns; })));
    EXPECT_FALSE(is_refused(asked([](auto& p) { p.topic = std::string(64 * 1024, 't'); })));
    EXPECT_TRUE(is_refused(asked([](auto& p) { p.topic = std::string(64 * 1024 + 1, 't'); })));
    EXPECT_TRUE(is_refused(asked([](auto& p) { p.kind = static_cast<Voting>(2); })));
    EXPECT_FALSE(is_refused(asked([](auto& p) { p.action.reset(); })));
    EXPECT_TRUE(is_refused(asked([](auto& p) { p.action->tolerance = 0ns; })));
    EXPECT_TRUE(is_refused(asked([](auto& p) { p.action->tolerance = 1h + 1ns; })));
    EXPECT_TRUE(is_refused(asked([](auto& p) { p.action->margin = -1ns; })));
    EXPECT_TRUE(is_refused(asked([](auto& p) { p.action->at = base::never; })));
    EXPECT_TRUE(is_refused(asked([](auto& p) { p.action->clock = static_cast<ActionClock>(4); })));
    EXPECT_TRUE(is_refused(asked([](auto& p) { p.poll = {}; })));
    EXPECT_TRUE(is_refused(asked([](auto& p) { p.requester = {}; })));
}

TEST(Commands, OfAnotherVersionAreRefused) {
    std::string bytes = encode(ExpirePoll{poll(6)}).str();
    const std::uint16_t next_version = 2;
    std::memcpy(&bytes[8], &next_version, sizeof next_version);  // first in the data of the root
    const auto decoded = decode(Payload(bytes));
    ASSERT_FALSE(decoded);
    EXPECT_NE(decoded.error().message.find("version"), std::string::npos);
}

TEST(Commands, AreNotReadFromTruncatedBytes) {
    for (const Command& command : all_kinds()) {
        const std::string whole = encode(command).str();
        for (std::size_t size = 0; size < whole.size(); ++size) {
            const auto decoded = decode(Payload(whole.substr(0, size)));
            EXPECT_FALSE(decoded && encode(*decoded).view() == whole)
                << size << " of " << whole.size();
        }
    }
}

/// Returns transactions that each differ from the previous one in some reusable field.
std::vector<ChangeRegistry> registry_changes() {
    const std::vector<registry::Access> access{{"digest:ann", 3}};
    const std::string path(40, 'p');
    const std::vector<registry::Part> parts{
        registry::Set{path, Payload("data"), 4, true},
        registry::Set{"/a"},
        registry::Create{path, Payload("data"), registry::Lifetime::lock, true, true, 5, access,
                         true},
        registry::Create{"/a"},
        registry::SetAccess{path, access, 6},
        registry::SetAccess{"/a"},
        registry::Check{path, 7},
        registry::Remove{path, 8},
        registry::SetStat{path, 1, 2, 3, 4, 5}};
    std::vector<ChangeRegistry> all{{member(1), 2, 3, true, 4, parts, 5, {"digest:ann", "ip:x"}},
                                    {.from = member(2), .parts = parts, .client = Turn{1, 2, 3}}};
    for (const registry::Part& part : parts) all.push_back({.from = member(3), .parts = {part}});
    return all;
}

TEST(Commands, EncodeARegistryChangeIntoTheCallersMemory) {
    for (const ChangeRegistry& change : registry_changes()) {
        std::string buffer(max_encoded_size(change), '?');
        buffer.resize(encode_into(change, buffer));
        EXPECT_EQ(buffer, encode(change).view());
    }
}

TEST(Commands, DecodeARegistryChangeOverAnotherWithTheSameResult) {
    ChangeRegistry reused;
    for (const Command& command : all_kinds()) {
        EXPECT_EQ(read_registry_change(encode(command).view(), reused),
                  std::holds_alternative<ChangeRegistry>(command));
    }
    base::Random random(7);
    const auto changes = registry_changes();
    for (int i = 0; i < 5000; ++i) {
        const Payload good = encode(changes[random.below(changes.size())]);
        ASSERT_TRUE(read_registry_change(good.view(), reused));
        ASSERT_EQ(encode(reused), good);
        const Payload bad(damaged(random, good.str()));
        if (!read_registry_change(bad.view(), reused)) continue;
        const auto decoded = decode(bad);
        ASSERT_TRUE(decoded);
        ASSERT_EQ(encode(reused), encode(*decoded));
    }
}

TEST(Commands, SurviveGarbage) {
    base::Random random(7);
    const auto kinds = all_kinds();
    int taken = 0;
    for (int i = 0; i < 20'000; ++i) {
        (void)decode(Payload(random_bytes(random, 200)));
        const std::string good = encode(kinds[random.below(kinds.size())]).str();
        // What is taken must be a whole command: it can be written again and read as the same.
        const auto decoded = decode(Payload(damaged(random, good)));
        if (!decoded) continue;
        ++taken;
        const Payload again = encode(*decoded);
        ASSERT_TRUE(decode(again));
        ASSERT_EQ(encode(*decode(again)), again);
    }
    EXPECT_GT(taken, 100) << "some damage makes another good command";
}

TEST(Commands, OfLevel6AreReadAsWritten) {
    ControlMachine annotation{member(2), "table", ControlMachine::Step::abandon};
    annotation.note = ReplicaNote{.replica = member(2), .observer = true, .awaits_absent = true};
    annotation.max_absent = 3;
    expect_read_as_meant("6/commands.txt", {RaiseEpoch{1'800'000'000}, annotation});
}

TEST(Commands, OfLevel7AreReadAsWritten) {
    Join join{{member(3), "box", "tcp://10.0.0.3:1", Role::member, {tie_breaker_property()}}};
    expect_read_as_meant("7/commands.txt", {RaiseLevel{level_of_pairs}, join});
}

}  // namespace
}  // namespace quorate::consensus
