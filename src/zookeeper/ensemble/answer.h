// An ensemble's responses, converted to the registry's types.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "quorate/result.h"
#include "registry/access.h"
#include "registry/stat.h"

namespace quorate::ensemble {

/// The result of one operation of a write request.
struct DoneOperation {
    /// The operation's error, if any. It is rolled_back if an earlier operation in the multi
    /// failed.
    std::optional<ErrorCode> error = {};
    std::string path = {};     ///< The path of the created znode.
    registry::Stat stat = {};  ///< The znode's Stat, or all zeros if the response has none.
};

/// The response to a request. `error` is unknown_outcome if the connection or the session ended
/// before the response arrived.
struct Answer {
    std::optional<ErrorCode> error = {};
    std::string data = {};
    bool lacks_data = false;  ///< True if the data is null, which is distinct from empty.
    /// The znode's Stat. `stat.session` is ZooKeeper's raw ephemeralOwner, whose special values
    /// mark container and TTL znodes.
    registry::Stat stat = {};
    std::vector<std::string> names = {};         ///< The names of the children.
    std::vector<registry::Access> access = {};   ///< The ACL; empty for the open ACL.
    std::vector<DoneOperation> operations = {};  ///< The per-operation results of a write.
};

}  // namespace quorate::ensemble
