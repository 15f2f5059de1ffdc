// Describes the control commands and the metadata of user state machines.
#pragma once

#include "consensus/machines_parser.h"
#include "consensus/shared_fields.h"

namespace quorate::consensus {

void describe(Fields<schema_log::ControlMachine> fields, ControlMachine& command);
/// Decoding ignores `machines`, and passes the metadata to `parser`, which then expects their bulk
/// data. `applied` is the snapshot's log index.
void describe(Fields<schema_log::UserMachines> fields, const UserMachines& machines,
              std::uint64_t applied, UserMachinesParser& parser);

}  // namespace quorate::consensus
