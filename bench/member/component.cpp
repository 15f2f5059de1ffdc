#include "bench/member/component.h"

#include <algorithm>
#include <cstring>

#include "bench/stopwatch.h"

namespace quorate::bench {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

/// One more than what fits is never recorded: see Component::ordered().
constexpr std::uint64_t samples_per_run = 20'000;
constexpr Duration pause_between_polls = milliseconds(2);

std::string make_message(Mark mark, std::size_t bytes, std::uint64_t number = 0) {
    std::string text(std::max(bytes, 1 + sizeof number), '.');
    text[0] = static_cast<char>(mark);
    std::memcpy(text.data() + 1, &number, sizeof number);
    return text;
}

Mark mark_of(const Payload& data) {
    return data.size() == 0 ? Mark::first : static_cast<Mark>(data.view().front());
}

std::uint64_t number_of(const Payload& data) {
    std::uint64_t number = 0;
    if (data.size() > sizeof number) std::memcpy(&number, data.view().data() + 1, sizeof number);
    return number;
}

void must_be_taken(const Request& request) {
    if (!request) throw Failed("a request was refused: " + request.error().message);
}

std::string stamped(const char* word, std::uint64_t term) {
    return std::string(word) + ' ' + std::to_string(term) + ' ' + std::to_string(monotonic_ns());
}

std::string stamped_index(std::uint64_t index) {
    return "at " + std::to_string(monotonic_ns()) + ' ' + std::to_string(index);
}

}  // namespace

Component::Component(Coordinator& coordinator, Group& group)
    : coordinator_(coordinator), group_(group) {
    listen_to_messages();
    listen_to_votes();
    listen_to_actions();
    listen_to_leaders();
    group_.on_state_restored([](const StateRestored& restored) {
        WorkerLines::say("restored " + std::to_string(restored.index));
    });
    group_.on_evicted([](const Evicted&) { WorkerLines::say("evicted"); });
    group_.on_refused(
        [](const Refused& refused) { throw Failed("cannot join the group: " + refused.reason); });
}

bool Component::turn() {
    const bool waiting_for_lease = unleased_term_.has_value();
    auto wait = waiting_for_lease ? Duration(std::chrono::microseconds(50)) : milliseconds(10);
    if (replica_) replica_->turn();
    if (mirror_) wait = std::min(wait, mirror_->turn());
    const bool handled = coordinator_.dispatch(wait) > 0;
    watch_lease();
    return handled;
}

template <class Condition>
void Component::dispatch_until(Condition done) {
    const std::int64_t deadline = monotonic_ns() + 10'000'000'000;
    while (!done()) {
        coordinator_.dispatch(seconds(1));
        if (monotonic_ns() > deadline) throw Failed("no response within 10 s");
    }
}

void Component::listen_to_messages() {
    group_.on_message_to_leader([this](const MessageToLeader& message) {
        group_.send_to_member(message.from, message.data);
    });
    group_.on_message([this](const Message& message) {
        if (message.ordered || mark_of(message.data) != Mark::data) return;
        const std::uint64_t number = number_of(message.data);
        if (message.from == group_.id()) {
            progress_[message.from] = number;
        } else if (number % progress_every == 0) {
            group_.send_to_member(message.from, make_message(Mark::progress, 0, number));
        }
    });
    group_.on_message_to_member([this](const MessageToMember& message) { take_direct(message); });
}

void Component::take_direct(const MessageToMember& message) {
    switch (mark_of(message.data)) {
        case Mark::echo:
            ++echoes_;
            break;
        case Mark::progress:
            progress_[message.from] = number_of(message.data);
            break;
        default:
            break;
    }
}

void Component::listen_to_votes() {
    group_.on_vote_request(
        [this](const VoteRequest& request) { group_.send_vote(request.poll, true); });
    group_.on_vote_result([this](const VoteResult& result) {
        results_.add(monotonic_ns());
        if (!result.yes()) {
            throw Failed("a vote did not pass, although every member votes yes");
        }
    });
}

void Component::listen_to_actions() {
    // What the library read on the clock just before the actuator, if there is one.
    group_.on_action_due([this](const ActionDue& due) { acts_.add(due.lateness().count()); });
    group_.on_action_missed([this](const ActionMissed&) { ++missed_; });
    group_.set_actuator([this](const ActionDue& due) {
        const std::int64_t now = realtime_ns();
        meetings_.add(now);
        shown_.add(now - due.lateness().count());
    });
}

