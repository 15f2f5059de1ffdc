// Decodes a frame's body. The bodies that carry every commit and message are read by hand, and the
// others by their descriptions (frame_fields.h).
//
// Throws consensus::Invalid or kj::Exception, which decode() turns into values. Only the sources of
// src/wire include this header, because Cap'n Proto's headers compile slowly.
#pragma once

#include <memory>

#include "wire/frame_fields.h"

namespace quorate::wire {

/// The sections of a flat frame (flat_frames.h).
struct FlatParts {
    /// `frame` is aligned, and begins with a flat prefix.
    explicit FlatParts(std::string_view frame);

    capn::Frame::Reader root;
    kj::ArrayPtr<const capnp::word> body;
    std::string_view group;
    kj::ArrayPtr<const capnp::word> tick;
    std::string_view runs;
};

class FrameReader {
public:
    /// `owner` keeps the bytes alive that payloads refer to.
    FrameReader(const std::shared_ptr<const void>& owner, const DecodeLimits& limits)
        : owner_(owner), limits_(limits) {}

    void read_body(capn::Frame::Body::Reader source, Body& body) const;
    /// Reads the body of a flat frame (flat_frames.cpp).
    void read_flat_body(const FlatParts& parts, Body& body) const;

private:
    Proposal proposal(capn::Proposal::Reader source) const;
    Proposals proposals(::capnp::List<capn::Proposal>::Reader source) const;
    AppMessages app_messages(capn::AppMessages::Reader source) const;

    // raft_reader.cpp: a Raft message; false if the body is none
    bool raft_frame(capn::Frame::Body::Reader source, RaftFrame& frame) const;
    static std::optional<Tick> tick(capn::Tick::Reader source);
    raft::ElectionRequest vote_request(capn::VoteRequest::Reader source) const;
    raft::ElectionReply vote_reply(capn::VoteReply::Reader source) const;
    /// These two read only the fields that need no pointer.
    static raft::Append append(capn::Append::Reader source);
    static void read_append_reply(capn::AppendReply::Reader source, RaftFrame& frame);
    void read_entries(capn::Append::Reader source, raft::Append& append) const;
    raft::Entry entry(capn::Entry::Reader source, raft::Index index) const;
    raft::InstallSnapshot install_snapshot(capn::InstallSnapshot::Reader source) const;
    raft::SnapshotReply snapshot_reply(capn::SnapshotReply::Reader source) const;
    raft::Configuration configuration(capn::Configuration::Reader source) const;

    // packed_entries.cpp
    /// Adds the PackedEntries of `source` to `append`. Returns false if it has none.
    bool unpack_entries(capn::Append::Reader source, raft::Append& append) const;

    Payload payload(capnp::Data::Reader bytes) const;
    static base::Nanos time(std::int64_t ns);
    template <class Enum, class Source>
    static Enum enumerator(Source source, Enum last) {
        Enum read{};
        require(consensus::read_enum(source, last, read), "unknown enum value");
        return read;
    }

    const std::shared_ptr<const void>& owner_;
    const DecodeLimits& limits_;
};

}  // namespace quorate::wire
