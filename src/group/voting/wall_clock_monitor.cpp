#include "group/voting/wall_clock_monitor.h"

#include <algorithm>

#include "raft/quorum.h"

namespace quorate::group {

namespace {
/// Returns the time within which every responsive follower reports its wall clock to a new leader.
/// Before it can report, a follower must estimate the group time from round trips with the leader,
/// each of which may have to wait for a heartbeat.
Nanos first_report_time(const Timing& timing) {
    return 2 * timing.heartbeat + timing.election_min;
}

/// Returns how long the leader uses a follower's wall clock report. A report must stay valid until
/// the next one arrives. The 100 ms floor ensures this with very short heartbeat intervals, where
/// reports are rarer than heartbeats (shortest_tick_interval in timekeeper.cpp).
Nanos report_lifetime(const Timing& timing) {
    return 2 * timing.heartbeat +
           std::max<Nanos>(timing.election_min, std::chrono::milliseconds(100));
}

/// Calls `visit` with the id of each member whose clock counts towards the majority time, and
/// returns their number. These are the voters. The learners count too if it takes them to outvote
/// one wrong clock. The choice ignores which members are reachable, so that it does not flap.
template <class Visit>
std::size_t for_each_counted_clock(const GroupState& group, const Visit& visit) {
    constexpr std::size_t min_clocks = 3;
    const raft::Configuration& configuration = group.raft->configuration();
    std::ranges::for_each(configuration.voters, visit);
    const std::size_t voters = configuration.voters.size();
    if (configuration.seats >= min_clocks) return voters;
    const auto sends_samples = [&](MemberId id) {
        const MemberRecord* record = group.find(id);
        return record != nullptr && record->role != Role::observer;
    };
    const auto learners =
        static_cast<std::size_t>(std::ranges::count_if(configuration.learners, sends_samples));
    if (voters + learners < min_clocks) return voters;
    for (const MemberId learner : configuration.learners) {
        if (sends_samples(learner)) visit(learner);
    }
    return voters + learners;
}

}  // namespace

void WallClockMonitor::on_raft_step() {
    const std::pair leader(group_.leader(), group_.term());
    if (std::exchange(leader_, leader) == leader) return;
    led_since_ = context_.now();
    reports_.clear();
    wall_clocks_.pending_until =
        leader.first ? led_since_ + 2 * report_lifetime(context_.timing()) : base::never;
    update_median();
}

bool WallClockMonitor::trusts_own_clock() {
    const MemberOptions& member = context_.options.member;
    if (member.clock_error) return true;
    const Nanos first_action_at = wall_clocks_.first_action_at;
    const bool has_seen_action = first_action_at != base::never;
    if (context_.now() >= queried_kernel_at_ + std::chrono::seconds(1) ||
        (has_seen_action && queried_kernel_at_ <= first_action_at)) {
        queried_kernel_at_ = context_.now();
        if (has_seen_action || !context_.clock.is_filtered()) {
            is_synchronised_ = context_.clock.is_synchronised(member.clock);
            if (member.role == Role::witness)
                kernel_bound_ = context_.clock.error_bound(member.clock).value_or(Nanos{});
        }
    }
    return is_synchronised_;
}

/// Returns wire::WallSample::bound. The kernel's bound counts only on a witness, which never acts.
/// A full member may act because it is close to the majority time, however wide the kernel's bound
/// is, so it must not let that time move away from its clock.
Nanos WallClockMonitor::own_bound() const {
    return context_.options.member.clock_error.value_or(kernel_bound_);
}

std::optional<wire::WallSample> WallClockMonitor::sample() {
    // An observer's clock never counts, but would_split_action() compares it with a sole voter's.
    const bool is_needed = context_.options.member.role != Role::observer ||
                           group_.raft->configuration().voters.size() == 1;
    if (!wall_clocks_.are_used() || !is_needed) return std::nullopt;
    const WallClock wall = wall_clocks_.own();
    const WallReading reading = wall.read();
    const GroupTime& known = clock_.known();
    const std::optional<Nanos> error = known.error_at(reading.now);
    if (!error) return std::nullopt;
    return wire::WallSample{reading.offset - known.offset,
                            *error + reading.error,
                            known.strayed,
                            wall.clock,
                            trusts_own_clock(),
                            own_bound()};
}

/// Replaces the report of `id`. A change that errors and drift cannot explain counts as a step.
void WallClockMonitor::store(MemberId id, const wire::WallSample& sample) {
    const Nanos now = context_.time.raw;
    Report& report = reports_.try_emplace(id, Report{sample, now}).first->second;
    const Nanos change = sample.offset - report.sample.offset;
    const Nanos explained =
        sample.error + report.sample.error +
        GroupTime::grown(now - report.received_at, context_.options.raw_drift_ppm);
    // Limit the sum, because forged samples could make it overflow.
    constexpr Nanos max_stepped = base::never / 8;
    if (sample.strayed == report.sample.strayed && std::chrono::abs(change) > explained) {
        report.stepped = std::clamp(report.stepped + std::clamp(change, -max_stepped, max_stepped),
                                    -max_stepped, max_stepped);
    }
    report.sample = sample;
    report.received_at = now;
}

void WallClockMonitor::record(MemberId follower, const wire::WallSample& sample) {
    if (sample.clock != context_.options.member.clock || sample.strayed != clock_.known().strayed)
        return;
    const bool is_new = !reports_.contains(follower);
    store(follower, sample);
    if (is_new && !median() &&
        reports_.size() + 1 >= group_.raft->configuration().voters.size() / 2 + 1)
        update_median();
}

/// Fills samples_ with the counted clocks' unexpired samples. Returns false if this member has
/// no sample, or the sampled voters do not form a quorum.
bool WallClockMonitor::collect_samples() {
    const std::optional<wire::WallSample> own = sample();
    if (!own) return false;
    const Nanos now = context_.time.raw;
    const raft::Configuration& configuration = group_.raft->configuration();
    store(context_.self, *own);
    std::erase_if(reports_, [&](const auto& each) {
        return each.second.sample.strayed != own->strayed ||
               each.second.received_at + report_lifetime(context_.timing()) < now;
    });
    samples_.clear();
    observed_.clear();
    for_each_counted_clock(group_, [&](MemberId id) {
        const auto report = reports_.find(id);
        if (report == reports_.end()) return;
        samples_.emplace_back(report->second.sample).error +=
            GroupTime::grown(now - report->second.received_at, context_.options.raw_drift_ppm);
        observed_.push_back({samples_.back(), report->second.stepped});
    });
    return raft::is_quorum(configuration, [this](MemberId id) { return reports_.contains(id); });
}

/// Returns whether replacing `known` with `median` is a step that could make members perform a
/// pending action at different times. The step is safe only if each member of the action's
/// electorate reports a clock that is nearer to `median`.
bool WallClockMonitor::would_split_action(const base::ClockMedian& known,
                                          const base::ClockMedian& median) const {
    using std::chrono::abs;
    if (abs(median.offset - known.offset) <= median.error + known.error + known.spread)
        return false;
    const auto follows_step = [&](MemberId id) {
        const auto report = reports_.find(id);
        if (report == reports_.end()) return false;
        const Nanos offset = report->second.sample.offset;
        return abs(offset - median.offset) < abs(offset - known.offset);
    };
    const Nanos time_of_day = context_.time.raw + clock_.known().offset + known.offset;
    return std::ranges::any_of(group_.machine->actions(), [&](const auto& each) {
        const consensus::Action& action = each.second;
        return action.terms.at > time_of_day - action.terms.tolerance &&
               !std::ranges::all_of(action.electorate, follows_step);
    });
}

void WallClockMonitor::update_median() {
    measured_on_ = {};
    if (!clock_.leads() || !collect_samples()) return;
    const std::size_t missing = for_each_counted_clock(group_, [](MemberId) {}) - samples_.size();
    const std::optional<base::ClockMedian> known = known_median();
    const base::ClockMedian median = find_median(samples_, missing, known);
    if (samples_.size() == 1 && known && would_split_action(*known, median)) return;
    // If the samples so far disagree or are no majority, give the other members time to report.
    if (missing > 0 && (median.spread > median.error || missing >= samples_.size()) &&
        context_.now() < led_since_ + first_report_time(context_.timing()))
        return;
    measured_on_ = clock_.known().strayed;
    adopt(fit_to_bounds(median, observed_, samples_.size() + missing));
}

/// Returns the stored median of the voters' wall clocks as an offset from the group clock, with its
/// current error bound. Returns nullopt if no valid median is stored.
std::optional<base::ClockMedian> WallClockMonitor::known_median() const {
    const base::MajorityTime& known = wall_clocks_.majority_time;
    if (!known.is_valid_at(context_.time)) return std::nullopt;
    base::ClockMedian median = known.median;
    median.offset -= clock_.known().offset;
    median.error += GroupTime::grown(context_.time.raw - known.since, known.drift_ppm);
    return median;
}

std::optional<base::ClockMedian> WallClockMonitor::median() const {
    return measured_on_ == clock_.known().strayed ? known_median() : std::nullopt;
}

void WallClockMonitor::learn(const wire::Tick& tick) {
    const GroupTime& known = clock_.known();
    const std::optional<Nanos> error = known.error_at(context_.time);
    if (!tick.median || !error || tick.strayed != known.strayed || !wall_clocks_.are_used() ||
        tick.wall_clock != context_.options.member.clock)
        return;
    base::ClockMedian median = *tick.median;
    const Nanos age = known.read(context_.time.raw) + *error - tick.told;
    median.error += *error + GroupTime::grown(age, context_.options.raw_drift_ppm);
    adopt(median);
}

/// Stores `median` in `majority_time` and publishes it to other threads. `median.offset` is passed
/// relative to the group clock, and stored relative to CLOCK_MONOTONIC_RAW.
void WallClockMonitor::adopt(base::ClockMedian median) {
    median.offset += clock_.known().offset;
    const WallReading own = wall_clocks_.own().read();
    const Nanos offset = own.offset - median.offset;
    const Nanos error = median.error + own.error;
    base::MajorityTime& known = wall_clocks_.majority_time;
    known = {median,
             context_.time.raw,
             context_.options.raw_drift_ppm,
             clock_.known().slept,
             own.offset,
             std::chrono::abs(offset) + median.spread - error - own.error};
    wall_clocks_.pending_until = base::long_ago;
    mailbox_.publish_majority_time(known);
}

}  // namespace quorate::group