/// The moments are `between_ns` apart, from `first_ns` on.
void Component::actions(std::uint64_t count, std::int64_t first_ns, std::int64_t between_ns) {
    for (std::uint64_t i = 0; i < count; ++i) {
        const Duration at(first_ns + static_cast<std::int64_t>(i) * between_ns);
        must_be_taken(group_.request_action("close breaker 7", at,
                                            {.timeout = seconds(1), .tolerance = seconds(1)}));
        coordinator_.dispatch(std::chrono::microseconds(500));
    }
}

/// Once that many were done or missed here.
void Component::tell_acts(std::uint64_t count) {
    const std::int64_t deadline = monotonic_ns() + 30'000'000'000;
    while (acts_.size() + missed_ < count && monotonic_ns() < deadline) {
        coordinator_.dispatch(milliseconds(10));
    }
    WorkerLines::say("acts " + acts_.text());
}

void Component::meet(std::uint64_t count, Duration in, Duration between) {
    actions(count, (group_.action_time() + in).count(), between.count());
}

void Component::tell_meetings(std::uint64_t count) {
    const std::int64_t deadline = monotonic_ns() + 30'000'000'000;
    while (acts_.size() + missed_ < count && monotonic_ns() < deadline) {
        coordinator_.dispatch(milliseconds(10));
    }
    WorkerLines::say("met " + meetings_.text());
    WorkerLines::say("shown " + shown_.text());
    acts_ = meetings_ = shown_ = {};
    missed_ = 0;
}

void Component::listen_to_leaders() {
    group_.on_leader_elected([this](const LeaderElected& elected) {
        WorkerLines::say(stamped("elected", elected.term));
        if (elected.leader == group_.id()) begin_term(elected);
    });
}

void Component::begin_term(const LeaderElected& elected) {
    unleased_term_ = elected.term;
    watch_lease();
    group_.send_ordered(make_message(Mark::first, 0),
                        [term = elected.term](const RequestDone& done) {
                            if (done.ok()) WorkerLines::say(stamped("committed", term));
                        });
}

void Component::watch_lease() {
    if (!unleased_term_) return;
    if (group_.am_leader()) {
        WorkerLines::say(stamped("lease", *unleased_term_));
        unleased_term_.reset();
    } else if (group_.leader() != group_.id()) {
        unleased_term_.reset();
    }
}

void Component::tell_status() const {
    const GroupStatus status = group_.status();
    const auto count = [&](auto counts) {
        return std::to_string(std::count_if(status.members.begin(), status.members.end(), counts));
    };
    const std::string leader = status.leader ? status.leader.hex() : "none";
    WorkerLines::say("status " + std::string(to_string(status.state)) + ' ' + leader + ' ' +
                     count([](const MemberInfo& member) { return member.voter; }) + ' ' +
                     count([](const MemberInfo& member) { return member.alive; }) + ' ' +
                     (status.lease ? "1" : "0") + ' ' + std::to_string(status.commit_index));
}

void Component::echo(std::uint64_t count, std::size_t bytes) {
    Samples samples;
    for (std::uint64_t i = 0; i < count; ++i) {
        echoes_ = 0;
        const std::int64_t begin = monotonic_ns();
        must_be_taken(group_.send_to_leader(make_message(Mark::echo, bytes)));
        dispatch_until([&] { return echoes_ > 0; });
        samples.add(monotonic_ns() - begin);
    }
    WorkerLines::say("samples " + samples.text());
}

void Component::events(std::uint64_t count, std::size_t bytes) {
    // await() takes each outcome, and leaves the messages waiting.
    for (std::uint64_t i = 0; i < count; ++i) {
        const auto sent =
            group_.await(group_.send_to_member(group_.id(), make_message(Mark::echo, bytes)));
        if (!sent) throw Failed("a request was refused: " + sent.error().message);
    }
    echoes_ = 0;
    const std::int64_t begin = monotonic_ns();
    dispatch_until([&] { return echoes_ == count; });
    WorkerLines::say("samples " + std::to_string(monotonic_ns() - begin));
}

void Component::broadcast(std::uint64_t count, std::size_t bytes) {
    progress_.clear();
    for (const MemberInfo& member : group_.members()) progress_[member.id] = 0;
    const auto slowest = [&] {
        std::uint64_t least = count;
        for (const auto& [id, number] : progress_) least = std::min(least, number);
        return least;
    };
    std::uint64_t failures = 0;
    const std::int64_t begin = monotonic_ns();
    for (std::uint64_t number = 1; number <= count; ++number) {
        if (number > slowest() + broadcast_window) {
            dispatch_until([&] { return number <= slowest() + broadcast_window / 2; });
        }
        must_be_taken(group_.send(make_message(Mark::data, bytes, number),
                                  [&](const RequestDone& done) { failures += done.ok() ? 0 : 1; }));
    }
    dispatch_until([&] { return slowest() == count; });
    const std::int64_t elapsed = monotonic_ns() - begin;
    if (failures > 0) throw Failed(std::to_string(failures) + " messages to the group were lost");
    WorkerLines::say("elapsed " + std::to_string(elapsed));
}

