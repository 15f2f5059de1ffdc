// Describes the records that occur in more than one of log entries, snapshots and frames.
#pragma once

#include <algorithm>
#include <functional>
#include <vector>

#include "consensus/fields.h"
#include "consensus/state_machine.h"

namespace quorate::consensus {

/// The bound of a list that only the size of its message limits.
inline constexpr std::size_t any_size = SIZE_MAX;

template <class Range, class Projection = std::identity>
bool is_strictly_ascending(const Range& values, Projection key = {}) {
    return std::ranges::adjacent_find(values, std::greater_equal{}, key) == values.end();
}

void describe(Fields<schema_log::Property> fields, Property& property);
void describe(Fields<schema_log::MemberRecord> fields, MemberRecord& member);
/// Accepts any combination of kind and durability, so that a member can refuse one that it does
/// not support with a reason, instead of dropping the frame.
void describe(Fields<schema_log::GroupSpec> fields, GroupSpec& spec);
void describe(Fields<schema_log::Timing> fields, Timing& timing);
void describe(Fields<schema_log::Founding> fields, Founding& founding);
void describe(Fields<schema_log::ActionTerms> fields, ActionTerms& terms);

template <Mode mode>
void describe(Fields<schema_log::PollStart, mode> fields, PollStart& start) {
    // Sums of these times must not overflow.
    constexpr TimeRange range{base::Nanos(0), base::never};
    FIELD(GroupTimeNs, start.group_time, range);
    FIELD(StrayedNs, start.strayed, range);
    FIELD(RealtimeNs, start.realtime, range);
}

/// Throws Invalid if two members of `roster` have the same id.
void require_distinct(const std::vector<MemberRecord>& roster);

template <class Schema>
void describe_properties(Fields<Schema>& fields, std::vector<Property>& properties) {
    LIST(Properties, properties, max_properties);
    fields.require(is_strictly_ascending(properties, &Property::name), "unsorted properties");
}

/// Describes a poll's subject, and returns whether it is an action.
template <class Schema, Mode mode>
bool describe_subject(Fields<Schema, mode>& fields, std::optional<ActionTerms>& action) {
    Subject subject = action ? Subject::action : Subject::value;
    FIELD(Subject, subject, Subject::action);
    return fields.is_present(action, subject == Subject::action);
}

}  // namespace quorate::consensus
