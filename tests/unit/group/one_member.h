// A fixture for testing one part of GroupLoop in isolation: member 1 of a group, with a manual
// clock, and a mailbox and an alarm that record their calls.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "group/core/context.h"
#include "group/voting/action_clocks.h"
#include "io/alarm.h"
#include "tests/unit/consensus/group_story.h"

namespace quorate::group {

struct SetClock final : io::Clock {
    Moment time{};
    std::optional<Nanos> error = std::chrono::microseconds(10);

    base::Moment now() override { return time; }
    Nanos realtime() override { return time.monotonic; }
    Nanos action_time(ActionClock) override { return time.monotonic; }
    std::optional<Nanos> error_bound(ActionClock) override { return error; }
};

struct NotingMailbox final : io::Mailbox {
    std::vector<Event> events;

    bool accept(Event& event) override {
        events.push_back(std::move(event));
        return true;
    }
    void publish(const GroupStatus&) override {}
    void publish_lease(Nanos) override {}
    void publish_commit(std::uint64_t) override {}
    void publish_lateness(const Lateness&) override {}
};

struct NotingAlarm final : io::Alarm {
    std::map<PollId, Nanos> set_to;

    void set(io::AlarmSetting setting) override { set_to[setting.poll] = setting.at; }
    bool cancel(PollId poll) override { return set_to.erase(poll) > 0; }
};

struct OneMember {
    explicit OneMember(std::uint32_t members) : group(members), context({}, clock, mailbox) {
        context.self = consensus::member(1);
        live_through({LifeEvent::join});
        for (RequestId request = 1; request <= 2000; ++request)
            context.requests.open(request, Wait::commit);
    }

    /// Begins the member's life again, and applies `events` after its start.
    void live_through(std::initializer_list<LifeEvent> events) {
        context.life = {};
        context.life.apply(LifeEvent::start);
        for (const LifeEvent event : events) context.life.apply(event);
    }
    void pass(Nanos time) {
        clock.time.monotonic += time;
        clock.time.elapsed += time;
        clock.time.raw += time;
        context.time = clock.time;
    }
    /// Runs `part` as its subsystem would, and returns the time for which it arms `timer`.
    template <class Part>
    Nanos run(Part& part, Timer timer) {
        context.timers.stop({timer, timer});
        part.on_turn();
        return context.timers.at(timer);
    }
    /// Returns the events of type E, and clears all recorded events.
    template <class E>
    std::vector<E> told() {
        std::vector<E> found;
        for (const Event& event : std::exchange(mailbox.events, {})) {
            // A test may use a request number again.
            if (const auto* done = std::get_if<RequestDone>(&event))
                context.requests.open(done->request, Wait::commit);
            if (const auto* each = std::get_if<E>(&event)) found.push_back(*each);
        }
        return found;
    }
    const consensus::Poll& open_poll(std::uint64_t number = 1) const {
        return *group.machine.find_poll(consensus::poll(number));
    }
    /// Opens a consensus poll on an action scheduled for `at`.
    void ask_for_action(Nanos at, Nanos tolerance = std::chrono::milliseconds(1)) {
        consensus::OpenPoll open;
        open.poll = consensus::poll(1);
        open.requester = consensus::member(1);
        open.topic = "close breaker 7";
        open.kind = Voting::consensus;
        open.timeout = std::chrono::seconds(1);
        open.action = {at, tolerance, std::chrono::milliseconds(50), ActionClock::realtime};
        open.stamp = {context.now(), context.now()};
        group.apply(open);
    }

    consensus::GroupStory group;
    SetClock clock;
    NotingMailbox mailbox;
    Context context;
    GroupClock group_clock{base::raw_drift_ppm};
    ActionClocks clocks{context, group_clock};
};

}  // namespace quorate::group
