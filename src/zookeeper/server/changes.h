// What clients ask to be changed, as parts of the registry's transactions, and how they are
// answered.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "registry/changes.h"
#include "zookeeper/server/client_rights.h"
#include "zookeeper/server/protocol.h"
#include "zookeeper/server/records.h"
#include "zookeeper/server/seen_tree.h"

namespace quorate::zookeeper {

/// One request for a change, or for several that are done together.
struct Changes {
    Operation operation = Operation::create;
    std::vector<Operation> operations;  ///< one a part
    std::vector<registry::Part> parts;  ///< what the store is asked for
    /// Why the last part, or the whole, can't be done whatever the tree holds; there is no later
    /// one.
    Code refused = Code::ok;

    bool is_several() const { return operation == Operation::several; }
    /// Nobody has to be asked.
    bool is_answered() const { return parts.empty(); }
};

bool is_change(Operation operation);
std::string_view path_of(const registry::Part& part);

Changes read_changes(Operation operation, RecordReader& reader, const ClientRights& rights,
                     const SeenTree& seen);

/// Writes what follows the header, which has the code that is returned.
Code write_outcome(const Changes& changes, const registry::Outcome& outcome,
                   const registry::Tree& tree, const SeenTree& seen, RecordWriter& writer);

}  // namespace quorate::zookeeper
