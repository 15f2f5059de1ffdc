// The contents of a snapshot (Raft thesis, chapter 5): the state machine's state at one log index.
// A State is immutable and cheap to copy, so the state machine can keep applying entries.
//
//   raft.compact(index, State(frozen), keep);             // serializes nothing yet
//   const Payload piece = state.read(offset, 64 * 1024);  // on demand, for a peer or the disk
//
// The bytes start with the group's metadata, such as its roster. Witnesses receive only that
// prefix.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "quorate/events.h"

namespace quorate::raft {

class State {
public:
    /// An immutable view of a state machine that serializes byte ranges on demand. Any thread may
    /// read it. Equal states must produce equal bytes.
    class Frozen {
    public:
        virtual ~Frozen() = default;
        virtual std::size_t size() const = 0;
        /// Returns the size of the prefix that witnesses receive.
        virtual std::size_t size_for_witnesses() const = 0;
        /// Returns `bytes` bytes starting at `offset`. Requires offset + bytes <= size().
        virtual Payload read(std::size_t offset, std::size_t bytes) const = 0;
    };

    State() = default;
    /// Wraps an already serialized state. Witnesses receive all of it.
    State(Payload bytes) : bytes_(std::move(bytes)) {}
    explicit State(std::shared_ptr<const Frozen> frozen) : frozen_(std::move(frozen)) {}

    std::size_t size() const { return frozen_ ? frozen_->size() : bytes_.size(); }
    std::size_t size_for_witnesses() const {
        return frozen_ ? frozen_->size_for_witnesses() : bytes_.size();
    }
    /// Returns `bytes` bytes starting at `offset`, or fewer if the state ends first.
    Payload read(std::size_t offset, std::size_t bytes) const {
        offset = std::min(offset, size());
        bytes = std::min(bytes, size() - offset);
        if (frozen_) return frozen_->read(offset, bytes);
        return {bytes_.view().substr(offset, bytes), bytes_.owner()};
    }
    Payload read_all() const { return read(0, size()); }

    /// Returns the Frozen object, or null if this State wraps plain bytes.
    const std::shared_ptr<const Frozen>& frozen() const { return frozen_; }

private:
    Payload bytes_;
    std::shared_ptr<const Frozen> frozen_;
};

struct Snapshot;

/// Parses a snapshot that arrives in pieces into a State from which the state machine can resume.
class StateReader {
public:
    virtual ~StateReader() = default;
    /// Parses the next piece. Returns false if the data is invalid.
    virtual bool add(std::string_view piece) = 0;
    /// Returns the state after the last piece of `snapshot` has been added, or nullopt if the data
    /// is incomplete or inconsistent with `snapshot`.
    virtual std::optional<State> finish(const Snapshot& snapshot) = 0;
};
using MakeStateReader = std::function<std::shared_ptr<StateReader>()>;

}  // namespace quorate::raft
