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

using io::Wait;

class RequestLedger {
public:
    explicit RequestLedger(EventOutbox& outbox) : outbox_(outbox) {}

    /// Records `request`, or changes what it waits for.
    void open(RequestId request, Wait wait) { open_.add(request, wait); }
    /// The same for the requests from `first` up to, and excluding, `end`.
    void open(RequestId first, RequestId end, Wait wait) {
        open_.add(first, wait, static_cast<std::size_t>(end - first));
    }
    /// Forgets open requests whose outcomes EventOutbox::post_run() has posted.
    void forget_completed(RequestId first, RequestId end) { open_.erase(first, end); }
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
