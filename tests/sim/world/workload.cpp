#include "tests/sim/world/workload.h"

#include <algorithm>
#include <array>

#include "tests/sim/rules/answers_match.h"
#include "tests/sim/rules/locks_held.h"
#include "tests/sim/rules/sender_order.h"
#include "tests/sim/rules/shares_fit.h"
#include "tests/sim/world/drawn_voters.h"

namespace quorate::sim {

using namespace std::chrono_literals;

void Workload::begin(Process& process) {
    const bool witness = world_.profile().role_of(process.node) == Role::witness;
    // Some queue for the lock by a node that they number themselves, as other libraries do.
    if (world_.profile().keeps_nodes && !witness && process.life % 4 != 0) {
        std::optional<BudgetOptions> budget;
        if (world_.profile().dimensions.budget) budget = budget_users_.draw_options();
        keepers_[process.life] = std::make_unique<Keeper>(world_, process, std::move(budget));
    }
    // Of these components, only the observers may abstain.
    if (process.life % 2 == 0) process.mailbox.ignore_votes();
    ask_later(process.life);
}

void Workload::ask_later(Life life) {
    const Nanos gap = random_.between(1ms, 2 * world_.profile().request_gap);
    world_.scheduler().after(gap, [this, life] {
        Process* process = world_.find(life);
        if (process == nullptr || calm_ || process->leaving) return;
        if (!world_.stopped(process->node)) ask(*process);
        ask_later(life);
    });
}

void Workload::ask(Process& process) {
    // Now and then several at once, as a busy component does.
    const std::uint64_t count = random_.one_in(10) ? 1 + random_.below(8) : 1;
    for (std::uint64_t i = 0; i < count; ++i) world_.submit(process, draw(process));
    if (++asked_ % 8 == 0) world_.submit(process, io::Sync{});
    if (world_.profile().resigns && random_.one_in(40)) {
        world_.submit(process, io::Resign{0, random_.between(0ms, 1s)});
        world_.submit(process, io::SetPriority{0, static_cast<std::uint8_t>(random_.below(3))});
    }
    if (asked_ % 4 == 1) world_.submit(process, change(process));
    if (asked_ % 4 != 3) return;
    const auto keeper = keepers_.find(process.life);
    if (keeper != keepers_.end()) {
        if (world_.profile().writes_under_lock) keeper->second->write();
        keeper->second->contend();
        if (auto& budget = keeper->second->budget()) budget_users_.vary(process, *budget);
    } else {
        world_.submit(process, contend(process));
    }
}

void Workload::turned(Process& process) {
    const auto keeper = keepers_.find(process.life);
    if (keeper != keepers_.end()) keeper->second->turned();
    if (!world_.profile().dimensions.budget) return;
    SharesFit shares(world_.profile().across_incarnations(), budget_users_.highest_total());
    for (const Process* each : world_.processes()) {
        if (const auto holder = keepers_.find(each->life); holder != keepers_.end())
            shares.add(each->mailbox.status().incarnation, *holder->second->budget(),
                       holder->second->budget_options());
    }
    shares.check();
}

std::optional<std::string> Workload::what_is_missing() {
    for (const Process* process : world_.processes()) {
        const auto keeper = keepers_.find(process->life);
        if (keeper == keepers_.end()) continue;
        if (const auto missing = keeper->second->what_is_missing()) {
            return process->label() + ": " + *missing;
        }
    }
    return std::nullopt;
}

Payload Workload::message(char kind, const Process& process) {
    std::size_t bytes = 16 + random_.below(200);
    if (random_.one_in(50)) bytes = 1 + random_.below(20'000);
    // Group takes no longer one, nor a longer answer, which has a byte more.
    bytes = std::min(bytes, world_.profile().member.message_bytes - 1);
    return Payload(compose_message(kind, process.life, ++number_, bytes));
}

io::Command Workload::ordered_message(Process& process) {
    return io::SendOrdered{0, message('o', process)};
}

io::Command Workload::ordered_message(const Process& process, std::size_t bytes, bool as_leader) {
    bytes = std::min(bytes, world_.profile().member.message_bytes);
    return io::SendOrdered{0, Payload(compose_message('o', process.life, ++number_, bytes)),
                           as_leader};
}

io::Command Workload::bulk_message(const Process& process) {
    return io::SendToGroup{0, Payload(compose_message('g', process.life, ++number_,
                                                      world_.profile().member.message_bytes))};
}

io::Command Workload::draw(Process& process) {
    switch (random_.below(20)) {
        case 0:
        case 1:
        case 2:
            return io::SendToGroup{0, message('g', process)};
        case 3:
        case 4:
        case 5:
            return io::SendToLeader{0, message('l', process)};
        case 6:
        case 7:
            return io::SendToMember{0, somebody(process), message('m', process)};
        case 8:
            return io::Ask{0, somebody(process), message('q', process), random_.between(20ms, 2s)};
        case 9:
            return random_.one_in(3) ? cancel(process) : action(process);
        case 10:
        case 11:
        case 12: {
            const Voting kind = random_.one_in(2) ? Voting::majority : Voting::consensus;
            return io::StartPoll{0,
                                 "open breaker " + std::to_string(random_.below(9)),
                                 kind,
                                 random_.between(20ms, 2s),
                                 asked_ % 3 != 0,
                                 min_yes(),
                                 {},
                                 draw_voters(world_, process, asked_)};
        }
        case 13:
            if (random_.one_in(4)) return io::TransferLeadership{0, somebody(process)};
            return io::SendVote{0, old_poll_, random_.one_in(2)};
        case 14:
            return io::SendOrdered{0, message('o', process), true};
        default:
            return ordered_message(process);
    }
}

std::uint32_t Workload::min_yes() const {
    if (!world_.profile().sets_min_yes) return 0;
    return static_cast<std::uint32_t>(asked_ % (world_.profile().spec.size + 2));
}

io::Command Workload::action(Process& process) {
    static constexpr std::array<Nanos, 5> tolerances = {1ms, 30ms, 300ms, 5s, 200s};
    const Nanos timeout = random_.between(20ms, 1s);
    io::RequestAction asked;
    asked.topic = "close breaker " + std::to_string(random_.below(9));
    asked.kind = random_.one_in(3) ? Voting::consensus : Voting::majority;
    asked.timeout = timeout;
    asked.at =
        process.action_time(world_.profile().member.clock) + timeout + random_.between(1us, 2s);
    asked.tolerance = tolerances[random_.below(tolerances.size())];
    asked.margin = random_.one_in(2) ? Nanos(0) : random_.between(1us, 300ms);
    asked.wants_result = asked_ % 3 != 0;
    asked.min_yes = min_yes();
    asked.voters = draw_voters(world_, process, asked_);
    if (const ActionClock clock = world_.profile().member.clock;
        clock == ActionClock::group || world_.profile().dimensions.clocks) {
        asked.based_on =
            base::GroupTimeReading{process.action_time(clock), process.clock.elapsed()};
        asked.is_relative = asked_ % 2 == 0;
    }
    return asked;
}

registry::Lifetime Workload::draw_lifetime() {
    if (world_.profile().lists_access && random_.one_in(3)) return registry::Lifetime::expiring;
    if (random_.one_in(2)) return registry::Lifetime::ephemeral;
    const bool mortal = world_.profile().keeps_nodes && random_.one_in(2);
    return mortal ? registry::Lifetime::container : registry::Lifetime::persistent;
}

/// Of three identities, so that some are refused; whoever has the first may do all.
std::vector<registry::Access> Workload::draw_access() {
    if (!world_.profile().lists_access || random_.one_in(2)) return {};
    const auto rights = static_cast<std::uint8_t>(random_.below(registry::may_do_all + 1));
    const std::string who =
        random_.one_in(3) ? "world:anyone" : identity_of(static_cast<Node>(random_.below(3)));
    return {{identity_of(0)}, {who, rights}};
}

std::string Workload::identity_of(Node node) {
    return "sim:" + std::to_string(node % 3);
}

/// A few nodes, so that members get in each other's way.
io::Command Workload::change(Process& process) {
    io::SendTransaction change;
    const bool lists_access = world_.profile().lists_access;
    if (lists_access) change.identities = {identity_of(process.node)};
    for (std::uint64_t parts = random_.one_in(4) ? 3 : 1; parts > 0; --parts) {
        std::string path = "/" + std::string(1, static_cast<char>('a' + random_.below(4)));
        if (random_.one_in(2)) path += "/" + std::to_string(random_.below(4));
        const std::int64_t version = random_.one_in(4) ? 0 : registry::any_version;
        switch (random_.below(lists_access ? 7 : 5)) {
            case 0:
                change.parts.emplace_back(registry::Remove{path, version});
                break;
            case 1:
                change.parts.emplace_back(registry::Set{path, message('r', process), version});
                break;
            case 5:
                change.parts.emplace_back(registry::SetAccess{path, draw_access(), version});
                break;
            default: {
                registry::Create create{.path = path,
                                        .data = message('r', process),
                                        .lifetime = draw_lifetime(),
                                        .numbered = random_.one_in(8)};
                if (lists_access) {
                    create.expires_after_ms = 10 + random_.below(3000);
                    create.access = draw_access();
                }
                change.parts.emplace_back(std::move(create));
            }
        }
    }
    return change;
}

/// For the one lock: queues for it, or gives it up, held or not.
io::Command Workload::contend(Process& process) {
    io::SendTransaction change;
    const registry::Tree& shown = process.mailbox.registry();
    const std::uint64_t session = process.mailbox.session();
    if (const registry::Node* own = LocksHeld::find_own(shown, session)) {
        for (const registry::ChildEntry& entry : shown.find(LocksHeld::queue)->children) {
            if (entry.node.get() != own) continue;
            change.parts.emplace_back(registry::Remove{std::string(LocksHeld::queue) + "/" +
                                                       std::string(registry::view(entry.name))});
        }
    } else {
        change.parts.emplace_back(registry::Create{.path = std::string(LocksHeld::queue) + "/",
                                                   .lifetime = registry::Lifetime::lock,
                                                   .numbered = true,
                                                   .make_parents = true});
    }
    return change;
}

io::Command Workload::cancel(const Process&) {
    return io::CallOffAction{0, random_.one_in(20) ? random_.id<PollId>() : old_action_};
}

MemberId Workload::somebody(const Process& process) {
    const std::vector<MemberInfo>& members = process.mailbox.status().members;
    if (members.empty() || random_.one_in(10)) return {};
    if (random_.one_in(40)) return random_.id<MemberId>();
    return members[random_.below(members.size())].id;
}

void Workload::react(Process& process, const Event& event) {
    if (const auto* request = std::get_if<quorate::VoteRequest>(&event)) {
        if (random_.one_in(4)) old_poll_ = request->poll;
        if (request->subject == Subject::action && random_.one_in(2)) old_action_ = request->poll;
        if (calm_ || !random_.one_in(world_.profile().silent_voter_one_in)) {
            vote(process, request->poll, request->timeout);
        }
    }
    const auto* question = std::get_if<Question>(&event);
    if (question != nullptr && !random_.one_in(5)) answer(process, *question);
    const auto* done = std::get_if<RequestDone>(&event);
    const auto keeper = done != nullptr ? keepers_.find(process.life) : keepers_.end();
    if (keeper != keepers_.end() && keeper->second->answered(*done)) return;
    if (done != nullptr && done->error && done->error->code == ErrorCode::unknown_outcome &&
        !random_.one_in(3)) {
        ask_again(process, done->request);
        if (random_.one_in(4)) ask_again(process, done->request);
    }
}

void Workload::answer(Process& process, const Question& question) {
    const Nanos thinking = random_.between(0us, 50ms);
    world_.scheduler().after(thinking, [this, life = process.life, question] {
        Process* asked = world_.find(life);
        if (asked == nullptr || asked->leaving) return;
        world_.submit(*asked,
                      io::Answer{0, question.question, AnswersMatch::answer_to(question.data)});
    });
}

/// Asks again for what may or may not have happened, sometimes more than once.
void Workload::ask_again(Process& process, RequestId of) {
    const Nanos thinking = random_.between(0us, 500ms);
    world_.scheduler().after(thinking, [this, life = process.life, of] {
        Process* asker = world_.find(life);
        if (asker != nullptr && !asker->leaving) world_.submit(*asker, io::RetryOrdered{0, of});
    });
}

void Workload::vote(Process& process, PollId poll, Duration timeout) {
    const bool yes = calm_ || !random_.one_in(4);
    const Nanos thinking = calm_ ? 1ms : random_.between(0us, timeout + timeout / 4);
    const std::uint64_t times = !calm_ && random_.one_in(6) ? 2 : 1;
    for (std::uint64_t i = 0; i < times; ++i) {
        const bool same = i == 0 || random_.one_in(2);
        world_.scheduler().after(thinking, [this, life = process.life, poll, yes, same] {
            Process* voter = world_.find(life);
            if (voter == nullptr || voter->leaving) return;
            world_.submit(*voter, io::SendVote{0, poll, same ? yes : !yes});
        });
    }
}

}  // namespace quorate::sim
