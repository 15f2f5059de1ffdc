// Node operations, multi requests and ACLs, as seen by a client.
#include "tests/unit/zookeeper/caller.h"
#include "zookeeper/server/digest.h"

namespace quorate::zookeeper {
namespace {

/// Builds the body of a multi request.
class Several {
public:
    Several& add(Operation operation, std::string_view body) {
        head(operation, false);
        writer_.append(body);
        return *this;
    }
    std::string end() {
        head(Operation::failed, true);
        return body_;
    }

private:
    void head(Operation operation, bool is_last) {
        writer_.number(static_cast<std::int32_t>(operation));
        writer_.flag(is_last);
        writer_.number(-1);
    }
    std::string body_;
    RecordWriter writer_{body_};
};

struct Part {
    std::int32_t type = 0;
    bool is_last = false;
    std::int32_t code = 0;
};
Part next_part(RecordReader& reader) {
    return {reader.number(), reader.flag(), reader.number()};
}

void skip_stat(RecordReader& reader) {
    for (int word = 0; word < 68 / 4; ++word) reader.number();
}

std::string credentials(std::string_view user_and_password) {
    std::string body;
    RecordWriter writer(body);
    writer.number(0);
    writer.bytes("digest");
    writer.bytes(user_and_password);
    return body;
}

/// Returns the code of each operation in the response to a failed multi request.
std::vector<Code> codes_in(const Heard& heard) {
    EXPECT_EQ(heard.code, Code::ok) << "each part has its own";
    std::vector<Code> codes;
    RecordReader reader = heard.reader();
    while (!next_part(reader).is_last && !reader.broken()) {
        codes.push_back(static_cast<Code>(reader.number()));
    }
    EXPECT_FALSE(reader.broken());
    return codes;
}

std::string set_stat_body(std::string_view path, std::int64_t children_ever, std::int32_t version) {
    std::string body;
    RecordWriter writer(body);
    writer.bytes(path);
    writer.long_number(children_ever);
    writer.number(version);
    writer.number(3);
    writer.long_number(1'000);
    writer.long_number(2'000);
    return body;
}

/// Returns the body of a setACL request whose `entries` entries cycle through `users` users.
std::string set_access_body(std::string_view path, int entries, int users) {
    std::string body;
    RecordWriter writer(body);
    writer.bytes(path);
    writer.number(entries);
    for (int i = 0; i < entries; ++i) {
        writer.number(31);
        writer.bytes("digest");
        writer.bytes(std::to_string(i % users) + ":x");
    }
    writer.number(-1);
    return body;
}

struct ZooKeeperRequests : testing::Test {
    ZooKeeperRequests() { caller.greet(); }
    Plant plant;
    Caller caller{plant};
};

TEST_F(ZooKeeperRequests, NumberSequentialNodesByTheParentsCreationCount) {
    caller.call(Operation::create, create_body("/queue"));
    constexpr std::int32_t numbered = 2;
    EXPECT_EQ(
        caller.call(Operation::create, create_body("/queue/n-", "", numbered)).reader().string(),
        "/queue/n-0000000000");
    caller.call(Operation::create, create_body("/queue/other"));
    caller.call(Operation::remove, remove_body("/queue/other"));
    EXPECT_EQ(
        caller.call(Operation::create, create_body("/queue/", "", numbered)).reader().string(),
        "/queue/0000000002");
}

TEST_F(ZooKeeperRequests, DistinguishNullDataFromEmptyData) {
    caller.call(Operation::create, create_body("/empty", ""));
    EXPECT_EQ(caller.call(Operation::get_data, path_body("/empty")).reader().number(), 0);
    std::string none = set_body("/empty", "");
    none.replace(4 + 6, 4, "\xff\xff\xff\xff");  // the data length follows the path
    EXPECT_EQ(caller.call(Operation::set_data, none).code, Code::ok);
    EXPECT_EQ(caller.call(Operation::get_data, path_body("/empty")).reader().number(), -1);
}

TEST_F(ZooKeeperRequests, MultiIsAtomic) {
    const std::string good = Several()
                                 .add(Operation::create_and_stat, create_body("/a", "1"))
                                 .add(Operation::check, remove_body("/zookeeper/config", 0))
                                 .add(Operation::set_data, set_body("/a", "2", 0))
                                 .end();
    const Heard done = caller.call(Operation::several, good);
    RecordReader reader(done.body);
    EXPECT_EQ(next_part(reader).type, 15);
    EXPECT_EQ(reader.string(), "/a");
    skip_stat(reader);
    EXPECT_EQ(next_part(reader).type, 13);
    EXPECT_EQ(next_part(reader).type, 5);

    const std::string bad = Several()
                                .add(Operation::create, create_body("/b"))
                                .add(Operation::remove, remove_body("/a", 7))
                                .add(Operation::create, create_body("/c"))
                                .end();
    const Heard refused = caller.call(Operation::several, bad);
    EXPECT_EQ(refused.code, Code::ok) << "each part has its own";
    reader = refused.reader();
    for (const Code code : {Code::ok, Code::bad_version, Code::inconsistent}) {
        const Part part = next_part(reader);
        EXPECT_EQ(part.type, -1);
        EXPECT_EQ(part.code, static_cast<std::int32_t>(code));
        EXPECT_EQ(reader.number(), part.code);
    }
    EXPECT_TRUE(next_part(reader).is_last);
    EXPECT_EQ(caller.call(Operation::exists, path_body("/b")).code, Code::no_node);
}

TEST_F(ZooKeeperRequests, MultiReturnsAStatForEveryCreateExceptThePlainOne) {
    constexpr std::int32_t container = 4;
    const Heard done = caller.call(
        Operation::several, Several()
                                .add(Operation::create, create_body("/plain"))
                                .add(Operation::create_and_stat, create_body("/a", "data"))
                                .add(Operation::create_container, create_body("/b", "", container))
                                .end());
    RecordReader reader = done.reader();
    EXPECT_EQ(next_part(reader).type, 1);
    EXPECT_EQ(reader.string(), "/plain");
    for (const std::string_view path : {"/a", "/b"}) {
        EXPECT_EQ(next_part(reader).type, 15);
        EXPECT_EQ(reader.string(), path);
        EXPECT_EQ(reader.rest().substr(0, 68),
                  caller.call(Operation::exists, path_body(path)).body);
        skip_stat(reader);
    }
    EXPECT_TRUE(next_part(reader).is_last);
}

TEST_F(ZooKeeperRequests, MultiReadFailsIfItsResultsExceed64MiB) {
    caller.call(Operation::create, create_body("/a", std::string(1'000'000, 'x')));
    const auto read = [&](int count) {
        Several several;
        for (int i = 0; i < count; ++i) several.add(Operation::get_data, path_body("/a"));
        return caller.call(Operation::several_reads, several.end()).code;
    };
    EXPECT_EQ(read(68), Code::bad_arguments);
    EXPECT_EQ(read(67), Code::ok);
}

TEST_F(ZooKeeperRequests, CheckOutsideAMultiIsUnimplemented) {
    EXPECT_EQ(caller.call(Operation::check, remove_body("/")).code, Code::unknown_operation);
}

TEST_F(ZooKeeperRequests, AclMatchesAnySpellingOfAnIpv6Address) {
    caller.call(Operation::create, create_body("/a", "", 0, "ip", "FD00:0:0:0:0:0:0:7"));
    for (const auto& [address, code] :
         {std::pair("fd00::7", Code::ok), std::pair("fd00::8", Code::no_access)}) {
        Caller client(plant, address);
        client.greet();
        EXPECT_EQ(client.call(Operation::get_data, path_body("/a")).code, code);
        EXPECT_EQ(client.call(Operation::set_data, set_body("/a", "x")).code, code);
    }
}

TEST_F(ZooKeeperRequests, EmptyMultiCompletesEvenIfTheStoreIsStalled) {
    plant.store.holds = true;
    EXPECT_TRUE(codes_in(caller.call(Operation::several, Several().end())).empty());
}

TEST_F(ZooKeeperRequests, OversizedMultiFailsAtTheFirstExcessOperation) {
    const auto sets = [](std::size_t count) {
        Several several;
        for (std::size_t i = 0; i < count; ++i)
            several.add(Operation::set_data, set_body("/", "x"));
        return several.end();
    };
    std::vector<Code> expected(1024, Code::ok);
    expected.push_back(Code::bad_arguments);
    expected.push_back(Code::inconsistent);
    EXPECT_EQ(codes_in(caller.call(Operation::several, sets(1026))), expected);
    EXPECT_EQ(plant.store.tree().root().version, 0u);
    caller.call(Operation::several, sets(1024));
    EXPECT_EQ(plant.store.tree().root().version, 1024u);
}

TEST_F(ZooKeeperRequests, TreatAnOversizedPathAsAMissingNode) {
    std::string deep;
    for (int i = 0; i < 65; ++i) deep += "/a";
    for (const std::string& path : {"/" + std::string(4096, 'a'), deep}) {
        EXPECT_EQ(caller.call(Operation::create, create_body(path)).code, Code::bad_arguments);
        EXPECT_EQ(caller.call(Operation::set_data, set_body(path, "x")).code, Code::no_node);
        EXPECT_EQ(caller.call(Operation::remove, remove_body(path)).code, Code::no_node);
        EXPECT_EQ(caller.call(Operation::exists, path_body(path)).code, Code::no_node);
        const std::string several = Several()
                                        .add(Operation::create, create_body("/b"))
                                        .add(Operation::check, remove_body(path))
                                        .end();
        EXPECT_EQ(codes_in(caller.call(Operation::several, several)),
                  (std::vector{Code::ok, Code::no_node}));
    }
}

TEST_F(ZooKeeperRequests, RejectAnOversizedAcl) {
    const auto set = [&](int entries, int users) {
        caller.call(Operation::remove, remove_body("/a"));
        caller.call(Operation::create, create_body("/a"));
        return caller.call(Operation::set_access, set_access_body("/a", entries, users)).code;
    };
    EXPECT_EQ(set(64, 64), Code::ok);
    EXPECT_EQ(set(100, 64), Code::ok) << "the same entry counts once";
    EXPECT_EQ(set(65, 65), Code::unusable_access_list);
    EXPECT_EQ(set(30'000, 30'000), Code::unusable_access_list);
    const std::string id = std::string(1024, 'a') + ":x";
    EXPECT_EQ(caller.call(Operation::create, create_body("/b", "", 0, "digest", id)).code,
              Code::unusable_access_list);
}

TEST_F(ZooKeeperRequests, SetStatOverridesCountersAndTimesWithoutFiringWatches) {
    caller.call(Operation::create, create_body("/queue"));
    const std::int64_t made_at =
        caller.call(Operation::exists, path_body("/queue", true)).reader().long_number();
    const Heard set = caller.call(Operation::set_stat, set_stat_body("/queue", 50, 4));
    ASSERT_NE(set.xid, event_xid);
    RecordReader stat = set.reader();
    EXPECT_EQ(stat.long_number(), made_at);
    EXPECT_EQ(stat.long_number(), made_at);
    EXPECT_EQ(stat.long_number(), 1'000);
    EXPECT_EQ(stat.long_number(), 2'000);
    EXPECT_EQ(stat.number(), 4);
    stat.number();
    EXPECT_EQ(stat.number(), 3);
    EXPECT_FALSE(caller.has_more());
    EXPECT_EQ(caller.call(Operation::create, create_body("/queue/", "", 2)).reader().string(),
              "/queue/0000000050");

    const Heard among_others = caller.call(
        Operation::several, Several().add(Operation::set_stat, set_stat_body("/", 7, 0)).end());
    RecordReader reader = among_others.reader();
    EXPECT_EQ(next_part(reader).type, 1001);
    EXPECT_EQ(reader.rest().size(), 68u + 9u) << "a Stat, and the end";
    EXPECT_EQ(caller.call(Operation::set_stat, set_stat_body("/zookeeper/config", 1, 1)).code,
              Code::no_access);
}

TEST_F(ZooKeeperRequests, AcceptAVersionThatHasWrappedToNegative) {
    caller.call(Operation::create, create_body("/a"));
    caller.call(Operation::set_stat, set_stat_body("/a", 0, -7));
    EXPECT_EQ(caller.call(Operation::set_data, set_body("/a", "x", -7)).code, Code::ok);
    EXPECT_EQ(caller.call(Operation::remove, remove_body("/a", -7)).code, Code::bad_version);
    EXPECT_EQ(caller.call(Operation::remove, remove_body("/a", -6)).code, Code::ok);
}

TEST_F(ZooKeeperRequests, AreDeniedUntilTheClientAuthenticatesAsAUserInTheAcl) {
    EXPECT_EQ(caller.call(Operation::authenticate, credentials("ann:secret")).code, Code::ok);
    EXPECT_EQ(caller.call(Operation::create, create_body("/ann", "x", 0, "auth", "")).code,
              Code::ok);
    Caller eve(plant);
    eve.greet();
    EXPECT_EQ(eve.call(Operation::get_data, path_body("/ann")).code, Code::no_access);
    EXPECT_EQ(eve.call(Operation::set_data, set_body("/ann", "y")).code, Code::no_access);
    EXPECT_EQ(eve.call(Operation::create, create_body("/ann/child")).code, Code::no_access);
    EXPECT_EQ(eve.call(Operation::create, create_body("/own", "", 0, "auth", "")).code,
              Code::unusable_access_list)
        << "it has shown to be nobody";
    EXPECT_EQ(eve.call(Operation::authenticate, credentials("ann:secret")).code, Code::ok);
    EXPECT_EQ(eve.call(Operation::get_data, path_body("/ann")).code, Code::ok);
}

TEST_F(ZooKeeperRequests, SuperUserBypassesAcls) {
    Settings settings;
    settings.super_digest = user_digest("super:test");
    Plant other(settings);
    Caller ann(other);
    ann.greet();
    ann.call(Operation::authenticate, credentials("ann:secret"));
    ann.call(Operation::create, create_body("/ann", "x", 0, "auth", ""));
    Caller all(other);
    all.greet();
    EXPECT_EQ(all.call(Operation::set_data, set_body("/ann", "y")).code, Code::no_access);
    EXPECT_EQ(all.call(Operation::authenticate, credentials("super:test")).code, Code::ok);
    EXPECT_EQ(all.call(Operation::set_data, set_body("/ann", "y")).code, Code::ok);
    EXPECT_EQ(all.call(Operation::get_data, path_body("/ann")).code, Code::ok);
}

TEST_F(ZooKeeperRequests, TooManyLoginsCloseTheConnection) {
    int shown = 0;
    while (shown < 100 &&
           caller.call(Operation::authenticate, credentials("user-" + std::to_string(shown) + ":x"))
                   .code == Code::ok) {
        ++shown;
    }
    EXPECT_EQ(shown, 9);
    EXPECT_TRUE(caller.is_over());
}

TEST_F(ZooKeeperRequests, IpAclMatchesTheClientsSubnet) {
    caller.call(Operation::create, create_body("/near", "", 0, "ip", "10.0.0.0/8"));
    EXPECT_EQ(caller.call(Operation::set_data, set_body("/near", "x")).code, Code::ok);
    Caller far(plant, "192.168.0.1");
    far.greet();
    EXPECT_EQ(far.call(Operation::set_data, set_body("/near", "y")).code, Code::no_access);
}

TEST_F(ZooKeeperRequests, CannotModifyReservedNodes) {
    EXPECT_EQ(caller.call(Operation::get_data, path_body("/zookeeper/config")).code, Code::ok);
    EXPECT_EQ(caller.call(Operation::set_data, set_body("/zookeeper/config", "x")).code,
              Code::no_access);
    EXPECT_EQ(caller.call(Operation::remove, remove_body("/zookeeper/quota")).code,
              Code::bad_arguments);
    EXPECT_EQ(caller.call(Operation::create, create_body("/zookeeper/config/x")).code,
              Code::no_access);
    EXPECT_EQ(caller.call(Operation::create, create_body("/zookeeper")).code, Code::node_exists);
}

TEST_F(ZooKeeperRequests, CannotCreateChildrenOfEphemeralNodes) {
    caller.call(Operation::create, create_body("/mine", "", 1));
    EXPECT_EQ(caller.call(Operation::create, create_body("/mine/child")).code,
              Code::ephemeral_parent);
}

}  // namespace
}  // namespace quorate::zookeeper
