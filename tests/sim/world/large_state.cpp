#include "tests/sim/world/large_state.h"

#include <sstream>

#include "group/machines/replicas.h"
#include "tests/sim/rules/rule_broken.h"
#include "tests/sim/world/liveness.h"

namespace quorate::sim {

using namespace std::chrono_literals;

namespace {

constexpr std::size_t large_node_bytes =
    4000;  // An entry is never split, so it must suit the link.

std::string large_node_path(std::size_t node) {
    return "/n" + std::to_string(node);
}

double as_seconds(Nanos time) {
    return std::chrono::duration<double>(time).count();
}

}  // namespace

/// A replica whose state is the number of its commands, padded to the planned size.
struct LargeState::Replica final : StateMachine {
    Replica(LargeState& owner, Process& process)
        : plan(owner.plan_),
          replicas({.feed = process.mailbox.replication(),
                    .wake_worker = [&] { owner.world_.wake_worker(process); },
                    .wake = [] {},
                    .never = [] { return std::optional<Error>(); },
                    .max_outstanding = [] { return std::size_t{1000}; },
                    .name_of = [](MemberId id) { return id.hex(); },
                    .monotonic = [&process] { return process.clock.now().monotonic; }}),
          handle(replicas.add("large", *this, {.snapshot_interval = 1s})) {}

    std::string apply(std::string_view /*command*/, const CommandInfo& /*info*/) override {
        ++count;
        return {};
    }
    std::string snapshot() const override { return encode(count, plan.state_bytes); }
    std::function<std::string()> snapshot_in_background() const override {
        if (!plan.in_background) return {};
        return std::bind_front(encode, count, plan.state_bytes);
    }
    void restore(std::string_view bytes) override {
        count = std::stoull(std::string(bytes.substr(0, 20)));
    }
    static std::string encode(std::uint64_t value, std::size_t bytes) {
        std::string text = std::to_string(value);
        text.resize(bytes, ' ');
        return text;
    }

