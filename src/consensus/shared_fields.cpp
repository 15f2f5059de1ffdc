#include "consensus/shared_fields.h"

#include <set>

#include "base/endpoint.h"
#include "base/text.h"
#include "base/voters.h"

namespace quorate::consensus {

namespace {

template <class Schema>
void describe_intervals(Fields<Schema>& fields, Timing& timing) {
    FIELD(HeartbeatNs, timing.heartbeat);
    FIELD(ElectionMinNs, timing.election_min);
    FIELD(ElectionMaxNs, timing.election_max);
    FIELD(PeerTimeoutNs, timing.peer_timeout);
}

void describe(Fields<schema_log::GroupSpec::RefoundAfter> fields, std::optional<Duration>& time) {
    if (fields.is_present(time, fields.reader.isNs())) return FIELD(Ns, *time);
    fields.require(fields.reader.isNever(), "unknown kind of refound_after");
}

}  // namespace

bool is_property(const Property& property) {
    constexpr std::size_t longest_value = 1024;
    return property.value.size() <= longest_value && base::is_name(property.name);
}

void require_distinct(const std::vector<MemberRecord>& roster) {
    std::set<MemberId> ids;
    for (const MemberRecord& member : roster)
        require(ids.insert(member.id).second, "a roster lists a member twice");
}

void describe(Fields<schema_log::Property> fields, Property& property) {
    FIELD(Name, property.name);
    FIELD(Value, property.value);
    if (fields.reads()) require(is_property(property), "invalid property");
}

void describe(Fields<schema_log::MemberRecord> fields, MemberRecord& member) {
    ID(Id, member.id, required);
    FIELD(Role, member.role, Role::witness);
    FIELD(Name, member.name, base::is_name);
    FIELD(Endpoint, member.endpoint, base::is_dialable);
    FIELD(Run, member.run);
    FIELD(Token, member.token);
    FIELD(Level, member.level);
    if (fields.carries(member.properties)) describe_properties(fields, member.properties);
}

void describe(Fields<schema_log::GroupSpec> fields, GroupSpec& spec) {
    std::uint32_t max_voters = base::exchanged_max_voters(spec);
    FIELD(Size, spec.size);
    FIELD(MaxVoters, max_voters);
    FIELD(Kind, spec.kind, Kind::membership);
    FIELD(Durable, spec.durable);
    FIELD(Pair, spec.pair);
    describe_intervals(fields, spec.timing);
    RECORD(RefoundAfter, spec.refound_after);
    if (!fields.reads()) return;
    spec.max_voters = max_voters;
    GroupSpec plain = spec;
    plain.kind = Kind::coordinated;
    plain.durable = false;
    require(spec.size != 0 && !find_problem(plain), "invalid group spec");
}

void describe(Fields<schema_log::Timing> fields, Timing& timing) {
    describe_intervals(fields, timing);
    if (!fields.reads()) return;
    require(!find_problem(GroupSpec{.timing = timing, .refound_after = {}}), "invalid timing");
}

void describe(Fields<schema_log::Founding> fields, Founding& founding) {
    ID(Incarnation, founding.incarnation, required);
    FIELD(Epoch, founding.epoch, max_epoch);
    FIELD(Retimings, founding.retimings);
    FIELD(AllVote, founding.all_vote);
    RECORD(Spec, founding.spec);
    LIST(Roster, founding.roster, StateMachine::max_roster);
    fields.require(!founding.roster.empty(), "a founding has no members");
    if (fields.reads()) require_distinct(founding.roster);
}

void describe(Fields<schema_log::ActionTerms> fields, ActionTerms& terms) {
    constexpr base::Nanos longest = std::chrono::hours(1);
    FIELD(AtNs, terms.at, valid_time);
    FIELD(ToleranceNs, terms.tolerance, TimeRange{base::Nanos(1), longest});
    FIELD(MarginNs, terms.margin, TimeRange{base::Nanos(0), longest});
    FIELD(Clock, terms.clock, ActionClock::group);
    FIELD(StrayedNs, terms.strayed, valid_time);
    FIELD(IsRelative, terms.is_relative);
    FIELD(OriginNs, terms.origin, TimeRange{-valid_time.max});
}

}  // namespace quorate::consensus
