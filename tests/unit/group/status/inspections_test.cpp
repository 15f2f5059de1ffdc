// A member's responses to inspection requests from outside the group.
#include "group/status/inspections.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;
using Subject = wire::Inspect::Subject;

struct Asked : AmongOthers {
    Asked() : AmongOthers(3) {
        enter();
        watch.entered();
        polls.emplace(context, clocks, *known.machine, [](const consensus::Command&) {});
        context.options.level = known.machine->level();  // Keeps RaiseLevel out of the log.
        appender.emplace(services, clocks, *polls);
        proposer.entered(*appender, forwarder);
    }
    /// Receives `question` from a non-member, and returns the immediate responses.
    std::vector<Sent<wire::Inspection>> ask(wire::Inspect question) {
        question.reply_to = "tcp://10.0.0.99:7";
        inspections.asked(from(99), question);
        return sent<wire::Inspection>();
    }
    void make(const std::string& path, std::vector<registry::Access> access = {}) {
        ++index;
        const consensus::ChangeRegistry change{
            .from = member(1),
            .request = index,
            .parts = {
                registry::Create{.path = path, .data = Payload("x"), .access = std::move(access)}}};
        known.machine->apply(index, consensus::encode(change));
    }

    std::uint64_t index = 0;
    ElectionRecorder elections{{[](MemberId) { return std::string(); }, [] { return Nanos(0); }}};
    std::optional<PollManager> polls;
    std::optional<Appender> appender;
    Forwarder forwarder{services, [](std::uint64_t) {}};
    Proposer proposer{services, watch};
    RecentPolls recorder{context, known};
    Pair pair{services, detection, watch, [](const consensus::Command&) {}};
    StateFetch fetch{services, watch};
    Founding founding{services, fetch, [](auto, auto, Nanos) {}};
    LoneFounding lone_founding{services, founding, pair};
    MissingMembers missing{services, watch};
    std::vector<std::function<void()>> syncs;
    Inspections::Sync sync = [this](Nanos, std::function<void()> on_synced) {
        syncs.push_back(std::move(on_synced));
    };
    Inspections inspections{
        services, proposer, lone_founding, elections, recorder, missing, sync, [] {
            GroupStatus status;
            status.term = 7;
            return status;
        }};
};

TEST(Inspections, EchoTheNonceOfTheRequest) {
    Asked here;
    const auto answers = here.ask({.subject = Subject::status, .nonce = 5, .reply_to = {}});
    ASSERT_EQ(answers.size(), 1u);
    EXPECT_EQ(answers[0].endpoint, "tcp://10.0.0.99:7");
    EXPECT_EQ(answers[0].body.nonce, 5u);
    EXPECT_EQ(std::get<GroupStatus>(answers[0].body.answer).term, 7u);
}

/// A flood of requests may use only a bounded share of the loop's time.
TEST(Inspections, AreRateLimited) {
    Asked here;
    std::size_t answered = 0;
    constexpr std::size_t asked = 500;
    for (std::uint64_t nonce = 1; nonce <= asked; ++nonce) {
        answered += here.ask({.nonce = nonce, .reply_to = {}}).size();
    }
    EXPECT_LT(answered, asked / 10);
    Nanos took{};
    for (; answered < asked && took < 1s; took += 1ms) {
        here.pass(1ms);
        EXPECT_LE(here.context.timers.at(Timer::inspections), here.context.now());
        here.inspections.on_turn();
        answered += here.sent<wire::Inspection>().size();
    }
    EXPECT_EQ(answered, asked);
    EXPECT_GT(took, 20ms);
    EXPECT_EQ(here.context.timers.at(Timer::inspections), base::never);
}

TEST(Inspections, AreDroppedWhenTheQueueIsFull) {
    Asked here;
    std::size_t answered = 0;
    for (std::uint64_t nonce = 1; nonce <= 2000; ++nonce) {
        answered += here.ask({.nonce = nonce, .reply_to = {}}).size();
    }
    here.pass(10s);
    for (int turn = 0; turn < 2000; ++turn) {
        here.pass(1ms);
        here.inspections.on_turn();
    }
    answered += here.sent<wire::Inspection>().size();
    EXPECT_LT(answered, 1100u);
    EXPECT_GT(answered, 1000u);
}

TEST(Inspections, ReadAllRegistryPagesFromOneSnapshot) {
    Asked here;
    for (int i = 0; i < 1500; ++i) here.make("/" + std::to_string(10000 + i));
    wire::Inspect question{
        .subject = Subject::registry, .reply_to = {}, .path = "/", .levels = 1, .view = 3};
    const auto first = std::get<wire::RegistryPage>(here.ask(question).at(0).body.answer);
    EXPECT_TRUE(first.more);
    EXPECT_EQ(first.nodes.size(), wire::RegistryPage::most_nodes);
    here.make("/99999");
    here.pass(10ms);  // waits out the rate limit
    question.after = first.nodes.back().path;
    const auto rest = std::get<wire::RegistryPage>(here.ask(question).at(0).body.answer);
    EXPECT_FALSE(rest.more);
    EXPECT_EQ(first.nodes.size() + rest.nodes.size(), 1501u) << "what came meanwhile isn't in it";
}

