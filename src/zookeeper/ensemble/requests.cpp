#include "zookeeper/ensemble/requests.h"

#include <algorithm>
#include <utility>

namespace quorate::ensemble {

void Requests::ask(QueuedRequest asked) {
    open_[asked.request] = {.deadline = asked.deadline};
    if (asked.change) {
        if (const auto refused = asked.change->find_refusal()) return complete(*refused);
    }
    waiting_.push_back(std::move(asked));
    send_all();
}

void Requests::begin(Connection& connection) {
    connection_ = &connection;
    send_all();
}

void Requests::send_all() {
    while (connection_ != nullptr && first_ == 0 && !waiting_.empty()) {
        const auto asked = std::make_shared<QueuedRequest>(std::move(waiting_.front()));
        waiting_.pop_front();
        open_[asked->request].sent = asked->change.has_value();
        identify(asked->identities);
        send(asked);
    }
}

/// Authenticates with each of `identities` that the session does not have yet. If any was new,
/// retries the reads that were denied. A session keeps its identities until it ends.
void Requests::identify(const std::vector<std::string>& identities) {
    bool is_more = false;
    for (const std::string& each : identities) {
        if (!known_.insert(each).second) continue;
        connection_->add_auth(each.substr(each.find(':') + 1));
        is_more = true;
    }
    if (is_more) rounds_.read_refused();
}

void Requests::send(const std::shared_ptr<QueuedRequest>& asked) {
    if (!asked->change) {
        return connection_->sync([this, asked](const Answer& answer) {
            if (answer.error) return wait_again(asked);  // a sync is safe to repeat
            rounds_.when_shown([this, asked] { complete({asked->request, asked->then, 0, {}}); });
        });
    }
    const std::vector<Operation> operations = asked->change->operations(rounds_.tree());
    const bool makes_parents =
        std::any_of(operations.begin(), operations.end(),
                    [](const Operation& operation) { return operation.is_parent; });
    if (makes_parents) first_ = asked->request;
    connection_->change(operations, [this, asked, operations](const Answer& answer) {
        take(asked, operations, answer);
    });
}

/// Requeues an unfinished request at the front of the queue, unless its outcome has already been
/// reported.
void Requests::wait_again(const std::shared_ptr<QueuedRequest>& asked) {
    const auto open = open_.find(asked->request);
    if (open == open_.end()) return;
    open->second.sent = false;
    waiting_.push_front(std::move(*asked));
}

void Requests::take(const std::shared_ptr<QueuedRequest>& asked,
                    const std::vector<Operation>& operations, const Answer& answer) {
    if (!asked->change->is_decided(operations, answer)) {
        first_ = asked->request;
        if (connection_ != nullptr) return send(asked);
        first_ = 0;
        return wait_again(asked);
    }
    const auto finish = [this, asked, operations, answer] {
        if (first_ == asked->request) first_ = 0;
        complete(asked->change->outcome(operations, answer, rounds_.tree()));
        send_all();
    };
    if (answer.error == ErrorCode::unknown_outcome) return finish();
    const auto open = open_.find(asked->request);
    if (open != open_.end()) {
        open->second.outcome = asked->change->outcome(operations, answer, rounds_.tree());
    }
    const auto* access = std::get_if<registry::SetAccess>(&operations.front().part);
    if (access != nullptr && !answer.error) rounds_.read_access_of(access->path);
    rounds_.when_shown(finish);
}

void Requests::complete(const RequestDone& done) {
    if (open_.erase(done.request) > 0) report_outcome_(done);
}

void Requests::fail_all(const Error& why, bool sent_alone) {
    std::vector<RequestDone> all;
    for (const auto& [request, open] : open_) {
        if (sent_alone && !open.sent) continue;
        all.push_back(open.outcome ? *open.outcome : RequestDone{request, why, 0, {}});
    }
    for (const RequestDone& done : all) complete(done);
}

void Requests::forget_session() {
    connection_ = nullptr;
    first_ = 0;
    known_.clear();
    fail_all({ErrorCode::unknown_outcome,
              "the session ended before the ensemble responded: the request may or may not have "
              "been applied"},
             true);
}

void Requests::end(const Error& why) {
    connection_ = nullptr;
    waiting_.clear();
    fail_all(why, false);
}

void Requests::expire(base::Nanos now) {
    while (deadline() <= now) {
        const auto& [request, open] = *open_.begin();
        RequestDone done{request, {}, 0, {}};
        if (open.outcome) {
            done = *open.outcome;
        } else if (open.sent) {
            done.error = Error{ErrorCode::unknown_outcome,
                               "timed out waiting for the ensemble's response: the request may or "
                               "may not have been applied"};
        } else {
            done.error = Error{ErrorCode::no_quorum,
                               "request timed out: the ensemble is unreachable or slow, or the "
                               "initial read of its tree has not finished"};
        }
        std::erase_if(waiting_,
                      [&](const QueuedRequest& each) { return each.request == done.request; });
        complete(done);
    }
}

}  // namespace quorate::ensemble
