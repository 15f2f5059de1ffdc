// Guarantees that each request of the component completes exactly once.
//
//   requests.open(request, Wait::sync);   // when the loop accepts the request
//   requests.complete(done);              // by the part that holds it
//   requests.fail_all(LifeEvent::stop);   // when the incarnation or the member ends
//
// A part that holds requests therefore needs no code for either ending: it only forgets them.
#pragma once

#include "base/numbered.h"
#include "group/core/event_outbox.h"
#include "group/core/lifecycle.h"

namespace quorate::group {

/// What an open request waits for. That determines its error in RequestLedger::fail_all().
enum class Wait : std::uint8_t {
    leader,    ///< It is queued, and so has had no effect.
    commit,    ///< Its command may be in the log.
    sync,      ///< The leader's commit index.
    vote,      ///< Its poll, or a measurement of the clock.
    transfer,  ///< The election of the chosen member.
    answer,    ///< The answer to its question.
    peers,     ///< Links or replies that outlast an incarnation.
    stop,      ///< This member's stop, which completes it after all other requests.
};

class RequestLedger {
public:
    explicit RequestLedger(EventOutbox& outbox) : outbox_(outbox) {}

    /// Records `request`, or changes what it waits for.
    void open(RequestId request, Wait wait) { open_.add(request, wait); }
    /// Posts `done`, unless its request has completed before.
    void complete(RequestDone&& done) {
        if (open_.take(done.request)) outbox_.post(std::move(done));
    }
    /// Fails the requests that cannot outlast `ending`, which is `abandon` or `stop`.
    void fail_all(LifeEvent ending);
    std::size_t size() const { return open_.size(); }

private:
    EventOutbox& outbox_;
    base::Numbered<Wait> open_;
};

}  // namespace quorate::group
