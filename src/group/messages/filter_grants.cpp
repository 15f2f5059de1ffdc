#include "group/messages/filter_grants.h"

#include <utility>

#include "group/messages/topic_filters.h"

namespace quorate::group {

void FilterGrants::grant(MemberId to, std::uint32_t query) {
    // The publisher's messages may be waiting for the response, so respond even if its Join has not
    // been applied here yet. A publisher without a response sends everything.
    const bool has_capacity =
        context_.life.is_joined() && grants_.size() < consensus::StateMachine::max_roster;
    if (!group_.has(to) && !has_capacity) return;
    wire::TopicFilter filter{wire::TopicFilter::Step::grant, query};
    for (const std::string& prefix : context_.options.retained->topics)
        filter.hashes.push_back(hash_of_prefix(prefix));
    if (!sender_.send_to(to, std::move(filter))) return;
    // A grant is a promise, so it is timed by the clock that no time daemon slews.
    grants_[to] = context_.time.raw + topic_filter_lease;
    peers_.sent_to(to, context_.now());  // A large group would close the link between renewals.
}

void FilterGrants::revoke() {
    // A late confirmation for an earlier run has a lower number than any of this run.
    const std::uint64_t number = context_.numbers_before_run() + ++changes_;
    for (const auto& [holder, expires_at] : grants_) {
        if (context_.time.raw < expires_at && !peers_.is_dead(holder))
            send(revocations_.emplace_back(Revocation{holder, number, expires_at}));
    }
    grants_.clear();
}

void FilterGrants::send(Revocation& revocation) {
    revocation.sent_at = context_.now();
    sender_.send_to(revocation.holder,
                    wire::TopicFilter{wire::TopicFilter::Step::revoke, revocation.number});
}

void FilterGrants::complete_when_confirmed(RequestId request) {
    waiting_.push_back({request, context_.numbers_before_run() + changes_});
    complete_requests();
}

void FilterGrants::confirmed(MemberId from, std::uint64_t number) {
    std::erase_if(revocations_, [&](const Revocation& each) {
        return each.holder == from && each.number <= number;
    });
    complete_requests();
}

void FilterGrants::on_heartbeat() {
    const Nanos raw = context_.time.raw;
    std::erase_if(grants_, [raw](const auto& each) { return each.second <= raw; });
    std::erase_if(revocations_, [&](const Revocation& each) {
        return each.expires_at <= raw || peers_.is_dead(each.holder);
    });
    for (Revocation& each : revocations_) {
        if (each.sent_at + context_.timing().election_min <= context_.now()) send(each);
    }
    complete_requests();
}

void FilterGrants::stop() {
    revocations_.clear();
    complete_requests();
}

void FilterGrants::complete_requests() {
    while (!waiting_.empty() &&
           (revocations_.empty() || waiting_.front().number < revocations_.front().number)) {
        context_.done(waiting_.front().request);
        waiting_.pop_front();
    }
}

}  // namespace quorate::group
