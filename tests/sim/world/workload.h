// The simulated components: what they ask of their group, and how they answer it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/world/budget_users.h"
#include "tests/sim/world/keeper.h"
#include "tests/sim/world/world.h"

namespace quorate::sim {

class Workload {
public:
    Workload(World& world, std::uint64_t seed)
        : world_(world), random_(seed), budget_users_(world, seed ^ 0xb0d6e7ULL) {}

    /// A component comes up with its process.
    void begin(Process& process);
    void react(Process& process, const Event& event);
    void turned(Process& process);
    /// In what components keep in the registry.
    std::optional<std::string> what_is_missing();
    /// No further requests; votes are still cast, all of them yes.
    void calm_down() { calm_ = true; }

    io::Command ordered_message(Process& process);
    io::Command ordered_message(const Process& process, std::size_t bytes, bool as_leader);
    io::Command direct_message(const Process& process, MemberId to) {
        return io::SendToMember{0, to, message('m', process)};
    }
    /// Returns an unreplicated message to all members that has the largest allowed size.
    io::Command bulk_message(const Process& process);

private:
    void ask_later(Life life);
    void ask(Process& process);
    io::Command draw(Process& process);
    std::uint32_t min_yes() const;
    io::Command action(Process& process);
    io::Command cancel(const Process& process);
    io::Command change(Process& process);
    io::Command contend(Process& process);
    registry::Lifetime draw_lifetime();
    std::vector<registry::Access> draw_access();
    static std::string identity_of(Node node);
    MemberId somebody(const Process& process);
    Payload message(char kind, const Process& process);
    void answer(Process& process, const Question& question);
    void ask_again(Process& process, RequestId of);
    void vote(Process& process, PollId poll, Duration timeout);

    World& world_;
    std::map<Life, std::unique_ptr<Keeper>> keepers_;
    base::Random random_;
    BudgetUsers budget_users_;
    bool calm_ = false;
    std::uint64_t number_ = 0;
    std::uint64_t asked_ = 0;
    PollId old_poll_;
    PollId old_action_;
};

}  // namespace quorate::sim
