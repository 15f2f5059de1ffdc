#include "tests/sim/rules/write_ledger.h"

#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

namespace {

FencingToken token_of(const Process& leader) {
    return {leader.mailbox.status().epoch, leader.mailbox.status().term};
}

}  // namespace

WriteLedger::WriteLedger(World& world) : world_(world) {
    for (const Process* process : world.processes())
        acknowledged_.try_emplace(process->incarnation());
}

void WriteLedger::write(Process& process) {
    const std::string path = "/w" + std::to_string(++written_);
    io::SendTransaction change;
    change.parts.emplace_back(registry::Create{.path = path});
    world_.submit(process, std::move(change));
    pending_[{process.life, process.last_request}] = path;
}

void WriteLedger::on_event(Process& process, const Event& event) {
    if (const auto* refused = std::get_if<Refused>(&event)) {
        world_.trace(process.label() + " is refused: " + refused->reason);
        refused_.insert(process.node);
        if (damaged_.contains(process.node)) return;
        // The members of an incarnation that has lost a meeting must stop.
        if (acknowledged_.size() > 1 &&
            refused->reason.find("another incarnation") != std::string::npos)
            return;
        return fail(process, "an intact member never yields",
                    process.label() + " is refused: " + refused->reason);
    }
    if (std::holds_alternative<GroupReset>(event) && !damaged_.contains(process.node) &&
        process.mailbox.status().join_problem.find("auto_repair") != std::string::npos) {
        return fail(process, "an intact member never yields", process.label() + " repairs itself");
    }
    const auto* done = std::get_if<RequestDone>(&event);
    if (done == nullptr) return;
    const auto request = pending_.extract({process.life, done->request});
    if (!request || !done->ok() || !process.incarnation()) return;
    const raft::Term term = process.loop->raft()->log().term_at(done->index).value_or(0);
    acknowledged_[process.incarnation()].push_back({request.mapped(), done->index, term});
    writers_.insert(process.life);
    ++world_.counters().ledger_writes;
}

void WriteLedger::on_divergence(const Process& process) {
    if (acknowledged_.size() == 1)
        fail(process, "a member repairs itself", process.label() + " rejects the leader's history");
}

void WriteLedger::on_frame(const Process& process, const wire::Header& header) {
    if (!copies_.empty()) note_moved_card(process, header);
    if (process.incarnation() || !header.receiver || !header.incarnation) return;
    const auto writes = acknowledged_.find(header.incarnation);
    if (writes == acknowledged_.end() || writes->second.empty()) return;
    for (const Process* sender : world_.processes()) {
        if (sender->loop->id() == header.sender &&
            world_.profile().role_of(sender->node) == Role::member &&
            sender->mailbox.registry().find(writes->second.front().path)) {
            seen_data_[process.node].try_emplace(sender->node,
                                                 SeenData{process.life, world_.scheduler().now()});
        }
    }
}

void WriteLedger::track_reach(const Process& process) {
    for (Node node = 0; node < world_.machines(); ++node) {
        // After a partition, a dial may still wait a second for its lost SYN.
        const bool is_cut = world_.network().is_cut(node, process.node);
        if (!is_cut && world_.runs(node)) continue;
        Nanos& until = unreachable_at_[{process.life, node}];
        until =
            std::max(until, world_.scheduler().now() +
                                std::chrono::seconds(is_cut && world_.profile().lans > 0 ? 1 : 0));
    }
}

/// A member that cannot reach an original must take its clone for the card, moved to another
/// machine. From then on, the original is the outdated copy.
void WriteLedger::note_moved_card(const Process& receiver, const wire::Header& header) {
    const auto original = originals_.find(header.sender);
    if (original == originals_.end() || is_damaged(original->second) || !receiver.disk ||
        !receiver.incarnation())
        return;
    const Nanos time_to_reply = world_.profile().slowest_timing().election_min;
    if (unreachable_at_[{receiver.life, original->second}] + time_to_reply <
        world_.scheduler().now())
        return;
    if (!clone_tokens_.contains(header.token)) return;
    world_.trace(receiver.label() + " takes a clone for the moved card of n" +
                 std::to_string(original->second));
    world_.counters().exempt_moved_card = 1;
    on_damage(original->second);
    copies_.push_back({original->second, header.sender, header.run - 1});
}

void WriteLedger::on_damage(Node node) {
    damaged_.insert(node);
    seen_data_.erase(node);
    for (auto& [blank, holders] : seen_data_) holders.erase(node);
}

void WriteLedger::on_copy(Node node, MemberId member, std::uint64_t run) {
    // A copy that is replaced before its first use has had no effect.
    std::erase_if(copies_,
                  [node](const Copy& copy) { return copy.node == node && !copy.witnesses; });
    copies_.push_back({node, member, run});
}

