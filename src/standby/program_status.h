// The state of the programs in a standby group. Each member with a program publishes a
// ProgramStatus as a member property, so every member and every Inspector sees all of them.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "quorate/events.h"
#include "standby/fence_status.h"
#include "support/reserved_properties.h"

namespace quorate::standby {

using support::program_property;

enum class ProgramState : std::uint8_t {
    starting,     ///< the program or a hook is starting or stopping
    ready,        ///< the member can take over
    active,       ///< the program drives the output
    failed,       ///< the program or the health check fails, or the component is not ready
    maintenance,  ///< an operator has excluded the member, and its program no longer acts
};
inline constexpr std::array program_states{ProgramState::starting, ProgramState::ready,
                                           ProgramState::active, ProgramState::failed,
                                           ProgramState::maintenance};
constexpr std::string_view to_string(ProgramState state) {
    constexpr std::array names{"starting", "ready", "active", "failed", "maintenance"};
    return names.at(static_cast<std::size_t>(state));
}
/// The help text of the metric quorate_program_state.
inline constexpr const char* program_state_help =
    "1 for the current state of this member's program, 0 for the others.";

/// The storage that preserves a member's maintenance orders across a restart of all members.
struct OrderStorage {
    enum class Kind : std::uint8_t {
        unknown,  ///< the member has not reported its storage yet
        none,     ///< the member has no directory
        file,
        failed,  ///< the last write of the file has failed
        log,     ///< the group is durable; `stamp` and `error` describe the additional file
    };
    Kind kind = Kind::unknown;
    std::int64_t stamp = 0;  ///< with `file`: Control::latest_stamp() of the stored orders
    int error = 0;           ///< with `failed`: the errno value
    bool operator==(const OrderStorage&) const = default;
};

struct ProgramStatus {
    ProgramState state = ProgramState::starting;
    std::uint64_t restarts = 0;  ///< how often the program has ended unasked since `run` started
    std::string last_exit = {};  ///< how it last ended unasked, such as "exit status 3"; or empty
    std::string reason = {};     ///< why the state is `starting` or `failed`; or empty
    Duration preempt_after{};    ///< the member's --preempt-after
    /// True if this member expects another member to run a standby copy of the program. assess()
    /// then reports a missing standby as a problem. False in a group of one. Becomes false after a
    /// grace period if all members have joined and no other runs a program, for example because
    /// they are witnesses. ProgramPublisher computes the value.
    bool expects_standby = false;
    bool has_temporary_name = false;  ///< true if the member's default name contains its process id
    OrderStorage storage = {};
    /// The member's priority apart from a switch-over's choice. It is published only with the state
    /// `ready`, and not by release 0.5.0.
    std::optional<std::uint8_t> priority = {};
    FenceStatus fence = {};  ///< has a property of its own, so encode() ignores it
    bool operator==(const ProgramStatus&) const = default;
};

/// Returns true if a member's default name is HOST-PID, and false if it is HOST:PORT.
inline bool has_process_id(std::string_view default_name) {
    const std::size_t last = default_name.find_last_not_of("0123456789");
    return last != default_name.npos && default_name[last] == '-';
}

/// Returns the value for `program_property`.
std::string encode(const ProgramStatus& program);
/// Returns the status that `member` last published, or nullopt if it runs no program. The result
/// may be stale; prefer program_of().
std::optional<ProgramStatus> published_program(const MemberInfo& member);
/// Like published_program(), but corrects what the member could not update. A member that does not
/// respond counts as failed. A program is ready only with a quorum, and active only as its leader.
std::optional<ProgramStatus> program_of(const MemberInfo& member, const GroupStatus& group);

/// Returns whether `member` was started with MemberOptions::tie_breaker.
bool is_tie_breaker(const MemberInfo& member);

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
    /// True if a member without a program holds the lease although a program is ready.
    bool needs_tie_breaker = false;
};
/// Returns true if all planned members have joined, but at most one has announced a program by
/// publishing a ProgramStatus. Such a group is probably deployed without a standby.
bool seems_to_have_one_program(const GroupStatus& group);
/// Returns a fault of a single member that the states of the programs do not show, or an empty
/// string.
std::string find_hidden_fault(const GroupStatus& group);
/// Assesses a standby group from one member's status. Returns nullopt if no member in the roster
/// runs a program. A member that is missing from the roster is assumed to be a standby.
std::optional<Assessment> assess(const GroupStatus& group);
/// Assesses a pair (GroupSpec::pair) by its voters alone. Returns nullopt for any other group.
std::optional<Assessment> assess_pair(const GroupStatus& group);

}  // namespace quorate::standby