void Component::ordered(std::uint64_t outstanding, Duration duration, std::size_t bytes) {
    keep_asking(outstanding, duration, [&](Completion done) {
        return group_.send_ordered(make_message(Mark::first, bytes), std::move(done));
    });
}

void Component::submit(std::uint64_t outstanding, Duration duration, std::size_t bytes) {
    keep_asking(outstanding, duration, [&](Completion done) {
        return replica().submit(make_message(Mark::first, bytes), std::move(done));
    });
}

void Component::set(std::uint64_t outstanding, Duration duration, std::size_t bytes,
                    std::size_t parts) {
    std::vector<std::string> paths;
    for (std::size_t i = 0; i < parts; ++i) paths.push_back("/set/" + std::to_string(i));
    Transaction all;
    for (const std::string& path : paths) {
        if (group_.registry().find(path)) continue;
        all.create(path, {}, {.make_parents = true});
    }
    const Request made = group_.registry().commit(std::move(all));
    if (made && !group_.await(made)) return WorkerLines::say("ordered none");
    keep_asking(outstanding, duration, [&](Completion done) {
        if (parts == 1) {
            return group_.registry().set(paths[0], make_message(Mark::first, bytes), any_version,
                                         std::move(done));
        }
        Transaction changes;
        for (const std::string& path : paths) changes.set(path, make_message(Mark::first, bytes));
        return group_.registry().commit(std::move(changes), std::move(done));
    });
}

/// A closed loop of requests that are told when they are committed.
void Component::keep_asking(std::uint64_t outstanding, Duration duration,
                            const std::function<Request(Completion)>& ask) {
    Samples samples;
    std::uint64_t in_flight = 0;
    std::uint64_t committed = 0;
    std::uint64_t stride = 1;
    bool failed = false;
    const std::int64_t begin = monotonic_ns();
    const std::int64_t end = begin + duration.count();
    const auto propose = [&] {
        const std::int64_t asked = monotonic_ns();
        ++in_flight;
        must_be_taken(ask([&, asked](const RequestDone& done) {
            --in_flight;
            failed |= !done.ok();
            // So that a fast run keeps no more samples than a slow one, from all of its time.
            if (++committed % stride == 0) samples.add(monotonic_ns() - asked);
            if (samples.size() == samples_per_run / 2) stride = 16;
        }));
    };
    while (monotonic_ns() < end && !failed) {
        while (in_flight < outstanding) propose();
        coordinator_.dispatch(seconds(1));
    }
    dispatch_until([&] { return in_flight == 0; });
    const std::int64_t elapsed = monotonic_ns() - begin;
    if (failed) return WorkerLines::say("ordered none");
    WorkerLines::say("ordered " + std::to_string(committed) + ' ' + std::to_string(elapsed) + ' ' +
                     samples.text());
}

/// Each sample is the mean of a thousand reads, which are too short for the clock.
void Component::read(std::uint64_t thousands) {
    Samples samples;
    std::size_t bytes = 0;
    for (std::uint64_t i = 0; i < thousands; ++i) {
        const std::int64_t begin = monotonic_ns();
        for (int j = 0; j < 1000; ++j) bytes += group_.registry().find("/set/0").data().size();
        samples.add((monotonic_ns() - begin) / 1000);
    }
    if (bytes == 0) throw Failed("registry node /set/0 is missing or empty");
    WorkerLines::say("samples " + samples.text());
}

/// From asking for a change until so many views of the node were told.
void Component::watch(std::uint64_t views, std::uint64_t changes) {
    std::uint64_t told = 0;
    std::vector<View> all;
    for (std::uint64_t i = 0; i < views; ++i) {
        all.push_back(group_.registry().watch("/set/0", [&](const Change&) { ++told; }));
    }
    dispatch_until([&] { return told == views; });
    Samples samples;
    for (std::uint64_t i = 0; i < changes; ++i) {
        told = 0;
        const std::int64_t begin = monotonic_ns();
        must_be_taken(group_.registry().set("/set/0", make_message(Mark::first, 100)));
        dispatch_until([&] { return told == views; });
        samples.add(monotonic_ns() - begin);
    }
    WorkerLines::say("samples " + samples.text());
}

