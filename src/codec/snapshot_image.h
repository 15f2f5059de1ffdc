// Presents the replicated state machine as a snapshot that Raft can store and send. The small
// metadata and the client sessions are serialized immediately. The topics of polls and actions
// and the data of user state machines, which may be large, are shared with the state machine
// instead of copied. The registry's tree is serialized piece by piece on demand.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "consensus/state_machine.h"
#include "consensus/state_parser.h"
#include "raft/state.h"
#include "raft/types.h"
#include "registry/image.h"

namespace quorate::codec {

class SnapshotImage : public raft::State::Frozen {
public:
    explicit SnapshotImage(const consensus::StateMachine& machine)
        : tree_(machine.registry().tree()) {
        add(machine.serialize_beginning());
        for (Payload& topic : machine.topics()) add(std::move(topic));
        size_for_witnesses_ = before_tree_;
        if (machine.clients().size() > 0) add(Payload(machine.clients().write()));
        for (Payload& part : consensus::bulk_data_of(machine.user_machines())) add(std::move(part));
    }

    std::size_t size() const override { return before_tree_ + tree_.bytes(); }
    std::size_t size_for_witnesses() const override { return size_for_witnesses_; }
    Payload read(std::size_t offset, std::size_t bytes) const override {
        auto part = std::upper_bound(
            parts_.begin(), parts_.end(), offset,
            [](std::size_t at, const Part& each) { return at < each.begin + each.bytes.size(); });
        if (part != parts_.end() && offset + bytes <= part->begin + part->bytes.size()) {
            return {part->bytes.view().substr(offset - part->begin, bytes), part->bytes.owner()};
        }
        std::string piece;
        piece.reserve(bytes);
        for (; part != parts_.end() && piece.size() < bytes; ++part) {
            const std::size_t begun = offset + piece.size() - part->begin;
            piece += part->bytes.view().substr(begun, bytes - piece.size());
        }
        if (const std::size_t written = piece.size(); written < bytes) {
            piece.resize(bytes);
            registry::read_image(tree_.root(), offset + written - before_tree_,
                                 std::span(piece).subspan(written));
        }
        return Payload(std::move(piece));
    }

private:
    struct Part {
        std::size_t begin = 0;
        Payload bytes;
    };
    void add(Payload bytes) {
        if (bytes.size() == 0) return;
        const std::size_t size = bytes.size();
        parts_.push_back({before_tree_, std::move(bytes)});
        before_tree_ += size;
    }

    /// The serialized sections before the registry's tree; none is empty.
    std::vector<Part> parts_;
    std::size_t before_tree_ = 0;
    std::size_t size_for_witnesses_ = 0;
    const registry::Tree tree_;
};

/// A snapshot that was parsed from bytes, together with the state machine restored from it.
class LoadedImage final : public SnapshotImage {
public:
    /// Returns the image in `snapshot`, which must have been read by a StoredImageReader or by the
    /// group's ReceivedStateReader.
    static const LoadedImage& in(const raft::Snapshot& snapshot) {
        return static_cast<const LoadedImage&>(*snapshot.state.frozen());
    }

    explicit LoadedImage(consensus::StateMachine machine)
        : SnapshotImage(machine), machine_(std::move(machine)) {}

    const consensus::StateMachine& machine() const { return machine_; }

private:
    const consensus::StateMachine machine_;
};

/// Parses a snapshot that this member stored itself.
class StoredImageReader final : public raft::StateReader {
public:
    bool add(std::string_view piece) override { return parser_.add(piece); }
    std::optional<raft::State> finish(const raft::Snapshot& snapshot) override {
        std::optional<consensus::StateMachine> read = parser_.take();
        if (!read || read->applied() > snapshot.index) return std::nullopt;
        return raft::State(std::make_shared<const LoadedImage>(std::move(*read)));
    }

private:
    consensus::StateParser parser_;
};

/// Returns true if a member with the given role applies `entry` to its state machine.
inline bool changes_state(const raft::Entry& entry, Role role) {
    // Check the role as well as withheld(): until a witness has a seat, the leader sends it the
    // data of application entries, which it must not apply.
    return entry.kind == raft::EntryKind::command || (entry.kind == raft::EntryKind::application &&
                                                      role != Role::witness && !entry.withheld());
}

}  // namespace quorate::codec
