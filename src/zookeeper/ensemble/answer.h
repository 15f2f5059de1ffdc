// What an ensemble answers, in the registry's own terms.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "quorate/result.h"
#include "registry/access.h"
#include "registry/stat.h"

namespace quorate::ensemble {

/// To one operation of a change.
struct DoneOperation {
    /// rolled_back: another one failed.
    std::optional<ErrorCode> error = {};
    std::string path = {};     ///< of what was made
    registry::Stat stat = {};  ///< where it is told; else nothing was ever created there
};

/// unknown_outcome: the connection or the session ended before there was one.
struct Answer {
    std::optional<ErrorCode> error = {};
    std::string data = {};
    bool lacks_data = false;  ///< it has none, which is not the same as empty
    /// Its `session` as ZooKeeper has it, which tells there what else becomes of a node, too.
    registry::Stat stat = {};
    std::vector<std::string> names = {};         ///< of children
    std::vector<registry::Access> access = {};   ///< none: anyone may do anything
    std::vector<DoneOperation> operations = {};  ///< of a change
};

}  // namespace quorate::ensemble
