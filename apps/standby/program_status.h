// The state of the programs in a *standby group*, which is a group with members under
// `quorate run`. Each such member publishes a ProgramStatus as a member property, so every member
// and every Inspector sees all of them. This code does no I/O.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/common/event_output.h"

namespace quorate::apps::standby {

inline constexpr const char* program_property = "quorate.program";

enum class ProgramState : std::uint8_t {
    starting,     ///< the program or a hook is starting or stopping
    ready,        ///< the member can take over
    active,       ///< the program drives the output
    failed,       ///< the program or the health check fails
    maintenance,  ///< an operator has excluded the member, and its program no longer acts
};
inline constexpr std::array program_states{ProgramState::starting, ProgramState::ready,
                                           ProgramState::active, ProgramState::failed,
                                           ProgramState::maintenance};
std::string_view to_string(ProgramState state);

struct ProgramStatus {
    ProgramState state = ProgramState::starting;
    std::uint64_t restarts = 0;  ///< how often the program has ended unasked since `run` started
    std::string last_exit = {};  ///< how it last ended unasked, such as "exit status 3"; or empty
    std::string reason = {};     ///< why the state is `starting` or `failed`; or empty
    Duration preempt_after{};    ///< the member's --preempt-after
    /// True if this member expects another member to run a standby copy of the program. assess()
    /// then reports a missing standby as a problem. False in a group of one. Becomes false after a
    /// grace period if all members have joined and no other runs a program, for example because
    /// they are witnesses. Reporter::expects_standby() computes the value.
    bool expects_standby = false;
    bool operator==(const ProgramStatus&) const = default;
};

/// Returns the value for `program_property`.
std::string encode(const ProgramStatus& program);
/// Returns the status that `member` last published, or nullopt if it runs no program. The result
/// may be stale; prefer program_of().
std::optional<ProgramStatus> published_program(const MemberInfo& member);
/// Like published_program(), but corrects what the member could not update. A member that does not
/// respond counts as failed, and a program is active only if its member leads a quorum.
std::optional<ProgramStatus> program_of(const MemberInfo& member, const GroupStatus& group);

/// Adds the fields `program`, `restarts`, `last_exit` and `program_reason` to a member's JSON
/// object. The last two are null if they are empty.
void add_program(Json& member, const ProgramStatus& program);
/// Returns the text that follows the state's name, such as ", 2 restarts, last exit: exit status
/// 3". It is empty if there is nothing to add.
std::string details_of(const ProgramStatus& program);

enum class Redundancy : std::uint8_t {
    good,      ///< a program is active, and any standby that the group should have can take over
    degraded,  ///< a program is active, but the next failure would stop the output
    down,      ///< no program is active
};
std::string_view to_string(Redundancy redundancy);

struct Assessment {
    Redundancy redundancy = Redundancy::down;
    std::string problem;             ///< such as "no standby is ready"; empty if `good`
    std::string active;              ///< the name of the active member, or empty
    std::vector<std::string> ready;  ///< the names of the members that can take over
};
/// Returns true if all planned members have joined, but at most one has announced a program by
/// publishing a ProgramStatus. Such a group is probably deployed without a standby.
bool seems_to_have_one_program(const GroupStatus& group);
/// Assesses a standby group from one member's status. Returns nullopt if no member in the roster
/// runs a program. A member that is missing from the roster is assumed to be a standby.
std::optional<Assessment> assess(const GroupStatus& group);

/// Returns the field `name` of `object`, or `otherwise` if it is missing or has another type. Any
/// member or client can write a property or a node, so the decoders must accept any JSON.
template <class Value>
Value field_or(const Json& object, const char* name, Value otherwise) {
    try {
        return object.value(name, otherwise);
    } catch (const Json::exception&) {
        return otherwise;
    }
}
/// Parses `text`. Returns an empty object if it is not a JSON object, or is nested too deeply.
Json parse_object(std::string_view text);
/// Serializes `json`, replacing invalid UTF-8.
std::string serialize(const Json& json);

}  // namespace quorate::apps::standby
