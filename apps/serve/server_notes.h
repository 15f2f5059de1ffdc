// What a server of an ensemble remembers beside the group's data. It needs this before it is in the
// group, and so before it can read the registry.
#pragma once

#include <optional>
#include <string>

#include "quorate/result.h"
#include "quorate/spec.h"

namespace quorate::apps {

struct ServerNotes {
    Role role = Role::member;  ///< with which its data directory is in the group
    std::string own_file;      ///< the servers of its zoo.cfg, when the group last had them from it
    std::string agreed;        ///< those of /zookeeper/config, as last seen
    bool operator==(const ServerNotes&) const = default;
};

/// Nothing: there are none, or they can't be read. The server then goes by its zoo.cfg.
std::optional<ServerNotes> read_notes(const std::string& data_dir);
/// All or nothing, and on the disk when it returns. Errors: unusable_data.
std::optional<Error> write_notes(const std::string& data_dir, const ServerNotes& notes);

}  // namespace quorate::apps
