// Translates ZooKeeper write requests into parts of a registry transaction, and encodes the
// responses to them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "registry/changes.h"
#include "zookeeper/server/client_rights.h"
#include "zookeeper/server/protocol.h"
#include "zookeeper/server/records.h"
#include "zookeeper/server/visible_tree.h"

namespace quorate::zookeeper {

/// A parsed write request: either a single operation or a multi.
struct Changes {
    Operation operation = Operation::create;
    std::vector<Operation> operations;  ///< The opcode of each operation in the request.
    std::vector<registry::Part> parts;  ///< The transaction to submit to the store.
    /// The error that was found while parsing the request, or `ok`. If `parts` is empty, it applies
    /// to the whole request. Otherwise it applies to the last entry of `parts`, which is a
    /// placeholder that always fails and stands for the rejected operation of a multi.
    Code refused = Code::ok;

    bool is_several() const { return operation == Operation::several; }
    /// Returns true if the response is already determined, so that the store is not involved.
    bool is_answered() const { return parts.empty(); }
};

/// Writes the header of one operation in a multi.
void write_head(Operation operation, bool is_last, Code code, RecordWriter& writer);
bool is_change(Operation operation);

Changes read_changes(Operation operation, RecordReader& reader, const ClientRights& rights,
                     const VisibleTree& seen);

/// Writes the response body and returns the error code for the reply header.
Code write_outcome(const Changes& changes, const registry::Outcome& outcome,
                   const registry::Tree& tree, const VisibleTree& seen, RecordWriter& writer);

}  // namespace quorate::zookeeper
