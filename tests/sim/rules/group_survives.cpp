#include "tests/sim/rules/group_survives.h"

#include "group/reconfiguration/resize_tracker.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

namespace {

constexpr const char* group_survives = "a mistake ends no working group";

std::string path_of_write(std::uint64_t number) {
    return "/w" + std::to_string(number);
}

bool lists_member(const Process& process, const Process& member) {
    return std::ranges::count(process.mailbox.status().members, member.loop->id(),
                              &MemberInfo::id) > 0;
}

}  // namespace

void GroupSurvives::write(Process& process) {
    io::SendTransaction change;
    change.parts.emplace_back(registry::Create{.path = path_of_write(++written_)});
    world_.submit(process, std::move(change));
    pending_[{process.life, process.last_request}] = written_;
}

/// Returns whether the lease holder's roster lists a spare, which then occupies a member's place.
bool GroupSurvives::has_admitted_spare() const {
    const Process* leader = lease_holder();
    return leader != nullptr && std::ranges::any_of(world_.processes(), [&](const Process* each) {
               return each->node >= world_.profile().machines && lists_member(*leader, *each);
           });
}

bool GroupSurvives::awaits_lost_place(const Process& process) const {
    return !entered_.contains(process.life) && has_admitted_spare() &&
           process.mailbox.status().join_problem.find("(group_full)") != std::string::npos;
}

void GroupSurvives::on_event(const Process& process, const Event& event) {
    if (const auto* refused = std::get_if<Refused>(&event)) {
        if (suspects_.contains(process.node)) return;
        const bool lacks_place = refused->reason.starts_with("group_full: ") ||
                                 (refused->reason.find(" witnesses, and ") != std::string::npos &&
                                  !entered_.contains(process.life));
        if (lacks_place && has_admitted_spare()) return;
        broken(group_survives, process.label() + " is refused: " + refused->reason);
    }
    const auto* done = std::get_if<RequestDone>(&event);
    if (done == nullptr) return;
    const auto request = pending_.extract({process.life, done->request});
    if (!request || !done->ok() || !incarnation_ || process.incarnation() != incarnation_) return;
    acknowledged_.push_back(request.mapped());
    last_acknowledged_[process.life] = request.mapped();
}

void GroupSurvives::on_frame(const Process& process, const wire::Header& header) {
    if (incarnation_ && header.incarnation == incarnation_ && header.receiver &&
        process.incarnation() != incarnation_)
        met_.insert({process.life, process.incarnation()});
}

void GroupSurvives::on_turned(const Process& process) {
    const IncarnationId current = process.incarnation();
    const IncarnationId previous = std::exchange(last_incarnations_[process.life], current);
    if (current && current == incarnation_) entered_.insert(process.life);
    if (process.holds_lease()) {
        const GroupStatus& status = process.mailbox.status();
        FencingToken& highest = highest_tokens_[current];
        highest = std::max(highest, {status.epoch, status.term});
    }
    if (!allows_rivals_ && current && current != incarnation_)
        broken("no group is founded beside visible data", process.label() + " has entered one");
    if (!previous || previous == current || process.leaving) return;
    if (met_.contains({process.life, previous}))
        losers_token_ = std::max(losers_token_, highest_tokens_[previous]);
    if (previous == incarnation_ && !suspects_.contains(process.node) && !process.loop->finished())
        broken(group_survives, process.label() + " has abandoned its incarnation");
}

Process* GroupSurvives::lease_holder() const {
    for (Process* process : world_.processes()) {
        if (process->holds_lease() && process->incarnation() == incarnation_) return process;
    }
    return nullptr;
}

std::optional<std::string> GroupSurvives::find_idle_member(const std::vector<Node>& nodes) {
    const Process* leader = lease_holder();
    const bool is_led = world_.profile().spec.kind == Kind::coordinated;
    if (is_led && leader == nullptr) return "no member holds the lease";
    for (const Node node : nodes) {
        if (!world_.runs(node)) return "n" + std::to_string(node) + " has exited";
    }
    for (const Node node : nodes) {
        Process& process = *world_.process(node);
        if (!std::ranges::all_of(
                nodes, [&](Node other) { return lists_member(process, *world_.process(other)); }))
            return process.label() + " does not list all members";
        if (!is_led) continue;
        if (process.mailbox.status().leader != leader->loop->id())
            return process.label() + " does not follow " + leader->label();
        if (world_.profile().role_of(node) != Role::witness &&
            last_acknowledged_[process.life] <= old_writes_) {
            write(process);
            return process.label() + " cannot write";
        }
    }
    return std::nullopt;
}

void GroupSurvives::expect_working(const std::vector<Node>& nodes, Nanos timeout,
                                   const std::function<void()>& supervise) {
    const std::vector<std::uint64_t> earlier = acknowledged_;
    old_writes_ = written_;
    std::optional<std::string> problem;
    const bool works = world_.run_until(timeout, [&] {
        supervise();
        problem = find_idle_member(nodes);
        return !problem;
    });
    if (!works) broken(group_survives, *problem + ":" + world_.describe());
    for (const std::uint64_t number : earlier) {
        if (lease_holder()->mailbox.registry().find(path_of_write(number)) != nullptr) continue;
        broken("a mistake costs no acknowledged data",
               lease_holder()->label() + " lacks " + path_of_write(number));
    }
}

const Process* GroupSurvives::find_rival() const {
    const Process* leader = lease_holder();
    if (leader == nullptr) return nullptr;
    const consensus::Founding& ours = leader->loop->machine()->founding();
    for (const Process* process : world_.processes()) {
        if (!process->incarnation() || process->incarnation() == incarnation_) continue;
        GroupSpec theirs = process->loop->machine()->spec();
        // After a retime, members no longer compare their timings.
        if (ours.retimings > 0) theirs.timing = ours.spec.timing;
        if (group::differ_in_size_alone(theirs, ours.spec)) return process;
    }
    return nullptr;
}

void GroupSurvives::expect_rivals_ended(Nanos timeout) {
    if (!incarnation_) return;
    if (!world_.run_until(timeout, [&] { return lease_holder() && !find_rival(); }))
        broken("the doubtful party stops", world_.describe());
    if (!world_.run_until(timeout, [&] { return highest_tokens_[incarnation_] > losers_token_; })) {
        broken("the survivor's tokens exceed the loser's",
               "its epoch is " + std::to_string(highest_tokens_[incarnation_].epoch) +
                   ", and the loser's was " + std::to_string(losers_token_.epoch));
    }
}

}  // namespace quorate::sim