/// A thousand nodes below each of those below /many.
void Component::fill(std::uint64_t count, std::size_t bytes, std::uint64_t a_second) {
    constexpr std::uint64_t below_each = 1000;
    constexpr std::uint64_t parts = 250;  // of a transaction
    constexpr std::uint64_t outstanding = 4;
    std::uint64_t in_flight = 0;
    bool failed = false;
    const std::int64_t begin = monotonic_ns();
    for (std::uint64_t node = 0; node < count && !failed;) {
        Transaction some;
        for (std::uint64_t i = 0; i < parts; ++i, ++node) {
            some.create("/many/" + std::to_string(node / below_each) + '/' +
                            std::to_string(node % below_each),
                        make_message(Mark::first, bytes, node), {.make_parents = true});
        }
        ++in_flight;
        must_be_taken(group_.registry().commit(std::move(some), [&](const RequestDone& done) {
            --in_flight;
            failed |= !done.ok();
        }));
        if (in_flight == outstanding) dispatch_until([&] { return in_flight < outstanding; });
        if (a_second == 0) continue;
        const std::int64_t next =
            begin + static_cast<std::int64_t>(node * 1'000'000'000 / a_second);
        while (monotonic_ns() < next) coordinator_.dispatch(Duration(1));
    }
    dispatch_until([&] { return in_flight == 0; });
    if (failed) throw Failed("cannot create a registry node");
    WorkerLines::say("elapsed " + std::to_string(monotonic_ns() - begin));
}

/// How many there are directly below /many.
void Component::tell_nodes() const {
    const std::size_t count = group_.registry().find("/many").children().size();
    WorkerLines::say("nodes " + std::to_string(count));
}

void Component::tell_lateness() const {
    WorkerLines::say("late " + std::to_string(group_.status().loop_lateness.greatest.count()));
}

/// Queues for the lock, and gives it up as soon as it has it, if `passes_on`.
void Component::contend(bool passes_on) {
    lock_.emplace(group_.registry(), "/crane");
    lock_->on_granted([this, passes_on](std::uint64_t token) {
        WorkerLines::say(stamped("granted", token));
        if (!passes_on) return;
        WorkerLines::say(stamped("released", token));
        lock_->release();
        lock_->acquire();
    });
    lock_->acquire();
}

/// A node that goes with this member, and a view of those of all.
void Component::be_present() {
    present_ = group_.registry().announce("/here/" + group_.id().hex(), "", {.make_parents = true});
    present_view_ = group_.registry().watch("/here", [](const Change& now) {
        const std::string count = std::to_string(now.node.children().size());
        WorkerLines::say("here " + count + ' ' + std::to_string(monotonic_ns()));
    });
}

void Component::stream(std::uint64_t outstanding, std::size_t bytes, Duration between,
                       const std::function<bool()>& ended) {
    std::uint64_t in_flight = 0;
    bool failed = false;
    std::int64_t next = monotonic_ns();
    while (!failed) {
        for (; in_flight < outstanding; ++in_flight) {
            must_be_taken(
                group_.send_ordered(make_message(Mark::first, bytes), [&](const RequestDone& done) {
                    --in_flight;
                    failed |= !done.ok();
                }));
        }
        coordinator_.dispatch(between);
        if (monotonic_ns() < next) continue;
        const std::uint64_t index = group_.status().commit_index;
        WorkerLines::say(stamped_index(index));
        if (ended()) break;
        next = monotonic_ns() + between.count();
    }
    if (failed) WorkerLines::say("at none");
    dispatch_until([&] { return in_flight == 0; });
    WorkerLines::say("streamed");
}

void Component::polls(std::uint64_t count) {
    Samples begun;
    for (std::uint64_t i = 0; i < count; ++i) {
        const std::size_t before = results_.size();
        begun.add(monotonic_ns());
        must_be_taken(group_.request_vote("open breaker 7", {.timeout = seconds(5)}));
        dispatch_until([&] { return results_.size() > before; });
        // The others get theirs meanwhile. To be told so by messages would delay what is measured.
        const std::int64_t next = monotonic_ns() + pause_between_polls.count();
        while (monotonic_ns() < next) {
            coordinator_.dispatch(std::chrono::nanoseconds(next - monotonic_ns()));
        }
    }
    WorkerLines::say("begun " + begun.text());
}

void Component::tell_results() {
    WorkerLines::say("results " + results_.text());
    results_ = {};
}

}  // namespace quorate::bench
