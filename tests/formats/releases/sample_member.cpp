// A member that members.py drives. It is linked against a release to record that release's
// samples, and against the current library to open them, so it uses only the public API.
//
// Its argument holds its options as JSON. Each line of standard input is a JSON command, and gets
// one line of JSON in response. The end of the input stops the member cleanly.
#include <poll.h>

#include <chrono>
#include <cstdint>
#include <iostream>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "quorate/quorate.h"

// The newest protocol level of the linked library, which determines its API. record.py defines it.
#ifndef LEVEL
#define LEVEL 9
#endif
#if LEVEL >= 4
#include "quorate/state_machine.h"
#endif
#if LEVEL >= 8
#include "quorate/recipes/budget.h"
#include "quorate/recipes/queue.h"
#endif

namespace {

using namespace quorate;
using namespace std::chrono_literals;
using Json = nlohmann::json;

/// Returns a timing at which a busy machine causes neither an election nor an eviction.
Timing slow_timing(int heartbeat_ms) {
    return {std::chrono::milliseconds(heartbeat_ms), 1000ms, 1500ms, 60s};
}

/// Returns short data in hex, and long data as its length and FNV-1a hash.
std::string describe(std::string_view data) {
    std::uint64_t hash = 0xcbf29ce484222325;
    std::string hex;
    for (const unsigned char byte : data) {
        hash = (hash ^ byte) * 0x100000001b3;
        if (data.size() <= 32)
            hex += {"0123456789abcdef"[byte >> 4], "0123456789abcdef"[byte & 15]};
    }
    return data.size() <= 32 ? hex : std::to_string(data.size()) + " bytes " + std::to_string(hash);
}

/// Adds `node` and its descendants to `nodes`, by path.
void add_nodes(const Node& node, const std::string& path, Json& nodes) {
    Json access = Json::array();
    for (const Access& each : node.access()) {
        access.push_back(
            {each.who, each.read, each.write, each.create, each.remove, each.administer});
    }
    nodes[path.empty() ? "/" : path] = {{"data", describe(node.data())},
                                        {"version", node.version()},
                                        {"created_at", node.created_at()},
                                        {"changed_at", node.changed_at()},
                                        {"created_ms", node.created_ms()},
                                        {"changed_ms", node.changed_ms()},
                                        {"ephemeral", node.ephemeral()},
                                        {"children_version", node.children_version()},
                                        {"children_changed_at", node.children_changed_at()},
                                        {"access_version", node.access_version()},
                                        {"access", access}};
    for (const Node& child : node.children()) {
        add_nodes(child, path + "/" + std::string(child.name()), nodes);
    }
}

#if LEVEL >= 4
/// A state machine whose state lists every command with its CommandInfo.
struct Journal : StateMachine {
    Journal(Group& group, const std::string& name, const ReplicatedOptions& options, bool can_fail)
        : throws(can_fail), replica(group, name, *this, options) {}

    std::string apply(std::string_view command, const CommandInfo& info) override {
        if (throws && command == "fail") throw std::runtime_error("as the sample requests");
        lines += std::to_string(info.index) + " " + info.sender.hex() + " " +
                 std::to_string(info.timestamp_ns) + " " + describe(command) + "\n";
        // The samples store digests of replies, so a command's reply must never change.
        if (!command.starts_with("echo")) return {};
        return std::to_string(info.index) + " " + std::string(command);
    }
    std::string snapshot() const override { return lines; }
    void restore(std::string_view snapshot) override { lines = snapshot; }

    bool throws;  ///< whether apply() throws for the command "fail"
    std::string lines;
    Replicated replica;
};
#endif

Group& join(Coordinator& coordinator, const Json& given) {
    GroupSpec spec{.size = given.at("size"), .timing = slow_timing(100)};
    spec.durable = given.value("durable", true);
    spec.max_voters = given.value("max_voters", spec.max_voters);
    MemberOptions options;
    options.role = given.value("witness", false) ? Role::witness : Role::member;
    if (given.value("observer", false)) options.role = Role::observer;
    options.listen = given.at("listen");
    options.seeds = given.at("seeds");
    options.beacon = "";
    options.trust_refusals = false;  // a member that starts late must not be evicted
    options.clock_error = 1ms;
    options.message_bytes = 2 << 20;
    options.kept_entries = given.value("kept_entries", options.kept_entries);
    if (spec.durable) {
        options.data_dir = given.at("name");
        options.replay_from = 1;
    }
#if LEVEL >= 7
    spec.pair = given.value("pair", false);
    options.tie_breaker = given.value("tie_breaker", false);
#endif
    return coordinator.join_group("sample", "A", spec, options);
}

class Member {
public:
    Member(Coordinator& coordinator, Group& group, const Json& options)
        : coordinator_(coordinator), group_(group), is_observer_(options.value("observer", false)) {
        group.on_replay([this](const Replay& replay) { events_["replay_from"] = replay.from; });
        group.on_message([this](const Message& message) {
            events_["messages"].push_back(
                {message.index, message.from.hex(), describe(message.data.view())});
        });
        group.on_vote_result([this](const VoteResult& result) {
            events_["results"][result.poll.hex()] = {to_string(result.outcome), result.yes_votes,
                                                     result.no_votes, result.electorate};
#if LEVEL >= 8
            if (result.absent != 0) events_["results"][result.poll.hex()].push_back(result.absent);
#endif
#if LEVEL >= 9
            events_["undecided"][result.poll.hex()] = result.undecided;
#endif
        });
#if LEVEL >= 8
        if (!options.value("abstains", false)) {
            group.on_vote_request([this](const VoteRequest& request) {
                if (!request.machine.empty())
                    events_["proposals"][request.topic] = request.poll.hex();
            });
        }
#endif
        group.on_action_cancelled([this](const ActionCancelled& action) {
            events_["cancelled"][action.poll.hex()] = action.scheduled.count();
        });
    }

