// Log entries survive encoding and decoding, and oversized entries are rejected.
#include "codec/log_entries.h"

#include <gtest/gtest.h>

#include "consensus/flat_message.h"

namespace quorate::codec {
namespace {

MemberId numbered(std::uint64_t number) {
    return MemberId{1, number};
}

std::shared_ptr<const raft::Configuration> five_voters() {
    raft::Configuration five;
    for (std::uint64_t i = 1; i <= 5; ++i) five.voters.push_back(numbered(i));
    five.learners = {numbered(6)};
    five.witnesses = {numbered(5)};
    five.seats = 5;
    return std::make_shared<const raft::Configuration>(five);
}

/// Encodes and decodes `entry`. Returns nullopt if the decoder rejects it.
std::optional<raft::Entry> again(const raft::Entry& entry, std::size_t members = 100) {
    consensus::FlatBuilder builder(words_of(entry));
    write_entry(builder.initRoot<capn::Entry>(), entry);
    const Payload bytes = builder.finish();
    consensus::FlatReader reader(bytes.view());
    raft::Entry read;
    read.index = entry.index;
    if (!read_entry(reader.root<capn::Entry>(), bytes.owner(), members, read)) return std::nullopt;
    return read;
}

TEST(LogEntries, SurviveARoundTrip) {
    const std::vector<raft::Entry> entries{
        {7, 1, raft::EntryKind::noop, 0, {}, {}},
        {7, 2, raft::EntryKind::command, 0, Payload(std::string("open breaker 7")), {}},
        {8, 3, raft::EntryKind::application, 0, Payload(std::string(100000, 'x')), {}},
        {8, 4, raft::EntryKind::application, 0, {}, {}},  // a witness's copy has no payload
        {9, 5, raft::EntryKind::configuration, 0, {}, five_voters()}};
    for (const raft::Entry& entry : entries) {
        const auto read = again(entry);
        ASSERT_TRUE(read) << entry.index;
        EXPECT_EQ(read->term, entry.term);
        EXPECT_EQ(read->kind, entry.kind);
        EXPECT_EQ(read->data, entry.data);
        EXPECT_EQ(read->withheld(), entry.withheld());
        ASSERT_EQ(read->configuration != nullptr, entry.configuration != nullptr);
        if (entry.configuration) {
            EXPECT_EQ(*read->configuration, *entry.configuration);
        }
    }
}

TEST(LogEntries, AreRejectedIfTheConfigurationHasTooManyMembers) {
    const raft::Entry entry{9, 5, raft::EntryKind::configuration, 0, {}, five_voters()};
    EXPECT_TRUE(again(entry, 5));
    EXPECT_FALSE(again(entry, 4));
}

}  // namespace
}  // namespace quorate::codec
