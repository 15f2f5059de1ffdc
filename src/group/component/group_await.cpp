// Group::await(): blocks the component's thread until one request has its outcome.
#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>

#include "group/component/group_impl.h"
#include "support/await_timeout.h"

namespace quorate {

Error Group::Impl::left_before_done() {
    return {ErrorCode::left, "this member left the group before the request completed"};
}

/// Returns a suffix for the error of a request that needs a response from this component, which
/// cannot respond during await(). Returns an empty string unless the event that asks for the
/// response is still queued. `failure` is the request's outcome, or null if await() has timed out.
std::string Group::Impl::explain_self_wait(RequestId request, const RequestDone* failure) {
    const MemberId self = published()->id;
    std::string_view command;
    std::string_view question;
    {
        const std::scoped_lock lock(mutex_);
        const auto* const entry = outstanding_ ? outstanding_->find(request) : nullptr;
        if (entry == nullptr) return {};
        command = entry->topic;
        question = entry->data;
    }
    // A poll that closed with no was decided whatever this member would have voted.
    const auto has_timed_out = [&](const VoteResult& result) {
        return result.poll == failure->poll && result.outcome == Outcome::timeout;
    };
    // Only the outcome names the poll. Until then, the command identifies the proposal.
    const auto is_own_vote = [&](const VoteRequest& vote) {
        if (vote.requester != self || vote.machine.empty()) return false;
        if (failure == nullptr) return !command.empty() && vote.topic == command;
        return vote.poll == failure->poll && pending_.contains<VoteResult>(has_timed_out);
    };
    if (pending_.contains<VoteRequest>(is_own_vote)) {
        return "; this member's own vote is missing, because its VoteRequest is not delivered "
               "while it waits: pass a completion callback to propose(), and call dispatch() "
               "instead of waiting";
    }
    const auto is_own_question = [&](const Question& asked) {
        return asked.question && asked.from == self && !question.empty() &&
               asked.data.view() == question;
    };
    if ((failure == nullptr || failure->error->code == ErrorCode::timeout) &&
        pending_.contains<Question>(is_own_question)) {
        return "; this member has asked itself, and its Question is not delivered while it waits: "
               "pass a completion callback to ask(), and call dispatch() instead of waiting";
    }
    return {};
}

Result<RequestDone> Group::Impl::await(const Request& request, Duration timeout) {
    if (!request) return request.error();
    if (const auto misuse = platform_.check_request()) return *misuse;
    {
        std::lock_guard lock(mutex_);
        const auto* const entry = outstanding_ ? outstanding_->find(*request) : nullptr;
        if (entry == nullptr || entry->answered) {
            return Error{ErrorCode::bad_argument,
                         "cannot wait for this request: it is unknown to this group, or its "
                         "outcome has already been delivered"};
        }
    }
    const base::Nanos deadline =
        clock_.monotonic() + std::min<base::Nanos>(timeout, std::chrono::hours(24));
    group::EventBatch* searched = nullptr;
    const CountedCall call(*this);
    const ShowAtEnd show_at_end{*this};  // no sooner: this call sleeps on that flag
    while (true) {
        count_call();
        collect();
        // The replicas supply replies, and checkpoints must not wait for this call. One of their
        // handlers may await another request, which invalidates `searched`.
        const std::size_t removed = pending_.removed();
        const std::size_t queued = pending_.size();
        run_replicas();
        if (crashed_) return defunct_error();
        if (pending_.removed() != removed || pending_.size() != queued) searched = nullptr;
        if (auto done = pending_.extract_outcome(current_step(*request), searched)) {
            if (replicas_.defers(*done)) continue;
            registry_.follow();
            if (take_step(*done)) continue;
            if (done->error) done->error->message += explain_self_wait(*request, &*done);
            const std::optional<Answered> answered = take_completion(*request, done->poll);
            if (auto outcome =
                    replica_outcome(*done, answered ? answered->synced.get() : nullptr)) {
                done = std::move(outcome);
            }
            if (done->error) return std::move(*done->error);
            return std::move(*done);
        }
        if (pending_.ends_with_left()) {
            take_completion(*request, {});
            return left_before_done();
        }
        if (replicas_.has_work() && clock_.monotonic() < deadline) continue;
        const group::Woken woken = platform_.wait(events_wait_, deadline);
        if (woken == group::Woken::timeout) {
            return Error{ErrorCode::unknown_outcome, std::string(support::await_timeout_message) +
                                                         explain_self_wait(*request, nullptr)};
        }
    }
}

}  // namespace quorate