    Json run(const Json& command) {
        const std::string name = command.at("do");
        if (name == "status") return status();
        if (name == "events") return events_;
        if (name == "nodes") {
            Json nodes;
            add_nodes(group_.registry().find("/"), "", nodes);
            return nodes;
        }
        if (name == "identify") {
            group_.registry().identify(command.at("identities"));
            return {};
        }
        if (name == "serve") {
            return *coordinator_.serve_registry(group_, {.host = command.at("host"), .port = 0});
        }
#if LEVEL >= 4
        if (name == "journal") return journal(command).lines;
#endif
#if LEVEL >= 8
        if (name == "command_bytes") {
            Json bytes = Json::object();
            for (const MachineStatus& each : group_.metrics().machines)
                bytes[each.name] = each.command_bytes;
            return bytes;
        }
        if (name == "want") return want(command.at("path"), command.at("amount"));
        if (name == "leave_budget") {
            budget_.reset();
            return {};
        }
        if (name == "take") {
            queue().take([this](const std::string& item) { events_["taken"].push_back(item); });
            return {};
        }
#endif
        // The library appends the requests of a burst as runs.
        for (int i = 1; i < command.value("burst", 1); ++i) request(name, command);
        const Request pending = request(name, command);
        if (!command.value("wait", true)) return {};
        const auto done = group_.await(pending, 20s);
        if (!done) return {{"error", to_string(done.error().code)}, {"why", done.error().message}};
        Json response = {{"poll", done->poll.hex()},
                         {"path", done->parts.empty() ? "" : done->parts[0].path}};
#if LEVEL >= 8
        response["reply"] = describe(done->data.view());
#endif
        return response;
    }

private:
    Json status() const {
        const GroupStatus now = group_.status();
        Json members = Json::object();
        for (const MemberInfo& member : now.members) {
            members[member.name] = {{"id", member.id.hex()},
                                    {"role", to_string(member.role)},
                                    {"voter", member.voter},
                                    {"properties", Json::object()}};
            for (const Property& property : member.properties) {
                members[member.name]["properties"][property.name] = property.value;
            }
        }
        return {{"members", members},
                {"leader", now.leader ? now.leader.hex() : ""},
                {"lease", now.lease},
                {"token", {now.epoch, now.term}},
                {"incarnation", now.incarnation.hex()},
                {"size", now.size},
                {"seats", group_.spec().seats()},
                {"heartbeat_ms", group_.spec().timing.heartbeat / 1ms}};
    }

    /// Returns the VoteOptions or ActionOptions of `command`.
    template <class Options>
    static Options poll_options(const Json& command, int default_hours) {
        Options options{.kind = command.contains("min_yes") ? Voting::majority : Voting::consensus,
                        .timeout = 1h * command.value("hours", default_hours)};
#if LEVEL >= 5
        options.min_yes = command.value("min_yes", 0U);
#endif
#if LEVEL >= 9
        options.voters = command.value("voters", std::vector<std::string>{});
#endif
        return options;
    }