/// A follower may apply a Join before it has synced it, and then loses it in a power cut.
void WriteLedger::forget_unsynced_runs(const Process& process) {
    std::vector<Learned>& learned = learned_[process.node];
    for (; !learned.empty() && learned.back().life != process.life &&
           learned.back().applied > process.loop->raft()->log().last_index();
         learned.pop_back()) {
        const Learned& lost = learned.back();
        known_runs_[process.node][lost.member] = lost.former_run;
        for (Copy& copy : copies_) {
            if (copy.witnesses && copy.member == lost.member && lost.former_run <= copy.run)
                copy.witnesses->erase(process.node);
        }
    }
}

void WriteLedger::track_runs(const Process& process) {
    const MemberId self = process.loop->id();
    const base::Start start = process.disk->lineage().latest();
    if (originals_.try_emplace(self, process.node).first->second != process.node)
        clone_tokens_.insert(start.token);
    track_reach(process);
    forget_unsynced_runs(process);
    for (Copy& copy : copies_) {
        if (copy.node != process.node || copy.member != self) continue;
        const bool is_admitted = process.loop->machine()->last_start(self) == start;
        if (is_admitted && !copy.was_admitted_unseen.has_value())
            copy.was_admitted_unseen = is_unrecognizable(copy, process);
        if (copy.witnesses) continue;
        copy.witnesses.emplace();
        // A sole voter elects itself without waiting for its observers, or for the rest of a pair.
        if ((world_.size() == 1 || world_.profile().spec.pair) &&
            process.loop->raft()->configuration().voters == std::vector{self})
            continue;
        for (auto& [node, runs] : known_runs_) {
            if (runs[self] > copy.run) copy.witnesses->insert(node);
        }
    }
    auto& runs = known_runs_[process.node];
    runs[self] = process.disk->run();
    for (const auto& member : process.loop->machine()->roster()) {
        if (member.run > runs[member.id])
            learned_[process.node].push_back({member.id, std::exchange(runs[member.id], member.run),
                                              process.applied(), process.life});
    }
}

void WriteLedger::on_recovery(IncarnationId from, const io::LogStore::Stored& log,
                              IncarnationId to) {
    world_.counters().exempt_recover = 1;
    superseded_ = from;
    recovered_ = to;
    const auto is_in_log = [&](const Write& write) {
        return write.index <= std::max(log.applied, log.base->index) ||
               std::ranges::any_of(log.entries, [&](const raft::Entry& entry) {
                   return entry.index == write.index && entry.term == write.term;
               });
    };
    std::ranges::copy_if(acknowledged_[from], std::back_inserter(acknowledged_[to]), is_in_log);
}

/// A member writes down the holders of data at its next heartbeat. If it ends before that, its next
/// process cannot know of them.
void WriteLedger::track_seen_data(const Process& process) {
    auto& holders = seen_data_[process.node];
    std::erase_if(holders, [&](const auto& each) {
        return each.second.life != process.life && !each.second.is_stored;
    });
    const Nanos due = world_.scheduler().now() - 2 * world_.profile().slowest_timing().heartbeat;
    for (auto& [node, seen] : holders) seen.is_stored |= seen.at < due;
}

void WriteLedger::on_turned(const Process& process) {
    track_seen_data(process);
    if (!process.incarnation() || is_void()) return;
    if (acknowledged_.try_emplace(process.incarnation()).second) check_founding(process);
    seen_data_.erase(process.node);
    refused_.erase(process.node);
    if (process.disk && world_.profile().dimensions.disks) track_runs(process);
    track_recovery(process);
    if (process.holds_lease()) check_lease_holder(process);
}

/// A recovery is needless if its predecessor has had a leader since before the recovered member
/// first started.
void WriteLedger::track_recovery(const Process& process) {
    const Nanos now = world_.scheduler().now();
    const Timing& timing = world_.profile().slowest_timing();
    const bool is_led = now < led_at_ + timing.peer_timeout + 4 * timing.election_max;
    if ((!recovered_ || process.incarnation() == superseded_) &&
        process.loop->raft()->role() == raft::Role::leader) {
        if (!is_led) led_since_ = now;
        led_at_ = now;
    }
    if (process.incarnation() != recovered_) return;
    recovered_started_at_ = std::min(recovered_started_at_, now);
    const auto drift = std::chrono::duration_cast<Nanos>((now - recovered_started_at_) *
                                                         world_.profile().member.clock_drift);
    was_recovery_needless_ |= is_led && led_since_ <= recovered_started_at_ + drift;
}

