#include "apps/page/timeline.h"

#include <algorithm>
#include <chrono>

#include "apps/page/text.h"

namespace quorate::apps::page {

namespace {

/// A shorter gap is an ordinary failover, whose duration the table of elections shows.
constexpr std::int64_t shortest_gap_ms = 1000;

std::int64_t began_ms_of(const ElectionRecord& election) {
    return election.began_ns / 1'000'000;
}

}  // namespace

bool Timeline::observe(const GroupStatus* status, std::int64_t now_ms) {
    if (status == nullptr || !status->quorum || !status->leader) {
        has_seen_leaderless_ |= status != nullptr;
        if (leaderless_since_ms_ || (status == nullptr && !latest_.first)) return false;
        leaderless_since_ms_ = now_ms;
        return true;
    }
    const Leadership before = std::exchange(latest_, {status->leader, status->term});
    if (!leaderless_since_ms_) return false;
    const std::chrono::milliseconds length(now_ms - *leaderless_since_ms_);
    // A frozen group resumes with the same leader, whose lease has ended meanwhile. Its members
    // have measured the stall, which distinguishes it from an outage of the page's link.
    const bool is_known =
        std::exchange(has_seen_leaderless_, false) || status->loop_lateness.greatest >= length / 2;
    if (before.first && length.count() >= shortest_gap_ms) {
        if (gaps_.size() == kept_elections) gaps_.erase(gaps_.begin());
        gaps_.push_back({latest_, *leaderless_since_ms_, now_ms, before == latest_, is_known});
    }
    leaderless_since_ms_.reset();
    return true;
}

Json Timeline::describe(const std::vector<const ElectionRecord*>& elections) const {
    Json periods = Json::array();
    std::int64_t last_from_ms = 0;
    const auto add = [&](const ElectionRecord* won, std::int64_t from_ms, bool is_known = true) {
        last_from_ms = std::max(last_from_ms, from_ms);
        Json period{{"from_ms", last_from_ms}, {"leader", nullptr}, {"leader_name", nullptr}};
        period["known"] = is_known;
        if (won != nullptr) {
            period["leader"] = won->leader.hex();
            period["leader_name"] = name_of(won->leader_name, won->leader);
        }
        periods.insert(periods.begin(), std::move(period));
    };
    for (std::size_t i = elections.size(); i-- > 0;) {
        const ElectionRecord& election = *elections[i];
        // A member that was cut off may have given up while the others had a leader.
        if (!election.leader) continue;
        const std::int64_t won_ms =
            began_ms_of(election) + election.took / std::chrono::milliseconds(1);
        const bool follows_giving_up = election.trigger == ElectionTrigger::founding &&
                                       i + 1 < elections.size() && !elections[i + 1]->leader;
        std::int64_t gap_ms =
            won_ms - began_ms_of(follows_giving_up ? *elections[i + 1] : election);
        const Leadership leadership(election.leader, election.term);
        // A gap's length does not depend on the offset between the page's clock and the members'.
        for (const Gap& gap : gaps_) {
            if (gap.next == leadership && !gap.interrupts)
                gap_ms = std::max(gap_ms, gap.to_ms - gap.from_ms);
        }
        if (!periods.empty() && gap_ms >= shortest_gap_ms) add(nullptr, won_ms - gap_ms);
        add(&election, won_ms);
        for (const Gap& gap : gaps_) {
            if (gap.next != leadership || !gap.interrupts) continue;
            add(nullptr, gap.from_ms, gap.is_known);
            add(&election, gap.to_ms);
        }
    }
    if (leaderless_since_ms_ && !periods.empty()) add(nullptr, *leaderless_since_ms_);
    return periods;
}

}  // namespace quorate::apps::page