TEST(Inspections, AnswerALinearizableReadOnlyAfterItsSync) {
    Asked here;
    const wire::Inspect question{.subject = Subject::registry,
                                 .nonce = 4,
                                 .reply_to = {},
                                 .path = "/a",
                                 .sync_within_ms = 900};
    EXPECT_TRUE(here.ask(question).empty());
    EXPECT_TRUE(here.ask(question).empty());
    ASSERT_EQ(here.syncs.size(), 1U) << "a repeated request shares the sync";
    here.make("/a");
    here.syncs[0]();
    here.inspections.on_turn();
    const auto page = std::get<wire::RegistryPage>(here.sent<wire::Inspection>().at(0).body.answer);
    EXPECT_TRUE(page.synced);
    EXPECT_EQ(page.nodes.size(), 1U);

    here.pass(10ms);
    EXPECT_TRUE(here.ask(question).empty());
    EXPECT_EQ(here.context.timers.at(Timer::inspections), here.context.now() + 900ms);
    here.pass(900ms);
    here.inspections.on_turn();
    const auto failed = std::get<RequestDone>(here.sent<wire::Inspection>().at(0).body.answer);
    EXPECT_EQ(failed.error.value().code, ErrorCode::no_quorum);
    EXPECT_EQ(here.context.timers.at(Timer::inspections), base::never);
}

TEST(Inspections, BeginWithASmallPageIfTheClientAllowsIt) {
    Asked here;
    for (int i = 0; i < 1500; ++i) here.make("/" + std::to_string(10000 + i));
    const wire::Inspect question{
        .subject = Subject::registry, .reply_to = {}, .path = "/", .levels = 1, .paced = true};
    const auto first = std::get<wire::RegistryPage>(here.ask(question).at(0).body.answer);
    EXPECT_TRUE(first.more);
    EXPECT_LT(first.nodes.size(), 50U);
}

TEST(Inspections, WithholdDataThatIsNotWorldReadable) {
    Asked here;
    here.make("/a", {{"name:ann", registry::may_do_all}});
    here.make("/b", {{std::string(registry::anyone), registry::may_read}});
    here.make("/c");
    const wire::Inspect question{
        .subject = Subject::registry, .reply_to = {}, .path = "/", .levels = 1};
    const auto page = std::get<wire::RegistryPage>(here.ask(question).at(0).body.answer);
    ASSERT_EQ(page.nodes.size(), 4u);
    EXPECT_EQ(page.nodes[1].path, "/a");
    EXPECT_EQ(page.nodes[1].data.view(), "");
    EXPECT_TRUE(page.nodes[1].withheld) << "it isn't empty";
    EXPECT_FALSE(page.nodes[2].withheld);
    EXPECT_EQ(page.nodes[2].data.view(), "x");
    EXPECT_EQ(page.nodes[3].data.view(), "x");
}

TEST(Inspections, ReportTheSizeOfOmittedDataOnlyIfItIsWorldReadable) {
    Asked here;
    here.make("/a", {{"name:ann", registry::may_do_all}});
    here.make("/b");
    const wire::Inspect question{.subject = Subject::registry,
                                 .reply_to = {},
                                 .path = "/",
                                 .levels = 1,
                                 .max_data_bytes = 0};
    const auto page = std::get<wire::RegistryPage>(here.ask(question).at(0).body.answer);
    ASSERT_EQ(page.nodes.size(), 3U);
    EXPECT_EQ(page.nodes[1].omitted_bytes, 0U);
    EXPECT_EQ(page.nodes[2].omitted_bytes, 1U);
    EXPECT_EQ(page.nodes[2].data.view(), "");
}

TEST(Inspections, KeepTheSnapshotOnlyForAReadThatContinues) {
    for (const bool continues : {false, true}) {
        Asked here;
        here.make("/a");
        const wire::Inspect question{.subject = Subject::registry,
                                     .reply_to = {},
                                     .path = "/a",
                                     .view = 3,
                                     .further = {{"/b"}},
                                     .continues = continues};
        const auto first = std::get<wire::RegistryPage>(here.ask(question).at(0).body.answer);
        EXPECT_EQ(first.finished, 2U);
        EXPECT_EQ(first.nodes.size(), 1U);
        here.make("/b");
        here.pass(10ms);
        const auto second = std::get<wire::RegistryPage>(here.ask(question).at(0).body.answer);
        EXPECT_EQ(second.nodes.size(), continues ? 1U : 2U);
    }
}

TEST(Inspections, KeepAcceptingRegistryChangesAfterThousandsOfRequests) {
    Asked here;
    const raft::Index before = here.known.raft->log().last_index();
    constexpr std::uint64_t changes = 2000;
    for (std::uint64_t nonce = 1; nonce <= changes; ++nonce) {
        here.ask({.subject = Subject::change,
                  .nonce = nonce,
                  .reply_to = {},
                  .parts = {registry::Create{.path = "/" + std::to_string(nonce)}}});
        here.inspections.changed(nonce, RequestDone{0, {}, nonce, {}});
        here.pass(1ms);
    }
    EXPECT_EQ(here.known.raft->log().last_index(), before + changes);
}

TEST(Inspections, ApplyARepeatedRegistryChangeOnce) {
    Asked here;
    const wire::Inspect question{.subject = Subject::change,
                                 .nonce = 8,
                                 .reply_to = {},
                                 .parts = {registry::Create{.path = "/a"}}};
    const raft::Index before = here.known.raft->log().last_index();
    EXPECT_TRUE(here.ask(question).empty()) << "the log answers";
    EXPECT_TRUE(here.ask(question).empty());
    EXPECT_EQ(here.known.raft->log().last_index(), before + 1);
    here.inspections.changed(8, RequestDone{0, {}, 12, {}});
    EXPECT_EQ(here.sent<wire::Inspection>().size(), 1u);
    const auto again = here.ask(question);
    ASSERT_EQ(again.size(), 1u) << "its answer was lost";
    EXPECT_EQ(std::get<RequestDone>(again[0].body.answer).index, 12u);
}

}  // namespace
}  // namespace quorate::group
