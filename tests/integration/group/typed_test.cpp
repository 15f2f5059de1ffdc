// Typed messages and topics. Cap'n Proto's own schema of schemas serves as the example.
#include "quorate/typed.h"

#include <capnp/schema.capnp.h>
#include <gtest/gtest.h>

#include <span>

#include "members.h"
#include "quorate/registry.h"

namespace quorate {
namespace {

using Schema = capnp::schema::Node;

TypedMessage<Schema>& filled(TypedMessage<Schema>&& message, const std::string& name) {
    message.root().setDisplayName(name);
    message.root().setId(42);
    return message;
}

Payload named(const std::string& name, std::size_t expected_bytes = 1024) {
    return std::move(filled(TypedMessage<Schema>(expected_bytes), name)).payload();
}

std::string topic_of(const std::string& name) {
    return std::move(filled(TypedMessage<Schema>(), name)).topic();
}

template <class Bytes>
std::string name_in(const Bytes& bytes) {
    std::string name;
    auto read = read_typed<Schema>(bytes, [&](Schema::Reader node) {
        name = node.getDisplayName().cStr();
        EXPECT_EQ(node.getId(), 42u);
    });
    return read ? name : "error: " + read.error().message;
}

TEST(Typed, what_is_built_is_read) {
    EXPECT_EQ(name_in(named("breaker 7")), "breaker 7");
}

TEST(Typed, a_node_holds_one) {
    testing::Room room(1);
    Group& group = room.leader().group;
    TypedMessage<Schema> limits;
    limits.root().setDisplayName("limits");
    limits.root().setId(42);
    ASSERT_TRUE(group.await(group.registry().create("/limits", std::move(limits).data())));
    EXPECT_EQ(name_in(group.registry().find("/limits").data()), "limits");
}

TEST(Typed, a_state_machine_reads_commands_and_snapshots_in_place) {
    struct Names : StateMachine {
        std::string read(std::string_view bytes) {
            EXPECT_EQ(reinterpret_cast<std::uintptr_t>(bytes.data()) % 8, 0u) << "needs a copy";
            return name_in(bytes);
        }
        std::string apply(std::string_view command, const CommandInfo&) override {
            return topic_of(all += read(command));
        }
        std::string snapshot() const override { return topic_of(all); }
        void restore(std::string_view snapshot) override { all = read(snapshot); }
        std::string all;
    } first, second;
    testing::Room room(1);
    Group& group = room.leader().group;
    {
        Replicated names(group, "names", first, {.snapshot_after_bytes = 1});
        for (std::size_t i = 1; i <= 50; ++i) {
            const auto done = group.await(names.submit(topic_of("x")));
            ASSERT_TRUE(done);
            EXPECT_EQ(name_in(done->data), std::string(i, 'x'));
        }
    }
    Replicated names(group, "names", second);
    ASSERT_TRUE(group.await(names.sync()));
    EXPECT_EQ(second.all, first.all);
}

TEST(Typed, a_message_that_outgrows_its_first_segment_is_whole) {
    const std::string long_name(10'000, 'x');
    EXPECT_EQ(name_in(named(long_name, 64)), long_name);
}

TEST(Typed, the_payload_is_the_standard_framing) {
    const Payload payload = named("breaker 7");
    ASSERT_EQ(payload.size() % sizeof(capnp::word), 0u);
    kj::ArrayInputStream stream(
        kj::arrayPtr(reinterpret_cast<const kj::byte*>(payload.view().data()), payload.size()));
    capnp::InputStreamMessageReader reader(stream);
    EXPECT_STREQ(reader.getRoot<Schema>().getDisplayName().cStr(), "breaker 7");
}

TEST(Typed, aligned_bytes_are_read_where_they_lie) {
    const Payload payload = named("breaker 7");
    const char* begin = payload.view().data();
    auto read = read_typed<Schema>(payload, [&](Schema::Reader node) {
        const char* name = node.getDisplayName().cStr();
        EXPECT_TRUE(name > begin && name < begin + payload.size());
    });
    EXPECT_TRUE(read);
}

TEST(Typed, unaligned_bytes_are_read_too) {
    const Payload payload = named("breaker 7");
    const auto shifted = std::make_shared<const std::string>("x" + payload.str());
    const std::string_view tail = std::string_view(*shifted).substr(1);
    EXPECT_EQ(name_in(Payload(tail, shifted)), "breaker 7");
}

TEST(Typed, the_topics_of_votes_and_actions_arrive_as_they_were_built) {
    using namespace std::chrono_literals;
    using testing::Member;
    testing::Room room(3,
                       [](CoordinatorOptions& options) { options.clock = ActionClock::monotonic; });
    std::vector<std::string> due;
    for (Member* member : room.pointers()) {
        member->group.on_vote_request([member](const VoteRequest& e) {
            member->asked.push_back(e);
            EXPECT_TRUE(member->group.send_vote(e.poll, name_in(e.topic) == "breaker 7"));
        });
        member->group.on_action_due(
            [&due](const ActionDue& e) { due.push_back(name_in(e.topic)); });
    }
    Group& group = room[0].group;
    ASSERT_TRUE(group.await(group.request_vote(topic_of("breaker 7"), {.timeout = 5s})));
    ASSERT_TRUE(room.await([&] { return room[1].results.size() == 1; }));
    EXPECT_EQ(room[1].results[0].outcome, Outcome::yes);

    ASSERT_TRUE(group.await(group.request_action(
        topic_of("breaker 7"), group.action_time() + 1500ms, {.timeout = 1s, .tolerance = 1s})));
    ASSERT_TRUE(room.await([&] { return due.size() == 3; }));
    EXPECT_EQ(due, std::vector<std::string>(3, "breaker 7"));
}

TEST(Typed, a_long_list_may_be_read_again_and_again) {
    TypedMessage<Schema> message;
    constexpr unsigned nodes = 60'000;
    message.root().initNestedNodes(nodes)[nodes - 1].setId(7);
    const Payload payload = std::move(message).payload();
    ASSERT_GT(payload.size(), std::size_t{900'000});
    auto read = read_typed<Schema>(payload, [](Schema::Reader node) {
        for (int times = 0; times < 1000; ++times) {
            ASSERT_EQ(node.getNestedNodes()[nodes - 1].getId(), 7u);
        }
    });
    EXPECT_TRUE(read);
}

TEST(Typed, a_small_message_can_not_stand_for_a_huge_one) {
    // Every element of a list leads to the same long text.
    TypedMessage<Schema> message(64 * 1024);
    constexpr unsigned nodes = 1000;
    auto list = message.root().initNestedNodes(nodes);
    list[nodes - 1].setName(std::string(20'000, 'x').c_str());
    std::string bytes = std::move(message).payload().str();
    // An element is two words: its id, and the pointer to its name, which counts from its own end.
    constexpr std::size_t element = 2 * sizeof(std::uint64_t);
    const std::size_t name = bytes.find("xxxx");
    ASSERT_NE(name, std::string::npos);
    const std::size_t last_pointer = name - sizeof(std::uint64_t);
    std::uint64_t pointer = 0;
    std::memcpy(&pointer, &bytes[last_pointer], sizeof pointer);
    for (std::uint64_t i = 1; i < nodes; ++i) {
        pointer += 2 * 4;  // two words further on; the offset stands above two bits
        std::memcpy(&bytes[last_pointer - i * element], &pointer, sizeof pointer);
    }
    auto read = read_typed<Schema>(Payload(bytes), [](Schema::Reader) { FAIL() << "20 MB of it"; });
    EXPECT_FALSE(read);
}

TEST(Typed, a_list_has_no_more_elements_without_bytes_than_a_message_has_room_for) {
    constexpr std::uint64_t most = (1 << 29) - 1;
    constexpr std::uint64_t header = 3ULL << 32, root = 2ULL << 48, list = 1;
    // Node's second pointer leads to its list of nodes.
    const std::uint64_t of_nothing[] = {header, root, 0, list | most << 35};
    const std::uint64_t of_empty_structs[] = {header + (1ULL << 32), root, 0, list | 7ULL << 32,
                                              most << 2};
    for (const auto words : {std::span<const std::uint64_t>(of_nothing),
                             std::span<const std::uint64_t>(of_empty_structs)}) {
        const std::string bytes(reinterpret_cast<const char*>(words.data()), words.size_bytes());
        unsigned nodes = 0;
        const auto read = read_typed<Schema>(
            bytes, [&](Schema::Reader node) { nodes = node.getNestedNodes().size(); });
        EXPECT_FALSE(read) << nodes;
    }
}

TEST(Typed, what_is_no_message_is_an_error_whatever_it_is) {
    for (const std::string& bytes :
         {std::string(), std::string("voltage 0.97"), std::string(8, '\xff'),
          std::string(64, '\xff'), std::string(4096, '\x7f')}) {
        auto read = read_typed<Schema>(Payload(bytes), [](Schema::Reader node) {
            EXPECT_EQ(node.getDisplayName().size(), 0u);
        });
        ASSERT_FALSE(read) << bytes.size() << " bytes";
        EXPECT_EQ(read.error().code, ErrorCode::bad_argument);
    }
}

TEST(Typed, a_damaged_message_is_an_error_or_another_message_but_never_more) {
    const std::string whole = named("breaker 7").str();
    for (std::size_t i = 0; i < whole.size(); ++i) {
        for (const int flip : {0x01, 0x80, 0xff}) {
            std::string damaged = whole;
            damaged[i] = static_cast<char>(damaged[i] ^ flip);
            (void)read_typed<Schema>(Payload(damaged), [](Schema::Reader node) {
                (void)node.getDisplayName().size();
                (void)node.getNestedNodes().size();
            }).ok();
        }
    }
}

}  // namespace
}  // namespace quorate
