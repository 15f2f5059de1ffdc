#include "tests/sim/world/operator.h"

#include <algorithm>
#include <utility>

namespace quorate::sim {

using namespace std::chrono_literals;

void Operator::begin() {
    const Profile& profile = world_.profile();
    if (profile.other_timing) retime();
    if (profile.resize_to == 0) {
        const bool too_many = profile.deployed() > profile.spec.size;
        if (too_many && profile.spec.durable) start_one_too_many();
        return;
    }
    const Nanos at = random_.between(1s, 40s);
    if (grows() && profile.spec.size > 1 && random_.one_in(2)) {
        world_.scheduler().after(at, [this] { lose_one(); });
    } else {
        world_.scheduler().after(at, [this] { resize(); });
    }
}

/// To the one that some member doesn't go by; sometimes before the last change is through.
void Operator::retime() {
    const Profile& profile = world_.profile();
    if (world_.scheduler().now() >= profile.chaos) return;
    world_.scheduler().after(random_.between(1ms, random_.one_in(3) ? 200ms : 3s),
                             [this] { retime(); });
    const auto processes = world_.processes();
    if (processes.empty()) return;
    Process& process = *processes[random_.below(processes.size())];
    const std::optional<Timing>& timing = process.mailbox.status().timing;
    if (!timing || process.leaving || world_.stopped(process.node)) return;
    if (std::exchange(timing_, *timing) != *timing) ++world_.counters().retimings;
    const bool has_first = *timing == profile.spec.timing;
    world_.submit(process,
                  io::AskForTiming{0, has_first ? *profile.other_timing : profile.spec.timing});
}

/// Once any one may go: two durable groups that were founded side by side would stay for ever, and
/// so would one that waits for a seat that is gone for good.
void Operator::start_one_too_many() {
    world_.scheduler().after(random_.between(300ms, 10s), [this] {
        if (world_.profile().dimensions.any() && world_.scheduler().now() >= world_.profile().chaos)
            return;
        if (!can_spare(1)) return start_one_too_many();
        world_.deploy(world_.profile().deployed());
        world_.start(world_.profile().spec.size);
    });
}

/// What a group may be made larger for: one of its members is lost. It is started again later, or
/// just then, so that it comes in at the old size while the new one is asked for.
void Operator::lose_one() {
    const Node lost = world_.profile().spec.size - 1;
    world_.deploy(lost);
    world_.kill(lost, random_.one_in(2));
    const Nanos away = random_.between(3s, 7s);
    world_.scheduler().after(away + (random_.one_in(3) ? random_.between(2s, 6s) : Nanos(0)),
                             [this, lost] {
                                 if (!agreed_) world_.deploy(lost + 1);
                                 world_.start(lost);
                             });
    world_.scheduler().after(away, [this] { resize(); });
}

void Operator::resize() {
    // Incidents expects the set of machines to stay the same.
    if (world_.profile().has_incidents() && world_.scheduler().now() >= world_.profile().chaos)
        return;
    const std::uint32_t size = world_.profile().resize_to;
    if (!grows() && !can_spare(world_.profile().spec.size - size)) {
        world_.scheduler().after(random_.between(300ms, 3s), [this] { resize(); });
        return;
    }
    if (world_.story().on()) {
        world_.story().tell(world_.scheduler().now(), "*",
                            "the operator wants size " + std::to_string(size));
    }
    if (grows()) {
        world_.set_size(size);
        if (world_.profile().spec.size == 1) start_the_new();  // it grows only with the second
    } else {
        retire();
    }
    world_.scheduler().after(random_.between(0ms, 100ms), [this] { look(); });
}

/// A durable group waits for those of its seats that are gone, also where they are gone for good.
/// Others found anew.
bool Operator::can_spare(std::uint32_t members) {
    if (!world_.profile().spec.durable) return true;
    const auto leader = world_.leader();
    return leader && world_.process(*leader)->mailbox.status().may_fail >= members;
}

/// Whoever is one too many leaves or is switched off, before the others are told.
void Operator::retire() {
    const Profile& profile = world_.profile();
    world_.deploy(profile.resize_to);
    for (Node node = profile.resize_to; node < profile.deployed(); ++node) {
        if (world_.process(node) != nullptr) world_.kill(node, random_.one_in(2));
    }
}

void Operator::look_later() {
    world_.scheduler().after(random_.between(300ms, 3s), [this] { look(); });
}

void Operator::look() {
    restart_who_is_left_behind();
    if (!agreed_ && is_agreed()) {
        agreed_ = true;
        ++world_.counters().resizes;
        world_.set_size(world_.profile().resize_to);
        if (grows()) start_the_new();
    }
    // If no group has ever formed, there is none to resize, and the members that have the new size
    // need the new machines.
    if (grows() && world_.counters().elections == 0 &&
        world_.scheduler().now() > world_.profile().chaos + 20s)
        start_the_new();
    // A group that was founded anew, too, by members that were started before that.
    if (has_other_size()) ask();
    look_later();
}

void Operator::start_the_new() {
    world_.deploy(world_.profile().deployed());
    for (Node node = world_.profile().spec.size; node < world_.machines(); ++node) {
        world_.start(node);
    }
}

/// As the status of a member says.
bool Operator::is_agreed() const {
    for (const Process* process : world_.processes()) {
        const GroupStatus& status = process->mailbox.status();
        if (status.incarnation && status.size == world_.profile().resize_to) return true;
    }
    return false;
}

bool Operator::has_other_size() const {
    for (const Process* process : world_.processes()) {
        const GroupStatus& status = process->mailbox.status();
        if (status.incarnation && status.size != world_.profile().resize_to) return true;
    }
    return false;
}

void Operator::ask() {
    const auto processes = world_.processes();
    if (processes.empty()) return;
    Process& process = *processes[random_.below(processes.size())];
    if (process.leaving || world_.stopped(process.node)) return;
    world_.submit(process, io::AskForSize{0, world_.profile().resize_to});
}

/// A group that was lost on the way leaves members with either size; they are started again.
void Operator::restart_who_is_left_behind() {
    for (Process* process : world_.processes()) {
        const GroupStatus& status = process->mailbox.status();
        const bool left_behind = !status.incarnation && status.size != 0 &&
                                 status.size != world_.size() && !world_.stopped(process->node);
        if (!left_behind) continue;
        const Node node = process->node;
        world_.kill(node);
        world_.start(node);
    }
}

}  // namespace quorate::sim
