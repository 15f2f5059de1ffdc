#include "wire/packed_entries.h"

#include <capnp/any.h>

#include <algorithm>
#include <array>
#include <optional>

#include "base/check.h"
#include "base/little_endian.h"
#include "base/recycling.h"
#include "base/shared_array.h"
#include "codec/log_entries.h"
#include "wire/frame_reader.h"

namespace quorate::wire {

namespace {

// The positions of Frame.body and of PackedEntries among the pointers of their structs.
constexpr unsigned body_pointer = 1;
constexpr unsigned packed_pointer = 2;
static_assert(capn::Append::_capnpPrivate::pointerCount == packed_pointer,
              "a new pointer in Append must not take the position of PackedEntries");

// The parts of a code in PackedEntries.codes.
constexpr unsigned choice_mask = 3;
constexpr unsigned other_entry = 3;
constexpr unsigned next_poll_bit = 4;
constexpr unsigned voter_shift = 3;
constexpr std::size_t max_packed_voters = std::size_t{1} << (16 - voter_shift);

/// The fields of a CastVote. `choice` holds the bits `yes` and `unsynchronised`, in that order.
struct PackedBallot {
    PollId poll;
    MemberId voter;
    std::uint64_t choice = 0;
};

/// The words with which consensus::encode() begins a CastVote: a pointer to the Command, its
/// version and kind, an unused word, and a pointer to the five words of PackedBallot. They are
/// constants because all members must restore the same bytes, even if their schemas differ.
constexpr std::array<std::uint64_t, 4> cast_vote_head = {0x0001'0002'0000'0000, 0x0004'0001, 0,
                                                         0x0000'0005'0000'0000};
constexpr std::size_t cast_vote_words = cast_vote_head.size() + 5;
constexpr std::size_t cast_vote_bytes = 8 * cast_vote_words;

/// Returns the ballot in `entry`, or nullopt unless store_ballot() would restore the same bytes.
std::optional<PackedBallot> ballot_in(const raft::Entry& entry, raft::Term term_before) {
    if (entry.kind != raft::EntryKind::command || entry.data.size() != cast_vote_bytes ||
        entry.term != term_before)
        return std::nullopt;
    std::array<std::uint64_t, cast_vote_words> words{};
    for (std::size_t i = 0; i < words.size(); ++i)
        words[i] = base::load_le64(entry.data.view().data() + 8 * i);
    if (!std::equal(cast_vote_head.begin(), cast_vote_head.end(), words.begin()) ||
        words[8] >= other_entry)
        return std::nullopt;
    return PackedBallot{{words[4], words[5]}, {words[6], words[7]}, words[8]};
}

void store_ballot(const PackedBallot& ballot, char* at) {
    const auto store = [&at](std::uint64_t word) {
        base::store_le64(at, word);
        at += sizeof word;
    };
    for (const std::uint64_t word : cast_vote_head) store(word);
    for (const std::uint64_t word :
         {ballot.poll.high, ballot.poll.low, ballot.voter.high, ballot.voter.low, ballot.choice})
        store(word);
}

}  // namespace

bool is_worth_packing(const raft::Append& append) {
    std::size_t ballots = 0;
    raft::Term term = append.prev_term;
    for (const raft::Run& run : append.entries.runs()) {
        if (run.kind == raft::EntryKind::command && ballot_in(run.at(0), term) && ++ballots == 2)
            return true;
        term = run.term;
    }
    return false;
}

capn::Append::Builder init_packed_append(capn::Frame::Body::Builder body) {
    body.adoptAppend({});  // selects the union's member without allocating it
    return capnp::AnyStruct::Builder(kj::cp(body))
        .getPointerSection()[body_pointer]
        .initAsAnyStruct(capn::Append::_capnpPrivate::dataWordSize, packed_pointer + 1)
        .as<capn::Append>();
}

void write_packed_entries(capn::Append::Builder to, const raft::Append& append) {
    using consensus::count_of;
    auto packed = capnp::AnyStruct::Builder(kj::cp(to))
                      .getPointerSection()[packed_pointer]
                      .initAs<capn::PackedEntries>();
    auto codes = packed.initCodes(count_of(append.entries.size()));
    base::RecyclingVector<std::uint32_t> checksums;
    base::RecyclingVector<PollId> polls;
    base::RecyclingVector<MemberId> voters;
    base::RecyclingVector<raft::Entry> others;
    checksums.reserve(append.entries.size());
    unsigned position = 0;
    raft::Term term = append.prev_term;
    for (const raft::Entry& entry : append.entries) {
        QUORATE_CHECK(
            entry.index == append.prev_index + position + 1,
            "the entries of an Append must be consecutive, because their indexes are not sent");
        const std::optional<PackedBallot> ballot = ballot_in(entry, term);
        term = entry.term;
        if (!ballot || voters.size() == max_packed_voters) {
            others.push_back(entry);
            codes.set(position++, other_entry);
            continue;
        }
        const auto voter =
            static_cast<std::size_t>(std::ranges::find(voters, ballot->voter) - voters.begin());
        if (voter == voters.size()) voters.push_back(ballot->voter);
        const bool is_next_poll = polls.empty() || polls.back() != ballot->poll;
        if (is_next_poll) polls.push_back(ballot->poll);
        checksums.push_back(entry.checksum);
        codes.set(position++,
                  static_cast<std::uint16_t>(voter << voter_shift |
                                             (is_next_poll ? next_poll_bit : 0) | ballot->choice));
    }
    packed.setChecksums(kj::ArrayPtr<const std::uint32_t>(checksums.data(), checksums.size()));
    auto poll_ids = packed.initPolls(count_of(polls.size()));
    for (unsigned i = 0; i < polls.size(); ++i) consensus::write_id(poll_ids[i], polls[i]);
    consensus::write_ids(packed.initVoters(count_of(voters.size())), voters);
    if (others.empty()) return;
    auto entries = packed.initOthers(count_of(others.size()));
    for (unsigned i = 0; i < others.size(); ++i) codec::write_entry(entries[i], others[i]);
}

bool FrameReader::unpack_entries(capn::Append::Reader source, raft::Append& append) const {
    const auto pointers = capnp::AnyStruct::Reader(source).getPointerSection();
    if (pointers.size() <= packed_pointer || pointers[packed_pointer].isNull()) return false;
    require(append.entries.empty(), "an Append has both plain and packed entries");
    const auto packed = pointers[packed_pointer].getAs<capn::PackedEntries>();
    const auto codes = packed.getCodes();
    const auto checksums = packed.getChecksums();
    const auto polls = packed.getPolls();
    const auto voters = packed.getVoters();
    const auto others = packed.getOthers();
    require(codes.size() <= limits_.entries, "too many entries in an Append");
    require(std::uint64_t{checksums.size()} + others.size() == codes.size(),
            "the lists of packed entries differ in length");

    const std::shared_ptr<std::uint64_t[]> buffer =
        base::shared_array_for_overwrite<std::uint64_t>(cast_vote_words * checksums.size());
    append.entries.reserve(codes.size());
    raft::Index index = append.prev_index;
    raft::Term term = append.prev_term;
    unsigned ballots_read = 0;
    unsigned polls_read = 0;
    unsigned others_read = 0;
    for (const unsigned code : codes) {
        if ((code & choice_mask) == other_entry) {
            require(others_read < others.size(), "a packed entry is missing");
            append.entries.push_back(entry(others[others_read++], ++index));
            term = append.entries.back().term;
            continue;
        }
        if ((code & next_poll_bit) != 0) ++polls_read;
        const unsigned voter = code >> voter_shift;
        require(ballots_read < checksums.size() && polls_read > 0 && polls_read <= polls.size() &&
                    voter < voters.size(),
                "a packed ballot lacks its checksum, poll or voter");
        char* const bytes = reinterpret_cast<char*>(buffer.get() + cast_vote_words * ballots_read);
        store_ballot({consensus::read_id<PollId>(polls[polls_read - 1]),
                      consensus::read_id<MemberId>(voters[voter]), code & choice_mask},
                     bytes);
        append.entries.push_back({term, ++index, raft::EntryKind::command,
                                  checksums[ballots_read++],
                                  Payload({bytes, cast_vote_bytes}, buffer), nullptr});
    }
    return true;
}

}  // namespace quorate::wire
