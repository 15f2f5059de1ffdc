// Invariant: a request with a result callback gets exactly one VoteResult, after its RequestDone
// and as soon as its poll is no longer open at the member.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>

#include "quorate/events.h"
#include "testing/sim/names.h"
#include "tests/sim/rules/request_outcomes.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

class VoteResults {
public:
    void expected(Life life, RequestId request) { expected_[life][request] = std::nullopt; }

    void answered(Life life, const RequestDone& done, Nanos now) {
        auto& requests = expected_[life];
        const auto found = requests.find(done.request);
        if (found != requests.end()) found->second = Answered{done.poll, now};
    }

    void received(Life life, const VoteResult& result) {
        const auto request = expected_[life].extract(result.request);
        if (!request) fail(life, result.request, "has a result that it did not expect");
        const std::optional<Answered>& answered = request.mapped();
        if (!answered) fail(life, result.request, "has its result before its outcome");
        if (answered->poll != result.poll) fail(life, result.request, "has another poll's result");
    }

    /// Checks that no result of a closed poll is overdue. Call it after each loop iteration of a
    /// member whose component reads its events.
    template <class IsOpen>
    void check(Life life, Nanos now, Nanos awake_since, IsOpen is_open) {
        for (auto& [request, answered] : expected_[life]) {
            if (!answered) continue;
            if (is_open(answered->poll)) answered->open_at = now;
            if (std::max(answered->open_at, awake_since) + RequestOutcomes::patience < now) {
                fail(life, request, "has no result, and its poll is not open");
            }
        }
    }

    /// Stops expecting results for the open polls of a member that has left. The Group class, which
    /// is not simulated, fails those requests.
    void left(Life life) {
        std::erase_if(expected_[life],
                      [](const auto& each) { return each.second && each.second->poll; });
    }
    void died(Life life) { expected_.erase(life); }

private:
    struct Answered {
        PollId poll;
        Nanos open_at{};  ///< when the poll was last seen open
    };

    [[noreturn]] static void fail(Life life, RequestId request, const std::string& what) {
        broken(
            "a vote's result reaches its requester once",
            "request " + std::to_string(request) + " of life " + std::to_string(life) + " " + what);
    }

    std::map<Life, std::map<RequestId, std::optional<Answered>>> expected_;
};

}  // namespace quorate::sim
