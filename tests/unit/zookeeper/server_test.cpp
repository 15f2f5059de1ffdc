// Sessions, response order and backpressure, as seen by a client.
#include "zookeeper/server/server.h"

#include <malloc.h>

#include "tests/unit/zookeeper/caller.h"

namespace quorate::zookeeper {
namespace {

using std::chrono::seconds;

TEST(ZooKeeperServer, ClampsTheSessionTimeout) {
    Plant plant;
    Caller caller(plant);
    Session wanted;
    wanted.timeout = seconds(1);
    caller.greet(wanted);
    EXPECT_NE(caller.session.id, 0u);
    EXPECT_EQ(caller.session.timeout, seconds(6)) << "two ticks";
    Caller patient(plant);
    wanted.timeout = seconds(1000);
    patient.greet(wanted);
    EXPECT_EQ(patient.session.timeout, seconds(60)) << "twenty ticks";
    EXPECT_NE(patient.session.id, caller.session.id);
}

TEST(ZooKeeperServer, ResumesASessionAndClosesItsOldConnection) {
    Plant plant;
    Caller caller(plant);
    caller.greet();
    EXPECT_EQ(caller.call(Operation::create, create_body("/mine", "", 1)).code, Code::ok);
    Caller again(plant);
    again.greet(caller.session);
    EXPECT_EQ(again.session.id, caller.session.id);
    EXPECT_TRUE(caller.is_over());
    EXPECT_EQ(again.call(Operation::exists, path_body("/mine")).code, Code::ok);
}

TEST(ZooKeeperServer, RejectsAWrongSessionPassword) {
    Plant plant;
    Caller caller(plant);
    caller.greet();
    Session forged = caller.session;
    forged.password[3] = static_cast<char>(forged.password[3] + 1);
    Caller thief(plant);
    thief.greet(forged);
    EXPECT_EQ(thief.session.id, 0u);
    EXPECT_EQ(thief.session.timeout, base::Nanos(0));
    EXPECT_TRUE(thief.is_over());
    EXPECT_FALSE(caller.is_over());
}

TEST(ZooKeeperServer, RejectsAClientThatHasSeenANewerZxid) {
    Plant plant;
    Caller caller(plant);
    caller.greet({}, 100);
    EXPECT_TRUE(caller.is_over());
    EXPECT_EQ(caller.session.id, 0u);
}

TEST(ZooKeeperServer, RespondsInRequestOrder) {
    Plant plant;
    Caller caller(plant);
    caller.greet();
    plant.store.holds = true;
    caller.ask(Operation::create, create_body("/a", "1"));
    caller.ask(Operation::get_data, path_body("/a"));
    caller.ask(Operation::set_data, set_body("/a", "2"));
    caller.ask(Operation::get_data, path_body("/a"));
    EXPECT_FALSE(caller.has_more()) << "a read waits for the writes before it";
    plant.store.holds = false;
    EXPECT_EQ(caller.next().xid, 1);
    const Heard read = caller.next();
    EXPECT_EQ(read.xid, 2);
    EXPECT_EQ(read.code, Code::ok);
    EXPECT_EQ(caller.next().xid, 3);
    const Heard last = caller.next();
    EXPECT_EQ(last.xid, 4);
    EXPECT_EQ(last.reader().buffer(), "2");
}

TEST(ZooKeeperServer, SendsAWatchEventBeforeAReadShowsTheChange) {
    Plant plant;
    Caller caller(plant);
    caller.greet();
    Caller other(plant);
    other.greet();
    EXPECT_EQ(caller.call(Operation::exists, path_body("/a", true)).code, Code::no_node);
    other.ask(Operation::create, create_body("/a"));
    plant.turn();
    caller.ask(Operation::exists, path_body("/a"));
    const Heard event = caller.next();
    EXPECT_EQ(event.xid, event_xid);
    RecordReader reader = event.reader();
    EXPECT_EQ(reader.number(), static_cast<std::int32_t>(Event::created));
    EXPECT_EQ(reader.number(), connected_state);
    EXPECT_EQ(reader.string(), "/a");
    EXPECT_EQ(caller.next().code, Code::ok);
}

TEST(ZooKeeperServer, WithholdsResponsesUntilTheStoreConfirmsTheSessionIsAlive) {
    Plant plant;
    Caller caller(plant);
    caller.greet();
    plant.store.confirms = false;
    plant.pass(seconds(3));
    caller.ask(Operation::exists, path_body("/"));
    EXPECT_TRUE(caller.has_more()) << "within a third of its timeout";
    caller.next();
    plant.pass(seconds(1));
    caller.ask(Operation::exists, path_body("/"));
    caller.ask(Operation::ping, {});
    EXPECT_FALSE(caller.has_more());
    plant.store.confirms = true;
    plant.pass(seconds(1));
    EXPECT_EQ(caller.next().code, Code::ok);
    EXPECT_EQ(caller.next().xid, ping_xid);
    plant.store.confirms = false;
    plant.pass(seconds(4));
    caller.ask(Operation::ping, {});
    EXPECT_FALSE(caller.has_more());
    plant.pass(seconds(4));
    EXPECT_TRUE(caller.is_over()) << "the client may as well look for another server";
}

/// A silent client may only be paused, so it must be served until its session times out.
TEST(ZooKeeperServer, RespondsToAClientAfterALongSilence) {
    Plant plant;
    Caller caller(plant);
    caller.greet();
    plant.store.confirms = false;
    plant.pass(seconds(8));
    caller.ask(Operation::exists, path_body("/"));
    plant.turn();
    EXPECT_FALSE(caller.has_more());
    EXPECT_FALSE(caller.is_over());
    plant.store.confirms = true;
    plant.pass(seconds(1));
    EXPECT_EQ(caller.next().code, Code::ok);
}

TEST(ZooKeeperServer, ClosesTheConnectionIfTheOutcomeOfAWriteIsUnknown) {
    Plant plant;
    Caller caller(plant);
    caller.greet();
    plant.store.loses = true;
    caller.ask(Operation::create, create_body("/a"));
    EXPECT_FALSE(caller.has_more());
    EXPECT_TRUE(caller.is_over());
}

TEST(ZooKeeperServer, ExpiresSilentSessions) {
    Plant plant;
    Caller silent(plant);
    silent.greet();
    Caller caller(plant);
    caller.greet();
    EXPECT_EQ(silent.call(Operation::create, create_body("/silent", "", 1)).code, Code::ok);
    EXPECT_EQ(caller.call(Operation::exists, path_body("/silent", true)).code, Code::ok);
    for (int i = 0; i < 4; ++i) {
        plant.pass(seconds(3));
        caller.ask(Operation::ping, {});
        plant.turn();
    }
    EXPECT_TRUE(silent.is_over());
    EXPECT_FALSE(caller.is_over());
    std::vector<std::int32_t> xids;
    while (caller.has_more()) xids.push_back(caller.next().xid);
    EXPECT_EQ(std::count(xids.begin(), xids.end(), event_xid), 1);
}

TEST(ZooKeeperServer, ClosesASessionOnRequestAndAcknowledges) {
    Settings settings;
    settings.words = {"*"};
    Plant plant(settings);
    Caller caller(plant);
    caller.greet();
    caller.call(Operation::create, create_body("/mine", "", 1));
    caller.ask(Operation::close_session, {});
    EXPECT_EQ(caller.next().code, Code::ok);
    EXPECT_TRUE(caller.is_over());
    EXPECT_EQ(plant.store.tree().find("/mine"), nullptr);
    EXPECT_EQ(plant.store.sessions(), 0u);
    Caller people(plant);
    people.write("dump");
    EXPECT_TRUE(people.text().starts_with("Sessions on this server (0)"));
}

TEST(ZooKeeperServer, ClosesTheConnectionOnAnUnknownOperationOrProtocol) {
    Plant plant;
    Caller caller(plant);
    caller.greet();
    EXPECT_EQ(caller.call(static_cast<Operation>(77), {}).code, Code::unknown_operation);
    EXPECT_TRUE(caller.is_over());
    Caller garbage(plant);
    garbage.write("GET / HTTP/1.1\r\n");
    EXPECT_TRUE(garbage.is_over());
}

TEST(ZooKeeperServer, AppliesBackpressureToAClientThatDoesNotRead) {
    Settings settings;
    settings.most_bytes_before_answers = 10'000;
    settings.most_under_way = 10;
    Plant plant(settings);
    Caller caller(plant);
    caller.greet();
    caller.call(Operation::create, create_body("/long", std::string(5'000, 'x')));
    caller.sleep();
    for (int i = 0; i < 100; ++i) caller.ask(Operation::get_data, path_body("/long"));
    plant.turn();
    EXPECT_FALSE(plant.server.wants_more(caller.id()));
    EXPECT_LT(plant.server.output(caller.id(), plant.now).bytes.size(), 20'000u);
}

TEST(ZooKeeperServer, ReleasesTheBufferOfACompletedLargeRequest) {
    const auto taken = [] {
        const auto heap = mallinfo2();
        return heap.uordblks + heap.hblkhd;
    };
    Plant plant;
    Caller caller(plant);
    caller.greet();
    const std::size_t before = taken();
    caller.call(Operation::ping, std::string(1'000'000, 'x'));
    EXPECT_LT(taken(), before + 500'000);
}

TEST(ZooKeeperServer, ServesReadOnlyClientsWithoutAQuorum) {
    Plant plant;
    Caller writer(plant);
    writer.greet();
    writer.call(Operation::create, create_body("/a", "x"));
    Caller reader(plant);
    reader.greet({}, 0, Caller::ReadOnly::accepted);
    EXPECT_FALSE(reader.only_reads);
    plant.store.serves_as.reset();
    plant.turn();
    EXPECT_TRUE(reader.is_over()) << "it is to look for a better one";
    EXPECT_FALSE(writer.is_over());
    Caller again(plant);
    again.greet(reader.session, 0, Caller::ReadOnly::accepted);
    EXPECT_TRUE(again.only_reads);
    EXPECT_EQ(again.session.id, reader.session.id);
    EXPECT_EQ(again.call(Operation::get_data, path_body("/a")).code, Code::ok);
    EXPECT_EQ(again.call(Operation::create, create_body("/b")).code, Code::only_read);
    Caller other(plant);
    other.greet();
    EXPECT_TRUE(other.is_over()) << "it didn't say that it accepts that";
    plant.store.serves_as = Store::Mode::follower;
    plant.turn();
    EXPECT_TRUE(again.is_over()) << "now it can be served as a whole";
}

TEST(ZooKeeperServer, OnQuorumLossRejectsPendingConnectsUnlessTheyAllowReadOnlyMode) {
    Plant plant;
    Caller writer(plant);
    writer.greet();
    writer.call(Operation::create, create_body("/a", "x"));
    plant.store.holds = true;
    Caller caller(plant);
    caller.greet();
    Caller reader(plant);
    reader.greet({}, 0, Caller::ReadOnly::accepted);
    reader.ask(Operation::get_data, path_body("/a"));
    EXPECT_FALSE(caller.is_over());
    EXPECT_FALSE(reader.has_more());
    plant.store.serves_as.reset();
    EXPECT_TRUE(caller.is_over());
    const std::string text = reader.text();
    constexpr std::size_t greeting_bytes = 41;
    ASSERT_GT(text.size(), greeting_bytes) << "its request is answered, too";
    EXPECT_EQ(text[greeting_bytes - 1], 1) << "read-only";
    plant.store.holds = false;
    EXPECT_FALSE(reader.has_more());
    EXPECT_EQ(plant.store.sessions(), 1u) << "those that came too late are closed";
}

TEST(ZooKeeperServer, EnforcesTheRequestSizeLimit) {
    for (const std::size_t bound : {std::size_t{100}, longest_frame, std::size_t{16} << 20}) {
        Settings settings;
        settings.most_request_bytes = bound;
        Plant plant(settings);
        Caller caller(plant);
        caller.greet();
        constexpr std::size_t header_bytes = 8;
        EXPECT_EQ(caller.call(Operation::ping, std::string(bound - header_bytes, 'x')).xid,
                  ping_xid);
        caller.ask(Operation::ping, std::string(bound - header_bytes + 1, 'x'));
        EXPECT_FALSE(caller.has_more());
        EXPECT_TRUE(caller.is_over());
    }
}

TEST(ZooKeeperServer, DeliversAWatchEventQueuedBehindALargeResponse) {
    Settings settings;
    settings.most_bytes_waiting = 1000;
    Plant plant(settings);
    Caller writer(plant);
    writer.greet();
    writer.call(Operation::create, create_body("/long", std::string(100'000, 'x')));
    Caller reader(plant);
    reader.greet();
    reader.ask(Operation::get_data, path_body("/long", true));
    writer.call(Operation::set_data, set_body("/long", ""));
    EXPECT_EQ(reader.next().reader().buffer().size(), 100'000u);
    EXPECT_EQ(reader.next().xid, event_xid);
}

TEST(ZooKeeperServer, ReadsOneRequestPerClientWhenOverTheGlobalByteLimit) {
    Settings settings;
    settings.most_bytes_of_all = 1000;
    Plant plant(settings);
    Caller many(plant);
    many.greet();
    Caller few(plant);
    few.greet();
    plant.store.holds = true;
    for (int i = 0; i < 100; ++i)
        many.ask(Operation::set_data, set_body("/", std::string(100, 'x')));
    EXPECT_FALSE(plant.server.wants_more(many.id()));
    EXPECT_TRUE(plant.server.wants_more(few.id()));
    few.ask(Operation::set_data, set_body("/", "y"));
    EXPECT_FALSE(plant.server.wants_more(few.id()));
    plant.store.holds = false;
    EXPECT_EQ(few.next().code, Code::ok);
    for (int i = 0; i < 100; ++i) EXPECT_EQ(many.next().code, Code::ok);
    EXPECT_TRUE(plant.server.wants_more(many.id()));
}

TEST(ZooKeeperServer, ClosesConnectionsThatSendNoConnectRequest) {
    Plant plant;
    Caller caller(plant);
    EXPECT_FALSE(caller.is_over());
    EXPECT_EQ(plant.server.due(), seconds(10));
    plant.pass(seconds(10));
    EXPECT_TRUE(caller.is_over());
}

}  // namespace
}  // namespace quorate::zookeeper
