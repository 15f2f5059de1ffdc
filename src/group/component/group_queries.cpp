// Implements Group's queries, which read the state that the worker last published. Any thread may
// call them.
#include <algorithm>
#include <utility>

#include "group/component/group_impl.h"
#include "group/component/group_lookups.h"

namespace quorate {

group::StatusSummary Group::Impl::summary() const {
    count_call();
    return in_child() ? group::StatusSummary{} : published_.summary();
}

std::optional<FencingToken> Group::Impl::peek_lease() const {
    const group::StatusSummary now = summary();
    // summary() has already read `lease_until`, and the clock must be read after it. In the
    // opposite order, a thread preempted between the two reads could take an expired lease for a
    // valid one.
    if (clock_.elapsed() >= now.lease_until) return std::nullopt;
    if (published_.replication().blocks_lease()) return std::nullopt;
    return FencingToken{now.epoch, now.term};
}

std::optional<FencingToken> Group::Impl::fencing_token() const {
    const std::optional<FencingToken> token = peek_lease();
    return token && published_.replication().see_lease(token->term) ? token : std::nullopt;
}

group::ActionTime Group::Impl::action_clock() const {
    count_call();
    const ClockOptions options = in_child() ? ClockOptions{} : clock_options_.load();
    return {options.clock, {options.error, published_.group_time(), clock_}};
}

std::optional<std::chrono::steady_clock::time_point> Group::Impl::lease_until(
    const GroupStatus& status, base::Nanos until) const {
    // Read steady_clock first, so that a preemption between the two clock readings can only shorten
    // the reported lease.
    const std::chrono::steady_clock::time_point now(clock_.monotonic());
    const base::Nanos elapsed = clock_.elapsed();
    if (elapsed >= until || status.state != State::leader) return std::nullopt;
    if (published_.replication().blocks_lease()) return std::nullopt;
    // Leases use an unslewed clock, whereas a time service may slew steady_clock by up to 10%. So
    // only 90% of the remaining time is reported.
    return now + (until - elapsed) / 10 * 9;
}

std::optional<std::chrono::steady_clock::time_point> Group::Impl::lease_until() const {
    const auto [published, until] = published_.status_and_lease();
    const auto end = lease_until(*published, until);
    return end && published_.replication().see_lease(published->term) ? end : std::nullopt;
}

GroupStatus Group::Impl::status() const {
    const auto [published, until] = published_.status_and_lease();
    GroupStatus status = *published;
    status.commit_index = std::max(status.commit_index, published_.commit_index());
    const auto lease = lease_until(status, until);
    status.lease = lease.has_value();
    if (lease) status.lease_until = *lease;
    status.loop_lateness = published_.lateness();
    return status;
}

std::shared_ptr<const RosterIndex> Group::Impl::roster_index() const {
    auto status = published_.status();
    std::unique_lock lock(mutex_);
    if (roster_index_ && roster_index_->status() == status) return roster_index_;
    // A control loop's requests take mutex_ too, so build and free the indexes without it.
    lock.unlock();
    auto fresh = std::make_shared<const RosterIndex>(std::move(status));
    lock.lock();
    const auto former = std::exchange(roster_index_, fresh);
    lock.unlock();
    return fresh;
}

std::optional<std::string> Group::Impl::find_difference_in(GroupSpec spec) const {
    const std::uint32_t agreed = published_.status()->size;
    const std::optional<Timing> timing = published_.status()->timing;
    std::lock_guard lock(mutex_);
    if (spec.size == 0 || spec.size == agreed) spec.size = spec_.size;
    if (spec.timing == timing) spec.timing = spec_.timing;
    return find_difference(spec_, spec);
}

MemberOptions Group::Impl::options() const {
    const std::lock_guard lock(mutex_);
    return options_;
}

GroupSpec Group::Impl::spec() const {
    const std::uint32_t agreed = published_.status()->size;
    const std::optional<Timing> timing = published_.status()->timing;
    std::lock_guard lock(mutex_);
    GroupSpec spec = spec_;
    if (stage_ != Stage::outside && agreed != 0) spec.size = agreed;
    if (stage_ != Stage::outside && timing) spec.timing = *timing;
    return spec;
}

group::RegistryBackend::MemberFacts Group::Impl::member_facts() const {
    const auto status = published_.status();
    const auto own = std::ranges::find(status->members, status->id, &MemberInfo::id);
    const GroupSpec agreed = spec();
    const base::GroupTime time = published_.group_time().estimate();
    const base::Moment now = clock_.now();
    const std::scoped_lock lock(mutex_);
    auto clock = group::budget::read_clock(time, now, options_.clock_drift);
    // Members that share their host's clock keep no group clock. The term stands for the boot.
    if (options_.clock == ActionClock::monotonic && status->leader) {
        clock = {.elapsed = now.elapsed,
                 .time = clock_.action_time(ActionClock::monotonic),
                 .incarnation = status->incarnation.low ^ status->term};
    }
    return {own != status->members.end() ? own->name : std::string(),
            agreed,
            options_.clock_drift,
            status->incarnation,
            status->term,
            status->id,
            clock};
}

// The lock-free queries use impl_ directly, because impl() allocates when it is first called in a
// forked child.
std::optional<FencingToken> Group::fencing_token() const {
    return impl_->fencing_token();
}
bool Group::am_leader() const {
    return impl_->fencing_token().has_value();
}
MemberId Group::leader() const {
    return impl_->summary().leader;
}
std::vector<MemberInfo> Group::members() const {
    return impl().published()->members;
}
std::size_t Group::size() const {
    return impl_->summary().members;
}
bool Group::has_quorum() const {
    return impl_->summary().quorum;
}
MemberId Group::id() const {
    return impl_->summary().id;
}
const std::string& Group::name() const {
    return impl_->name();
}
GroupSpec Group::spec() const {
    return impl().spec();
}
Duration Group::action_time() const {
    return impl_->action_clock().read_for_component();
}
std::optional<Duration> Group::action_time_error() const {
    return impl_->action_clock().error();
}
GroupStatus Group::status() const {
    return impl().status();
}
GroupMetrics Group::metrics() const {
    // This call does not count as activity of the component, because a MetricsServer makes it on
    // its own thread.
    if (impl_->in_child()) return {};
    GroupMetrics metrics = impl_->metrics();
    metrics.status = impl_->status();
    return metrics;
}
std::vector<ElectionRecord> Group::elections() const {
    return impl().elections();
}

std::shared_ptr<const RosterIndex> GroupLookups::roster(const Group& group) {
    return group.impl().roster_index();
}
std::optional<std::chrono::steady_clock::time_point> GroupLookups::lease_until(const Group& group) {
    return group.impl().lease_until();
}

}  // namespace quorate
