// Serializes the bulk data of user state machines for a snapshot, and parses it again from
// untrusted pieces of any size. For each machine, the data consists of its snapshot, its upload and
// its command records. The sizes are in the snapshot's metadata (machine_fields.h).
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "consensus/user_machines.h"

namespace quorate::consensus {

/// Returns the bulk data of `machines` in order, without copying it.
std::vector<Payload> bulk_data_of(const UserMachines& machines);

class UserMachinesParser {
public:
    /// The metadata of one machine. `control.snapshot` is empty.
    struct Expected {
        UserMachine::Control control;
        std::uint64_t upload_bytes = 0;
        std::uint64_t commands_begin = 0;
        std::uint64_t commands_end = 0;
    };

    /// Sets the metadata. `applied` is the snapshot's log index. Returns false if the metadata is
    /// inconsistent or exceeds a limit.
    bool expect(std::vector<Expected> machines, std::uint64_t index_base, std::uint64_t applied);
    /// Removes the machines' bytes from the front of `piece`. Returns false if they are invalid.
    bool add(std::string_view& piece);
    bool has_begun() const { return has_begun_; }
    bool complete() const { return parsed_.machines_.size() == expected_.size(); }
    UserMachines take() { return std::move(parsed_); }

private:
    /// Returns whether the current machine needs no further bytes.
    bool has_whole_machine() const;
    void finish_whole_machines();
    void start_machine();
    bool add_to_commands(std::string_view& piece);

    std::vector<Expected> expected_;
    UserMachines parsed_;
    bool has_begun_ = false;

    // The machine that is being parsed:
    UserMachine machine_;
    base::ByteLog snapshot_;
    std::string header_;      ///< the received prefix of the next record's header
    std::span<char> unread_;  ///< the part of the last record that has yet to arrive
};

}  // namespace quorate::consensus
