// Stored sample frames of each protocol level (wire format version) must stay decodable.
#include <gtest/gtest.h>

#include <cmath>

#include "tests/protocol/kept_bytes.h"
#include "tests/unit/wire/samples.h"

namespace quorate::wire {
namespace {

void expect_frames_read_as_meant(const std::string& file, const std::vector<Body>& bodies) {
    std::vector<std::string> written;
    for (const Body& body : bodies) written.push_back(encode(frame_of(body)).str());
    const std::vector<std::string> kept = kept_bytes(file, written);
    for (std::size_t i = 0; i < kept.size(); ++i) {
        const auto read = decode(Payload(kept[i]), group_name);
        const auto* frame = std::get_if<Frame>(&read);
        ASSERT_NE(frame, nullptr) << "frame " << i;
        EXPECT_EQ(to_hex(encode(*frame).view()), to_hex(written[i])) << "frame " << i;
    }
}

TEST(Protocol, FramesOfLevel1DecodeToTheirOriginalValues) {
    expect_frames_read_as_meant("1/frames.txt", all_bodies());
}

TEST(Protocol, DecodesTheMessageCountInALeaveMessageOfLevel5) {
    expect_frames_read_as_meant("5/messages_frames.txt", {Farewell{3, true, 41}});
}

TEST(Protocol, DecodesMirrorRequestsAndStateMachineStatusOfLevel5) {
    const base::BlockVersion version{{2, 3}, 4};
    const ReplicaStatus replica{{5, 6}, "relay 7", 8, true, 48, "disk full"};
    expect_frames_read_as_meant(
        "5/machine_frames.txt",
        {MirrorRequest{"pid", version, 4096, base::Nanos(55), 3},
         MirrorBlock{"pid", version, {}, 0, {}, 3},
         Inspection{55, "relay 7", status(), {MachineStatus{"table", 10, 96, 1000, {replica}}}}});
}

TEST(Protocol, DecodesAdditionalEndpointsAndNetworkPathsOfLevel5) {
    expect_frames_read_as_meant("5/path_frames.txt", bodies_with_paths());
}

TEST(Protocol, DecodesPairsAndTieBreakersOfLevel7) {
    Hello hello{introduction(), standing(), {.size = 2, .pair = true}, 42, {}};
    hello.standing.newest_level = 7;
    hello.standing.tie_breaker = true;
    raft::AppendReply reply;
    reply.stopping = true;
    GroupStatus of_pair = status();
    of_pair.pair = true;
    expect_frames_read_as_meant(
        "7/frames.txt",
        {hello, RaftFrame{reply}, Inspect{Inspect::Subject::continue_alone, 1, "tcp://10.0.0.9:1"},
         Inspection{1, "relay 7", of_pair}});
}

TEST(Protocol, RejectsAPieceBeyondItsBlockAndAnOverlongTopicFilter) {
    const auto is_rejected = [](const Body& body) {
        return std::holds_alternative<DecodeError>(decode(encode(frame_of(body)), group_name));
    };
    MirrorBlock piece{"pid", {{1, 7}, 54}, {}, 10, Payload("part")};
    for (const std::uint32_t offset : {0U, 6U, 7U, 11U, UINT32_MAX}) {
        piece.offset = offset;
        EXPECT_EQ(is_rejected(piece), offset > 6) << offset;
    }
    TopicFilter filter;
    filter.hashes.resize(TopicFilter::max_prefixes);
    EXPECT_FALSE(is_rejected(filter));
    filter.hashes.push_back(0);
    EXPECT_TRUE(is_rejected(filter));
}

TEST(Protocol, DecodesPackedBallots) {
    expect_frames_read_as_meant("8/packed_frames.txt", {packed_append()});
}

TEST(Protocol, RejectsInvalidAdditionalEndpointsAndPathLossRates) {
    const auto is_rejected = [](const Body& body) {
        return std::holds_alternative<DecodeError>(decode(encode(frame_of(body)), group_name));
    };
    auto beacon = std::get<Beacon>(bodies_with_paths().front());
    beacon.also_at.emplace_back("tcp://e:4");
    EXPECT_TRUE(is_rejected(beacon));
    beacon.also_at = {""};
    EXPECT_TRUE(is_rejected(beacon));
    auto response = std::get<Inspection>(bodies_with_paths().back());
    for (const double loss : {-0.1, 1.1, std::nan("")}) {
        response.paths[0].loss = loss;
        EXPECT_TRUE(is_rejected(response)) << loss;
    }
}

TEST(Protocol, FramesOfLevel4DecodeToTheirOriginalValues) {
    expect_frames_read_as_meant("4/frames.txt", bodies_of_level_4());
}

TEST(Protocol, FramesOfLevel5DecodeToTheirOriginalValues) {
    expect_frames_read_as_meant("5/frames.txt", bodies_of_level_5());
}

}  // namespace
}  // namespace quorate::wire
