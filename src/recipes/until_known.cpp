#include "recipes/until_known.h"

#include <chrono>
#include <memory>
#include <utility>

#include "support/transient_errors.h"

namespace quorate::recipes {

namespace {

constexpr Duration brief = std::chrono::seconds(15);

/// Returns true if the request failed with a transient error, so that a retry may succeed.
bool may_retry(const RequestDone& done) {
    return done.error && support::is_transient(done.error->code);
}

/// The state of one retry_until_known() call. The callbacks of its pending request or session watch
/// keep it alive.
class RetriedRequest : public std::enable_shared_from_this<RetriedRequest> {
public:
    RetriedRequest(Registry& registry, Transaction parts, RetryLimit limit, Completion done)
        : registry_(registry), parts_(std::move(parts)), limit_(limit), done_(std::move(done)) {}

    void ask() {
        const auto then = [self = shared_from_this()](const RequestDone& done) {
            self->on_outcome(done);
        };
        const Request asked =
            open_ == 0 ? registry_.commit(parts_, then) : registry_.retry(open_, then);
        if (!asked) then(RequestDone{0, asked.error(), 0, {}});
    }

private:
    void on_outcome(const RequestDone& done) {
        if (done.error && done.error->code == ErrorCode::too_late && open_ != 0 && !unknown_) {
            // too_late means that the registry no longer has the request to retry. No earlier
            // attempt can have been applied, so it is safe to submit the change as a new request.
            open_ = 0;
            return ask();
        }
        if (!may_retry(done)) return end(done);
        if (open_ == 0) open_ = done.request;
        unknown_ |= done.error->code == ErrorCode::unknown_outcome;
        wait(done);
    }
    /// Schedules a retry for when the transient error in `done` has cleared, or gives up if
    /// `limit_` is exhausted.
    void wait(const RequestDone& done) {
        const ErrorCode code = done.error->code;
        const bool is_late = registry_.host_clock().now() >= begun_ + brief;
        const bool ends = is_late || code == ErrorCode::no_quorum;
        if (ends && limit_ == RetryLimit::brief) return end(done);
        if (code == ErrorCode::no_quorum || code == ErrorCode::would_block) {
            return wait_for_session();
        }
        // Changes are queued until there is a leader, so wait for the election by sending a no-op
        // transaction, and retry when it completes.
        const auto then = [self = shared_from_this()](const RequestDone& led) {
            may_retry(led) ? self->wait(led) : self->ask();
        };
        const Request asked = registry_.commit(Transaction{}.check("/"), then);
        if (!asked) then(RequestDone{0, asked.error(), 0, {}});
    }
    /// Retries once the session is connected. If it is connected already, the new watch fires in
    /// the next dispatch.
    void wait_for_session() {
        session_ = registry_.watch_session([self = shared_from_this()](Session now) {
            if (now != Session::connected) return;
            self->session_ = View();
            self->ask();
        });
    }
    void end(const RequestDone& done) {
        RequestDone outcome = done;
        const bool over = may_retry(done) || (done.error && done.error->code == ErrorCode::left);
        const bool forgotten = done.error && done.error->code == ErrorCode::too_late;
        if (forgotten || (over && unknown_)) {
            outcome.error =
                Error{ErrorCode::unknown_outcome,
                      "the change may or may not have been applied: read the registry to check"};
        }
        if (done_) done_(outcome);
    }

    Registry& registry_;
    const Transaction parts_;
    const RetryLimit limit_;
    const Completion done_;
    const std::chrono::steady_clock::time_point begun_ = registry_.host_clock().now();
    /// The request id to pass to Registry::retry(); 0 to submit a new request
    RequestId open_ = 0;
    bool unknown_ = false;  ///< true if an earlier attempt may have been applied
    View session_;
};

}  // namespace

bool lost_race(const RequestDone& done) {
    if (!done.error) return false;
    const ErrorCode code = done.error->code;
    return code == ErrorCode::bad_version || code == ErrorCode::node_exists ||
           code == ErrorCode::no_node || code == ErrorCode::rolled_back;
}

void retry_until_known(Registry& registry, Transaction parts, RetryLimit limit, Completion done) {
    std::make_shared<RetriedRequest>(registry, std::move(parts), limit, std::move(done))->ask();
}

}  // namespace quorate::recipes
