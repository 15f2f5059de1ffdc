// Invariants of send_ordered_as_leader() and submit_as_leader(), with their retries:
// - All attempts of one request enter the log in one term.
// - A request whose first attempt or retry has failed with not_leader is never applied.
//
// Requests are identified by their data, which is unique.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "quorate/events.h"
#include "raft/types.h"
#include "testing/sim/names.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

class LeaderRequests {
public:
    void requested(Life life, RequestId request, std::string data) {
        attempts_[{life, request}] = &requests_[std::move(data)];
    }
    void retried(Life life, RequestId request, RequestId of) {
        const auto first = attempts_.find({life, of});
        if (first != attempts_.end()) attempts_[{life, request}] = first->second;
    }
    bool empty() const { return requests_.empty(); }
    bool contains(std::string_view data) const { return requests_.contains(data); }

    void appended(std::string_view data, raft::Term term) {
        std::optional<raft::Term>& first = requests_.find(data)->second.term;
        if (!first) first = term;
        if (*first == term) return;
        broken("a former leader's command never follows its successor's",
               "a request of term " + std::to_string(*first) + " is appended again in term " +
                   std::to_string(term));
    }
    void applied(std::string_view data) {
        const auto found = requests_.find(data);
        if (found == requests_.end()) return;
        found->second.is_applied = true;
        check(found->second);
    }
    void answered(Life life, const RequestDone& done) {
        if (!done.error || done.error->code != ErrorCode::not_leader) return;
        const auto attempt = attempts_.find({life, done.request});
        if (attempt == attempts_.end()) return;
        attempt->second->is_denied = true;
        check(*attempt->second);
    }

private:
    struct Request {
        std::optional<raft::Term> term;
        bool is_applied = false;
        bool is_denied = false;
    };
    static void check(const Request& request) {
        if (!request.is_applied || !request.is_denied) return;
        broken("not_leader means that a request is not applied",
               "one of term " + std::to_string(request.term.value_or(0)) + " is both");
    }

    std::map<std::string, Request, std::less<>> requests_;
    std::map<std::pair<Life, RequestId>, Request*> attempts_;
};

}  // namespace quorate::sim
