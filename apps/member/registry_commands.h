// Parses and validates the registry commands of `quorate member`. Performs no I/O.
#pragma once

#include "apps/common/words.h"
#include "apps/member/member_commands.h"

namespace quorate::apps {

MemberCommand parse_create(Words words);
MemberCommand parse_set(Words words);
MemberCommand parse_announce(Words words);
MemberCommand parse_remove(Words words);
MemberCommand parse_view(Words words);
/// Parses a JSON array of operations. Each is an object with a "path" and a "do". The value of "do"
/// determines the other fields, which are optional unless marked:
///   "create":           "data", "ephemeral", "sequential", "parents"
///   "set":              "data" (required), "version"
///   "check", "remove":  "version"
MemberCommand parse_transaction(Words words);

/// Returns true if `path` begins with a slash. The library checks the remaining rules for paths.
inline bool is_path(std::string_view path) {
    return path.starts_with('/');
}

template <class OfPath>
MemberCommand parse_path(Words words) {
    auto path = words.next_name();
    if (!path || !is_path(*path) || !words.at_end()) {
        return command::Bad{
            "expects one PATH that begins with /; put it in quotes if it contains spaces"};
    }
    return OfPath{std::move(*path)};
}

}  // namespace quorate::apps
