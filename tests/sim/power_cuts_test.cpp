// Repeats a short run of a durable group, and injects a disk fault at a later file operation each
// time.
#include <gtest/gtest.h>

#include "tests/runs.h"
#include "tests/sim/small_world.h"
#include "tests/sim/world/settling.h"
#include "tests/sim/world/workload.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

enum class Trouble { power_cut, power_cut_of_all, failed_sync, slow_syncs, no_room };

class ShortRun : SmallWorld {
public:
    ShortRun() : SmallWorld(profile_of_all()) {
        world_.on_start = [this](Process& process) { workload_.begin(process); };
        world_.on_event = [this](Process& process, const Event& event) {
            workload_.react(process, event);
            settling_.watch(process, event);
        };
        world_.on_turned = [this](Process& process) { workload_.turned(process); };
        world_.on_exit = [this](Node node) {
            ++members_ended_;
            start_later(node);
        };
    }
    /// Runs the group until it has settled. Throws RuleBroken if an invariant is violated.
    void run() {
        for (Node node = 0; node < world_.machines(); ++node) world_.start(node);
        world_.scheduler().run_until(600ms);
        workload_.calm_down();
        settling_.run();
    }
    /// Injects `trouble` at file operation number `change`, which may be inside a loop iteration, a
    /// startup or a sync.
    void strike_at(std::uint64_t change, Trouble trouble) {
        CutFolder& folder = world_.folder(watched);
        const auto strikes = [this, trouble] {
            has_struck_ = true;
            strike(trouble);
        };
        const bool cuts = trouble == Trouble::power_cut || trouble == Trouble::power_cut_of_all;
        cuts ? folder.cut_at(change, strikes) : folder.call_at(change, strikes);
    }
    bool has_struck() const { return has_struck_; }
    /// Returns the number of members that exited without being killed.
    int members_ended() const { return members_ended_; }
    std::uint64_t changes() { return world_.folder(watched).changes(); }

private:
    void strike(Trouble trouble) {
        switch (trouble) {
            case Trouble::power_cut:
                return go_dark(watched);
            case Trouble::power_cut_of_all:
                for (Node node = 0; node < world_.machines(); ++node) go_dark(node);
                return;
            case Trouble::failed_sync:
                return with_disk([](SimDisk& disk) { disk.fail_next_sync(); });
            case Trouble::slow_syncs:
                return with_disk([](SimDisk& disk) { disk.hold_for(3s); });
            case Trouble::no_room:
                with_disk([](SimDisk& disk) { disk.fill(); });
                world_.scheduler().after(
                    1s, [this] { with_disk([](SimDisk& disk) { disk.make_room(); }); });
        }
    }
    void go_dark(Node node) {
        world_.scheduler().after(0ns, [this, node] { world_.power_off(node); });
        start_later(node);
    }
    void start_later(Node node) {
        world_.scheduler().after(100ms, [this, node] { world_.start(node); });
    }
    void with_disk(void (*happens)(SimDisk&)) {
        const Process* process = world_.process(watched);
        if (process != nullptr && process->disk) return happens(*process->disk);
        // The disk is still being opened, so retry.
        world_.scheduler().after(0ns, [this, happens] { with_disk(happens); });
    }
    static Profile profile_of_all() {
        Profile profile = group_of(3, true);
        profile.beacon = false;
        profile.request_gap = 15ms;
        profile.compaction.after_entries = 20;
        profile.compaction.keep_entries = 2;
        return profile;
    }

    static constexpr Node watched = 1;
    Workload workload_{world_, 2};
    Settling settling_{world_, workload_};
    bool has_struck_ = false;
    int members_ended_ = 0;
};

struct Changes {
    std::uint64_t first = 0;
    std::uint64_t step = 1;
};

/// Repeats the run with the fault `trouble` injected at each file operation that `which` selects.
/// Returns the total number of members that exited without being killed.
int strike_at(Changes which, Trouble trouble) {
    ShortRun whole;
    whole.run();
    const std::uint64_t changes = whole.changes();
    EXPECT_GT(changes, 100u);
    int ended = 0;
    // Writes and syncs mostly alternate, so only an odd step covers both.
    const std::uint64_t step = which.step * (tests::runs(8) < 8 ? 7 : 1);
    for (std::uint64_t change = which.first; change < changes; change += step) {
        ShortRun run;
        run.strike_at(change, trouble);
        try {
            run.run();
        } catch (const RuleBroken& broken) {
            ADD_FAILURE() << "change " << change << ": " << broken.rule << ": " << broken.details;
        }
        EXPECT_TRUE(run.has_struck()) << "change " << change;
        ended += run.members_ended();
    }
    return ended;
}

TEST(PowerCuts, of_one_machine_at_any_file_operation_violate_no_invariant) {
    EXPECT_EQ(strike_at({}, Trouble::power_cut), 0);
}

TEST(PowerCuts, of_all_machines_at_any_file_operation_violate_no_invariant) {
    EXPECT_EQ(strike_at({}, Trouble::power_cut_of_all), 0);
}

// Each of the next three tests covers a different third of the file operations.
TEST(DiskFaults, failed_sync_stops_the_member_and_violates_no_invariant) {
    EXPECT_GT(strike_at({0, 3}, Trouble::failed_sync), 0);
}

TEST(DiskFaults, no_member_exits_because_of_slow_syncs) {
    EXPECT_EQ(strike_at({1, 3}, Trouble::slow_syncs), 0);
}

TEST(DiskFaults, no_member_exits_because_of_a_temporarily_full_disk) {
    EXPECT_EQ(strike_at({2, 3}, Trouble::no_room), 0);
}

}  // namespace
}  // namespace quorate::sim
