// `quorate run --pair --fence` on two hosts under random faults. No two controllers may act at once
// (Plant checks this), each new controller must see the last acknowledged set point, and the fence
// must never switch both machines off. QUORATE_FAULTS sets the number of faults per test, and
// QUORATE_SEED the random seed.
#include <poll.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <numeric>
#include <random>

#include "bench/fenced_pair.h"
#include "bench/samples.h"
#include "bench/stopwatch.h"
#include "random_faults.h"

namespace quorate::bench {
namespace {

using namespace std::chrono_literals;

class FaultyPair {
public:
    explicit FaultyPair(bool durable)
        : durable_(durable), random_(setting("QUORATE_SEED", durable ? 1 : 2)) {
        for (const std::size_t host : {0, 1}) start(host);
    }
    ~FaultyPair() {
        if (std::uncaught_exceptions() == 0 && !testing::Test::HasFailure()) return;
        std::cout << "the last fault: " << fault_ << std::endl;
        (void)!std::system(("tail -v -n 80 " + plant_.folder() + "/?.log | cut -c-260").c_str());
    }
    FaultyPair(const FaultyPair&) = delete;
    FaultyPair& operator=(const FaultyPair&) = delete;

    void play(unsigned long faults) {
        std::map<std::string, Samples> gaps;
        std::size_t active = await_redundancy();
        for (auto left = setting("QUORATE_FAULTS", faults); left > 0; --left) {
            known_ = plant_.turns().size();
            plant_.take_longest_gap();
            strike(active);
            active = await_redundancy();
            gaps[fault_].add(plant_.take_longest_gap());
            if (testing::Test::HasFailure()) break;
        }
        for (const auto& [fault, each] : gaps) {
            std::printf("%-40s %3zu times, gap: median %4.0f ms, longest %4.0f ms\n", fault.c_str(),
                        each.size(), each.median_us() / 1000, each.quantile_us(1) / 1000);
        }
        set_points_.expect_none_lost();
    }

private:
    static constexpr int election_max_ms = 500;
    static constexpr int fence_delay_ms = 1000;

    /// The durable pair has a warm program, and the volatile pair a cold one.
    void start(std::size_t host) {
        const std::string disk = plant_.folder() + "/data-" + std::to_string(host);
        pair_.start(host, "--election-min-ms 400 --peer-timeout-ms 2000 --election-max-ms " +
                              std::to_string(election_max_ms) + " --fence-delay " +
                              std::to_string(fence_delay_ms) + ' ' + set_points_.option() +
                              " --health-check 'test ! -e " + sick_file(host) + '\'' +
                              (durable_ ? " --warm --data-dir " + disk : ""));
    }

    std::string sick_file(std::size_t host) {
        return plant_.folder() + "/sick-" + std::to_string(host);
    }

    /// Switches fenced machines on again until the pair is redundant. Returns the active host.
    std::size_t await_redundancy() {
        const auto supervise = [&] {
            if (!pair_.runs(0) && !pair_.runs(1)) throw Failed("both machines are off");
            for (const std::size_t host : {0, 1}) {
                if (!pair_.runs(host)) start(host);
            }
        };
        return pair_.await_redundancy(std::chrono::milliseconds(250 + random_() % 100), supervise)
            .host;
    }

    /// Returns the next fault's number. Every fault hits each role once before any is repeated.
    unsigned draw() {
        if (deck_.empty()) {
            deck_.resize(durable_ ? 26 : 20);
            std::iota(deck_.begin(), deck_.end(), 0U);
            std::ranges::shuffle(deck_, random_);
        }
        const unsigned next = deck_.back();
        deck_.pop_back();
        return next;
    }

