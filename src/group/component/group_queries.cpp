// A group's queries: they read what the worker published last. Any thread may call them.
#include <algorithm>
#include <utility>

#include "group/component/group_impl.h"
#include "group/thread/system_clock.h"

namespace quorate {

bool Group::Impl::am_leader() const {
    const base::Nanos until = published_.lease_until();
    // The clock after the lease: a caller that is held up between the two finds it expired.
    return group::read_elapsed() < until;
}

group::ActionTime Group::Impl::action_clock() const {
    std::lock_guard lock(mutex_);
    return {options_.clock, {options_.clock_error, published_.group_time()}};
}

/// Lease and fencing token are of one moment: a lease is shown behind the status of its term, and
/// withdrawn before the next one.
GroupStatus Group::Impl::status() const {
    std::shared_ptr<const GroupStatus> published = published_.status();
    base::Nanos until = published_.lease_until();
    for (auto later = published_.status(); later != published; later = published_.status()) {
        published = std::move(later);
        until = published_.lease_until();
    }
    GroupStatus status = *published;
    status.commit_index = std::max(status.commit_index, published_.commit_index());
    // In this order, a caller that is held up is told too little of its lease.
    const auto now = std::chrono::steady_clock::now();
    const base::Nanos elapsed = group::read_elapsed();
    status.lease = elapsed < until && status.state == State::leader;
    // Leases run by an unslewed clock. A time service may slow the steady one by up to a tenth.
    if (status.lease) status.lease_until = now + (until - elapsed) / 10 * 9;
    status.loop_lateness = published_.lateness();
    return status;
}

std::optional<std::string> Group::Impl::find_difference_in(GroupSpec spec) const {
    const std::uint32_t agreed = published_.status()->size;
    const std::optional<Timing> timing = published_.status()->timing;
    std::lock_guard lock(mutex_);
    if (spec.size == agreed) spec.size = spec_.size;
    if (spec.timing == timing) spec.timing = spec_.timing;
    return find_difference(spec_, spec);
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

std::optional<FencingToken> Group::fencing_token() const {
    const GroupStatus now = status();
    if (!now.lease) return std::nullopt;
    return FencingToken{now.epoch, now.term};
}
bool Group::am_leader() const {
    return impl().am_leader();
}
MemberId Group::leader() const {
    return impl().published()->leader;
}
std::vector<MemberInfo> Group::members() const {
    return impl().published()->members;
}
std::size_t Group::size() const {
    return impl().published()->members.size();
}
bool Group::has_quorum() const {
    return impl().published()->quorum;
}
MemberId Group::id() const {
    return impl().published()->id;
}
const std::string& Group::name() const {
    return impl_->name();
}
GroupSpec Group::spec() const {
    return impl().spec();
}
Duration Group::action_time() const {
    return impl().action_clock().read();
}
std::optional<Duration> Group::action_time_error() const {
    return impl().action_clock().error();
}
GroupStatus Group::status() const {
    return impl().status();
}
GroupMetrics Group::metrics() const {
    return impl().metrics();
}
std::vector<ElectionRecord> Group::elections() const {
    return impl().elections();
}

}  // namespace quorate
