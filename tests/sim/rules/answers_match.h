// Invariant: each ask() request receives the answer to its own question. A simulated component
// answers with the question, prefixed by `a`.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "io/mailbox.h"
#include "testing/sim/names.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

class AnswersMatch {
public:
    static Payload answer_to(const Payload& question) { return Payload("a" + question.str()); }

    void asked(Life life, const io::Ask& ask) {
        asked_[{life, ask.request}] = {ask.to, answer_to(ask.data)};
    }
    /// Checks the answer in `done` and returns its sender. Returns nullopt if there is no answer.
    std::optional<MemberId> answered(Life life, const RequestDone& done) {
        const auto asked = asked_.extract({life, done.request});
        if (asked.empty() || !done.ok()) return std::nullopt;
        if (done.data != asked.mapped().answer) {
            broken("an answer is to its question", "life " + std::to_string(life) + " waited for " +
                                                       asked.mapped().answer.str() +
                                                       ", and was told " + done.data.str());
        }
        return asked.mapped().of;
    }

private:
    struct Expected {
        MemberId of;
        Payload answer;
    };
    std::map<std::pair<Life, RequestId>, Expected> asked_;
};

}  // namespace quorate::sim