    /// Injects one fault, and reconnects the hosts. The machines that it stops may stay off.
    void strike(std::size_t active) {
        const unsigned drawn = draw();
        const bool hits_active = drawn % 2 == 0;
        const std::size_t host = hits_active ? active : 1 - active;
        const std::size_t other = 1 - host;
        const auto begin = [&](const char* name) {
            fault_ = std::string(hits_active ? "active: " : "standby: ") + name;
        };
        switch (drawn / 2) {
            case 0:
                begin("power cut");
                pair_.cut_power(host);
                await_survivor();
                break;
            case 1:
                begin("member killed");
                plant_.member(host).signal(SIGKILL);
                await_survivor();
                break;
            case 2:
                begin("killed, back before or during the fence");
                pair_.fence(host);
                wait_up_to(election_max_ms + fence_delay_ms);
                break;
            case 3:
                begin("paused");
                pair_.signal_all(host, SIGSTOP);
                wait_up_to(election_max_ms + 2 * fence_delay_ms);
                pair_.signal_all(host, SIGCONT);
                break;
            case 4:
                begin("cable cut");
                plant_.cut_off(host);
                await_survivor();
                break;
            case 5:
                begin("cable cut briefly");
                plant_.cut_off(host);
                wait_up_to(2 * election_max_ms);
                break;
            case 6:
                // A leader that resumes now would fence at the same time as its follower.
                begin("paused for one delay, and cable cut");
                pair_.signal_all(host, SIGSTOP);
                plant_.cut_off(host);
                poll(nullptr, 0, fence_delay_ms);
                pair_.signal_all(host, SIGCONT);
                await_survivor();
                break;
            case 7:
                begin("clean stop");
                stop(host);
                wait_up_to(election_max_ms);
                break;
            case 8:
                begin("cable cut, and unhealthy");
                std::ofstream(sick_file(host)).close();
                plant_.cut_off(host);
                await_survivor();
                EXPECT_TRUE(pair_.runs(other)) << "the unhealthy machine has fenced the other";
                std::filesystem::remove(sick_file(host));
                break;
            case 9:
                begin("cable flaps");
                for (int flap = 0; flap < 3 && pair_.runs(0) && pair_.runs(1); ++flap) {
                    plant_.cut_off(host);
                    wait_up_to(2 * election_max_ms);
                    plant_.network().heal();
                    wait_up_to(2 * election_max_ms);
                }
                break;
            case 10:
                begin("clean stop, then the other killed");
                stop(host);
                wait_up_to(election_max_ms);
                pair_.fence(other);
                start_both();
                break;
            case 11:
                begin("both stop at once");
                plant_.member(host).signal(SIGTERM);
                wait_up_to(20);
                stop(other);
                plant_.await_end(host);
                start_both();
                break;
            default:
                begin("power cut of both");
                pair_.cut_power(host);
                wait_up_to(election_max_ms + 2 * fence_delay_ms);
                pair_.fence(other);
                plant_.network().heal();
                start_both();
        }
        plant_.network().heal();
    }

    void stop(std::size_t host) {
        plant_.member(host).signal(SIGTERM);
        plant_.await_end(host);
    }
    void start_both() {
        const std::size_t first = random_() % 2;
        start(first);
        wait_up_to(election_max_ms);
        start(1 - first);
    }
    /// Lets a fault last for a random time.
    void wait_up_to(unsigned milliseconds) {
        poll(nullptr, 0, static_cast<int>(random_() % milliseconds));
    }
    /// Waits until one machine has continued alone, and has had time to write there.
    void await_survivor() {
        plant_.await_turn(known_);
        wait_up_to(300);
    }

    const bool durable_;
    std::mt19937_64 random_;
    FencedPair pair_{QUORATE_EXECUTABLE};
    Plant& plant_ = pair_.plant();
    const SetPoints set_points_{plant_.folder()};
    std::vector<unsigned> deck_;
    std::string fault_ = "none";
    std::size_t known_ = 0;  ///< the number of activations before the current fault
};

class PairUnderFaults : public testing::Test {
protected:
    void SetUp() override {
        if (const auto why = netns::Network::why_not()) GTEST_SKIP() << *why;
    }
};
using PairSoak = PairUnderFaults;

TEST_F(PairUnderFaults, VolatilePairNeverHasTwoActiveProgramsOrLosesAWrite) {
    FaultyPair(false).play(5);
}

TEST_F(PairUnderFaults, DurablePairNeverHasTwoActiveProgramsOrLosesAWrite) {
    FaultyPair(true).play(5);
}

TEST_F(PairSoak, VolatilePairSurvives200Faults) {
    FaultyPair(false).play(200);
}

TEST_F(PairSoak, DurablePairSurvives200Faults) {
    FaultyPair(true).play(200);
}

}  // namespace
}  // namespace quorate::bench
