// The state that an ensemble server saves in the file `servers` of its data directory. The server
// needs it before joining the group, when it cannot read the registry yet.
#pragma once

#include <optional>
#include <string>

#include "quorate/result.h"
#include "quorate/spec.h"

namespace quorate::apps {

struct ServerNotes {
    Role role = Role::member;  ///< the role in which this data directory joined the group
    std::string own_file;      ///< the server.N lines of zoo.cfg as last applied
    std::string agreed;        ///< the last seen contents of /zookeeper/config
    bool operator==(const ServerNotes&) const = default;
};

/// Returns an error if this process lacks the permission to read the saved state. The server must
/// not start then, because its zoo.cfg may name an outdated role.
std::optional<Error> check_access_to_notes(const std::string& data_dir);
/// Returns the saved state, or std::nullopt if it is missing or damaged. The server then uses only
/// its zoo.cfg.
std::optional<ServerNotes> read_notes(const std::string& data_dir);
/// Replaces the saved state atomically, and syncs it to disk. Errors: unusable_data.
std::optional<Error> write_notes(const std::string& data_dir, const ServerNotes& notes);

}  // namespace quorate::apps
