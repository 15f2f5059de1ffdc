// What the referee makes of the events that components are told.
#include <algorithm>

#include "tests/sim/rules/decisions_first.h"
#include "tests/sim/rules/referee.h"
#include "tests/sim/rules/rule_broken.h"
#include "wire/codec.h"

namespace quorate::sim {

void Referee::posted(Process& process, const Event& event, bool taken) {
    if (is_dismissed_) return;
    if (!process.loop || watches_.size() <= process.life) return;  // it is just being made
    notice_incarnation(process);
    // This function sees only the first event that a full mailbox drops. The member may take a new
    // id before the EventsLost, which also reports the messages that are dropped under that id.
    watch(process).awaits_events_lost |= !taken;
    if (watch(process).awaits_events_lost) losses_.excuse(process.loop->id());
    if (!taken) {
        if (profile_.dimensions.components)
            expect_decisions_first(process.label(), event, process.mailbox.waiting());
        // From here on it isn't told everything, which it learns from `events_lost`.
        watch(process).may_miss = true;
        watch(process).may_fail = 0;
        membership_.ends(process.life);
        leaderless_.ends(process.life);
        polls_.excuse(watch(process).id);
        actions_.excuse(watch(process).id);
        return;
    }
    const auto* result = std::get_if<VoteResult>(&event);
    const bool may_follow_left = std::holds_alternative<Left>(event) ||
                                 std::holds_alternative<RequestDone>(event) ||
                                 (result != nullptr && result->error);
    if (!may_follow_left) requests_.told(process.life);
    std::visit([&](const auto& each) { told(process, each); }, event);
}

void Referee::told(Process& process, const Joined& joined) {
    Watch& seen = watch(process);
    losses_.parted(process.loop->id());  // what came long before had nobody to be for
    if (joined.incarnation != seen.incarnation) {
        broken("joined names the incarnation", process.label() + " is in another");
    }
    if (seen.may_miss) return;
    if (is_leaderless()) return leaderless_.begins(process.life);
    // Who is let in by a state has not applied, but knows, what lies before it.
    membership_.begins(process.life, process.loop->id(), seen.incarnation,
                       process.loop->machine()->applied());
}

void Referee::tell_company(Process& process, MembershipOrder::Change change, MemberId member) {
    if (change == MembershipOrder::Change::joined) {
        leaderless_.joined(process.life, member, lives_.contains(member));
    } else {
        leaderless_.left(process.life, member);
    }
    if (change == MembershipOrder::Change::lost) ++counters_.evictions;
    if (story_.on()) {
        static constexpr const char* words[] = {"meets ", "parts with ", "misses "};
        story_.tell(scheduler_.now(), process.label(),
                    words[static_cast<int>(change)] + brief(member));
    }
}

void Referee::tell_membership(Process& process, MembershipOrder::Change change, MemberId member) {
    if (is_leaderless()) return tell_company(process, change, member);
    Watch& seen = watch(process);
    const raft::Index index = commands_.applied_by(process.life);
    const bool news = membership_.told(process.life, seen.incarnation, index, change, member);
    if (news && change == MembershipOrder::Change::lost) ++counters_.evictions;
    if (news && story_.on()) {
        static constexpr const char* words[] = {" joins", " leaves", " is evicted"};
        story_.tell(scheduler_.now(), process.label(),
                    "hears first that " + brief(member) + words[static_cast<int>(change)]);
    }
}

void Referee::told(Process& process, const MemberJoined& event) {
    tell_membership(process, MembershipOrder::Change::joined, event.id);
}

bool Referee::applies_leave_of_former_run(const Process& process) const {
    if (!profile_.spec.durable) return false;
    const raft::Entry entry = process.loop->raft()->log().at(commands_.applied_by(process.life));
    const auto command = consensus::decode(entry.data);
    const auto* leave = command ? std::get_if<consensus::Leave>(&*command) : nullptr;
    return leave != nullptr && leave->run != watches_[lives_.at(leave->member)]->run;
}

void Referee::told(Process& process, const MemberLeft& event) {
    tell_membership(process,
                    event.reason == Departure::lost ? MembershipOrder::Change::lost
                                                    : MembershipOrder::Change::left,
                    event.id);
    // A Leave entry can commit after its proposer has restarted. It evicts the new process, and
    // does not count that process's messages.
    const bool counts_messages =
        event.reason == Departure::left && !applies_leave_of_former_run(process);
    // taken() records no messages in a run with replayed frames.
    if (counts_messages && !profile_.replays) losses_.left(process.loop->id(), event.id);
    losses_.parted(process.loop->id(), event.id);
    trims_.left(watch(process).incarnation, event.id);
}

void Referee::told(Process& process, const Evicted&) {
    trims_.left(watch(process).incarnation, process.loop->id());
    losses_.parted(process.loop->id());
    watch(process).may_fail = 0;  // until it is in again
    membership_.ends(process.life);
    if (story_.on()) story_.tell(scheduler_.now(), process.label(), "is told that it was evicted");
}

void Referee::told(Process& process, const GroupReset& event) {
    ++counters_.resets;
    watch(process).polls_lost = true;
    membership_.ends(process.life);
    polls_.excuse(watch(process).id);
    if (story_.on()) {
        story_.tell(scheduler_.now(), process.label(),
                    "gives up " + brief(event.previous) + ", is " + brief(event.id) + " now");
    }
}

void Referee::told(Process& process, const StateRestored& event) {
    watch(process).polls_lost = true;
    trims_.restored(watch(process).incarnation, process.loop->id(),
                    commands_.applied_by(process.life));
    commands_.given_state(process.life, watch(process).incarnation, event.index);
    if (watch(process).may_miss) return;
    membership_.begins(process.life, process.loop->id(), watch(process).incarnation, event.index);
}

void Referee::told(Process& process, const QuorumLost& event) {
    take_turns(process, true);
    look_at_alive(process, event.size, event.alive);
}

void Referee::told(Process& process, const QuorumRegained& event) {
    take_turns(process, false);
    look_at_alive(process, event.size, event.alive);
}

void Referee::told(Process& process, const Seats& event) {
    watch(process).may_fail = event.may_fail;
}

void Referee::look_at_alive(const Process& process, std::uint32_t size, std::uint32_t alive) {
    if (alive <= size) return;
    broken("no more than N are alive", process.label() + " is told of " + std::to_string(alive) +
                                           " alive, of " + std::to_string(size));
}

void Referee::take_turns(Process& process, bool lost) {
    Watch& seen = watch(process);
    if (seen.quorum_lost == lost && !seen.may_miss) {
        broken("a quorum is lost and regained in turn",
               process.label() + " is told twice that it is " + (lost ? "lost" : "there again"));
    }
    seen.quorum_lost = lost;
}

void Referee::told(Process& process, const LeaseChanged& event) {
    Watch& seen = watch(process);
    if (std::exchange(seen.told_of_lease, event.held) == event.held && !seen.may_miss) {
        broken("a lease begins and ends in turn", process.label() + " is told the same twice");
    }
    if (event.held && committed_.find(seen.incarnation, process.applied() + 1) != nullptr &&
        committed_.find(seen.incarnation, process.applied() + 1)->term < event.term) {
        broken("who may act has applied what former leaders decided", process.label() + " has not");
    }
}

void Referee::told(Process& process, const Split& event) {
    ++counters_.splits;
    if (story_.on()) {
        story_.tell(scheduler_.now(), process.label(),
                    "sees a split: " + brief(event.incarnation) + " and " + brief(event.other));
    }
    if (profile_.across_incarnations()) {
        broken("split means one too many", process.label() +
                                               " was told of a split with no more "
                                               "members running than deployed");
    }
}

void Referee::told(Process& process, const EventsLost&) {
    watch(process).awaits_events_lost = false;
    losses_.excuse(process.loop->id());
    watch(process).may_miss = true;
}

void Referee::told(Process& process, const MessagesLost& event) {
    counters_.messages_lost += event.count;
    losses_.told(process.loop->id(), event.from, event.count);
}

/// Beside the log.
void Referee::received(Process& process, MemberId sender, const Payload& message) {
    if (profile_.replays) return;
    senders_.received(process.life, message.view());
    losses_.received(process.loop->id(), sender, message.view());
}

/// A link took it.
void Referee::taken(const Payload& bytes) {
    if (is_dismissed_) return;
    if (profile_.replays) return;
    const auto decoded = wire::decode(bytes, group_);
    const auto* frame = std::get_if<wire::Frame>(&decoded);
    if (frame == nullptr) return;
    const auto* messages = std::get_if<wire::AppMessages>(&frame->body);
    if (messages == nullptr) return;
    // For the component that was there before, as far as its sender knows: dropped by rule.
    const Process* receiver = find_running(frame->header.receiver);
    const bool former = receiver != nullptr && receiver->disk != nullptr &&
                        frame->header.receiver_run != 0 &&
                        receiver->disk->run() != frame->header.receiver_run;
    if (former) return;
    for (const wire::AppMessage& message : messages->messages) {
        losses_.taken(frame->header.sender, frame->header.receiver, message.data.view());
        // Programs publish the ends of their activations, to which no component subscribes.
        if (message.address == wire::AppMessage::Address::news) {
            losses_.may_drop(message.data.view());
        }
    }
}

void Referee::told(Process& process, const quorate::Message& event) {
    ++counters_.messages;
    if (is_leaderless()) leaderless_.heard(process.life, process.loop->id(), event.from);
    if (event.ordered) ++watch(process).ordered_received;
    if (event.from_leader) look_at_token(process, event.epoch, event.term, event.from);
    if (event.from_leader) check_not_stale(process, event.from, event.term, !event.ordered);
    // What goes through the log is applied once, whoever sends its frames again.
    if (!event.ordered) return received(process, event.from, event.data);
    senders_.received(process.life, event.data.view());
}

void Referee::told(Process& process, const MessageToLeader& event) {
    ++counters_.messages;
    received(process, event.from, event.data);
}

void Referee::check_not_stale(Process& process, MemberId leader, raft::Term term,
                              bool is_droppable) {
    if (!profile_.member.drop_stale_leader_messages) return;
    auto& leaders = watch(process).named_leaders[process.loop->id()];
    leaders.emplace(term, leader);
    if (!is_droppable) return;
    for (auto later = leaders.upper_bound(term); later != leaders.end(); ++later) {
        if (later->second == leader) continue;
        broken("no message of a leader arrives after one of its successor",
               process.label() + " received term " + std::to_string(term) + " after term " +
                   std::to_string(later->first));
    }
}

void Referee::look_at_token(const Process& process, std::uint64_t epoch, raft::Term term,
                            MemberId sender) const {
    const consensus::Founding& founding = process.loop->machine()->founding();
    if (!epochs_.contains({founding.incarnation, epoch}) &&
        epoch != process.loop->machine()->epoch()) {
        broken("a fencing token is its leader's alone",
               process.label() + " hears a token of the epoch " + std::to_string(epoch) + " in " +
                   brief(founding.incarnation));
    }
    one_leader_.said(founding.incarnation, term, sender);
}

void Referee::told(Process& process, const MessageToMember& event) {
    ++counters_.messages;
    if (event.from_leader) look_at_token(process, event.epoch, event.term, event.from);
    if (event.from_leader) check_not_stale(process, event.from, event.term, true);
    received(process, event.from, event.data);
}

void Referee::told(Process& process, const Question& event) {
    ++counters_.messages;
    received(process, event.from, event.data);
}

void Referee::told(Process& process, const quorate::VoteRequest& event) {
    polls_.asked(process.loop->id(), event);
    right_voters_.asked(event.poll, process.loop->id());
    if (watch(process).may_miss) polls_.excuse(watch(process).id);
}

void Referee::told(Process& process, const VoteResult& event) {
    if (event.request != 0) results_.received(process.life, event);
    if (event.error) return;  // no poll was opened
    // A full mailbox drops other results, but only delays one that has a callback. It may then
    // arrive after the iteration in which its poll was lost.
    if (event.request != 0 && event.outcome == Outcome::lost && watch(process).may_miss) return;
    if (event.outcome != Outcome::lost) {
        votes_.result(event);
        whole_group_.received(event);
        right_voters_.received(event);
        if (process.disk)
            redelivery_.received(process.loop->id(), event.poll, process.clock.monotonic());
    }
    if (event.yes()) actions_.decided(process.loop->id(), event.poll);
    // A lost poll is told to the id that is being given up.
    const MemberId member = event.outcome == Outcome::lost ? watch(process).id : process.loop->id();
    const consensus::StateMachine* const machine = process.loop->machine();
    const bool has_closed = machine != nullptr && machine->find_poll(event.poll) == nullptr;
    if (event.outcome == Outcome::lost && has_closed) polls_.withheld(event.poll);
    // Only a member of the roster reports a snapshot with StateRestored.
    const raft::Raft* const raft = process.loop->raft();
    watch(process).polls_lost |=
        raft != nullptr && raft->log().snapshot()->index > commands_.applied_by(process.life);
    const auto term_at = [&](raft::Index index) {
        const auto* entry = committed_.find(watch(process).incarnation, index);
        return entry != nullptr ? entry->term : 0;
    };
    if (polls_.told(member, event, scheduler_.now(), term_at)) {
        ++counters_.polls;
        if (story_.on()) {
            story_.tell(scheduler_.now(), process.label(),
                        "hears first that poll " + brief(event.poll) + " ends with " +
                            std::string(to_string(event.outcome)));
        }
    }
}

void Referee::woke(Process& process, const io::AlarmSetting& setting, const io::ActionWoke& woke) {
    if (is_dismissed_) return;
    const Nanos hidden = setting.clock == ActionClock::group
                             ? Nanos{}
                             : hidden_clock_error(process, actions_.has_one_actor(setting.poll));
    actions_.woke(process.loop->id(), setting, woke, true_action_time(process),
                  wall_skew_ + hidden);
    if (woke.found != io::ActionWoke::Found::in_time) return;
    dispatches_.woke(process.life, setting, woke.actual - setting.at, process.clock.elapsed());
    if (profile_.dimensions.clocks) together_.performed(setting, scheduler_.now(), hidden);
    if (setting.clock == ActionClock::group)
        on_time_.performed(setting.poll, scheduler_.now(), profile_.rate_error());
}

void Referee::told(Process& process, const ActionDue& event) {
    ++counters_.actions;
    actions_.told(process.loop->id(), event.poll, "done");
    if (story_.on()) {
        story_.tell(scheduler_.now(), process.label(), "acts on " + brief(event.poll));
    }
}

void Referee::told(Process& process, const ActionMissed& event) {
    ++counters_.missed;
    dispatches_.settled(process.life, event.poll);
    // Of an incarnation that is being given up, it is the old id that misses it.
    actions_.told(watch(process).id, event.poll, "missed");
    if (story_.on()) {
        story_.tell(scheduler_.now(), process.label(),
                    "misses " + brief(event.poll) + ": " + event.reason);
    }
}

void Referee::told(Process& process, const ActionCancelled& event) {
    ++counters_.cancelled;
    actions_.told(process.loop->id(), event.poll, "called off");
}

void Referee::told(Process& process, const RequestDone& event) {
    Watch& seen = watch(process);
    requests_.answered(process.life, event.request);
    note_standby_outcome(process, event);
    on_time_.answered(process.life, event);
    polls_.answered(process.life, event);
    results_.answered(process.life, event, process.clock.now().monotonic);
    // What it was given it may not have been told of.
    const raft::Raft* raft = process.loop->raft();
    syncs_.answered(process.life, event, seen.incarnation,
                    std::max(commands_.applied_by(process.life),
                             raft != nullptr ? raft->log().snapshot()->index : 0));
    registries_.answered(process.life, event);
    if (const auto of = answers_.answered(process.life, event); of && !profile_.replays) {
        losses_.received(process.loop->id(), *of, event.data.view());
    }
    const auto ordered = seen.ordered.find(event.request);
    if (ordered == seen.ordered.end()) return;
    if (event.ok()) {
        ++counters_.ordered;
        const auto& [message, asked_in] = ordered->second;
        seen.acknowledged.push_back({asked_in ? asked_in : seen.incarnation, event.index, message});
    }
    if (event.error && event.error->code == ErrorCode::unknown_outcome) {
        seen.unknown[event.request] = ordered->second;
    }
    seen.ordered.erase(ordered);
}

void Referee::told(Process& process, const Refused& event) {
    watch(process).polls_lost = true;
    if (story_.on()) story_.tell(scheduler_.now(), process.label(), "is refused: " + event.reason);
    if (profile_.dimensions.fleet && watch(process).has_joined &&
        event.reason.starts_with("group_full")) {
        broken("a spare expels no member for good", process.label() + ": " + event.reason);
    }
    // All are started with the same one.
    if (event.reason.find("Timing::") != std::string::npos) {
        broken("a change of the timing locks nobody out", process.label() + ": " + event.reason);
    }
}

void Referee::told(Process& process, const Left&) {
    watch(process).polls_lost = true;
    requests_.left(process.life);
    results_.left(process.life);
    membership_.ends(process.life);
    polls_.excuse(watch(process).id);
}

}  // namespace quorate::sim
