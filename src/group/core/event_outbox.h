// Events on their way to the component, over a mailbox that may be full.
//
// Events that must arrive (io::must_arrive) are kept until the mailbox has room; the outstanding
// requests bound their number. They overtake a replay, except for a vote's result. Other events are
// dropped and counted, and an EventsLost precedes the next one that is delivered.
//
// A replay may be longer than the mailbox: what has no room yet waits here, and new events behind
// it, in their order. Twice as many of them may wait as the replay itself had: a component that
// takes events faster than they come loses none.
//
// Owned and used by one loop.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>

#include "base/recycling.h"
#include "io/event_budget.h"

namespace quorate::group {

class EventOutbox {
public:
    explicit EventOutbox(io::Mailbox& mailbox) : mailbox_(mailbox) {}

    /// Among the group requests have numbers behind those; the component is told its own.
    void set_requests_before(RequestId count) { requests_before_ = count; }
    RequestId requests_before() const { return requests_before_; }

    /// Guarantees one VoteResult that names `request`, which asks for a poll: the poll's result, or
    /// the request's error. Call it before the request's outcome is posted.
    void expect_result(RequestId request) { opening_polls_.insert(request); }
    /// Returns whether a request of the component waits for the result of `poll`.
    bool expects_result(PollId poll) const { return open_polls_.contains(poll); }

    void post(Event event);
    std::vector<std::string> spare_names() { return mailbox_.spare_names(); }
    /// Posts all events of `run`, or returns false if the caller must post them one by one.
    bool post_run(io::MessageRun run);
    /// All of these, whatever room there is. Once, before anything else of the log.
    /// The new events behind them may take `max_bytes`, unless that is 0.
    void replay(std::deque<Event> events, std::size_t max_bytes = 0);
    /// Tries again what waits; call it once a turn.
    void flush();
    /// Returns the number of outcomes with a log index that have been posted.
    std::uint64_t indexed_outcomes() const { return indexed_outcomes_; }
    /// Events that were dropped, since the beginning.
    std::uint64_t lost() const { return dropped_; }
    /// Those that the component will not see if nothing more is handed on, and has not been told
    /// of.
    std::uint64_t untold() const;
    /// Nothing waits for room that must arrive.
    bool empty() const { return kept_.empty(); }
    /// A replay has not been handed on to its end.
    bool replays() const { return !replay_.empty(); }

private:
    void post_opening(RequestDone done);
    void enqueue(Event&& event);
    void post_behind_replay(Event event);
    void give_up_replay();
    bool report_losses_before(const Event& next);
    bool post_next_of_replay();

    io::Mailbox& mailbox_;
    std::deque<Event> kept_;
    std::deque<Event> replay_;  ///< and what came since; what was lost in between stands there, too
    std::size_t replayed_left_ = 0;  ///< how many of replay_ belong to the replay itself
    std::optional<io::EventBudget> behind_replay_;
    RequestId requests_before_ = 0;
    std::uint64_t indexed_outcomes_ = 0;
    // Requests that expect a result: before their outcome, and by poll after it.
    std::set<RequestId, std::less<>, base::RecyclingAllocator<RequestId>> opening_polls_;
    base::RecyclingMap<PollId, RequestId> open_polls_;
    std::uint64_t lost_ = 0;     ///< and not told of yet
    std::uint64_t dropped_ = 0;  ///< in all
};

}  // namespace quorate::group
