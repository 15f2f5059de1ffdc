#include "tests/sim/world/readiness.h"

namespace quorate::sim {

using namespace std::chrono_literals;

Readiness::Readiness(World& world, std::uint64_t seed)
    : world_(world),
      random_(seed ^ 0x2ead12e55ULL),
      toggle_gap_(draw_extreme(random_, 500ms, 20s)),
      is_mixed_(random_.one_in(3)) {}

void Readiness::begin(Process& process) {
    if (!world_.profile().dimensions.readiness) return;
    if (is_mixed_ && random_.one_in(2)) return;
    const bool ready = calm_ || !random_.one_in(3);
    // Some components first report when they may already hold the lease.
    if (calm_ || !random_.one_in(4)) set(process, ready);
    toggle_later(process.life, !ready);
}

void Readiness::set(Process& process, bool ready) {
    if (ready) {
        unready_.erase(process.life);
    } else {
        unready_.insert(process.life);
    }
    if (process.leaving) return;
    world_.trace(process.label() + (ready ? " is ready" : " is not ready"));
    ++world_.counters().readiness_changes;
    world_.submit(process, io::SetReady{0, ready, ready ? "" : "no device"});
}

void Readiness::toggle_later(Life life, bool ready) {
    // A device that fails for a moment races with the transfer of leadership.
    const Nanos longest =
        ready && random_.one_in(2) ? world_.profile().spec.timing.election_min : toggle_gap_;
    world_.scheduler().after(random_.between(10us, longest), [this, life, ready] {
        Process* process = world_.find(life);
        if (process == nullptr || calm_) return;
        set(*process, ready);
        toggle_later(life, !ready);
    });
}

void Readiness::calm_down() {
    calm_ = true;
    if (world_.profile().limits_voters()) return make_all_ready();
    // Node 0 is never a witness, a tie-breaker or a surplus machine.
    Process* first = world_.process(0);
    if (first != nullptr && unready_.contains(first->life)) set(*first, true);
}

void Readiness::make_all_ready() {
    for (Process* process : world_.processes()) {
        if (unready_.contains(process->life)) set(*process, true);
    }
}

}  // namespace quorate::sim