    Request request(const std::string& name, const Json& command) {
        Registry& registry = group_.registry();
        const std::string path = command.value("path", "");
        const std::string data =
            command.value("data", "") + std::string(command.value("padding", 0U), '\xff');
        const PollId poll = PollId::from_hex(command.value("poll", "")).value_or(PollId{});
        if (name == "sync") return group_.sync();
        if (name == "create") {
            return registry.create(path, data,
                                   {.ephemeral = command.value("ephemeral", false),
                                    .sequential = command.value("sequential", false),
                                    .make_parents = true,
                                    .container = command.value("container", false),
                                    .expires_after = 1h * command.value("expires_hours", 0)});
        }
        if (name == "set") return registry.set(path, data, command.value("version", any_version));
        if (name == "remove") return registry.remove(path);
        if (name == "protect") {
            return registry.set_access(path, {Access::all(data), {"world:anyone", true}});
        }
        if (name == "rename") {
            return registry.commit(Transaction{}.create(command.at("to"), data).remove(path));
        }
        if (name == "send") return group_.send_ordered(data);
        if (name == "property") return group_.set_property(command.at("name"), data);
        if (name == "resize") return group_.resize(command.at("size"));
        if (name == "vote") return group_.send_vote(poll, command.at("yes"));
        if (name == "cancel") return group_.cancel_action(poll);
        if (name == "action") {
            return group_.request_action(data, std::chrono::seconds(command.at("at_s")),
                                         poll_options<ActionOptions>(command, 1));
        }
        if (name == "poll")
            return group_.request_vote(data, poll_options<VoteOptions>(command, 24));
#if LEVEL >= 3
        if (name == "retime") return group_.retime(slow_timing(command.at("heartbeat_ms")));
#endif
#if LEVEL >= 4
        if (name == "submit") return journal(command).replica.submit(data);
        if (name == "sync_machine") return journal(command).replica.sync();
#endif
#if LEVEL >= 5
        if (name == "remove_machine") return journal(command).replica.remove();
#endif
#if LEVEL >= 7
        if (name == "continue_alone") return group_.continue_alone();
#endif
#if LEVEL >= 8
        if (name == "submit_once") {
            return journal(command).replica.submit_once(command.at("source"),
                                                        command.at("sequence"), data);
        }
        if (name == "propose") {
            return journal(command).replica.propose(data, poll_options<VoteOptions>(command, 24));
        }
        if (name == "set_total") return budget_.value().set_total(command.at("total"));
        if (name == "put") return queue().put(data, Queue::Priority{command.at("priority")});
        if (name == "ready") return group_.set_ready(true);
#endif
#if LEVEL >= 9
        if (name == "set_total_for") return budget_.value().set_total(command.at("total"), 24h);
#endif
        throw std::invalid_argument("unknown command " + name);
    }

#if LEVEL >= 4
    /// Returns the machine that `command` names, and starts its replica if necessary.
    Journal& journal(const Json& command) {
        ReplicatedOptions options{.snapshot_after_bytes = 4096, .snapshot_interval = 0s};
#if LEVEL >= 5
        options.version = command.value("version", 0U);
#endif
        const std::string name = command.at("machine");
        return journals_.try_emplace(name, group_, name, options, !is_observer_).first->second;
    }

    std::map<std::string, Journal> journals_;
#endif
#if LEVEL >= 8
    /// Joins the budget at `path` if necessary. Returns this holder's share and the total.
    Json want(const std::string& path, std::uint64_t amount) {
        BudgetOptions options{.total = 400, .floor = 6, .release_time = 50ms, .hold_time = 200ms};
#if LEVEL >= 9
        if (path.ends_with("extended")) {
            options.within = {{.name = "feeder", .total = 200, .holders = 2}};
            options.priority = 3;
            options.weight = 2;
            options.minimum = 10;
        }
#endif
        if (!budget_) budget_.emplace(group_.registry(), path, options);
        budget_->want(amount);
        if (const auto problem = budget_->problem()) return {{"error", problem->message}};
        return {budget_->held(), budget_->total()};
    }

    Queue& queue() {
        return queue_ ? *queue_ : queue_.emplace(group_.registry(), "/recipes/queue");
    }

    std::optional<Budget> budget_;
    std::optional<Queue> queue_;
#endif
    Coordinator& coordinator_;
    Group& group_;
    bool is_observer_;
    Json events_ = {{"replay_from", 0},          {"messages", Json::array()},
                    {"results", Json::object()}, {"proposals", Json::object()},
                    {"taken", Json::array()},    {"cancelled", Json::object()}};
};

}  // namespace

int main(int argc, char** argv) {
    if (argc != 2) return 64;
    const Json options = Json::parse(argv[1]);
    Coordinator coordinator{{.component = options.at("name")}};
    Member member(coordinator, join(coordinator, options), options);
    for (std::string line;;) {
        // The driver waits for each response, so std::cin never buffers a second line.
        pollfd ready[] = {{0, POLLIN, 0}, {coordinator.descriptor(), POLLIN, 0}};
        poll(ready, 2, 100);
        coordinator.dispatch();
        if (ready[0].revents == 0) continue;
        if (!std::getline(std::cin, line)) return 0;
        std::cout << member.run(Json::parse(line)) << std::endl;
    }
}
