// Who changes the size or the timing of the group in some seeds, as docs/how-to/operation.md tells
// people to. And who starts one member too many beside a durable group.
#pragma once

#include "tests/sim/world/world.h"

namespace quorate::sim {

class Operator {
public:
    Operator(World& world, std::uint64_t seed) : world_(world), random_(seed) {}

    void begin();

private:
    void start_one_too_many();
    void lose_one();
    void resize();
    void retime();
    void retire();
    void start_the_new();
    void look_later();
    void look();
    bool can_spare(std::uint32_t members);
    bool is_agreed() const;
    bool has_other_size() const;
    void ask();
    void restart_who_is_left_behind();
    bool grows() const { return world_.profile().resize_to > world_.profile().spec.size; }

    World& world_;
    base::Random random_;
    bool agreed_ = false;
    Timing timing_ = world_.profile().spec.timing;  ///< as it was seen last
};

}  // namespace quorate::sim
