// Describes the operations of a registry transaction, for log entries and for Inspect requests.
#pragma once

#include <vector>

#include "consensus/fields.h"
#include "registry/changes.h"

namespace quorate::consensus {

void describe(Fields<schema_log::RegistryPart> fields, registry::Part& part);

template <class Schema>
void describe_parts(Fields<Schema>& fields, std::vector<registry::Part>& parts) {
    LIST(Parts, parts, registry::max_parts);
    fields.require(!parts.empty(), "a transaction has no operations");
}

}  // namespace quorate::consensus
