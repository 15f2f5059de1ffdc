// The mechanism of consensus/fields.h, on the descriptions of real records.
#include <gtest/gtest.h>

#include "consensus/command_fields.h"
#include "consensus/shared_fields.h"

namespace quorate::consensus {
namespace {

/// Returns the reason why decoding rejects `reader`, or an empty string if it accepts it.
template <class Record, class Reader>
std::string rejection_of(Reader reader) {
    try {
        Record record;
        read_record(reader, nullptr, record);
        return "";
    } catch (const Invalid& invalid) {
        return invalid.what;
    }
}

TEST(Fields, MeasureAtLeastTheEncodedSizeAndNotMuchMore) {
    const MemberId member{1, 1};
    // Eight bytes of text need a second word for the terminator.
    const std::vector<std::string> names(16, "12345678");
    const std::vector<Command> commands{
        Leave{member, Departure::left, 1, std::vector<SentCount>(50)},
        SetProperties{member, std::vector<Property>(16, {names[0], names[0]})},
        OpenPoll{.poll = {2, 1}, .requester = member, .topic = names[0], .voters = names},
        ControlMachine{.from = member, .machine = "m", .waived = std::vector<std::uint64_t>(50)}};
    for (const Command& command : commands) {
        const std::size_t measured = 1 + record_words<schema_log::Command>(command);
        const std::size_t encoded = encode(command).size() / word_bytes;
        EXPECT_GE(measured, encoded) << command.index();
        EXPECT_LE(measured, 2 * encoded) << command.index();
    }
}

TEST(Fields, CheckAnEnumeratorBeforeNarrowingIt) {
    FlatBuilder message(32);
    auto encoded = message.initRoot<schema_log::MemberRecord>();
    write_record(encoded, MemberRecord{{1, 1}, "relay", "tcp://relay:1"});
    EXPECT_EQ(rejection_of<MemberRecord>(encoded.asReader()), "");
    encoded.setRole(to_schema<schema_log::Role>(256));
    EXPECT_EQ(rejection_of<MemberRecord>(encoded.asReader()), "invalid Role");
}

TEST(Fields, ApplyBoundsOnlyWhenDecodingAndNameTheField) {
    const auto rejection_with = [](std::uint32_t size, MemberId requester) {
        const Payload bytes = encode(Resize{requester, 1, size});
        return rejection_of<Command>(FlatReader(bytes.view()).root<schema_log::Command>());
    };
    EXPECT_EQ(rejection_with(GroupSpec::max_size, {1, 1}), "");
    EXPECT_EQ(rejection_with(GroupSpec::max_size + 1, {1, 1}), "invalid Size");
    EXPECT_EQ(rejection_with(3, {}), "missing Requester");
}

}  // namespace
}  // namespace quorate::consensus
