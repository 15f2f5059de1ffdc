#include "group/budget/upkeep.h"

#include <algorithm>
#include <utility>

namespace quorate::group::budget {

namespace {
/// Keeps a transaction well below registry::max_parts.
constexpr std::size_t max_duties = 256;

/// Returns whether `time` has come. Otherwise schedules a check for it.
bool has_come(base::Nanos time, const Upkeep::Moment& moment, Upkeep::Duties& duties) {
    if (moment.now < time) duties.next_check = std::min(duties.next_check, time);
    return moment.now >= time;
}
}  // namespace

void Upkeep::observe(State& state, const Moment& moment) {
    // The other holders have timed this holder's former claim, and may have freed it long ago.
    if (token_ != moment.token) seen_.erase(std::exchange(token_, moment.token));
    for (const Holder& holder : state.holders) {
        Seen& seen = seen_[holder.token];
        if (!holder.is_present)
            seen.free_at = std::min(seen.free_at, moment.now + moment.until_free);
        if (std::exchange(seen.version, holder.version) != holder.version)
            seen.late_since = base::never;
        if (holder.version) seen.claim = holder.claim;
    }
    for (auto each = seen_.begin(); each != seen_.end();) {
        auto& [token, seen] = *each;
        const auto at = std::ranges::lower_bound(state.holders, token, {}, &Holder::token);
        if (at == state.holders.end() || at->token != token) {
            seen.free_at = std::min(seen.free_at, moment.now + moment.until_free);
            if (moment.now >= seen.free_at) {
                each = seen_.erase(each);
                continue;
            }
            state.holders.insert(at, {.token = token, .claim = seen.claim});
        } else if (!at->version && token != moment.token) {
            at->claim = seen.claim;
        }
        ++each;
    }
}

Upkeep::Duties Upkeep::find_duties(const std::string& path, const State& state,
                                   const Shares& shares, const Moment& moment) {
    Duties duties;
    update_limit(path, state, moment, duties);
    std::int64_t ahead = 0;  // the holders that try before this one
    for (std::size_t i = 0; i < state.holders.size(); ++i) {
        Holder holder = state.holders[i];
        Seen& seen = seen_.at(holder.token);
        const bool has_room = holder.version && duties.due.size() < max_duties;
        if (!holder.is_present) {
            if (has_come(seen.free_at, moment, duties) && has_room)
                duties.due.emplace_back(registry::Remove{record_path(path, holder.token)});
            continue;
        }
        if (holder.is_hung || holder.token == moment.token) continue;
        if (holder.token < moment.token) ++ahead;
        const bool must_lower = holder.claim > shares.fair[i];
        const bool is_late = must_lower || holder.claim < shares.next[i];
        seen.late_since = is_late ? std::min(seen.late_since, moment.now) : base::never;
        const base::Nanos allowed =
            moment.patience + (must_lower ? state.terms->release_time : base::Nanos{});
        if (!is_late || !has_come(seen.late_since + allowed, moment, duties) || !has_room) continue;
        holder.is_hung = true;
        duties.due.emplace_back(registry::Set{record_path(path, holder.token),
                                              Payload(text_of(holder)), *holder.version});
    }
    due_since_ = duties.due.empty() ? base::never : std::min(due_since_, moment.now);
    if (!duties.due.empty() && !has_come(due_since_ + ahead * moment.stagger, moment, duties))
        duties.due.clear();
    return duties;
}

void Upkeep::update_limit(const std::string& path, const State& state, const Moment& moment,
                          Duties& duties) {
    const bool is_open = state.limit.opened_in == moment.incarnation;
    const std::pair opening(moment.token, state.limit_node->created_at);
    if (std::exchange(opening_, opening) != opening || is_open) opens_at_ = base::never;
    if (!is_open) {
        // A leader confirms no session until those of earlier incarnations have expired.
        if (moment.is_confirmed) opens_at_ = std::min(opens_at_, moment.now + moment.until_free);
        if (!has_come(opens_at_, moment, duties)) return;
    }
    const bool fits = state.claimed() <= state.total - state.terms->floors();
    const Limit next{fits ? state.total : std::max(state.total, state.limit.total),
                     fits ? state.terms->holders : state.limit.holders, moment.incarnation};
    if (is_open && next.total == state.limit.total && next.holders == state.limit.holders) return;
    duties.due.emplace_back(
        registry::Check{child_path(path, total_name), state.total_node->version});
    duties.due.emplace_back(registry::Set{child_path(path, limit_name), Payload(text_of(next)),
                                          state.limit_node->version});
}

}  // namespace quorate::group::budget
