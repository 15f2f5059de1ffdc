// The mechanism of consensus/fields.h, on the descriptions of real records.
#include <gtest/gtest.h>

#include "consensus/machine_fields.h"
#include "consensus/registry_parts.h"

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

template <class Schema, class Record>
void expect_close_measure(const Record& record) {
    FlatBuilder message(1024);
    write_record(message.initRoot<Schema>(), record);
    const std::size_t encoded = message.finish().size() / word_bytes;
    const std::size_t measured = 1 + record_words<Schema>(record);
    EXPECT_GE(measured, encoded);
    EXPECT_LE(measured, 2 * encoded);
}

TEST(Fields, MeasureAtLeastTheEncodedSizeAndNotMuchMore) {
    // Eight bytes of text need a second word for the terminator.
    const std::string text = "12345678";
    const MemberRecord member{
        {1, 1}, text, text, Role::member, std::vector(16, Property{text, text})};
    expect_close_measure<schema_log::Founding>(Founding{{3, 1}, 1, {}, std::vector(9, member)});
    expect_close_measure<schema_log::ControlMachine>(ControlMachine{
        .from = member.id, .machine = text, .waived = std::vector<std::uint64_t>(50)});
    // This description is a template on the Mode.
    expect_close_measure<schema_log::RegistryPart>(registry::Part(registry::Create{
        .path = text, .data = Payload(text), .access = std::vector(16, registry::Access{text})}));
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
        const auto decoded = decode(encode(Resize{requester, 1, size}));
        return decoded ? std::string() : decoded.error().message;
    };
    EXPECT_EQ(rejection_with(GroupSpec::max_size, {1, 1}), "");
    EXPECT_EQ(rejection_with(GroupSpec::max_size + 1, {1, 1}),
              "cannot decode the log entry: invalid Size");
    EXPECT_EQ(rejection_with(3, {}), "cannot decode the log entry: missing Requester");
}

}  // namespace
}  // namespace quorate::consensus
