// A flat frame decodes to the same values as the ordinary encoding, and damage never makes it
// unsound.
#include "wire/flat_frames.h"

#include <gtest/gtest.h>

#include "raft/validate.h"
#include "tests/protocol/kept_bytes.h"
#include "tests/unit/payload_lists.h"
#include "tests/unit/wire/samples.h"

namespace quorate::wire {
namespace {

Header header_with_every_field() {
    return {group_name, header().incarnation, member(1), member(2), 3, 4, 5, true};
}

/// Has five entries in three runs, the last of which is `last`.
raft::Append append_of_runs(const base::PayloadList& last = payload_list_of({"d", "ef"})) {
    raft::Append result = append(0, 0);
    result.prev_token = 21;
    result.prev_checksum = 22;
    result.hand_over = raft::HandOver::unneeded;
    result.disk_stalled = result.silent_holder = true;
    result.held_by_all = 98;
    result.entries.clear();
    const base::PayloadList split = payload_list_of({"a", "nine byte", "bc"}).part(1, 2);
    result.entries.append(raft::Run{6, 101, raft::EntryKind::command, 0, split, nullptr});
    result.entries.push_back({7, 103, raft::EntryKind::application, 30, {}, nullptr});
    result.entries.append(raft::Run{7, 104, raft::EntryKind::application, 40, last, nullptr});
    return result;
}

RaftFrame reply_with_every_field() {
    using std::chrono::microseconds;
    const raft::AppendReply reply{7,
                                  true,
                                  102,
                                  101,
                                  6,
                                  true,
                                  true,
                                  base::Nanos(12),
                                  13,
                                  true,
                                  base::Nanos(14),
                                  microseconds(15),
                                  true,
                                  true,
                                  raft::Attention::lapsed,
                                  {102, 7, 16, 17}};
    return {.message = reply, .raw = base::Nanos(18), .held_for = microseconds(200)};
}

Payload flat_bytes_of(const RaftFrame& frame) {
    return FlatEncoder().encode(header_with_every_field(), frame).whole();
}

raft::Append decoded_append(const Payload& bytes) {
    const Frame frame = std::get<Frame>(decode(bytes, group_name));
    return std::get<raft::Append>(std::get<RaftFrame>(frame.body).message);
}

/// The ordinary encoding writes every field, so it serves to compare two frames.
void expect_decodes_to(const base::OutgoingFrame& flat, const Frame& sent) {
    const auto read = decode(flat.whole(), group_name);
    ASSERT_TRUE(std::holds_alternative<Frame>(read)) << std::get<DecodeError>(read).detail;
    EXPECT_TRUE(encode(std::get<Frame>(read)) == encode(sent));
}

TEST(FlatFrames, CarryEveryFieldAndNoneOfThePreviousFrame) {
    raft::Append heartbeat;
    heartbeat.term = 1;
    FlatEncoder encoder;
    const Tick tick{base::Nanos(1), base::Nanos(2), base::Nanos(3), base::Nanos(4)};
    const base::PayloadList plain = payload_list_of({"a counter and more", "rest"});
    const auto with_head = base::PayloadList::from(plain.stored(), plain.starts(), {9, 1});
    for (const RaftFrame& full :
         {RaftFrame{append_of_runs(with_head.value()), tick}, reply_with_every_field()}) {
        ASSERT_TRUE(can_be_flat(full));
        const Header from = header_with_every_field();
        expect_decodes_to(encoder.encode(from, full), {from, full});
    }
    for (const RaftFrame& bare : {RaftFrame{heartbeat}, RaftFrame{raft::AppendReply{}}})
        expect_decodes_to(encoder.encode(header(), bare), frame_of(bare));
}

TEST(FlatFrames, OfLevel9DecodeToTheirOriginalValues) {
    const Tick tick{base::Nanos(1), base::Nanos(2), base::Nanos(3), base::Nanos(4)};
    const base::PayloadList plain = payload_list_of({"a counter and more", "rest"});
    const auto with_head = base::PayloadList::from(plain.stored(), plain.starts(), {9, 1});
    const std::vector<RaftFrame> frames{{append_of_runs(with_head.value()), tick},
                                        reply_with_every_field()};
    const std::vector<std::string> kept = kept_bytes(
        "9/flat_frames.txt", {flat_bytes_of(frames[0]).str(), flat_bytes_of(frames[1]).str()});
    ASSERT_EQ(kept.size(), frames.size());
    for (std::size_t i = 0; i < kept.size(); ++i)
        expect_decodes_to(Payload(kept[i]), {header_with_every_field(), frames[i]});
}

TEST(ForwardedRun, OfLevel9KeepsItsOffsets) {
    const std::string starts("\0\0\0\0\x60\0\0\0", 8);
    const Payload buffer(std::string(112, 'x'));
    const Payload sent = encode(frame_of(Proposals{{{45, buffer, starts}}}));
    for (const Payload& bytes :
         {sent, Payload(kept_bytes("9/forwarded_run.txt", {sent.str()}).at(0))}) {
        const Frame read = std::get<Frame>(decode(bytes, ""));
        const Proposal& proposal = std::get<Proposals>(read.body).each.at(0);
        EXPECT_EQ(proposal.request, 45U);
        EXPECT_EQ(proposal.command, buffer);
        EXPECT_EQ(proposal.starts, starts);
    }
}

TEST(FlatFrames, KeepRunsThatTheOrdinaryEncodingSplits) {
    const RaftFrame sent{append_of_runs()};
    const raft::Append flat = decoded_append(flat_bytes_of(sent));
    const raft::Append ordinary = decoded_append(encode(frame_of(sent)));
    EXPECT_EQ(flat.entries.runs().size(), 3U);
    for (const raft::Append& read : {flat, ordinary}) {
        EXPECT_EQ(read.held_by_all, 98U);
        std::string text;
        for (const raft::Entry& entry : read.entries) {
            text += std::to_string(entry.index) + ":" + std::to_string(entry.checksum) + ":" +
                    entry.data.str() + " ";
        }
        EXPECT_EQ(text, "101:0:nine byte 102:0:bc 103:30: 104:40:d 105:41:ef ");
    }
}

TEST(FlatFrames, ReferToALongLastRunOnlyIfItOwnsItsBuffer) {
    FlatEncoder encoder;
    for (std::size_t size = 2000; size <= 2008; ++size) {
        const std::string data(size, 'x');
        const base::PayloadList owned = payload_list_of({"first", data});
        const RaftFrame referring{append_of_runs(owned)};
        const base::OutgoingFrame sent = encoder.encode(header(), referring);
        EXPECT_TRUE(sent.rest.view().data() == owned.stored().view().data());
        expect_decodes_to(sent, frame_of(referring));

        const RaftFrame copying{append_of_runs(Payload(data, nullptr))};
        EXPECT_EQ(encoder.encode(header(), copying).rest.size(), 0U);
        expect_decodes_to(encoder.encode(header(), copying), frame_of(copying));
    }
}

TEST(FlatFrames, ExcludeWhatNeedsAPointer) {
    EXPECT_FALSE(can_be_flat(append(1, 1))) << "a no-op and a configuration";
    raft::Append ballots = std::get<raft::Append>(packed_append().message);
    ballots.entries.drop_front(2);
    ballots.prev_index += 2;
    ballots.prev_term = 7;
    EXPECT_FALSE(can_be_flat(ballots));
    EXPECT_FALSE(can_be_flat(RaftFrame{.message = raft::AppendReply{}, .clock = ClockReport{}}));
    EXPECT_FALSE(can_be_flat(RaftFrame{.message = raft::AppendReply{}, .wall = WallSample{}}));
    EXPECT_FALSE(can_be_flat(RaftFrame{raft::TimeoutNow{7}}));
}

TEST(FlatFrames, AreCheckedForTheirGroupSenderAndLimits) {
    const Payload bytes = flat_bytes_of({append_of_runs()});
    const auto drop = [](const std::variant<Frame, DecodeError>& read) {
        const auto* error = std::get_if<DecodeError>(&read);
        return error != nullptr ? std::optional(error->drop) : std::nullopt;
    };
    EXPECT_EQ(drop(decode(bytes, "feeder.B")), Drop::other_group);
    EXPECT_EQ(drop(decode(bytes, group_name, {.frame_bytes = bytes.size() - 1})), Drop::too_large);
    EXPECT_EQ(drop(decode(bytes, group_name, {.entries = 4})), Drop::garbage);
    EXPECT_EQ(drop(decode(bytes, group_name, {.entries = 5})), std::nullopt);
    Header anonymous = header();
    anonymous.sender = {};
    EXPECT_EQ(drop(decode(FlatEncoder().encode(anonymous, append_of_runs()).whole(), group_name)),
              Drop::garbage);
    raft::Append of_earlier_term = append_of_runs();
    of_earlier_term.term = 6;
    EXPECT_EQ(drop(decode(flat_bytes_of({of_earlier_term}), group_name)), Drop::garbage);
}

TEST(FlatFrames, AreRejectedIfTruncatedExceptBetweenRuns) {
    const auto accepted_lengths = [](const RaftFrame& frame) {
        const std::string whole = flat_bytes_of(frame).str();
        std::vector<std::size_t> entries;
        for (std::size_t size = 0; size < whole.size(); ++size) {
            const Payload bytes(whole.substr(0, size));
            if (std::holds_alternative<Frame>(decode(bytes, group_name)))
                entries.push_back(decoded_append(bytes).entries.size());
        }
        return entries;
    };
    EXPECT_EQ(accepted_lengths({append_of_runs()}), (std::vector<std::size_t>{0, 2, 3}));
    EXPECT_TRUE(accepted_lengths(reply_with_every_field()).empty());
}

void expect_rejected_or_sound(const Payload& bytes) {
    const auto read = decode(bytes, group_name);
    const auto* frame = std::get_if<Frame>(&read);
    if (frame == nullptr) return;
    const raft::Message& message = std::get<RaftFrame>(frame->body).message;
    EXPECT_TRUE(raft::is_sound(message));
    const auto* with_entries = std::get_if<raft::Append>(&message);
    if (with_entries == nullptr) return;
    const std::string_view all = bytes.view();
    for (auto entry = with_entries->entries.begin(); entry != with_entries->entries.end();
         ++entry) {
        const std::string_view data = entry.run().data.stored_view(entry.offset());
        EXPECT_TRUE(data.size() <= all.size() && all.find(data) != std::string_view::npos);
        EXPECT_EQ(entry->data.size(), entry.data_bytes());
    }
}

TEST(FlatFrames, AreRejectedOrSoundAfterAChangeOfAnyByte) {
    for (const RaftFrame& frame : {RaftFrame{append_of_runs()}, reply_with_every_field()}) {
        const std::string whole = flat_bytes_of(frame).str();
        for (std::size_t at = 0; at < whole.size(); ++at) {
            for (int value = 0; value < 256; ++value) {
                std::string changed = whole;
                changed[at] = static_cast<char>(value);
                expect_rejected_or_sound(Payload(std::move(changed)));
            }
            ASSERT_FALSE(HasFailure()) << at;
        }
    }
}

}  // namespace
}  // namespace quorate::wire
