// Defines to_string() for the enums of the public headers. A value's text is its name in C++, as it
// is in Python.
#include "support/enum_names.h"

#include "quorate/doctor.h"
#include "quorate/elections.h"
#include "quorate/events.h"
#include "quorate/metrics.h"
#include "quorate/polls.h"
#include "quorate/registry.h"

namespace quorate {

std::string_view to_string(ActionClock clock) {
    return support::enum_name(clock);
}
std::string_view to_string(ActionFate fate) {
    return support::enum_name(fate);
}
std::string_view to_string(Departure reason) {
    return support::enum_name(reason);
}
std::string_view to_string(DiskState state) {
    return support::enum_name(state);
}
std::string_view to_string(DropCause cause) {
    return support::enum_name(cause);
}
std::string_view to_string(ElectionOutcome outcome) {
    return support::enum_name(outcome);
}
std::string_view to_string(ElectionTrigger trigger) {
    return support::enum_name(trigger);
}
std::string_view to_string(ErrorCode code) {
    return support::enum_name(code, "internal");
}
std::string_view to_string(LogLevel level) {
    return support::enum_name(level);
}
std::string_view to_string(LogModule module) {
    return support::enum_name(module);
}
std::string_view to_string(Outcome outcome) {
    return support::enum_name(outcome);
}
std::string_view to_string(PathState state) {
    return support::enum_name(state);
}
std::string_view to_string(PollAnswer answer) {
    return support::enum_name(answer);
}
std::string_view to_string(Role role) {
    return support::enum_name(role);
}
std::string_view to_string(Scheduling policy) {
    return support::enum_name(policy);
}
std::string_view to_string(Session session) {
    return support::enum_name(session);
}
std::string_view to_string(State state) {
    return support::enum_name(state);
}
std::string_view to_string(Subject subject) {
    return support::enum_name(subject);
}
std::string_view to_string(TransferKind kind) {
    return support::enum_name(kind);
}
std::string_view to_string(Verdict verdict) {
    return support::enum_name(verdict);
}
std::string_view to_string(VoteAnswer answer) {
    return support::enum_name(answer);
}
std::string_view to_string(Voting kind) {
    return support::enum_name(kind);
}

}  // namespace quorate