    const Plan& plan;
    std::uint64_t count = 0;
    group::Replicas replicas;
    std::shared_ptr<group::MachineReplica> handle;
};

std::string LargeState::Plan::describe() const {
    constexpr std::array names{"replacement", "comeback", "carry-over", "repair", "no transfer"};
    std::ostringstream text;
    text << names.at(static_cast<std::size_t>(transfer)) << " with a "
         << (is_registry ? "registry" : "machine") << " of " << state_bytes << " bytes, "
         << profile.spec.size << (profile.spec.durable ? " durable" : " volatile")
         << " members, election_min " << profile.spec.timing.election_min / 1ms << " ms, delay "
         << profile.weather.delay_max / 1us << " us, syncs of " << profile.sync_time / 1ms << " ms"
         << profile.links.describe() << (profile.weather.passes_datagrams ? "" : ", no UDP")
         << (breaks_connection ? ", a broken connection" : "");
    return text.str();
}

LargeState::Plan LargeState::draw_plan(std::uint64_t seed, bool durable) {
    base::Random random(seed ^ 0x57a7eULL);
    const auto one_of = [&random]<class Value>(std::initializer_list<Value> values) {
        return values.begin()[random.below(values.size())];
    };
    Plan plan;
    const Transfer of_durability = durable ? Transfer::comeback : Transfer::carry_over;
    plan.transfer = one_of({Transfer::replacement, Transfer::replacement, of_durability,
                            of_durability, Transfer::repair, Transfer::none});
    plan.is_registry = plan.transfer < Transfer::repair && random.one_in(2);
    plan.breaks_connection = plan.transfer != Transfer::none && random.one_in(4);
    plan.in_background = random.one_in(2);

    Profile& profile = plan.profile;
    profile.spec.durable = durable;
    profile.spec.size = profile.machines = profile.anchors = one_of({3U, 3U, 5U});
    profile.spec.timing = random.one_in(3) ? Timing::wan() : Timing::lan();
    profile.member.keep_state_on_reset = true;
    profile.disks_stall = false;
    if (durable) profile.sync_time = one_of({0ms, 0ms, 10ms, 30ms});
    profile.lans = 1;
    profile.weather.passes_datagrams = !random.one_in(5);
    profile.weather.delay_min = profile.weather.delay_max =
        draw_extreme(random, 100us, profile.spec.timing.election_min / 20);
    profile.links.shared = random.one_in(2);
    profile.links.bits_per_second = one_of({1U, 2U, 2U, 10U}) * 1'000'000ULL;
    if (profile.links.shared) profile.links.bits_per_second *= profile.machines - 1;
    profile.links.queue = one_of({50ms, 500ms, 4000ms});
    const auto seconds_on_link = 2 + random.below(7);
    plan.state_bytes = static_cast<std::size_t>(
        std::min<std::uint64_t>(profile.links.bits_per_second / 8 * seconds_on_link, 2'000'000));
    return plan;
}

LargeState::LargeState(Plan plan, std::uint64_t seed, const Story& story, Counters& counters)
    : plan_(std::move(plan)), random_(seed), world_(plan_.profile, seed, story, counters) {
    world_.dismiss_referee();
    world_.network().took = [this](const Payload& frame) { ordered_bytes_ += frame.size(); };
    world_.on_start = [this](Process& process) {
        if (!plan_.is_registry) replicas_[process.life] = std::make_unique<Replica>(*this, process);
    };
    world_.on_turned = [this](Process& process) {
        if (plan_.is_registry) return;
        group::Replicas& replicas = replicas_.at(process.life)->replicas;
        std::size_t budget = 1000;
        if (replicas.has_work()) replicas.run(budget);
    };
    world_.on_event = [this](Process& process, const Event& event) {
        const auto* done = std::get_if<RequestDone>(&event);
        if (done == nullptr) return;
        outstanding_ -= std::min<std::size_t>(outstanding_, 1);
        if (done->error && expects_success_ && process.node != away_)
            broken("a transfer fails no request", process.label() + ": " + done->error->message);
    };
}

LargeState::~LargeState() = default;

void LargeState::run() {
    ++world_.counters().large_states;
    world_.trace(plan_.describe());
    try {
        play();
    } catch (RuleBroken& violation) {
        violation.details += "; " + plan_.describe();
        throw;
    }
}

Node LargeState::leader() {
    const auto is_seated = [this] {
        const std::optional<Node> node = world_.leader();
        return node && world_.process(*node)->holds_lease() &&
               world_.process(*node)->loop->raft()->configuration().voters.size() ==
                   world_.machines();
    };
    if (!world_.run_until(liveness_bound(plan_.profile, true), is_seated))
        broken("a group forms on sound links", world_.describe());
    return world_.leader().value_or(0);
}

/// Overwrites a registry node, or submits a command, of about `bytes`.
void LargeState::write(Process& process, std::size_t bytes, std::size_t node) {
    ++outstanding_;
    const std::string data(bytes, 'x');
    if (plan_.is_registry) {
        io::SendTransaction change;
        if (process.loop->machine()->registry().tree().find(large_node_path(node))) {
            change.parts.emplace_back(registry::Set{large_node_path(node), Payload(data)});
        } else {
            change.parts.emplace_back(registry::Create{large_node_path(node), Payload(data)});
        }
        return world_.submit(process, std::move(change));
    }
    const consensus::AddressedCommand command{"large", data};
    std::string encoded(command.size(), '\0');
    command.write(encoded.data());
    world_.submit(process,
                  io::SendOrdered{.data = Payload(std::move(encoded)), .for_machine = true});
}

/// Writes the state's size once, and waits for the outcomes.
void LargeState::fill() {
    Process& process = *world_.process(leader());
    for (std::size_t node = 0; node <= plan_.state_bytes / large_node_bytes; ++node)
        write(process, large_node_bytes, node);
    if (!world_.run_until(30s, [this] { return outstanding_ == 0; }))
        broken("a group forms on sound links", world_.describe());
}

void LargeState::keep_writing() {
    const auto node = static_cast<Node>(random_.below(world_.machines()));
    if (expects_success_ && node != away_) write(*world_.process(node), 16, 0);
    world_.scheduler().after(200ms, [this] { keep_writing(); });
}

bool LargeState::has_state(Node node) {
    const Process& process = *world_.process(node);
    const consensus::StateMachine* const machine = process.loop->machine();
    const std::optional<Node> leads = world_.leader();
    if (machine == nullptr || !leads || !process.mailbox.status().quorum ||
        process.applied() + 10 < world_.process(*leads)->applied())
        return false;
    if (plan_.is_registry) {
        return static_cast<bool>(
            machine->registry().tree().find(large_node_path(plan_.state_bytes / large_node_bytes)));
    }
    const Replica& replica = *replicas_.at(process.life);
    const std::uint64_t expected = replicas_.at(world_.process(*leads)->life)->count;
    const consensus::UserMachine* const stored = machine->user_machines().find("large");
    return replica.handle->is_current() && replica.count > 0 && replica.count + 10 > expected &&
           replica.count < expected + 10 && stored != nullptr &&
           !stored->control->checkpoint.is_running() &&
           stored->commands.size() < plan_.state_bytes / 2;
}

bool LargeState::all_have_state() {
    return std::ranges::all_of(world_.processes(),
                               [this](const Process* each) { return has_state(each->node); });
}

std::size_t LargeState::begin_transfer() {
    const Node survivor = leader();
    switch (plan_.transfer) {
        case Transfer::replacement:
            away_ = follower();
            world_.kill(*away_);
            world_.replace_disk(*away_, {.files = {}, .owner = {2, 1}});
            [[fallthrough]];
        case Transfer::comeback:
            world_.start(away_.value_or(0));
            return 1;
        case Transfer::carry_over:
            expects_success_ = false;
            for (Node node = 0; node < world_.machines(); ++node) {
                if (node == survivor) continue;
                world_.kill(node);
                world_.start(node);
            }
            return world_.machines() - 1;
        case Transfer::repair:
            replicas_.at(world_.process(follower())->life)->count += 1000;
            return world_.machines() - 1;
        case Transfer::none:
            break;
    }
    return 0;
}

void LargeState::expect_transfer(std::size_t receivers, double load_bytes_per_second) {
    const Profile& profile = plan_.profile;
    const auto needed = static_cast<double>(receivers * plan_.state_bytes);
    const double ideal = (profile.links.shared ? needed : static_cast<double>(plan_.state_bytes)) /
                         (static_cast<double>(profile.links.bits_per_second) / 8);
    // A shared medium also carries all acknowledgements and heartbeats.
    const double factor = profile.links.shared ? 2.2 : 1.5;
    // The fixed part covers the join or checkpoint, and the window's growth on a long link.
    const double allowed = factor * ideal + 5 + 4 * as_seconds(profile.spec.timing.election_max) +
                           60 * as_seconds(profile.weather.delay_max + profile.sync_time);
    const Nanos began = world_.scheduler().now();
    const std::uint64_t before = ordered_bytes_;
    const auto elapsed = [&] { return as_seconds(world_.scheduler().now() - began); };
    const Node holder = world_.leader().value_or(0);
    bool has_broken = !plan_.breaks_connection;
    world_.run_until(1h, [&] {
        if (expects_success_ && !world_.process(holder)->holds_lease())
            broken("a transfer costs no lease", world_.describe());
        if (elapsed() > ideal / 2 && !std::exchange(has_broken, true)) {
            expects_success_ = false;
            world_.network().break_a_connection();
        }
        if (receivers == 0) return elapsed() > 20;
        if (elapsed() > allowed)
            broken(
                "a transfer makes progress",
                "it has not ended after " + std::to_string(allowed) + " s: " + world_.describe());
        return elapsed() > ideal / 2 && all_have_state();
    });
    const auto sent = static_cast<double>(ordered_bytes_ - before);
    if (sent > 1.3 * needed + 2 * load_bytes_per_second * elapsed() + 50'000) {
        broken("a transfer sends its bytes once",
               std::to_string(sent) + " bytes were sent for " + std::to_string(needed));
    }
}

void LargeState::play() {
    for (Node node = 0; node < world_.machines(); ++node) {
        world_.set_sync_time(node, plan_.profile.sync_time);
        world_.start(node);
    }
    const auto await_state = [this] {
        if (!world_.run_until(120s, [this] { return all_have_state(); }))
            broken("a transfer makes progress", "on an unlimited link: " + world_.describe());
    };
    world_.run_for(1s);
    fill();
    await_state();
    if (plan_.transfer == Transfer::comeback) {
        away_ = follower();
        world_.kill(*away_);
        for (int round = 0; round < 3; ++round) fill();
        await_state();
    }
    const LinkModel links(world_.network(), plan_.profile.links, random_.next());
    const std::uint64_t before = ordered_bytes_;
    constexpr Nanos warm_up = 3s;
    expects_success_ = true;
    keep_writing();
    world_.run_for(warm_up);
    const double load = static_cast<double>(ordered_bytes_ - before) / as_seconds(warm_up);
    // An upload during the warm-up must not count as load.
    expect_transfer(begin_transfer(), std::min(load, 8000.0 * world_.machines()));
}

}  // namespace quorate::sim
