#include "tests/sim/rules/referee.h"

#include "tests/sim/rules/written_by_holder.h"

namespace quorate::sim {

Referee::Referee(const Profile& profile, const std::string& group, const Scheduler& scheduler,
                 const Story& story, Counters& counters)
    : profile_(profile),
      group_(group),
      scheduler_(scheduler),
      story_(story),
      counters_(counters),
      lease_(profile.across_incarnations()),
      locks_(profile.across_incarnations()),
      receiver_(group),
      commands_(committed_),
      // Refused once, it tries again an election timeout later, by its own clock.
      stamps_(2 * profile.slowest_timing().election_max) {}

void Referee::started(Process& process) {
    if (is_dismissed_) return;
    if (watches_.size() <= process.life) watches_.resize(process.life + 1);
    watches_[process.life] = std::make_unique<Watch>();
    watches_[process.life]->process = &process;
    watches_[process.life]->started_at = scheduler_.now();
    watches_[process.life]->clock = &process.clock;
    if (process.disk) watches_[process.life]->run = process.disk->run();
    const bool may_hold_lease = !is_leaderless() && !process.is_tie_breaker &&
                                profile_.role_of(process.node) == Role::member;
    watch(process).roles = {process.label(), process.is_tie_breaker, may_hold_lease};
    whole_group_.started(process.node,
                         process.is_tie_breaker || profile_.role_of(process.node) == Role::witness);
    notice_id(process);
}

void Referee::ended(Process& process) {
    if (is_dismissed_) return;
    const Life life = process.life;
    gone_[watch(process).id] = scheduler_.now();
    if (!profile_.member.keeps_lease) lease_.died(life);
    locks_.died(life);
    registries_.died(life);
    reads_.died(life);
    views_.died(life);
    seats_.died(life);
    commands_.died(life);
    promises_.died(life);
    sizes_carried_.ended(life);
    membership_.ends(life);
    leaderless_.ends(life);
    requests_.died(life);
    results_.died(life);
    stamps_.rests(life);
    watch(process).process = nullptr;
    watch(process).clock = nullptr;  // a promise ends with its process: the next one waits
    polls_.excuse(watch(process).id);
    forget_lost_writes();
    // What waits to be read ends with it.
    if (!process.reading) actions_.excuse(watch(process).id);
}

void Referee::took(Process& process, const wire::Header& header) {
    if (is_dismissed_) return;
    receiver_.taken(process.loop->id(), header);
}

void Referee::applied(Process& process, const raft::Entry& entry) {
    if (is_dismissed_) return;
    notice_incarnation(process);
    notice_absence(process);
    const raft::Index snapshot = process.loop->raft()->log().snapshot()->index;
    const raft::Index last = commands_.applied_by(process.life);
    if (entry.index > last + 1 && snapshot + 1 == entry.index) {
        commands_.given_state(process.life, watch(process).incarnation, snapshot);
    }
    commands_.applied(process.life, entry, digest_of(entry));
    trims_.applied(process.life, watch(process).incarnation, entry.index);
    note_opening_poll(process, entry);
    note_applied_command(process, entry);
    if (watch(process).has_joined)
        watch(process).roles.applies(entry.index, process.loop->machine()->level());
    if (profile_.role_of(process.node) != Role::witness) {
        const consensus::StateMachine& machine = *process.loop->machine();
        expect_written_by_holder(process.label(), machine.registry().tree(),
                                 machine.change_number(entry.index - 1));
        registries_.applies(process.label(), machine, entry);
    }
    if (!resizes()) return;
    sizes_carried_.applied(process.life, entry.index);
    look_at_size(process);  // what the entry before has made of it
    sizes_.applies(*process.loop->machine(), entry);
}

void Referee::gives_up(Process& process) {
    if (is_dismissed_) return;
    notice_incarnation(process);
    look_at_log(process);
    if (!profile_.spec.durable && profile_.role_of(process.node) != Role::witness &&
        process.loop->machine()->registry_changed_at() != 0)
        state_.abandons_registry(process.life);
}

void Referee::given(Process& process, const io::Command& command) {
    if (is_dismissed_) return;
    const Nanos now = process.clock.now().monotonic;
    static constexpr const char* names[] = {"send to group",
                                            "send ordered",
                                            "send to leader",
                                            "send to member",
                                            "request vote",
                                            "send vote",
                                            "transfer",
                                            "leave",
                                            "retry",
                                            "request action",
                                            "cancel action",
                                            "",
                                            "resize",
                                            "sync",
                                            "ask",
                                            "answer",
                                            "change registry",
                                            "publish",
                                            "subscribe",
                                            "set property",
                                            "resign",
                                            "set priority",
                                            "retime",
                                            "set ready",
                                            "continue alone"};
    static_assert(std::size(names) == std::variant_size_v<io::Command>);
    if (std::holds_alternative<io::ActionWoke>(command)) return;
    const char* name = names[command.index()];
    const std::optional<Nanos> vote_timeout = note_proposal(process, command);
    std::visit(
        [&](const auto& each) {
            requests_.accepted(process.life, each.request, name, now,
                               vote_timeout.value_or(Nanos{}));
            if constexpr (requires { each.wants_result; }) {
                if (each.wants_result) results_.expected(process.life, each.request);
                polls_.requested(process.life, each.request, each.min_yes);
            }
        },
        command);
    note_standby_request(process, command);
    const auto* readiness = std::get_if<io::SetReady>(&command);
    if (std::holds_alternative<io::Resign>(command) || (readiness && !readiness->ready) ||
        std::holds_alternative<io::LeaveGroup>(command)) {
        lease_.died(process.life);
        watch(process).releases_lease = true;
        watch(process).lease_until = base::long_ago;
    }
    if (const auto* ordered = std::get_if<io::SendOrdered>(&command)) {
        watch(process).ordered[ordered->request] = {ordered->data, {}};
        watch(process).asked.push_back(ordered->request);
    } else if (const auto* again = std::get_if<io::RetryOrdered>(&command)) {
        const auto unknown = watch(process).unknown.find(again->of);
        if (unknown != watch(process).unknown.end()) {
            watch(process).ordered[again->request] = unknown->second;
            senders_.asked_again(unknown->second.message.view());
        } else if (!vote_timeout) {
            registries_.asked(process.life, again->request, watch(process).incarnation);
        }
    } else if (const auto* sync = std::get_if<io::Sync>(&command)) {
        syncs_.asked(process.life, sync->request, watch(process).incarnation);
    } else if (const auto* change = std::get_if<io::SendTransaction>(&command)) {
        registries_.asked(process.life, change->request, watch(process).incarnation);
        const auto* removed = std::get_if<registry::Remove>(&change->parts.front());
        if (removed && removed->path.starts_with(LocksHeld::queue)) locks_.released(process.life);
    } else if (const auto* question = std::get_if<io::Ask>(&command)) {
        answers_.asked(process.life, *question);
    } else if (const auto* vote = std::get_if<io::SendVote>(&command)) {
        votes_.cast(vote->poll, process.loop->id(), vote->yes);
        if (vote->yes) right_voters_.consents(vote->poll, process.loop->id());
    } else if (const auto* action = std::get_if<io::RequestAction>(&command)) {
        on_time_.requested(process.life, *action, process.clock);
    }
}

void Referee::turned(Process& process) {
    if (is_dismissed_) return;
    notice_id(process);
    notice_incarnation(process);
    Watch& seen = watch(process);
    if (profile_.role_of(process.node) == Role::observer && *process.mailbox.ignores_votes())
        right_voters_.may_abstain(seen.id);
    if (process.loop->raft() != nullptr) {
        syncs_.committed(seen.incarnation, process.loop->raft()->commit_index());
        notice_absence(process);
        look_at_group_time(process);
        if (!process.loop->finished()) check_absences(process);
        look_at_log(process);
        check_trim(process);
        look_at_role(process);
        look_at_state(process);
        look_at_stamps(process);
        look_at_spare_voters(process);
        if (process.loop->machine()->find_member(seen.id) != nullptr &&
            process.loop->raft()->commit_index() > 2) {
            state_.joined(process, process.loop->machine()->registry_changed_at() != 0);
        }
        if (resizes()) {
            const consensus::StateMachine& machine = *process.loop->machine();
            sizes_carried_.inside(process.life, machine.find_member(seen.id) != nullptr,
                                  machine.coming_size());
        }
    } else {
        seen.leads = false;
        if (resizes()) sizes_carried_.outside(process.life, process.loop->status().size);
    }
    look_at_lease(process);
    if (!is_leaderless()) look_at_registry(process);
    look_at_promise(process);
    check_standby(process);
    // What was asked for on the way in waits for the first incarnation.
    if (seen.incarnation) {
        for (const RequestId request : std::exchange(seen.asked, {})) {
            const auto asked = seen.ordered.find(request);
            if (asked != seen.ordered.end()) asked->second.incarnation = seen.incarnation;
        }
    }
    for (const auto& each : seen.acknowledged) {
        committed_.acknowledged(each.incarnation, each.index, each.message.view());
    }
    seen.acknowledged.clear();
    const Nanos elapsed = process.clock.elapsed();
    const Timing& timing = process.loop->timing();
    const Nanos outage = std::max<Nanos>(
        timing.peer_timeout - timing.election_max - 2 * timing.heartbeat, timing.election_min);
    seen.had_outage |= seen.run > 1 || elapsed - seen.leader_heard_at >= outage * 9 / 10;
    const raft::Raft* const raft = process.loop->raft();
    if (seen.leader_heard_at == base::never ||
        (raft != nullptr && raft->hears_leader(process.clock.now())))
        seen.leader_heard_at = elapsed;
    polls_.end_of_turn(std::exchange(seen.polls_lost, false), seen.had_outage);
    if (process.reading) {
        const Nanos now = process.clock.now().monotonic;
        requests_.check(process.life, now, process.awake_since);
        results_.check(process.life, now, process.awake_since, [&](PollId poll) {
            const auto* machine = process.loop->machine();
            return machine != nullptr && machine->find_poll(poll) != nullptr;
        });
    }
}

}  // namespace quorate::sim
