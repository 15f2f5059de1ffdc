#include "tests/sim/world/mistakes.h"

namespace quorate::sim {

using namespace std::chrono_literals;

Mistakes::Mistakes(const Profile& profile, std::uint64_t seed, const Story& story,
                   Counters& counters)
    : random_(seed ^ 0x3157a4e5ULL),
      mistake_(draw_mistake(profile, random_)),
      profile_(healthy_profile(profile, mistake_)),
      plant_(profile_, random_.next(), story, counters) {}

Mistakes::Mistake Mistakes::draw_mistake(const Profile& profile, base::Random& random) {
    const GroupSpec& spec = profile.spec;
    const bool is_led = spec.kind == Kind::coordinated;
    const bool has_spare_voter = spec.seats() > 2;
    std::vector<Mistake> possible;
    const auto add = [&](Mistake mistake, std::size_t weight, bool applies) {
        if (applies) possible.insert(possible.end(), weight, mistake);
    };
    add(&Mistakes::start_stray, 4, true);
    add(&Mistakes::mistype_newcomer, 2, true);
    add(&Mistakes::mistype_member, 4, has_spare_voter);
    add(&Mistakes::found_among_spares, 2, is_led);
    add(&Mistakes::retime_below_round_trip, 1, is_led && spec.seats() > 1);
    add(&Mistakes::start_newer_observer, 6, is_led && profile.user_machines > 0);
    add(&Mistakes::run_drill, 3, spec.durable);
    add(&Mistakes::recover_instead_of_repair, 2, spec.durable && has_spare_voter);
    add(&Mistakes::delete_directory, 1, spec.durable && has_spare_voter);
    add(&Mistakes::replace_majority, 2, spec.durable && spec.size > 2 && spec.seats() == spec.size);
    return possible[random.below(possible.size())];
}

Profile Mistakes::healthy_profile(Profile profile, Mistake mistake) {
    GroupSpec& spec = profile.spec;
    spec.size = std::min(spec.size, 12U);  // limits the run time
    profile.machines = spec.size + profile.observers;
    profile.witnesses = std::min(profile.witnesses, spec.seats() / 2);
    // A healthy group has a possible lease holder beside the suspect.
    profile.tie_breakers = std::min(profile.tie_breakers,
                                    spec.seats() - std::min(spec.seats(), profile.witnesses + 2));
    // A restarting member needs a seed besides itself and the suspect.
    profile.anchors = std::min(std::max(profile.anchors, 3U), spec.size);
    profile.resize_to = 0;
    profile.disks_stall = false;
    profile.dimensions = {.mistakes = true};
    profile.links = {};
    profile.sync_time = {};
    profile.compaction.chunk_bytes = std::max<std::size_t>(profile.compaction.chunk_bytes, 2000);
    Weather& weather = profile.weather;
    weather.spike_one_in = weather.loss_one_in = weather.duplicate_one_in = 0;
    weather.beacon_loss_one_in = 0;
    if (mistake == &Mistakes::retime_below_round_trip) {
        profile.other_timing.reset();
        weather.delay_min = weather.delay_max = spec.timing.election_min / 10;
    }
    return profile;
}

void Mistakes::run() {
    ++world_.counters().mistakes;
    try {
        play();
    } catch (RuleBroken& violation) {
        violation.details += "; the mistake:" + (description_.empty() ? " none yet" : description_);
        throw;
    }
    world_.trace("the group has survived the mistake");
}

void Mistakes::play() {
    world_.trace("a healthy group starts: " + profile_.describe());
    if (mistake_ == &Mistakes::start_newer_observer) plant_.use_replicas();
    // Of two groups of one, the older one rightly survives.
    const bool is_stray_older =
        mistake_ == &Mistakes::start_stray && profile_.spec.size > 1 && random_.one_in(2);
    if (is_stray_older) {
        note("an older");
        start_stray();
    }
    plant_.found();
    if (profile_.other_timing) plant_.retime(*profile_.other_timing);
    for (auto steps = random_.below(3); steps > 0; --steps) do_routine_work();
    plant_.wait();
    if (!is_stray_older) (this->*mistake_)();
    for (auto steps = random_.below(8); steps > 0; --steps) {
        random_.one_in(3) && has_quorum_ ? do_routine_work() : disturb();
        plant_.wait();
    }
    plant_.connect_suspects(true);
    plant_.start_suspects();
    // The longest wait before a member yields is 3 * peer_timeout.
    world_.run_for(4 * profile_.slowest_timing().peer_timeout);
    if (has_quorum_) {
        plant_.expect_working();
        checker_.expect_rivals_ended(plant_.timeout());
    } else {
        recover_from_survivor();
    }
    plant_.correct_mistake();
}

void Mistakes::do_routine_work() {
    switch (random_.below(4)) {
        case 0:
            return plant_.transfer_leadership();
        case 1:
            if (!may_interrupt_) return;
            plant_.interrupt();
            return plant_.expect_working();
        default:
            return plant_.restart_member();
    }
}

/// Restarts, connects or disconnects the suspects.
void Mistakes::disturb() {
    switch (random_.below(has_quorum_ ? 4 : 6)) {
        case 0:
            return plant_.connect_suspects(random_.one_in(2));
        case 1: {
            // The delay lets the suspects appear in the middle of the next steps.
            const Nanos delay = random_.between(0s, profile_.slowest_timing().peer_timeout);
            return world_.scheduler().after(delay, [this] { plant_.connect_suspects(true); });
        }
        case 2:
        case 3:
            for (const Node node : checker_.suspects()) {
                if (!random_.one_in(4)) plant_.stop(node);
            }
            if (random_.one_in(2)) plant_.wait();
            return plant_.start_suspects();
        default:
            return plant_.interrupt();
    }
}

void Mistakes::note(const std::string& what) {
    world_.trace("the mistake: " + what);
    description_ += " " + what;
}

}  // namespace quorate::sim
