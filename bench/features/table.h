// The measurements of `quorate bench features`, independent of the interface.
#pragma once

#include <span>
#include <string_view>

#include "bench/features/stage.h"
#include "quorate/recipes/budget.h"
#include "quorate/state_machine.h"

namespace quorate::bench::features {

struct Varied {
    std::string_view name;
    std::size_t Sizes::*field;
};

struct Row {
    std::string_view feature;
    Varied varied;
    std::size_t usual;  ///< the smaller of the two sizes
    /// The factor by which the necessary work grows if the size grows tenfold.
    double work_growth;
    /// Sets up the peers and the registry before the subject joins. May be null.
    void (*prepare)(Stage&) = nullptr;
    bool is_delay = false;  ///< if true, the cost is the elapsed time instead of the CPU time
};

std::span<const Row> table();

/// The state machine "bench" of all members. Its state is Sizes::state bytes that never change.
class ConstantMachine : public StateMachine {
public:
    explicit ConstantMachine(std::size_t bytes) : state_(bytes, 'x') {}
    std::string apply(std::string_view, const CommandInfo&) override { return {}; }
    std::string snapshot() const override { return state_; }
    void restore(std::string_view snapshot) override { state_ = snapshot; }

private:
    std::string state_;
};

/// The options of all holders of the budget /budget. The total satisfies every holder.
inline constexpr BudgetOptions ample_budget{.total = 1'000'000, .floor = 1};

}  // namespace quorate::bench::features
