// Lets a backup wait until a running member has written everything that it has applied.
//
// A member may apply a committed entry before its own disk has it, but it always queues the write
// first. The disk thread works in rounds, and increments a counter that other processes can read
// (Folder::publish_progress()) at the beginning and at the end of each. A round ends once every
// write that was queued at its beginning is on disk. So a reader must wait for the end of a round
// that began after the reader did.
//
// The member itself may be behind its group, so a backup also requests a confirmation. The disk
// thread checks for that request when it begins a round, and passes the counter's value to the
// group's loop as a ticket. The loop syncs with the leader (group/log/syncs.h), and returns the
// ticket once it has applied the leader's commit index. The disk thread publishes the ticket at the
// end of the next round. A ticket above the value that the reader saw first thus proves that the
// disk has every entry that was committed when the reader began.
#pragma once

#include <chrono>
#include <cstdint>

namespace quorate::storage {

/// Limits the system calls of a busy disk thread. An idle one begins a round whenever it checks its
/// files (JournalLimits::check_every).
inline constexpr std::chrono::milliseconds min_round_interval{20};

constexpr bool is_in_round(std::uint64_t progress) {
    return progress % 2 == 1;
}

/// Returns the counter's value at the end of the first round that begins after it was `progress`.
constexpr std::uint64_t end_of_next_round(std::uint64_t progress) {
    return progress + (is_in_round(progress) ? 3 : 2);
}

}  // namespace quorate::storage
