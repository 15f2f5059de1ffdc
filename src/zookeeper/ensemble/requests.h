// Queues the component's requests and sends them in order while the session is connected. It
// reports an outcome from the ensemble once the local copy of the tree reflects it, or earlier if
// the request's deadline passes or the session ends.
//
//   requests.ask({.request = 7, .change = Change(7, parts)});
//   requests.begin(connection);          // connected: send the queued requests
//   requests.pause();                    // disconnected: queue new requests
//   requests.expire(now);                // complete requests that are past their 5 s deadline
//
// This class is not thread-safe.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"
#include "zookeeper/ensemble/change.h"
#include "zookeeper/ensemble/connection.h"
#include "zookeeper/ensemble/rounds.h"

namespace quorate::ensemble {

struct QueuedRequest {
    RequestId request = 0;
    /// The write to perform. If empty, the request is a sync: it waits until all earlier commits
    /// are readable, and then completes with the error `then`, or successfully if `then` is empty.
    std::optional<Change> change = {};
    std::optional<Error> then = {};
    std::vector<std::string> identities = {};
    base::Nanos deadline{};
};

class Requests {
public:
    using ReportOutcome = std::function<void(const RequestDone&)>;

    Requests(Rounds& rounds, ReportOutcome report_outcome)
        : rounds_(rounds), report_outcome_(std::move(report_outcome)) {}

    void ask(QueuedRequest asked);
    void begin(Connection& connection);
    void pause() { connection_ = nullptr; }
    /// Completes the writes that were sent in the session that has just ended. Those without a
    /// response fail with unknown_outcome. Queued requests wait for the next session.
    void forget_session();
    /// Completes all queued and in-flight requests. Those without a known outcome fail with `why`.
    void end(const Error& why);
    void expire(base::Nanos now);
    /// Returns the earliest deadline of any unfinished request, or `base::never` if there is none.
    base::Nanos deadline() const {
        return open_.empty() ? base::never : open_.begin()->second.deadline;
    }

private:
    struct Open {
        base::Nanos deadline{};
        bool sent = false;
        /// The ensemble's outcome, held here until the local copy of the tree reflects the write.
        std::optional<RequestDone> outcome = {};
    };
    void send_all();
    void send(const std::shared_ptr<QueuedRequest>& asked);
    void wait_again(const std::shared_ptr<QueuedRequest>& asked);
    void identify(const std::vector<std::string>& identities);
    void take(const std::shared_ptr<QueuedRequest>& asked, const std::vector<Operation>& operations,
              const Answer& answer);
    void complete(const RequestDone& done);
    void fail_all(const Error& why, bool sent_alone);

    Rounds& rounds_;
    const ReportOutcome report_outcome_;
    Connection* connection_ = nullptr;
    std::map<RequestId, Open> open_;  ///< Requests whose outcome is not yet reported.
    std::deque<QueuedRequest> waiting_;
    /// The write that holds up the queue, or 0 if there is none. A write that creates missing
    /// parents may have to be resent, and later requests must not overtake it.
    RequestId first_ = 0;
    std::set<std::string> known_;  ///< The identities already added to this session.
};

}  // namespace quorate::ensemble
