// Implements the dimension `operator`: one random mistake in a healthy group, between random
// routine work, restarts and cable changes. GroupSurvives judges the result.
//
// The group has the seed's profile, but a world of its own, so the dimension does not change the
// seed's other phases.
#pragma once

#include "tests/sim/world/plant.h"

namespace quorate::sim {

class Mistakes {
public:
    Mistakes(const Profile& profile, std::uint64_t seed, const Story& story, Counters& counters);
    /// Throws RuleBroken, whose details name the mistake.
    void run();
    World& world() { return plant_.world(); }

private:
    using Mistake = void (Mistakes::*)();

    static Mistake draw_mistake(const Profile& profile, base::Random& random);
    static Profile healthy_profile(Profile profile, Mistake mistake);
    void play();
    void do_routine_work();
    void disturb();
    void note(const std::string& what);

    // ---- mistakes_kinds.cpp ----
    void start_stray();
    void run_drill();
    void recover_instead_of_repair();
    void found_among_spares();
    void replace_majority();
    void recover_from_survivor();
    void mistype_member();
    void mistype_newcomer();
    void retime_below_round_trip();
    void delete_directory();
    void start_newer_observer();

    std::optional<Node> pick_member();
    void use_typo(Role role);
    void set_wrong_clocks();
    void start_in_isolation();
    void outlast_drift();
    bool recover(Node node);

    base::Random random_;
    const Mistake mistake_;
    const Profile profile_;
    Plant plant_;
    World& world_ = plant_.world();
    GroupSurvives& checker_ = plant_.checker();
    std::string description_;
    /// False if the group could rightly lose after an interruption of its quorum (README.md,
    /// Exemptions).
    bool may_interrupt_ = true;
    bool has_quorum_ = true;  ///< false while blank replacements wait
};

}  // namespace quorate::sim
