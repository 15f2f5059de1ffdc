// A group on a simulated cluster whose members run replicas of a ledger, and vote on proposals.
#pragma once

#include <algorithm>
#include <optional>
#include <stdexcept>

#include "quorate/state_machine.h"
#include "room.h"

namespace quorate::testing {

/// Records its commands, and replies with their number. The command "reply N" gets N bytes instead,
/// "throw" throws, and only the first 32 bytes of a command are recorded.
struct DepotLedger final : StateMachine {
    std::string apply(std::string_view command, const CommandInfo& info) override {
        if (command == "throw" || is_faulty) throw std::runtime_error("injected");
        last = info;
        text += std::string(command.substr(0, 32)) + ';';
        if (command.starts_with("reply "))
            return std::string(std::stoul(std::string(command.substr(6))), 'r');
        return std::to_string(std::ranges::count(text, ';'));
    }
    std::string snapshot() const override { return text; }
    void restore(std::string_view snapshot) override {
        ++restores;
        text = snapshot;
    }
    std::string text;
    CommandInfo last;
    int restores = 0;
    bool is_faulty = false;  ///< makes every command throw
};

class Depot : public ::testing::Test {
protected:
    /// One process. A restart replaces it.
    struct Charger {
        Charger(Coordinator& host, const Depot& depot, Role role)
            : group(host.join_group("depot", "A", depot.spec)) {
            group.on_vote_request([this, &depot](const VoteRequest& request) {
                asked.push_back(request);
                if (depot.answer) (void)group.send_vote(request.poll, *depot.answer);
            });
            group.on_vote_result([this](const VoteResult& result) { results.push_back(result); });
            if (role != Role::witness) replica.emplace(group, "ledger", ledger, depot.options);
        }
        Group& group;
        DepotLedger ledger;
        std::optional<Replicated> replica;
        std::vector<VoteRequest> asked;
        std::vector<VoteResult> results;
    };

    void add(Role role = Role::member) {
        const std::size_t i = chargers_.size();
        chargers_.emplace_back();
        CoordinatorOptions host_options{.component = "charger-" + std::to_string(i), .role = role};
        if (spec.durable) host_options.data_dir = "data";
        if (adjust) adjust(host_options);
        cluster.add(host_options, [this, i, role](Coordinator& host) {
            chargers_[i] = &cluster.make<Charger>(host, *this, role);
        });
    }
    /// Starts the missing members. Member 0 leads afterwards.
    void start() {
        while (chargers_.size() < spec.size) add();
        cluster.run_until_leader();
        cluster.elect(host(0));
        for (std::size_t i = 0; i < chargers_.size(); ++i) {
            if (at(i).replica) await_current(i);
        }
    }
    Coordinator& host(std::size_t i) const { return cluster.hosts().at(i); }
    Charger& at(std::size_t i) const { return *chargers_.at(i); }
    Replicated& replica(std::size_t i) const { return *at(i).replica; }
    void await_current(std::size_t i) {
        EXPECT_TRUE(cluster.run_until(
            [&] { return replica(i).is_current() && at(i).group.status().leader; }));
    }
    /// Returns the ledger of member `i` after a sync.
    std::string synced(std::size_t i) {
        EXPECT_TRUE(cluster.run_until([&] { return replica(i).is_current(); }));
        for (int attempt = 0; attempt < 20 && outcome(replica(i).sync(keep())) != "ok:"; ++attempt)
            cluster.run_for(Timing{}.election_max);
        return done->ok() ? at(i).ledger.text : done->error->message;
    }

    Completion keep() {
        done.reset();
        return [this](const RequestDone& outcome) { done = outcome; };
    }
    /// Runs until the request with the last keep() has completed. Returns its error code, or "ok:"
    /// and the reply.
    std::string outcome(const Request& request) {
        if (!request) return std::string(to_string(request.error().code));
        if (!cluster.run_until([&] { return done.has_value(); }, 60s)) return "pending";
        return done->ok() ? "ok:" + done->data.str() : std::string(to_string(done->error->code));
    }
    std::string once(std::size_t i, const std::string& source, std::uint64_t sequence,
                     const std::string& command) {
        return outcome(replica(i).submit_once(source, sequence, command, keep()));
    }
    /// Proposes a command, and runs until the members 0 to 2 have the vote request. None votes yet.
    Request open(std::size_t i, const std::string& command, Duration timeout = 30s) {
        answer.reset();
        Request request = replica(i).propose(command, {.timeout = timeout}, keep());
        const auto was_asked = [&](std::size_t k) {
            return !at(k).asked.empty() && at(k).asked.back().topic == command;
        };
        EXPECT_TRUE(
            cluster.run_until([&] { return was_asked(0) && was_asked(1) && was_asked(2); }));
        poll = at(i).asked.back().poll;
        return request;
    }
    void vote_yes(std::initializer_list<std::size_t> members) {
        for (const std::size_t i : members) EXPECT_TRUE(at(i).group.send_vote(poll, true));
    }

    GroupSpec spec{.size = 3};
    ReplicatedOptions options;
    Adjust adjust;
    std::optional<bool> answer = true;  ///< how all members vote
    std::optional<RequestDone> done;
    PollId poll;  ///< of the last open()

private:
    std::vector<Charger*> chargers_;

protected:
    Cluster cluster{{.seed = 1}};
};

}  // namespace quorate::testing
