// Assembles a snapshot from its chunks (section 5.3). Chunks are taken in order; a duplicate or an
// early one changes nothing. Chunks of different senders are never mixed. A later snapshot, or one
// of another leader, interrupts the current one. The longest interrupted snapshot is kept, and
// resumes if its sender leads again, so that alternating leaders cannot starve a transfer.
//
// A value, unless the state is read as it comes. Grows with what arrives, never with what is
// announced.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "raft/messages.h"

namespace quorate::raft {

class SnapshotAssembly {
public:
    struct Arrived {
        std::shared_ptr<const Snapshot> whole;  ///< once the last chunk is in; null until then
        bool unreadable = false;                ///< it is given up
    };
    /// `max_bytes`: a longer state is given up. `read`: what the state is read by, if by anything.
    Arrived take(MemberId sender, const InstallSnapshot& chunk, std::size_t max_bytes,
                 const MakeStateReader& read = {});
    /// How much of the snapshot at `index` has arrived.
    std::size_t received(Index index) const {
        return index == current_.index ? current_.received : 0;
    }
    /// Discards the chunks of `sender`, which may encode the same snapshot differently after a
    /// restart.
    void discard_from(MemberId sender) {
        for (Partial* each : {&current_, &interrupted_}) {
            if (each->sender == sender) *each = {};
        }
    }
    void clear() { *this = {}; }
    Term leader_term() const { return leader_term_; }
    Index index() const { return current_.index; }
    const std::string& state() const { return current_.state; }
    /// Returns how many bytes of an interrupted snapshot are kept.
    std::size_t interrupted_bytes() const { return interrupted_.received; }

private:
    struct Partial {
        MemberId sender;
        Index index = 0;
        Term term = 0;
        std::size_t received = 0;
        std::string state = {};  ///< empty if there is a `reader`
        std::shared_ptr<StateReader> reader = {};

        bool is_of(MemberId from, const Snapshot& part) const {
            return from == sender && part.index == index && part.term == term;
        }
    };
    void switch_to(MemberId sender, const Snapshot& part, const MakeStateReader& read);

    Term leader_term_ = 0;  ///< of the latest chunk of `current_`
    Partial current_;
    Partial interrupted_;
};

}  // namespace quorate::raft
