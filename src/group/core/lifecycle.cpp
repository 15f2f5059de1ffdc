#include "group/core/lifecycle.h"

#include <algorithm>

#include "base/check.h"

namespace quorate::group {

namespace {

struct Transition {
    Phase from;
    LifeEvent event;
    Phase to;
};

constexpr Transition lifecycle_table[] = {
    {Phase::created, LifeEvent::start, Phase::seeking},
    {Phase::seeking, LifeEvent::enter, Phase::catching_up},
    {Phase::seeking, LifeEvent::join, Phase::joined},  // A leaderless group has no incarnation.
    {Phase::seeking, LifeEvent::distrust_data, Phase::repairing},
    {Phase::seeking, LifeEvent::leave, Phase::detaching},
    {Phase::seeking, LifeEvent::stop, Phase::failed},
    {Phase::repairing, LifeEvent::discard_data, Phase::seeking},
    {Phase::repairing, LifeEvent::leave, Phase::detaching},
    {Phase::repairing, LifeEvent::stop, Phase::failed},
    {Phase::catching_up, LifeEvent::join, Phase::joined},
    {Phase::catching_up, LifeEvent::abandon, Phase::seeking},
    {Phase::catching_up, LifeEvent::leave, Phase::detaching},
    {Phase::catching_up, LifeEvent::stop, Phase::failed},
    {Phase::joined, LifeEvent::exit_roster, Phase::evicted},
    {Phase::joined, LifeEvent::abandon, Phase::seeking},
    {Phase::joined, LifeEvent::leave, Phase::leaving},
    {Phase::joined, LifeEvent::stop, Phase::failed},
    {Phase::evicted, LifeEvent::join, Phase::joined},
    {Phase::evicted, LifeEvent::abandon, Phase::seeking},
    {Phase::evicted, LifeEvent::leave, Phase::detaching},
    {Phase::evicted, LifeEvent::stop, Phase::failed},
    {Phase::leaving, LifeEvent::exit_roster, Phase::detaching},
    {Phase::leaving, LifeEvent::abandon, Phase::detaching},
    {Phase::leaving, LifeEvent::stop, Phase::left},
    {Phase::detaching, LifeEvent::join, Phase::leaving},  // The Join was already under way.
    {Phase::detaching, LifeEvent::abandon, Phase::detaching},
    {Phase::detaching, LifeEvent::stop, Phase::left},
};

}  // namespace

void Lifecycle::apply(LifeEvent event) {
    const auto* next = std::ranges::find_if(lifecycle_table, [&](const Transition& each) {
        return each.from == phase_ && each.event == event;
    });
    QUORATE_CHECK(next != std::end(lifecycle_table),
                  "Lifecycle: event " + std::to_string(static_cast<int>(event)) +
                      " cannot occur in phase " + std::to_string(static_cast<int>(phase_)));
    phase_ = next->to;
    visited_ |= 1U << static_cast<int>(phase_);
}

}  // namespace quorate::group
