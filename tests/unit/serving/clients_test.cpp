// Tests the classes that serve ZooKeeper clients. ClientProxy proposes their requests,
// ClientSessionManager expires their sessions, and ClientStore is the server's interface to the
// group on the application's thread.
#include <gtest/gtest.h>

#include "group/log/appender.h"
#include "group/log/forwarder.h"
#include "group/sessions/client_proxy.h"
#include "group/sessions/client_session_manager.h"
#include "tests/unit/group/among_others.h"
#include "zookeeper/serving/client_store.h"

namespace quorate::serving {
namespace {

using namespace group;

using consensus::member;
using consensus::Turn;
using namespace std::chrono_literals;

constexpr Nanos timeout = 10s;

struct TellingMailbox final : io::Mailbox {
    std::vector<io::ClientNews> news;
    std::vector<registry::Tree> trees;

    bool accept(Event&) override { return true; }
    void publish(const GroupStatus&) override {}
    void publish_lease(Nanos) override {}
    void publish_commit(std::uint64_t) override {}
    void publish_lateness(const Lateness&) override {}
    void tell_clients(io::ClientNews told, const registry::Tree& tree) override {
        news.push_back(std::move(told));
        trees.push_back(tree);
    }
};

/// A group of three in which the member under test (member 1) is the leader and serves clients.
struct Serving : AmongOthers {
    Serving() : AmongOthers(3) {
        enter();
        lead_on();
    }
    void lead_on() {
        known.raft->tick(context.time);
        pump();
    }
    /// Makes this member follow `leader` in a new term.
    void follow(std::uint64_t leader) {
        meet(leader);
        raft::Append append;
        append.term = known.term() + 1;
        known.raft->receive(context.time, member(leader), append);
        pump();
    }
    /// Applies all proposed commands, as if they had been committed.
    void decide() {
        for (const consensus::Command& command : std::exchange(proposed, {})) apply(command);
    }
    void apply(const consensus::Command& command) {
        for (const auto& effect : known.machine->apply(++index, consensus::encode(command))) {
            if (const auto* opened = std::get_if<consensus::ClientOpened>(&effect)) {
                keeper.opened(opened->session);
                desk.take(*opened);
            }
            if (const auto* each = std::get_if<consensus::ClientChanged>(&effect)) desk.take(*each);
            if (const auto* each = std::get_if<consensus::ClientEnded>(&effect)) desk.take(*each);
        }
    }
    void ask(consensus::Command command) {
        io::ClientRequests requests;
        requests.commands.push_back(std::move(command));
        desk.asked(requests);
        on_turn();
    }
    void on_turn() {
        desk.on_turn();
        forwarder.flush();
    }
    bool propose(std::uint64_t number, const consensus::Command& command) {
        if (known.leads()) {
            if (!refuses) proposed.push_back(command);
            return !refuses;
        }
        forwarder.add(number, consensus::encode(command));
        return forwarder.send_if_long();
    }
    /// Opens a client session on this member.
    consensus::ClientOpened open() {
        ask(consensus::OpenClient{{}, ++request, 0, {'p'}, 10'000});
        decide();
        desk.publish();
        return told.news.back().opened.back();
    }
    static consensus::Command create(const consensus::ClientOpened& client, std::uint64_t number,
                                     const std::string& path) {
        return consensus::ChangeRegistry{.from = {},
                                         .parts = {registry::Create{.path = path}},
                                         .client = Turn{client.session, client.link, number}};
    }

    std::uint64_t index = 0;
    std::uint64_t request = 0;
    std::vector<consensus::Command> proposed;
    bool refuses = false;
    TellingMailbox told;
    ClientSessionManager keeper{
        services, [this](const consensus::Command& command) { proposed.push_back(command); }};
    ClientProxy desk{services_with(told),
                     [this](std::uint64_t number, const consensus::Command& command) {
                         return propose(number, command);
                     },
                     [this](const wire::KeepClients& ask) {
                         if (const auto kept = keeper.asked(ask, known.term())) desk.kept(*kept);
                     }};
    Forwarder forwarder{services, [this](std::uint64_t number) { desk.refused(number); }};
};

TEST(ClientProxy, PublishesAChangeWithTheTreeThatContainsIt) {
    Serving here;
    const auto client = here.open();
    here.ask(Serving::create(client, 1, "/a"));
    here.desk.publish();
    const std::size_t before = here.told.news.size();
    here.decide();
    here.desk.publish();
    ASSERT_EQ(here.told.news.size(), before + 1);
    const io::ClientNews& news = here.told.news.back();
    ASSERT_EQ(news.changed.size(), 1u);
    EXPECT_EQ(news.changed[0].turn.number, 1u);
    ASSERT_EQ(news.changes.size(), 1u);
    EXPECT_EQ(news.changes[0].path, "/a");
    EXPECT_EQ(news.changed_at, news.changes[0].at);
    EXPECT_NE(here.told.trees.back().find("/a"), nullptr);
}

TEST(ClientProxy, RetriesARefusedProposalAndAllLaterOnes) {
    Serving here;
    const auto client = here.open();
    here.refuses = true;
    here.ask(Serving::create(client, 1, "/a"));
    here.ask(Serving::create(client, 2, "/b"));
    EXPECT_TRUE(here.proposed.empty());
    here.refuses = false;
    here.pass(here.run(here.desk, Timer::client_requests) - here.context.now());
    here.desk.on_turn();
    EXPECT_EQ(here.proposed.size(), 2u);
    here.decide();
    EXPECT_NE(here.known.machine->registry().tree().find("/b"), nullptr);
}

TEST(ClientProxy, ResendsProposalsThatWereRefusedOrLost) {
    Serving here;
    const auto client = here.open();
    here.follow(2);
    here.ask(Serving::create(client, 1, "/a"));
    const auto first = here.sent<wire::Proposals>();
    ASSERT_EQ(first.size(), 1u);
    here.on_turn();
    EXPECT_TRUE(here.sent<wire::Proposals>().empty());
    EXPECT_TRUE(here.desk.refused(first[0].body.each[0].request));
    here.pass(here.context.timing().heartbeat);
    here.on_turn();
    EXPECT_EQ(here.sent<wire::Proposals>().size(), 1u);
    std::size_t again = 0;  // counts resends after the proposal is lost
    for (Nanos passed{}; passed < 3s && again == 0; passed += 100ms) {
        here.pass(100ms);
        here.on_turn();
        again = here.sent<wire::Proposals>().size();
    }
    EXPECT_EQ(again, 1u);
    EXPECT_FALSE(here.desk.refused(1)) << "the component's";
}

TEST(ClientProxy, ResumesWhenTheSendQueueToTheLeaderDrains) {
    Serving here;
    const auto client = here.open();
    here.follow(2);
    here.transport.is_full = true;
    here.ask(Serving::create(client, 1, "/a"));
    here.ask(Serving::create(client, 2, "/b"));
    here.transport.is_full = false;
    here.pass(here.run(here.desk, Timer::client_requests) - here.context.now());
    here.on_turn();
    const auto frames = here.sent<wire::Proposals>();
    ASSERT_EQ(frames.size(), 1u);
    EXPECT_EQ(frames[0].body.each.size(), 2u);
}

TEST(ClientProxy, ResendsLostProposalsWhileNewOnesKeepArriving) {
    Serving here;
    const auto client = here.open();
    here.follow(2);
    std::size_t most_at_once = 0;
    for (std::uint64_t number = 1; number <= 30; ++number) {
        here.ask(Serving::create(client, number, "/a"));
        for (const auto& frame : here.sent<wire::Proposals>()) {
            most_at_once = std::max(most_at_once, frame.body.each.size());
        }
        here.pass(100ms);
    }
    EXPECT_GT(most_at_once, 1u);
}

/// Returns the outcome of `change`, and checks that the client's next request succeeds.
registry::Outcome outcome_in_its_turn(Serving& here, consensus::ChangeRegistry change) {
    const auto client = here.open();
    change.client = Turn{client.session, client.link, 1};
    here.ask(std::move(change));
    here.ask(Serving::create(client, 2, "/behind-" + std::to_string(client.link)));
    here.decide();
    here.desk.publish();
    const auto& changed = here.told.news.back().changed;
    EXPECT_EQ(changed.size(), 2u);
    if (changed.size() != 2) return {};
    EXPECT_FALSE(changed[1].outcome.error);
    return changed[0].outcome;
}

TEST(ClientProxy, RejectsEmptyAndOversizedChangesInRequestOrder) {
    using registry::Create;
    Serving here;
    const auto is_refused = [&](std::vector<registry::Part> parts,
                                std::vector<std::string> identities = {}) {
        return outcome_in_its_turn(
                   here,
                   {.from = {}, .parts = std::move(parts), .identities = std::move(identities)})
            .error.has_value();
    };
    const registry::Check harmless{"/"};
    const std::string too_long = "x:" + std::string(1023, 'x');
    EXPECT_FALSE(is_refused({harmless}));
    EXPECT_TRUE(is_refused({}));
    EXPECT_TRUE(is_refused(std::vector<registry::Part>(1025, harmless)));
    EXPECT_TRUE(is_refused({Create{.path = "/" + std::string(4096, 'x')}}));
    EXPECT_TRUE(is_refused({Create{.path = "/a", .access = {65, {"x:y"}}}}));
    EXPECT_TRUE(is_refused({Create{.path = "/a", .access = {{too_long}}}}));
    EXPECT_TRUE(is_refused({harmless}, {too_long}));
    EXPECT_TRUE(is_refused({harmless}, {17, "x:y"}));
    // Each part is within the limit, but together they exceed the frame size.
    const registry::Set longest{"/", Payload(std::string(registry::max_data_bytes, 'x'))};
    EXPECT_TRUE(is_refused(std::vector<registry::Part>(4, longest)));
}

TEST(ClientProxy, ReportsAConnectionAsClosedWhenADuplicateOpenRequestSupersedesIt) {
    Serving here;
    const auto client = here.open();
    const consensus::OpenClient first{{}, ++here.request, client.session, {'p'}, 10'000};
    const consensus::OpenClient second{{}, ++here.request, client.session, {'p'}, 10'000};
    here.ask(first);
    here.ask(second);
    const consensus::Command copy = here.proposed.front();
    here.decide();
    here.desk.publish();
    const std::uint64_t link = here.told.news.back().opened.back().link;
    here.apply(copy);
    here.desk.publish();
    // Requests on the superseded connection would get no response, so it must be reported closed.
    ASSERT_EQ(here.told.news.back().gone.size(), 1u);
    EXPECT_GE(here.told.news.back().gone[0].link, link);
    EXPECT_FALSE(here.told.news.back().gone[0].is_over);
}

TEST(ClientProxy, ReportsASessionThatMovedToAnotherMember) {
    Serving here;
    const auto client = here.open();
    here.apply(consensus::OpenClient{member(2), 1, client.session, {'p'}, 10'000});
    here.desk.publish();
    ASSERT_EQ(here.told.news.back().gone.size(), 1u);
    EXPECT_EQ(here.told.news.back().gone[0].session, client.session);
    EXPECT_FALSE(here.told.news.back().gone[0].is_over);
}

TEST(ClientProxy, PublishesTheTreeAfterAnAccessListChange) {
    Serving here;
    const auto client = here.open();
    here.ask(Serving::create(client, 1, "/a"));
    here.decide();
    here.desk.publish();
    const std::size_t before = here.told.news.size();
    here.apply(consensus::ChangeRegistry{
        .from = member(2),
        .request = 1,
        .parts = {registry::SetAccess{"/a", {{"ip:10.0.0.7", registry::may_read}}}}});
    here.desk.publish();
    ASSERT_EQ(here.told.news.size(), before + 1);
    EXPECT_TRUE(here.told.trees.back().find("/a")->access);
}

TEST(ClientSessionManager, ExpiresASessionWithoutKeepalives) {
    Serving here;
    const auto client = here.open();
    const auto other = here.open();
    here.keeper.on_turn();
    for (Nanos passed{}; passed < io::expiry_delay(timeout, 0.01); passed += 1s) {
        EXPECT_TRUE(here.proposed.empty()) << "after " << passed.count();
        here.pass(1s);
        here.lead_on();
        EXPECT_TRUE(
            here.keeper.asked({here.context.time.elapsed, {other.session}}, here.known.term()));
        here.keeper.on_turn();
    }
    here.pass(1s);
    here.lead_on();
    here.keeper.on_turn();
    here.decide();
    here.desk.publish();
    EXPECT_EQ(here.known.machine->clients().find(client.session), nullptr);
    EXPECT_NE(here.known.machine->clients().find(other.session), nullptr);
    ASSERT_EQ(here.told.news.back().gone.size(), 1u);
    EXPECT_TRUE(here.told.news.back().gone[0].is_over);
}

TEST(ClientSessionManager, DoesNotExpireEarlyAtMaximumClockDrift) {
    Serving here;
    here.context.options.member.clock_drift = 0.2;
    here.open();
    here.keeper.on_turn();
    // A server may leave client activity unreported for a tenth of the timeout.
    here.pass(base::longer_than(timeout + timeout / 10, 0.2) - 1ms);
    here.lead_on();
    here.keeper.on_turn();
    EXPECT_TRUE(here.proposed.empty());
    here.pass(2ms);
    here.lead_on();
    here.keeper.on_turn();
    EXPECT_EQ(here.proposed.size(), 1u);
}

TEST(ClientSessionManager, RestartsSessionTimeoutsAfterTheLeaderStalls) {
    Serving here;
    here.open();
    here.keeper.on_turn();
    here.pass(2 * timeout);
    here.context.stall_ended_at = here.context.now();
    here.keeper.on_turn();
    EXPECT_TRUE(here.proposed.empty());
    here.pass(2 * timeout);
    here.keeper.on_turn();
    EXPECT_EQ(here.proposed.size(), 1u);
}

TEST(ClientSessionManager, AcknowledgesKeepalivesOnlyForKnownSessionsInTheCurrentTerm) {
    Serving here;
    const auto client = here.open();
    const wire::KeepClients ask{here.context.time.elapsed, {client.session, 7}};
    const auto kept = here.keeper.asked(ask, here.known.term());
    ASSERT_TRUE(kept);
    EXPECT_EQ(kept->asked, ask.asked);
    EXPECT_EQ(kept->sessions, std::vector<std::uint64_t>{client.session})
        << "nobody knows the other";
    EXPECT_FALSE(here.keeper.asked(ask, here.known.term() - 1));
}

/// A ClientStore without a group. The test receives its requests and supplies the responses.
struct Store {
    ClientsFeed feed;
    std::vector<io::ClientRequests> sent;
    Nanos now = 100s;
    std::vector<std::function<void(bool)>> syncs;
    ClientStore store{{.feed = feed,
                       .ask = [this](auto requests) { sent.push_back(std::move(requests)); },
                       .collect = [] {},
                       .sync = [this](auto done) { syncs.push_back(std::move(done)); },
                       .mode = [] { return std::optional(zookeeper::Store::Mode::follower); },
                       .now = [this] { return now; },
                       .generate_password = [] { return zookeeper::Password{'p'}; }}};

    std::vector<io::ClientRequests> asked() {
        store.send();
        return std::exchange(sent, {});
    }
    void tell(io::ClientNews news, const registry::Tree& tree = {}) {
        news.changed_at = ++changed_at;
        feed.publish(std::move(news), tree,
                     [this](io::ClientNews&& told) { feed.add(std::move(told)); });
    }
    void follow() {
        changes.clear();
        lists_all = store.follow(changes);
    }
    /// Opens a session and returns its id.
    std::uint64_t open() {
        std::uint64_t session = 0;
        store.open({0, {}, timeout}, [&](const auto& opened) { session = opened->id; });
        const auto requests = asked();
        const auto& open = std::get<consensus::OpenClient>(requests.at(0).commands.at(0));
        io::ClientNews news;
        news.opened.push_back({member(1),
                               open.request,
                               7,
                               5,
                               {open.password, open.timeout_ms, {}, 0, 0, 0},
                               {},
                               false});
        tell(std::move(news));
        follow();
        return session;
    }

    std::uint64_t changed_at = 0;
    std::vector<registry::Recorded> changes;
    bool lists_all = true;
};

TEST(ClientStore, NumbersChangesAndCompletesThemInOrder) {
    Store here;
    const std::uint64_t session = here.open();
    EXPECT_EQ(session, 7u);
    std::vector<int> answered;
    for (int i = 1; i <= 2; ++i) {
        here.store.change({session, {}}, {registry::Check{"/"}},
                          [&, i](const zookeeper::Changed& changed) {
                              EXPECT_EQ(changed.status, zookeeper::Changed::Status::known);
                              answered.push_back(i);
                          });
    }
    const auto requests = here.asked();
    ASSERT_EQ(requests.size(), 1u) << "together";
    const auto& second = std::get<consensus::ChangeRegistry>(requests[0].commands.at(1));
    EXPECT_EQ(second.client, (Turn{session, 5, 2}));
    io::ClientNews news;
    for (std::uint64_t number = 1; number <= 2; ++number) {
        news.changed.push_back({member(1), {session, 5, number}, 1, {}});
    }
    here.tell(std::move(news));
    here.follow();
    EXPECT_EQ(answered, (std::vector<int>{1, 2}));
}

TEST(ClientStore, DeduplicatesIdentities) {
    Store here;
    const std::uint64_t session = here.open();
    std::vector<std::string> identities(20, "ip:10.0.0.0/8");
    identities.emplace_back("ip:10.0.0.0/16");
    here.store.change({session, identities}, {registry::Check{"/"}}, [](const auto&) {});
    const auto requests = here.asked();
    EXPECT_EQ(std::get<consensus::ChangeRegistry>(requests.at(0).commands.at(0)).identities,
              (std::vector<std::string>{"ip:10.0.0.0/8", "ip:10.0.0.0/16"}));
}

TEST(ClientStore, SendsOneKeepalivePerInterval) {
    Store here;
    const std::uint64_t session = here.open();
    const std::uint64_t sessions[] = {session};
    here.now += io::keepalive_interval(timeout);
    here.store.heard(sessions);
    here.store.heard(sessions);
    const auto requests = here.asked();
    ASSERT_EQ(requests.size(), 1u);
    EXPECT_EQ(requests[0].heard.size(), 1u);
    EXPECT_LT(here.store.confirmed_at(session), here.now);
    io::ClientNews news;
    news.kept.push_back({here.now, {session}});
    here.tell(std::move(news));
    here.follow();
    EXPECT_EQ(here.store.confirmed_at(session), here.now);
}

TEST(ClientStore, ResetDropsClientsAndReportsUnknownOutcomes) {
    Store here;
    const std::uint64_t session = here.open();
    std::optional<zookeeper::Changed::Status> status;
    here.store.change({session, {}}, {registry::Check{"/"}},
                      [&](const zookeeper::Changed& changed) { status = changed.status; });
    io::ClientNews news;
    news.is_reset = true;
    here.tell(std::move(news));
    here.follow();
    EXPECT_EQ(status, zookeeper::Changed::Status::unknown);
    EXPECT_EQ(here.store.gone(), std::vector<std::uint64_t>{session});
}

TEST(ClientStore, BatchesPendingSyncs) {
    Store here;
    int known = 0;
    for (int i = 0; i < 3; ++i) here.store.sync([&](bool told) { known += told ? 1 : 0; });
    here.asked();
    here.store.sync([&](bool told) { known += told ? 1 : 0; });
    here.asked();
    ASSERT_EQ(here.syncs.size(), 1u);
    here.syncs[0](true);
    here.follow();
    EXPECT_EQ(known, 3) << "the last one came too late for that round";
    here.asked();
    EXPECT_EQ(here.syncs.size(), 2u);
}

}  // namespace
}  // namespace quorate::serving