void WriteLedger::check_founding(const Process& founder) {
    world_.trace(founder.label() + " founds " + brief(founder.incarnation()));
    for (const Process* each : world_.processes()) {
        if (damaged_.contains(each->node) || recovered_ ||
            !founder.loop->machine()->find_member(each->loop->id()))
            continue;
        // A member that has lost an earlier meeting is blank too.
        if (acknowledged_.size() == 2)
            fail(*each, "no acknowledged write is lost",
                 each->label() + " founds a group although its disk is intact");
    }
    if (const auto& holders = seen_data_[founder.node]; !holders.empty()) {
        broken("no group is founded beside visible data",
               founder.label() + " founds one although n" + std::to_string(holders.begin()->first) +
                   " has replied to its machine");
    }
    world_.counters().exempt_majority_lost = 1;
}

void WriteLedger::check_lease_holder(const Process& leader) {
    highest_token_ = std::max(highest_token_, token_of(leader));
    const bool are_exclusive = world_.profile().across_incarnations() && !recovered_;
    for (const Process* other : world_.processes()) {
        if (other == &leader || !other->holds_lease()) continue;
        if (!are_exclusive && other->incarnation() != leader.incarnation()) continue;
        return fail(leader, "a lease is never held by two",
                    leader.label() + " and " + other->label());
    }
    const std::vector<Write>& writes = acknowledged_[leader.incarnation()];
    const raft::Raft& raft = *leader.loop->raft();
    for (std::size_t& next = verified_[leader.life]; next < writes.size(); ++next) {
        if (leader.mailbox.registry().find(writes[next].path) != nullptr) continue;
        // A follower may apply an entry before this leader does, and a later leader may commit
        // during this lease.
        const auto has_later_term = [&](const Process* other) {
            return other->incarnation() == leader.incarnation() &&
                   other->loop->raft()->term() > raft.term();
        };
        if (leader.applied() < raft.log().last_index() ||
            std::ranges::any_of(world_.processes(), has_later_term))
            return;
        return fail(leader, "no acknowledged write is lost",
                    "the lease holder " + leader.label() + " lacks " + writes[next].path);
    }
    if (!copies_.empty()) end_rollbacks(leader);
}

/// Ends the exemption for copied directories once no other history can remain: `leader` has every
/// acknowledged write, and each machine has either caught up with it or been refused.
void WriteLedger::end_rollbacks(const Process& leader) {
    const raft::Term term = leader.loop->raft()->term();
    const auto has_caught_up = [&](Node node) {
        const Process* process = world_.process(node);
        if (process == nullptr || process->incarnation() != leader.incarnation()) return false;
        const raft::Raft& raft = *process->loop->raft();
        return raft.leader() == leader.loop->id() &&
               raft.log().term_at(raft.commit_index()) == term &&
               process->loop->machine()->last_start(process->loop->id()) ==
                   process->disk->lineage().latest();
    };
    for (const auto& [node, runs] : known_runs_) {
        if (!has_caught_up(node) && (world_.runs(node) || !refused_.contains(node))) return;
    }
    std::erase_if(copies_, [&](const Copy& copy) { return has_caught_up(copy.node); });
    // The remaining copies are not in use, but may be started again.
    for (Copy& copy : copies_) copy = {copy.node, copy.member, copy.run};
}

void WriteLedger::check_survivor(const Process& leader) const {
    if (leader.incarnation() == superseded_ && was_recovery_needless_)
        world_.counters().exempt_needless_recovery = 1;
    // The recovered incarnation may itself have been destroyed before the meeting.
    if (leader.incarnation() == superseded_ && damaged_.empty() && !was_recovery_needless_) {
        broken("a recovered incarnation supersedes its predecessor",
               leader.label() + " still leads " + brief(superseded_));
    }
    if (token_of(leader) < highest_token_ && damaged_.empty()) {
        broken("fencing tokens grow",
               leader.label() + " leads with a lower token than an earlier leader");
    }
}

bool WriteLedger::is_unrecognizable(const Copy& copy, const Process& process) const {
    return copy.witnesses && std::ranges::none_of(*copy.witnesses, [&](Node node) {
               return !damaged_.contains(node) && world_.runs(node) &&
                      !world_.network().is_cut(node, process.node);
           });
}

void WriteLedger::fail(const Process& process, const std::string& rule,
                       const std::string& details) {
    for (const Copy& copy : copies_) {
        if (copy.was_admitted_unseen == true || is_unrecognizable(copy, process))
            world_.counters().exempt_rollback = 1;
    }
    if (!is_void()) broken(rule, details);
}

}  // namespace quorate::sim
