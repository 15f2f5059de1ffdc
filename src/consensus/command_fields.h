// Describes the commands of the log.
#pragma once

#include "consensus/commands.h"
#include "consensus/fields.h"

namespace quorate::consensus {

void describe(Fields<schema_log::Command> fields, Command& command);

}  // namespace quorate::consensus
