// Packing must restore the exact entries, and the decoder must reject inconsistent lists.
#include <capnp/any.h>
#include <gtest/gtest.h>
#include <wire.capnp.h>

#include "consensus/flat_message.h"
#include "tests/unit/wire/samples.h"
#include "wire/prefix.h"

namespace quorate::wire {
namespace {

using PackedBuilder = schema::wire::PackedEntries::Builder;

Payload encode_append(const raft::Append& message, bool is_packed) {
    return encode(frame_of(RaftFrame{.message = message, .is_packed = is_packed}));
}

void add_command(raft::Append& to, Payload data, raft::Term term = 7,
                 raft::EntryKind kind = raft::EntryKind::command) {
    const raft::Index index = to.entries.back().index + 1;
    to.entries.push_back(
        {term, index, kind, static_cast<std::uint32_t>(index * 0x9e3779b9), std::move(data), {}});
}

raft::Append append_with_ballots(std::uint64_t polls, std::uint64_t voters) {
    raft::Append message = append(0, 0);
    for (std::uint64_t poll = 1; poll <= polls; ++poll) {
        for (std::uint64_t voter = 1; voter <= voters; ++voter) {
            add_command(message, consensus::encode(consensus::CastVote{
                                     {2, poll}, member(voter), voter % 3 == 0, voter % 3 == 1}));
        }
    }
    return message;
}

/// Compares the plain encodings, which hold each entry's term, kind, checksum and data.
void expect_unpacked_exactly(const raft::Append& message) {
    const Frame frame = std::get<Frame>(decode(encode_append(message, true), group_name));
    const auto& raft = std::get<RaftFrame>(frame.body);
    EXPECT_TRUE(raft.is_packed);
    EXPECT_EQ(encode_append(std::get<raft::Append>(raft.message), false).view(),
              encode_append(message, false).view());
}

/// Returns why the decoder rejects packed_append() after `change`, or "accepted".
template <class Change>
std::string verdict_after(Change change, const DecodeLimits& limits = {}) {
    const Payload good = encode(frame_of(packed_append()));
    consensus::FlatReader reader(good.view().substr(prefix_bytes));
    consensus::FlatBuilder copy(1024, 1);
    copy.setRoot(reader.root<schema::wire::Frame>());
    auto message = copy.getRoot<schema::wire::Frame>().getBody().getAppend();
    change(message, capnp::AnyStruct::Builder(kj::cp(message))
                        .getPointerSection()[2]
                        .getAs<schema::wire::PackedEntries>());
    const auto decoded = decode(copy.finish(prefix), group_name, limits);
    const auto* error = std::get_if<DecodeError>(&decoded);
    return error != nullptr ? error->detail : "accepted";
}

TEST(PackedEntries, RestoreTheBytesAndChecksumsOfAllEntries) {
    expect_unpacked_exactly(std::get<raft::Append>(packed_append().message));
    expect_unpacked_exactly(append_with_ballots(20, 50));
}

TEST(PackedEntries, CarryMoreVotersThanACodeCanName) {
    expect_unpacked_exactly(append_with_ballots(1, 8200));
}

TEST(PackedEntries, KeepEntriesThatOnlyResembleBallots) {
    raft::Append message = append_with_ballots(1, 2);
    const Payload ballot = message.entries.back().data;
    for (std::size_t bit = 0; bit < 8 * ballot.size(); ++bit) {
        std::string bytes = ballot.str();
        bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << bit % 8));
        add_command(message, Payload(std::move(bytes)));
    }
    add_command(message, Payload(ballot.str() + std::string(8, '\0')));
    add_command(message, ballot, 7, raft::EntryKind::application);
    message.term = 8;
    add_command(message, ballot, 8);
    add_command(message, ballot, 8);
    expect_unpacked_exactly(message);
}

TEST(PackedEntries, TakeSixBytesForEachFurtherBallotOfAKnownVoter) {
    const auto size = [](std::uint64_t polls) {
        return encode_append(append_with_ballots(polls, 24), true).size();
    };
    EXPECT_EQ(size(3) - size(2), sizeof(PollId) + 24 * 6);
}

TEST(PackedEntries, AreUsedOnlyIfTheyAreShorter) {
    for (const raft::Append& message : {append(3, 72), append_with_ballots(1, 1)})
        EXPECT_EQ(encode_append(message, true).view(), encode_append(message, false).view());
    const raft::Append message = append_with_ballots(1, 2);
    EXPECT_LT(encode_append(message, true).size(), encode_append(message, false).size());
}

TEST(PackedEntries, LeaveAHeartbeatForAReaderOfTheDeclaredFields) {
    (void)verdict_after([](schema::wire::Append::Builder message, PackedBuilder) {
        EXPECT_FALSE(message.hasEntries());
        EXPECT_EQ(message.getPrevIndex(), 100U);
    });
}

// The flag fills a gap, and the pointer exists only in packed Appends.
TEST(PackedEntries, AddNoBytesToOtherFrames) {
    EXPECT_EQ(capnp::sizeInWords<schema::wire::Frame>(), 12U);
    EXPECT_EQ(capnp::sizeInWords<schema::wire::Append>(), 11U);  // heldByAll is the last
}

TEST(PackedEntries, AreRejectedIfACodeRefersToNothing) {
    // The codes are: no-op, configuration, ballot, ballot, ExpirePoll, ballot, ballot.
    const auto with_code = [](unsigned position, std::uint16_t code) {
        return verdict_after(
            [&](auto, PackedBuilder packed) { packed.getCodes().set(position, code); });
    };
    const std::string incomplete = "a packed ballot lacks its checksum, poll or voter";
    EXPECT_EQ(with_code(3, 2 << 3), "accepted");
    EXPECT_EQ(with_code(3, 3 << 3), incomplete) << "a fourth voter";
    EXPECT_EQ(with_code(2, 0), incomplete) << "a ballot before the first poll";
    EXPECT_EQ(with_code(3, 4), incomplete) << "a fourth poll";
    EXPECT_EQ(with_code(4, 0), incomplete) << "a fifth checksum";
    EXPECT_EQ(with_code(3, 3), "a packed entry is missing");
}

TEST(PackedEntries, AreRejectedIfTheirListsAreInconsistent) {
    const std::string uneven = "the lists of packed entries differ in length";
    EXPECT_EQ(verdict_after([](auto, PackedBuilder packed) { packed.initChecksums(5); }), uneven);
    EXPECT_EQ(verdict_after([](auto, PackedBuilder packed) { packed.initOthers(0); }), uneven);
    EXPECT_EQ(verdict_after([](auto message, PackedBuilder) { message.initEntries(1); }),
              "an Append has both plain and packed entries");
    EXPECT_EQ(verdict_after([](auto, PackedBuilder packed) { packed.getOthers()[2].setTerm(8); }),
              "invalid or inconsistent fields in a Raft message");
}

TEST(PackedEntries, CountTowardsTheLimitOfEntries) {
    const auto unchanged = [](auto, auto) {};
    EXPECT_EQ(verdict_after(unchanged, {.entries = 7}), "accepted");
    EXPECT_EQ(verdict_after(unchanged, {.entries = 6}), "too many entries in an Append");
}

}  // namespace
}  // namespace quorate::wire
