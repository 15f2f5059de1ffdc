#include "tests/sim/core/revert.h"

#include <algorithm>
#include <functional>

namespace quorate::sim::core {

using namespace std::chrono_literals;

namespace {

bool run_until(World& world, const std::function<bool()>& condition) {
    const Nanos deadline = world.now() + 10 * world.profile().election_max;
    while (!condition()) {
        if (world.now() >= deadline) return false;
        world.scheduler().run_until(world.now() + world.profile().heartbeat / 4);
    }
    return true;
}

bool is_at_rest(const Node& node) {
    return node.awake() && node.disk.idle() && !node.disk.syncing() && node.synced.empty() &&
           node.outputs_on_disk == 0 && !node.raft->receives_snapshot();
}

bool may_revert(World& world, const Node& node, const raft::Configuration& configuration) {
    const Node* leader = world.leader();
    if (leader == nullptr || !is_at_rest(node) || leader->raft->handing_on() ||
        leader->raft->configuration() != configuration ||
        leader->raft->commit_index() < node.raft->log().last_index())
        return false;
    return std::ranges::all_of(configuration.voters, [&](MemberId id) {
        const Node& voter = *world.find(id);
        return voter.running() && voter.raft->term() == leader->raft->term() &&
               leader->raft->match_index(id) >= node.raft->log().last_index();
    });
}

}  // namespace

void revert_one_member(World& world, std::uint64_t seed) {
    base::Random random(seed ^ 0x5e7e57ULL);
    const Profile& profile = world.profile();
    const auto run_for = [&](Nanos time) { world.scheduler().run_until(world.now() + time); };
    if (world.leader() == nullptr) return;
    const raft::Configuration configuration = world.leader()->raft->configuration();
    // No other voter stores a sole voter's entries.
    if (configuration.joint() || configuration.voters.size() - configuration.witnesses.size() < 2)
        return;
    const std::vector<MemberId> everyone = configuration.everyone();
    Node& node =
        random.one_in(3) ? *world.find(everyone[random.below(everyone.size())]) : *world.leader();
    if (!run_until(world, [&] { return is_at_rest(node); })) return;
    const Node::Image image = node.image();

    if (Node* leader = world.leader(); leader != nullptr && random.one_in(4)) {
        world.act(*leader,
                  [](raft::Raft& raft, Moment now) { (void)raft.transfer_leadership(now); });
    }
    run_for(random.between(profile.election_min, 3s + profile.election_max));
    for (const auto& each : world.nodes()) {
        if (random.one_in(3)) world.compact(*each, random.below(4));
    }
    if (!run_until(world, [&] { return may_revert(world, node, configuration); })) return;

    // A cut lets the member write on its own, before or after the others elect a leader.
    const bool is_deaf = random.one_in(2);
    const bool is_mute = random.one_in(2);
    for (const auto& other : world.nodes()) {
        if (other.get() == &node) continue;
        if (is_deaf) world.network().cut(other->number, node.number);
        if (is_mute) world.network().cut(node.number, other->number);
    }
    world.revert(node, image);
    for (auto count = random.below(12); count > 0;) {
        std::vector<Command> run(profile.has_runs ? 1 + random.below(count) : 1);
        for (Command& command : run) command = Command::filler(count--);
        world.act(node,
                  [&](raft::Raft& raft, Moment now) { (void)raft.propose(now, encode_run(run)); });
    }
    run_for(random.between(1ms, 3 * profile.election_max));
    world.network().mend_all();
}

}  // namespace quorate::sim::core
