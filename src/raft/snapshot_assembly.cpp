#include "raft/snapshot_assembly.h"

#include <utility>

namespace quorate::raft {

void SnapshotAssembly::switch_to(MemberId sender, const Snapshot& part,
                                 const MakeStateReader& read) {
    if (interrupted_.is_of(sender, part)) return std::swap(current_, interrupted_);
    // A leader never returns to an earlier snapshot of its own.
    if (interrupted_.sender == sender) interrupted_ = {};
    if (current_.sender != sender && current_.received > interrupted_.received)
        interrupted_ = std::move(current_);
    current_ = {sender, part.index, part.term, 0, {}, read ? read() : nullptr};
}

SnapshotAssembly::Arrived SnapshotAssembly::take(MemberId sender, const InstallSnapshot& chunk,
                                                 std::size_t max_bytes,
                                                 const MakeStateReader& read) {
    const Snapshot& part = *chunk.snapshot;
    const bool at_once = chunk.offset == 0 && chunk.done;
    if (at_once) clear();
    if (std::pair(chunk.term, part.index) < std::pair(leader_term_, current_.index)) return {};
    leader_term_ = chunk.term;
    if (!current_.is_of(sender, part)) switch_to(sender, part, read);
    if (chunk.offset != current_.received) return {};
    if (part.state.size() > max_bytes - current_.received) {
        clear();
        return {};
    }
    if (at_once && !current_.reader) {  // nothing to put together
        clear();
        return {chunk.snapshot};
    }
    const Payload bytes = part.state.read_all();
    current_.received += bytes.size();
    const bool readable = !current_.reader || current_.reader->add(bytes.view());
    if (!current_.reader) current_.state.append(bytes.view());
    if (readable && !chunk.done) return {};
    Partial complete = std::move(current_);
    clear();
    if (!readable) return {nullptr, true};
    std::optional<State> whole =
        complete.reader ? complete.reader->finish(part) : State(Payload(std::move(complete.state)));
    if (!whole) return {nullptr, true};
    return {std::make_shared<Snapshot>(Snapshot{part.index, part.term, part.configuration,
                                                std::move(*whole), part.terms, part.checksum})};
}

}  // namespace quorate::raft
