// Describes the control commands and the metadata of user state machines.
#pragma once

#include <cstddef>

#include "consensus/machines_parser.h"
#include "consensus/shared_fields.h"

namespace quorate::consensus {

void describe(Fields<schema_log::ControlMachine> fields, ControlMachine& command);
/// Omits the sizes of the machine's bulk data, which the functions below add.
void describe(Fields<schema_log::UserMachine> fields, UserMachine::Control& control);

/// Returns an upper bound on the encoded size, in words.
std::size_t words_of(const UserMachines& machines);
void write_machines(schema_log::UserMachines::Builder builder, const UserMachines& machines);
/// Passes the metadata to `parser`. `applied` is the snapshot's log index. Throws Invalid or
/// kj::Exception.
void read_machines(schema_log::UserMachines::Reader reader, std::uint64_t applied,
                   UserMachinesParser& parser);

}  // namespace quorate::consensus
