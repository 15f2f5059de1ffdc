#include "group/core/measurements.h"

namespace quorate::group {

void Measurements::leader_heard(Nanos now, raft::Term term, Nanos heartbeat) {
    if (term == leader_term_) {
        // Half a heartbeat of grace: what comes a little late was not lost.
        const Nanos late = now - leader_heard_ - heartbeat / 2;
        values_.heartbeats_missed +=
            late > heartbeat ? static_cast<std::uint64_t>(late / heartbeat) : 0;
    }
    leader_term_ = term;
    leader_heard_ = now;
}

void Measurements::proposed(raft::Index index, Nanos now) {
    if (timed_ >= max_timed) return;
    ring_[(oldest_ + timed_) % max_timed] = {index, now};
    ++timed_;
}

void Measurements::committed(raft::Index commit, Nanos now) {
    while (timed_ > 0 && ring_[oldest_].index <= commit) {
        values_.commit_latency.add(now - ring_[oldest_].since);
        oldest_ = (oldest_ + 1) % max_timed;
        --timed_;
    }
}

void Measurements::election_ended(const ElectionRecord& record) {
    if (record.outcome != ElectionOutcome::elected) return;
    ++values_.leader_changes[static_cast<std::size_t>(record.trigger)];
    values_.election_duration.add(record.took);
}

}  // namespace quorate::group
