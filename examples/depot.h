// One of twelve chargers that share a feed of 400 A, vote on their tariff, and bill each session.
// depot.cpp runs it on a real machine, and tests/depot_test.cpp in a simulated cluster.
#pragma once

#include <quorate/quorate.h>
#include <quorate/recipes/budget.h>

#include <map>
#include <sstream>

namespace depot {

/// Each command adds its amount to an account: `CHARGER CHARGE`, or `tariff CHANGE`.
struct Ledger : quorate::StateMachine {
    std::map<std::string, std::int64_t> accounts;

    std::string apply(std::string_view command, const quorate::CommandInfo&) override {
        std::istringstream text{std::string(command)};
        std::string name;
        for (std::int64_t amount = 0; text >> name >> amount;) accounts[name] += amount;
        return {};
    }
    std::string snapshot() const override {
        std::ostringstream text;
        for (const auto& [name, amount] : accounts) text << name << ' ' << amount << '\n';
        return text.str();
    }
    void restore(std::string_view snapshot) override {
        accounts.clear();
        apply(snapshot, {});
    }
};

/// The charger must fall to its floor after 1 s without a command.
template <class Charger>
struct Controller {
    Controller(quorate::Coordinator& host, Charger& device)
        : group(host.join_group("depot", "A", {.size = 12, .durable = true})), charger(device) {
        group.on_vote_request([this](const quorate::VoteRequest& request) {
            group.send_vote(request.poll, request.topic.starts_with("tariff "));
        });
    }

    /// Call it every 100 ms.
    void cycle() {
        feed.want(charger.wanted());
        charger.command(feed.held());
        // The meter numbers its records, so a bill is safe to repeat after any failure or restart.
        const std::uint64_t billed = replica.last_sequence(charger.name());
        if (is_billing || billed >= charger.records().size()) return;
        const std::string bill = charger.name() + ' ' + std::to_string(charger.records()[billed]);
        const auto done = [this](const quorate::RequestDone&) { is_billing = false; };
        is_billing = replica.submit_once(charger.name(), billed + 1, bill, done).ok();
    }

    quorate::Group& group;
    Charger& charger;
    quorate::Budget feed{group.registry(),
                         "/feed",
                         {.total = 400, .floor = 6, .release_time = std::chrono::seconds(2)}};
    Ledger ledger;
    quorate::Replicated replica{group, "ledger", ledger};
    bool is_billing = false;
};

}  // namespace depot
