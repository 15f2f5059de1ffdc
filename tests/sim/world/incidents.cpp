#include "tests/sim/world/incidents.h"

#include "raft/quorum.h"
#include "storage/startup.h"
#include "tests/sim/rules/rule_broken.h"
#include "tests/sim/world/liveness.h"

namespace quorate::sim {

using namespace std::chrono_literals;

namespace {

/// Returns whether a quorum of the voters of `member` runs, though their disks may be stalled.
bool has_running_quorum(const World& world, const Process& member) {
    return raft::is_quorum(member.loop->raft()->configuration(), [&](MemberId id) {
        return std::ranges::any_of(world.processes(), [&](const Process* each) {
            return each->loop->id() == id && each->incarnation() == member.incarnation();
        });
    });
}

}  // namespace

Incidents::Incidents(World& world, std::uint64_t seed)
    : world_(world), random_(seed ^ 0x12c1de27ULL) {
    const Profile& profile = world.profile();
    members_ = shuffled_nodes(random_, profile.deployed());
    std::erase_if(members_, [&](Node node) { return !world.runs(node); });

    std::vector<Incident> possible;
    if (profile.dimensions.disks) {
        possible = {&Incidents::flip_bit, &Incidents::lose_last_page, &Incidents::lose_last_file,
                    &Incidents::restore_image, &Incidents::clone_disk};
    }
    if (profile.dimensions.fleet) {
        possible.push_back(&Incidents::replace_machine);
        possible.push_back(&Incidents::recover);
    }
    do {
        incidents_.push_back(possible[random_.below(possible.size())]);
    } while (random_.one_in(3));
    victims_ = members_;
    const bool hits_majority =
        members_.size() < 3 || random_.one_in(profile.dimensions.fleet ? 2 : 5);
    victims_.resize(hits_majority ? members_.size() / 2 + 1 : (members_.size() - 1) / 2);

    world.dismiss_referee();
    world.on_start = nullptr;
    world.on_exit = nullptr;
    world.on_turned = [this](Process& process) { ledger_.on_turned(process); };
    world.on_frame = [this](Process& process, const wire::Header& header) {
        ledger_.on_frame(process, header);
    };
    world.on_event = [this](Process& process, const Event& event) {
        if (const auto* refused = std::get_if<Refused>(&event)) {
            // This refusal advises a restart instead of a repair.
            const bool is_provisional =
                refused->reason.find("That incarnation has no quorum") != std::string::npos;
            is_blocked_by_recovery_ |= is_provisional;
            if (!is_provisional) refused_.insert(process.node);
        }
        ledger_.on_event(process, event);
    };
}

void Incidents::run() {
    const Timing& timing = world_.profile().slowest_timing();
    world_.trace("the incidents begin");
    try {
        keep_writing();
        world_.run_for(timing.peer_timeout);
        for (int steps = members_.size() > 7 ? 8 : 24; steps > 0 && !ledger_.is_void(); --steps) {
            step();
            world_.run_for(draw_extreme(random_, 0s, 4 * timing.election_max));
        }
        settle();
    } catch (RuleBroken& violation) {
        for (const std::string& incident : history_) violation.details += "; after " + incident;
        throw;
    }
}

void Incidents::keep_writing() {
    const Node node = any_of(members_);
    if (world_.runs(node) && !world_.process(node)->leaving) ledger_.write(*world_.process(node));
    world_.scheduler().after(world_.profile().slowest_timing().election_min / 2,
                             [this] { keep_writing(); });
}

void Incidents::step() {
    switch (random_.below(10)) {
        case 0:
        case 1:
            return stop(any_of(members_));
        case 2:
            return partition();
        case 3:
        case 4:
            world_.trace("all machines are switched on and connected");
            world_.network().mend_all();
            for (const Node node : members_) start(node);
            return;
        default:
            break;
    }
    // An incident affects one victim or all. Often the whole site is switched off for it.
    const std::vector<Node> affected = random_.one_in(3) ? victims_ : std::vector{any_of(victims_)};
    const bool is_site_off = random_.one_in(2);
    for (const Node node : affected) stop(node);
    for (const Node node : members_) {
        if (is_site_off) stop(node);
    }
    const Incident incident = incidents_[random_.below(incidents_.size())];
    for (const Node node : affected) {
        stop(node);  // It may have been started as the source of another victim's clone.
        if (!random_.one_in(4)) (this->*incident)(node);
    }
    for (const Node node : is_site_off ? members_ : affected) {
        if (!random_.one_in(4)) start(node);
    }
}

void Incidents::stop(Node node) {
    Process* process = world_.process(node);
    if (process == nullptr) return;
    if (!random_.one_in(3)) {
        process->leaving = true;
        world_.submit(*process, io::LeaveGroup{0, true});
        world_.run_until(5s, [&] { return !world_.runs(node); });
    }
    world_.power_off(node);
}

bool Incidents::start(Node node) {
    if (world_.runs(node)) return true;
    if (ledger_.is_damaged(node) &&
        !storage::load_at_startup(world_.folder(node), world_.disk_image(node).owner,
                                  world_.profile().member))
        return false;
    refused_.erase(node);
    world_.start(node);
    return true;
}

void Incidents::partition() {
    world_.network().mend_all();
    const std::vector<Node> nodes = shuffled_nodes(random_, world_.machines());
    const auto border = nodes.begin() + static_cast<std::ptrdiff_t>(random_.below(nodes.size()));
    std::string names;
    for (auto left = nodes.begin(); left != border; ++left) {
        names += " n" + std::to_string(*left);
        for (auto right = border; right != nodes.end(); ++right) {
            world_.network().cut(*left, *right);
            world_.network().cut(*right, *left);
        }
    }
    world_.trace("partition" + names + " from the rest");
}

/// Returns the lease holder if all members follow it and each has had a write acknowledged, and
/// otherwise null.
const Process* Incidents::find_sole_leader() {
    const std::optional<Node> node = world_.leader();
    const Process* leader = node ? world_.process(*node) : nullptr;
    if (leader == nullptr || !leader->holds_lease()) return nullptr;
    for (const Node each : members_) {
        Process* process = world_.process(each);
        if (process == nullptr || process->incarnation() != leader->incarnation()) return nullptr;
        if (world_.profile().role_of(each) != Role::witness &&
            !ledger_.has_acknowledged(*process)) {
            ledger_.write(*process);
            return nullptr;
        }
    }
    return leader;
}

void Incidents::settle() {
    world_.trace("the operator starts all members, and repairs those that exit");
    world_.network().mend_all();
    ledger_.forget_writers();
    const Profile& profile = world_.profile();
    // Waiting is right if the intact voters may be too few, or if only a witness has the last
    // entry.
    const std::size_t tolerated = profile.witnesses > 0 || has_recovered_
                                      ? 0
                                      : (std::min(world_.size(), profile.spec.max_voters) - 1) / 2;
    // A replacement may have taken the seat of a machine that was only switched off.
    const auto has_lost_seat = [&](Node node) {
        return !ledger_.is_damaged(node) && world_.runs(node) &&
               std::ranges::any_of(world_.processes(), [&](const Process* other) {
                   if (!other->incarnation()) return false;
                   const raft::Configuration& seats = other->loop->raft()->configuration();
                   const MemberId id = world_.process(node)->loop->id();
                   // A joint configuration also needs a majority of the former voters.
                   return !base::is_among(id, seats.voters) ||
                          (seats.joint() && !base::is_among(id, seats.outgoing));
               });
    };
    const auto may_wait = [&] {
        const auto unseated =
            static_cast<std::size_t>(std::ranges::count_if(members_, has_lost_seat));
        return ledger_.damaged_disks() + std::min(unseated, ledger_.damaged_disks()) > tolerated;
    };
    Nanos led_at = world_.scheduler().now();
    const Nanos timeout = 20 * profile.slowest_timing().election_max;
    const Nanos gives_up_recovery_at = led_at + timeout;
    is_blocked_by_recovery_ = false;
    const auto is_lost_recovery = [&](const Process& process) {
        return is_blocked_by_recovery_ && world_.scheduler().now() > gives_up_recovery_at &&
               process.incarnation() && process.loop->machine()->founding().is_recovery() &&
               !process.mailbox.status().quorum && !has_running_quorum(world_, process);
    };
    const Process* leader = nullptr;
    const bool has_ended = world_.run_until(liveness_bound(profile, false), [&] {
        for (const Node node : members_) {
            // auto_repair leaves this choice to the operator.
            if (world_.runs(node) && world_.process(node)->mailbox.status().join_problem.find(
                                         "that the leader lacks") != std::string::npos) {
                ledger_.on_divergence(*world_.process(node));
                world_.kill(node);
                repair(node);
            }
            if (world_.runs(node) && is_lost_recovery(*world_.process(node))) {
                world_.kill(node);
                repair(node);
            }
            if (!world_.runs(node) && (refused_.contains(node) || !start(node))) repair(node);
        }
        if (world_.leader()) led_at = world_.scheduler().now();
        leader = find_sole_leader();
        return leader != nullptr || ledger_.is_void() ||
               (world_.scheduler().now() > led_at + timeout && may_wait());
    });
    if (ledger_.is_void()) return;
    if (!has_ended) broken("one working group remains", world_.describe());
    if (leader != nullptr) return ledger_.check_survivor(*leader);
    world_.counters().exempt_majority_lost = 1;
}

}  // namespace quorate::sim
