#include "tests/sim/world/pair_drills.h"

#include "tests/sim/rules/rule_broken.h"
#include "tests/sim/world/liveness.h"
#include "tests/sim/world/pair_faults.h"

namespace quorate::sim {

using namespace std::chrono_literals;

void PairDrills::run() {
    if (!has_stalls()) {
        refuse_beside_running_member(any_member());
        stop_cleanly(any_member());
    }
    cut_power(any_member());
}

void PairDrills::expect(const std::string& rule, const std::function<bool()>& condition) {
    const Nanos bound = liveness_bound(world_.profile(), false);
    if (world_.run_until(bound, condition)) return;
    broken(rule, "not within " + seconds(bound) + " s:" + world_.describe());
}

void PairDrills::await_two_voters() {
    const auto has_two_voters = [this](Node node) {
        const Process* process = world_.process(node);
        const raft::Raft* raft = process != nullptr ? process->loop->raft() : nullptr;
        return raft != nullptr && process->applied() >= raft->configuration_index() &&
               !raft->configuration().joint() && raft->configuration().voters.size() == 2 &&
               raft->configuration().is_voter(process->loop->id());
    };
    expect("a pair regains two voters", [&] { return has_two_voters(0) && has_two_voters(1); });
}

std::optional<Error> PairDrills::request(Node node, io::Command command) {
    Process& process = *world_.process(node);
    world_.submit(process, std::move(command));
    std::optional<RequestDone> outcome;
    const auto on_event = world_.on_event;
    world_.on_event = [&, life = process.life, id = process.last_request](Process& receiver,
                                                                          const Event& event) {
        const auto* done = std::get_if<RequestDone>(&event);
        if (done != nullptr && receiver.life == life && done->request == id) outcome = *done;
        if (on_event) on_event(receiver, event);
    };
    world_.run_until(10s, [&] { return outcome.has_value(); });
    world_.on_event = on_event;
    if (!outcome || !world_.runs(node))
        broken("a request is answered once", "not on n" + std::to_string(node) + world_.describe());
    return outcome->error;
}

void PairDrills::continue_alone(Node node) {
    const std::string rule = "the survivor of a pair can continue alone";
    expect(rule, [&] { return !world_.process(node)->mailbox.status().silent_peer.empty(); });
    expect(rule, [&] {
        const std::optional<Error> error = request(node, io::ContinueAlone{});
        if (error && (!has_stalls() || error->code == ErrorCode::refused))
            broken(rule, error->message);
        return !error;
    });
}

void PairDrills::expect_lease_and_write(const std::string& rule, Node node) {
    expect(rule, [&] {
        return world_.runs(node) && world_.process(node)->holds_lease() &&
               !request(node, tracked_write("drill" + std::to_string(++written_)));
    });
}

void PairDrills::refuse_beside_running_member(Node node) {
    await_two_voters();
    world_.trace("drill: n" + std::to_string(node) + " may not continue beside a running member");
    const std::optional<Error> error = request(node, io::ContinueAlone{});
    if (error && error->code == ErrorCode::refused) return;
    broken("no member continues alone while it hears the other",
           error ? error->message : "n" + std::to_string(node) + " does");
}

void PairDrills::stop_cleanly(Node node) {
    await_two_voters();
    world_.trace("drill: n" + std::to_string(node) + " stops cleanly");
    world_.process(node)->leaving = true;
    world_.submit(*world_.process(node), io::LeaveGroup{0, true});
    const std::string rule = "a pair continues after a clean stop";
    expect(rule, [&] { return !world_.runs(node); });
    expect_lease_and_write(rule, 1 - node);
    if (world_.profile().spec.durable && random_.one_in(2)) {
        world_.power_off(1 - node);
        world_.start(1 - node);
        expect_lease_and_write("the last voter of a durable pair starts alone", 1 - node);
    }
    settle_();
}

void PairDrills::cut_power(Node node) {
    await_two_voters();
    world_.trace("drill: n" + std::to_string(node) + " loses power");
    world_.power_off(node);
    continue_alone(1 - node);
    expect_lease_and_write("the survivor of a pair can continue alone", 1 - node);
    settle_();
}

/// Waits for earlier bulk messages. A cut leaves them on the wire for seconds, and a member rightly
/// refuses to continue while they arrive.
void PairDrills::drain_links() {
    const std::string marker = "the last message before the cut";
    int arrived = 0;
    world_.on_event = [&](Process& receiver, const Event& event) {
        const auto* message = std::get_if<Message>(&event);
        if (message != nullptr && receiver.node < 2 && message->data.view() == marker &&
            message->from != receiver.loop->id())
            ++arrived;
    };
    for (const Node node : {0U, 1U})
        world_.submit(*world_.process(node), io::SendToGroup{0, Payload(marker)});
    world_.run_until(10s, [&] { return arrived == 2; });  // The network may lose a marker.
    world_.on_event = nullptr;
}

void PairDrills::make_false_statement() {
    await_two_voters();
    world_.trace("drill: both members continue alone");
    world_.dismiss_referee();
    world_.on_start = world_.on_turned = nullptr;
    world_.on_event = nullptr;
    world_.on_exit = nullptr;
    const auto token_of = [this](Node node) {
        const GroupStatus& status = world_.process(node)->mailbox.status();
        return FencingToken{status.epoch, status.term};
    };
    drain_links();
    world_.network().cut(0, 1);
    world_.network().cut(1, 0);
    const Node first = any_member();
    for (const Node node : {first, 1 - first}) {
        continue_alone(node);
        expect_lease_and_write("the survivor of a pair can continue alone", node);
        world_.run_for(draw_extreme(random_, 0s, 2 * world_.profile().spec.timing.peer_timeout));
    }
    if (token_of(0).epoch == token_of(1).epoch)
        broken("each continuation has its own tokens", world_.describe());
    const FencingToken highest = std::max(token_of(0), token_of(1));
    const Node restarted = any_member();
    if (world_.profile().spec.durable && random_.one_in(3)) {
        world_.power_off(restarted);
        world_.start(restarted);
    }
    world_.network().mend_all();
    // A durable member that yields stops. Any other must follow the survivor.
    expect("one continuation survives, with the highest token", [&] {
        const std::optional<Node> node = world_.leader();
        if (!node || !world_.process(*node)->holds_lease() || token_of(*node) < highest)
            return false;
        const MemberId survivor = world_.process(*node)->loop->id();
        const bool is_other_gone = !world_.runs(1 - *node);
        return is_other_gone == world_.profile().spec.durable &&
               std::ranges::all_of(world_.processes(), [&](const Process* each) {
                   return each->mailbox.status().leader == survivor;
               });
    });
}

}  // namespace quorate::sim
