#include "group/membership/admission.h"

#include <algorithm>
#include <utility>

#include "consensus/seats.h"
#include "group/membership/discovery_rules.h"
#include "group/membership/pair.h"
#include "group/reconfiguration/retiming_tracker.h"

namespace quorate::group {

namespace {
constexpr std::size_t max_newcomers = 1024;
}  // namespace

Admission::Admission(const Services& services, FailureDetector& failure_detector,
                     const QuorumWatch& watch, ResizeTracker& sizes, Propose propose)
    : Services(services),
      failure_detector_(failure_detector),
      watch_(watch),
      sizes_(sizes),
      propose_(std::move(propose)) {
    restored();
}

void Admission::entered(MemberId id) {
    listed_[id] = {now()};
    newcomers_.erase(id);
}

void Admission::restored() {
    for (const MemberRecord& member : group_.roster())
        listed_.try_emplace(member.id, Listed{now()});
}

void Admission::asked(const wire::Header& from, const wire::JoinRequest& request) {
    const Raft& raft = *group_.raft;
    if (group_.has(from.sender) && raft.log().snapshot()->index == 0 && !raft.leader()) {
        // The sender is a founder that missed FoundingDone. Resend the frame, because the group may
        // be unable to elect a leader without this founder. FoundingDone must describe the state at
        // index 0. Read that state from the snapshot, because later entries may have changed the
        // group's size and timing.
        const auto first =
            consensus::StateMachine::restore(raft.log().snapshot()->state.read_all());
        if (first) {
            sender_.send(from.sender, request.self.endpoint,
                         wire::FoundingDone{first->founding(), false}, IncarnationId{});
        }
    }
    wire::JoinReply reply;
    reply.nonce = request.nonce;
    reply.leader = raft.leader();
    if (!group_.leads()) {
        reply.leader_endpoint = reply.leader ? sender_.endpoint_of(reply.leader) : std::string{};
        reply.answer = reply.leader_endpoint.empty() ? wire::JoinReply::Answer::no_leader
                                                     : wire::JoinReply::Answer::redirect;
    } else {
        reply.leader_endpoint = sender_.own_endpoint();
        wire::JoinRequest understood = request;
        if (from.incarnation == group_.incarnation()) {
            // The sender is already in this incarnation, so skip the size check. It may have missed
            // a resize while it was evicted, and will learn the new size from the log.
            understood.spec.size = group_.machine->coming_size();
            // Exempt an observer without a data directory (run 0) from the timing check, by
            // replacing its timing with the group's. The two can differ legitimately: if the voters
            // were restored from backups, the observer may remember a timing change that the
            // backups lack.
            if (context_.options.spec.durable && from.run == 0)
                understood.spec.timing = group_.machine->spec().timing;
        }
        consider(from.sender, from.start(), understood, reply);
    }
    sender_.send(from.sender, request.self.endpoint, std::move(reply));
}

void Admission::admit_self() {
    if (group_.has(context_.self, context_.run)) return;
    wire::JoinReply answer;
    GroupSpec spec = context_.options.spec;
    spec.size = group_.machine->coming_size();
    consider(context_.self, context_.start(), {sender_.introduction(), spec, 0}, answer);
}

/// Returns how a newcomer's spec differs from the required spec, or nullopt if it matches.
///
/// While the group is growing, the required size is the new one. That way no member is admitted
/// without knowing the new size. Also, a member that was already restarted with the new size can
/// rejoin, which matters because the resize may be unable to complete without that member.
///
/// Once the group has changed its timing, any timing is accepted, and the newcomer adopts the
/// group's timing from the log.
std::optional<std::string> Admission::find_difference_in(const GroupSpec& theirs) const {
    GroupSpec required = group_.machine->spec();
    required.size = group_.machine->coming_size();
    if (theirs.timing != required.timing && is_retimed(group_)) required.timing = theirs.timing;
    return find_difference(required, theirs);
}

void Admission::consider(MemberId id, base::Start start, const wire::JoinRequest& request,
                         wire::JoinReply& reply) {
    const GroupSpec& spec = context_.options.spec;
    const std::string group = "the group " + context_.options.group;
    using Refusal = wire::JoinReply::Refusal;
    const auto refuse = [&reply](std::string reason, Refusal refusal = Refusal::other) {
        reply.refusal = refusal;
        reply.answer = wire::JoinReply::Answer::refused;
        reply.reason = std::move(reason);
    };
    reply.answer = wire::JoinReply::Answer::pending;
    if (const auto difference = find_difference_in(request.spec)) {
        GroupSpec retimed = request.spec;
        retimed.timing = group_.machine->spec().timing;
        refuse(group + " has agreed on another specification: " + *difference +
                   " as the joining member requests",
               find_difference_in(retimed) == difference ? Refusal::spec : Refusal::timing);
        context_.log_info("refused to admit " + request.self.name + ": " + reply.reason);
        return;
    }
    if (group_.has(id, start.run) || !group_.raft->is_up_to_date()) return;
    if (newcomers_.size() >= max_newcomers && !newcomers_.contains(id)) return;
    Newcomer& newcomer = newcomers_[id];
    if (newcomer.first_asked == Nanos{}) newcomer.first_asked = context_.now();
    newcomer.last_asked = context_.now();
    const bool comes_back = group_.has(id);  // A restarted durable member keeps its roster entry.
    // If the group has no room, refuse the newcomer only once the members that fill it have all
    // been heard after this time. Until then, one of them may have failed, so the newcomer waits to
    // replace it.
    const Nanos must_be_heard_since = newcomer.first_asked + context_.timing().election_max;
    if (request.self.role == Role::witness && !comes_back) {
        const std::uint32_t witnesses = group_.machine->witnesses();
        const std::uint32_t most = consensus::max_witnesses(spec);
        if (witnesses >= most) {
            if (all_heard_since(must_be_heard_since,
                                [](Role role) { return role == Role::witness; })) {
                refuse(group + " has " + std::to_string(witnesses) +
                           " witnesses, and its size of " + std::to_string(spec.size) +
                           " allows at most " + std::to_string(most) +
                           ": start this process as a full member instead",
                       Refusal::witnesses);
            }
            return;
        }
    }
    const bool counts = request.self.role != Role::observer && !comes_back;
    if (counts && group_.machine->deployed() >= group_.machine->places()) {
        if (all_heard_since(must_be_heard_since,
                            [](Role role) { return role != Role::observer; })) {
            refuse("group_full: " + group + " has size " + std::to_string(spec.size) +
                       " and all of its members are alive: stop a member" +
                       (spec.pair ? "" : " or resize the group"),
                   Refusal::group_full);
        }
        return;
    }
    // Only a Hello shows that the newcomer is no older process.
    if (id != context_.self && peers_.level_of(id) == 0)
        return peers_.request_reply(request.self.endpoint, context_.now());
    if (!context_.may_repeat(newcomer.propose_at, context_.timing().election_max)) return;
    context_.audit.record_join(sender_.origin_of(id), request.self.name);
    // Mark a tie-breaker in its Join, so that no poll opens with it in the electorate.
    std::vector<Property> properties;
    if (request.tie_breaker || is_tie_breaker(context_, peers_, id)) {
        properties = {consensus::tie_breaker_property()};
        // A Join keeps the properties of a listed member, which may not have been a tie-breaker.
        const MemberRecord* listed = group_.find(id);
        if (listed != nullptr && !consensus::is_tie_breaker(*listed))
            propose_(consensus::SetProperties{id, properties});
    }
    propose_(consensus::Join{{id, request.self.name, request.self.endpoint, request.self.role,
                              std::move(properties), start.run, request.self.level, start.token}});
}

bool Admission::all_heard_since(Nanos moment, const std::function<bool(Role)>& counts) const {
    return std::ranges::all_of(group_.roster(), [&](const MemberRecord& member) {
        return member.id == context_.self || !counts(member.role) ||
               (!peers_.is_dead(member.id) && failure_detector_.last_heard_at(member.id) >= moment);
    });
}

void Admission::on_heartbeat() {
    const Nanos timeout = context_.timing().peer_timeout;
    std::erase_if(newcomers_, [&](const auto& entry) {
        return entry.second.last_asked + timeout < context_.now();
    });
    context_.clear_seat_check();
    if (!group_.leads() || !group_.raft->established() || group_.raft->handing_on()) return;
    for (const MemberRecord& member : group_.roster()) {
        if (member.id == context_.self) continue;
        // Measure silence from this leader's election or from the member's entry into the roster,
        // whichever is later. is_silent() also ignores the time before this leader's own last
        // stall.
        Listed& listed = listed_.try_emplace(member.id, Listed{now()}).first->second;
        const bool silent =
            failure_detector_.is_silent(member.id, std::max(watch_.led_since(), listed.since));
        if (!silent && !peers_.is_dead(member.id)) continue;
        if (!context_.may_repeat(listed.evict_at, context_.timing().election_max)) continue;
        context_.log_info("evicting member " + member.name +
                          (silent ? ": peer timeout expired" : ": declared dead"));
        propose_(consensus::Leave{member.id, Departure::lost});
    }
    for (const MemberRecord& member : group_.roster()) update_record(member);
    keep_seats();
    if (!group_.machine->growing()) return;
    if (const auto finish = sizes_.finish(context_.all_vote)) propose_(*finish);
}

/// Proposes a Join that updates the roster if `member` has a new endpoint. Does nothing while a
/// Join or Leave for the member is pending: a second Join would be redundant, and a Join after a
/// Leave would readmit the member.
void Admission::update_record(const MemberRecord& member) {
    const std::string& endpoint =
        member.id == context_.self ? sender_.own_endpoint() : sender_.endpoint_of(member.id);
    if (endpoint == member.endpoint) return;
    // Skip a member that has restarted, because its own JoinRequest will update the endpoint.
    if (member.id == context_.self ? member.run < context_.run
                                   : sender_.has_started_since(member)) {
        return;
    }
    bool under_way = false;
    group_.for_each_unapplied([&](const consensus::Command& command) {
        const auto* join = std::get_if<consensus::Join>(&command);
        const auto* leave = std::get_if<consensus::Leave>(&command);
        under_way |=
            (join && join->member.id == member.id) || (leave && leave->member == member.id);
    });
    if (under_way) return;
    MemberRecord moved = member;
    moved.endpoint = endpoint;
    moved.properties.clear();
    propose_(consensus::Join{std::move(moved)});
}

/// Returns the other voter of a pair if it is giving up its vote, and this leader is not stopping.
MemberId Admission::stopping_voter() const {
    const std::vector<MemberId>& voters = group_.raft->configuration().voters;
    const auto found =
        std::ranges::find_if(voters, [this](MemberId id) { return group_.raft->is_stopping(id); });
    return found == voters.end() || context_.life.is_leaving() ? MemberId{} : *found;
}

/// Returns the maximum number of seats (voter slots) that the group may have now. An explicit
/// max_voters is a fixed limit. With the default max_voters, the limit rises to the group's size
/// once more than half of that size is alive, so that the enlarged configuration has a quorum.
std::uint32_t Admission::max_seats(const std::function<bool(MemberId)>& is_alive) {
    const consensus::StateMachine& machine = *group_.machine;
    if (!context_.all_vote) return machine.spec().max_voters;
    const raft::Configuration& configuration = group_.raft->configuration();
    const std::uint32_t current =
        std::max({machine.spec().max_voters, configuration.seats,
                  static_cast<std::uint32_t>(configuration.voters.size())});
    const std::uint32_t size = machine.coming_size();
    if (size <= current) return current;
    const auto alive = std::ranges::count_if(group_.roster(), [&](const MemberRecord& member) {
        return member.role != Role::observer && is_alive(member.id);
    });
    return std::cmp_less_equal(alive, size / 2) ? current : size;
}

void Admission::keep_seats() {
    Raft& raft = *group_.raft;
    if (raft.change_in_progress()) return;
    const raft::Configuration& configuration = raft.configuration();
    consensus::SeatView view;
    view.voters = configuration.voters;
    view.learners = configuration.learners;
    view.witnesses = configuration.witnesses;
    view.caught_up = [&](MemberId id) {
        // A sole voter's lease would lapse if it needed the promise of a member that makes none.
        if (context_.options.spec.pair &&
            (!raft.may_take_over(context_.time, id) ||
             !may_take_second_vote(context_, group_, *group_.find(id))))
            return false;
        return !raft.is_stopping(id) && raft.caught_up(context_.time, id) && !peers_.is_dead(id);
    };
    view.seats = configuration.seats;
    view.dead = [&](MemberId id) { return peers_.is_dead(id); };
    view.alive = [this, &raft](MemberId id) {
        // An operator may stop a voter just before shrinking the group. If the smaller quorum
        // needed that voter, no leader could be elected again. So it must acknowledge the Resize.
        // applied() is at least the index of the Resize, and a quorum has always acknowledged it.
        if (id != context_.self && group_.machine->coming_size() < raft.configuration().seats &&
            raft.match_index(id) < group_.machine->applied())
            return false;
        // Use Raft acknowledgements as the evidence, because a Hello may be stale or forged.
        const bool acknowledges =
            raft.heard_at(id) + context_.timing().election_min > context_.now();
        return id == context_.self || (!peers_.is_dead(id) && acknowledges);
    };
    view.max_seats = max_seats(view.alive);
    view.leader = context_.self;
    if (context_.options.spec.pair) view.stopping = stopping_voter();
    if (const auto plan = consensus::plan_seats(*group_.machine, view)) {
        // Ignore the result: if Raft rejects the change, the next heartbeat plans it again.
        (void)raft.change_configuration(context_.time, plan->voters, plan->learners,
                                        plan->witnesses, plan->seats);
    }
}

}  // namespace quorate::group
