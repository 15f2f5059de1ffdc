// Implements each kind of mistake. Mistakes::play() supplies the random events that follow it.
#include "base/voters.h"
#include "storage/refounding.h"
#include "tests/sim/world/directory_commands.h"
#include "tests/sim/world/mistakes.h"
#include "tests/sim/world/typos.h"

namespace quorate::sim {

using namespace std::chrono_literals;

/// Returns a random member that the group can spare, as a suspect, or nullopt if there is none.
std::optional<Node> Mistakes::pick_member() {
    const auto node = static_cast<Node>(random_.below(profile_.deployed()));
    if (!world_.run_until(plant_.timeout(), [&] { return plant_.can_spare(node); }))
        return std::nullopt;
    checker_.add_suspect(node);
    return node;
}

/// Gives the suspects the usual options for `role`, except for a mistyped one.
void Mistakes::use_typo(Role role) {
    GroupSpec spec = profile_.spec;
    MemberOptions member = profile_.member;
    member.role = role;
    note("with " + mistype_option(random_, spec, member));
    plant_.misconfigure = [spec, member](group::LoopOptions& options) {
        options.spec = spec;
        options.member = member;
    };
    // An isolated volatile member and a surplus machine may found a group. After a retime, members
    // no longer compare their timings.
    if (profile_.other_timing) spec.timing = profile_.spec.timing;
    // Members exchange the default max_voters as 7, so those two are the same spec.
    if (base::exchanged_max_voters(spec) == base::exchanged_max_voters(profile_.spec))
        spec.max_voters = profile_.spec.max_voters;
    may_interrupt_ = profile_.spec.durable || spec != profile_.spec;
}

void Mistakes::set_wrong_clocks() {
    const Nanos error = draw_extreme(random_, 1min, 400 * 24h);
    const bool is_ahead = random_.one_in(4);
    note(is_ahead ? "with a clock that is ahead" : "with a clock that is behind");
    for (const Node node : checker_.suspects())
        world_.clock(node).step_realtime(is_ahead ? error : -error);
}

/// Starts the suspects out of the group's reach. If they found a group, they may write to it.
void Mistakes::start_in_isolation() {
    plant_.connect_suspects(false);
    plant_.start_suspects();
    const Node first = *checker_.suspects().begin();
    world_.run_until(1s + 8 * profile_.spec.timing.election_max, [&] {
        return world_.runs(first) && world_.process(first)->mailbox.status().leader;
    });
    if (world_.runs(first) && !random_.one_in(3)) {
        note("with data");
        checker_.write(*world_.process(first));
    }
    world_.run_for(random_.between(0s, 2s));
}

/// Lets the group stay led for so long that the clocks' drift cannot make a later recovery seem to
/// have started first.
void Mistakes::outlast_drift() {
    const Nanos timeout = profile_.slowest_timing().peer_timeout;
    world_.run_for(std::chrono::duration_cast<Nanos>(100 * profile_.member.clock_drift * timeout));
}

/// Runs `quorate recover` on a stopped machine. Returns false if the command refuses.
bool Mistakes::recover(Node node) {
    const auto beginning = storage::plan_recovery(survey_directory(world_, node), "",
                                                  world_.clock(node).realtime(), random_);
    if (beginning) write_recovery(world_, node, *beginning, random_);
    return beginning.ok();
}

void Mistakes::start_stray() {
    note("stray group of one");
    plant_.add_spare();
    GroupSpec spec = profile_.spec;
    if (random_.one_in(2)) spec.kind = Kind::coordinated;
    const std::string typo = random_.one_in(3) ? mistype_spec(random_, spec) : "";
    if (!typo.empty() && spec.size == profile_.spec.size) note("with " + typo);
    spec.size = 1;
    spec.pair = false;
    plant_.misconfigure = [spec](group::LoopOptions& options) { options.spec = spec; };
    if (random_.one_in(4)) set_wrong_clocks();
    may_interrupt_ = profile_.spec.size > 1;
    if (!may_interrupt_) world_.run_for(5 * profile_.slowest_timing().peer_timeout);
    const bool is_older = !world_.runs(0);
    is_older || !random_.one_in(4) ? start_in_isolation() : plant_.start_suspects();
}

void Mistakes::run_drill() {
    auto source = static_cast<Node>(random_.below(profile_.deployed()));
    if (profile_.role_of(source) == Role::witness) source = 0;
    const DiskImage backup = world_.disk_image(source);
    for (auto steps = random_.below(3); steps > 0; --steps) do_routine_work();
    plant_.wait();
    outlast_drift();
    const Node spare = plant_.add_spare();
    world_.replace_disk(spare, backup);
    if (!recover(spare))
        broken("a full member's backup can be recovered", "n" + std::to_string(source));
    note("restore drill");
    if (random_.one_in(4)) set_wrong_clocks();
    may_interrupt_ = false;
    random_.one_in(2) ? start_in_isolation() : plant_.start_suspects();
}

void Mistakes::recover_instead_of_repair() {
    const std::optional<Node> node = pick_member();
    if (!node) return;
    note("recover instead of repair");
    plant_.stop(*node);
    plant_.wait();
    outlast_drift();
    recover(*node);
    may_interrupt_ = false;
    random_.one_in(4) ? start_in_isolation() : plant_.start_suspects();
}

void Mistakes::found_among_spares() {
    // The group must be clearly older, although the clocks' rates differ.
    world_.run_for(5 * profile_.slowest_timing().peer_timeout);
    note("spares that found a group");
    for (std::uint32_t count = profile_.spec.founders(); count > 0; --count) plant_.add_spare();
    set_wrong_clocks();
    may_interrupt_ = false;
    start_in_isolation();
}

/// Replaces the disks of a majority. Each new member has heard of the data before the next starts.
void Mistakes::replace_majority() {
    note("blank replacements");
    plant_.set_writing(false);
    world_.run_for(profile_.slowest_timing().peer_timeout);  // Every disk gets the last write.
    std::vector<Node> nodes = shuffled_nodes(random_, profile_.deployed());
    nodes.erase(std::ranges::find_if(
        nodes, [&](Node node) { return profile_.role_of(node) == Role::member; }));
    nodes.resize(profile_.spec.founders());
    for (const Node node : nodes) {
        checker_.add_suspect(node);
        world_.power_off(node);
        world_.replace_disk(node, {{}, random_.id<MemberId>()});
    }
    checker_.forbid_rivals();
    has_quorum_ = false;
    // A survivor that led must first notice the loss of its quorum, or it would offer to admit
    // them.
    world_.run_for(4 * profile_.slowest_timing().election_max);
    for (const Node node : nodes) {
        world_.start(node);
        const bool waits = world_.run_until(plant_.timeout(), [&] {
            return !world_.process(node)->mailbox.status().join_problem.empty();
        });
        if (!waits) broken("a blank member reports that it waits for data", world_.describe());
    }
    world_.run_for(2 * profile_.slowest_timing().heartbeat);  // They store what they have heard.
}

/// Follows the manual for a group that has lost its majority.
void Mistakes::recover_from_survivor() {
    const std::vector<Node> survivors = plant_.intact_nodes();
    for (const Node node : survivors) plant_.stop(node);
    bool has_recovered = false;
    for (const Node node : survivors) {
        if (!has_recovered && profile_.role_of(node) == Role::member && recover(node)) {
            has_recovered = true;
            checker_.protect(incarnation_of(survey_directory(world_, node)));
        } else {
            repair_directory(world_, node, random_);
        }
    }
}

void Mistakes::mistype_member() {
    const std::optional<Node> node = pick_member();
    if (!node) return;
    note("member");
    plant_.stop(*node);
    use_typo(profile_.role_of(*node));
    plant_.wait();
    plant_.start_suspects();
}

void Mistakes::mistype_newcomer() {
    note("newcomer");
    plant_.add_spare();
    use_typo(Role::member);
    may_interrupt_ &= profile_.spec.size > 1;
    if (profile_.spec.size == 1) world_.run_for(5 * profile_.slowest_timing().peer_timeout);
    random_.one_in(4) ? start_in_isolation() : plant_.start_suspects();
}

void Mistakes::retime_below_round_trip() {
    note("retime below the round trip");
    const Nanos round_trip = 2 * profile_.weather.delay_min;
    const Nanos election_min = draw_extreme(random_, round_trip / 2, round_trip * 9 / 10);
    plant_.retime({election_min / 3, election_min, 2 * election_min, 7 * election_min});
}

/// Deletes the files only after the stop, because SimDisk cannot report a missing file.
void Mistakes::delete_directory() {
    const std::optional<Node> node = pick_member();
    if (!node) return;
    note("deleted data directory");
    plant_.stop(*node);
    world_.replace_disk(*node, {{}, random_.id<MemberId>()});
    plant_.wait();
    plant_.start_suspects();
}

void Mistakes::start_newer_observer() {
    note("observer with a newer state machine");
    plant_.add_spare();
    plant_.misconfigure = [](group::LoopOptions& options) { options.member.role = Role::observer; };
    plant_.start_suspects();
}

}  // namespace quorate::sim
