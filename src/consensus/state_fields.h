// Describes the records that only snapshots contain. The topic of a poll or action follows the
// snapshot's message, so a record holds only its length.
#pragma once

#include "consensus/shared_fields.h"

namespace quorate::consensus {

void describe(Fields<schema_log::Poll> fields, Poll& poll);
void describe(Fields<schema_log::PollResult> fields, PollClosed& result);
void describe(Fields<schema_log::Action> fields, Action& action);
void describe(Fields<schema_log::Growing> fields, Growing& growing);
void describe(Fields<schema_log::Retiming> fields, Retiming& retiming);

}  // namespace quorate::consensus
