#include "bench/member/control_loop.h"

#include <sched.h>
#include <sys/mman.h>

#include <algorithm>
#include <cstdio>
#include <numeric>
#include <thread>
#include <utility>

#include "bench/member/ensemble.h"
#include "bench/samples.h"
#include "bench/stopwatch.h"
#include "bench/worker_lines.h"
#include "c/handles.h"

namespace quorate::bench {

namespace {

/// Returns the position of `call` in loop_calls. An unknown name does not compile.
consteval std::size_t slot(std::string_view call) {
    std::size_t index = 0;
    while (loop_calls.at(index) != call) ++index;
    return index;
}

/// Locks memory and switches this thread to SCHED_FIFO. If either is refused, prints a warning and
/// returns false with neither in effect.
bool enter_real_time() {
    const sched_param priority{.sched_priority = fifo_priority};
    if (mlockall(MCL_CURRENT | MCL_FUTURE) == 0 &&
        sched_setscheduler(0, SCHED_FIFO, &priority) == 0) {
        return true;
    }
    munlockall();
    std::fputs(
        "quorate bench: measuring without SCHED_FIFO and locked memory, so the figures "
        "include preemption: run as root, or grant CAP_SYS_NICE and CAP_IPC_LOCK\n",
        stderr);
    return false;
}

class TimedLoop {
public:
    TimedLoop(Coordinator& coordinator, Group& group, std::uint64_t cycles)
        : coordinator_(coordinator), group_(group) {
        for (Samples& samples : samples_) samples.reserve(cycles);
        for (Samples& samples : c_samples_) samples.reserve(cycles);
        for (const MemberInfo& member : group.members()) {
            if (member.id != group.id()) follower_ = member.id;
        }
        group.on_message({});
        group.on_message_to_leader({});
        group.on_vote_result({});
        group.subscribe("");
    }
    ~TimedLoop() {
        group_.on_question({});
        group_.on_vote_request({});
    }

    /// Runs one cycle. A cycle makes only one request, so that every request's duration includes
    /// waking the worker thread. The order of the queries rotates, so that each is equally often
    /// the first call after the sleep, when the caches are cold. The loop switches between the C++
    /// and C APIs only after complete rotations of the queries and requests.
    void cycle(std::uint64_t number, bool recorded) {
        constexpr std::size_t queries = slot("ask");
        constexpr std::size_t requests = slot("dispatch") - queries;
        recorded_ = recorded;
        constexpr std::size_t turn = std::lcm(queries, requests);
        if (number % turn == 0) use_c(number / turn % 2 == 1);
        if (in_c_) {
            for (std::size_t i = 0; i < queries; ++i) c_query((number + i) % queries);
            timed(slot("dispatch"),
                  [&] { return quorate_dispatch(c::to_c(coordinator_), 0, SIZE_MAX, nullptr); });
            return c_request(queries + number % requests);
        }
        for (std::size_t i = 0; i < queries; ++i) query((number + i) % queries);
        timed(slot("dispatch"), [&] { return coordinator_.dispatch(); });
        request(queries + number % requests);
    }

    void print() const {
        for (std::size_t call = 0; call < loop_calls.size(); ++call) {
            WorkerLines::say(std::string(loop_calls[call]) + ' ' + samples_[call].text());
            if (call == slot("empty")) continue;
            WorkerLines::say("c/" + std::string(loop_calls[call]) + ' ' + c_samples_[call].text());
        }
    }

private:
    static constexpr std::string_view topic = "raise the set point by one step";

    /// Selects the C or the C++ API for the following cycles and their event handlers.
    void use_c(bool in_c) {
        in_c_ = in_c;
        if (!in_c) {
            group_.on_question([this](const Question& asked) { question_ = asked.question; });
            group_.on_vote_request([this](const VoteRequest& request) { poll_ = request.poll; });
            return;
        }
        const quorate_callback remember = [](void* context, const quorate_event* event) {
            auto& loop = *static_cast<TimedLoop*>(context);
            if (event->kind == QUORATE_EVENT_QUESTION) {
                loop.question_ = {event->id.high, event->id.low};
            } else {
                loop.poll_ = {event->id.high, event->id.low};
            }
        };
        quorate_on(c::to_c(group_), QUORATE_EVENT_QUESTION, remember, this);
        quorate_on(c::to_c(group_), QUORATE_EVENT_VOTE_REQUEST, remember, this);
    }

    template <class Call>
    void timed(std::size_t call, Call function) {
        const std::int64_t begin = monotonic_ns();
        [[maybe_unused]] const auto result = function();
        const std::int64_t end = monotonic_ns();
        auto& samples = in_c_ && call != slot("empty") ? c_samples_ : samples_;
        if (recorded_) samples[call].add(end - begin);
        if constexpr (std::is_same_v<decltype(function()), Request>) {
            if (!result) throw Failed("a request was refused: " + result.error().message);
        } else if constexpr (std::is_same_v<decltype(function()), int>) {
            if (result != QUORATE_OK && call != slot("fencing_token")) {
                throw Failed(std::string("a call in C failed: ") + quorate_error_message());
            }
        }
    }

    void query(std::size_t call) {
        switch (call) {
            case slot("empty"):
                return timed(call, [] { return 0; });
            case slot("fencing_token"):
                return timed(call, [&] { return group_.fencing_token(); });
            case slot("am_leader"):
                return timed(call, [&] { return group_.am_leader(); });
            case slot("leader"):
                return timed(call, [&] { return group_.leader(); });
            case slot("size"):
                return timed(call, [&] { return group_.size(); });
            case slot("has_quorum"):
                return timed(call, [&] { return group_.has_quorum(); });
            case slot("id"):
                return timed(call, [&] { return group_.id(); });
            case slot("action_time"):
                return timed(call, [&] { return group_.action_time(); });
        }
    }

    void request(std::size_t call) {
        const auto ignore = [](const auto&) {};
        switch (call) {
            case slot("ask"):
                return timed(call, [&] {
                    return group_.ask(own_id_, bytes_, std::chrono::seconds(1), ignore);
                });
            case slot("request_vote"):
                // The timeout is long, because followers treat any outcome but yes as an error.
                return timed(call, [&] {
                    return group_.request_vote(topic, {.timeout = std::chrono::seconds(10)}, {},
                                               ignore);
                });
            case slot("send"):
                return timed(call, [&] { return group_.send(bytes_, ignore); });
            case slot("send_ordered"):
                return timed(call, [&] { return group_.send_ordered(bytes_, ignore); });
            case slot("send_ordered_as_leader"):
                return timed(call, [&] { return group_.send_ordered_as_leader(bytes_, ignore); });
            case slot("send_to_leader"):
                return timed(call, [&] { return group_.send_to_leader(bytes_, ignore); });
            case slot("send_to_member"):
                return timed(call,
                             [&] { return group_.send_to_member(follower_, bytes_, ignore); });
            case slot("publish"):
                return timed(call, [&] { return group_.publish(topic, bytes_, ignore); });
            case slot("answer"):
                if (!question_) return;  // the worker has not delivered the question yet
                return timed(call, [&] {
                    return group_.answer(std::exchange(question_, {}), bytes_, ignore);
                });
            case slot("send_vote"):
                if (!poll_) return;
                return timed(
                    call, [&] { return group_.send_vote(std::exchange(poll_, {}), true, ignore); });
        }
    }

    void c_query(std::size_t call) {
        const quorate_group* const group = c::to_c(group_);
        quorate_token token;
        quorate_id id;
        bool flag;
        std::size_t count;
        std::int64_t time;
        switch (call) {
            case slot("empty"):
                return timed(call, [] { return 0; });
            case slot("fencing_token"):
                return timed(call, [&] { return quorate_fencing_token(group, &token); });
            case slot("am_leader"):
                return timed(call, [&] { return quorate_am_leader(group, &flag); });
            case slot("leader"):
                return timed(call, [&] { return quorate_leader(group, &id); });
            case slot("size"):
                return timed(call, [&] { return quorate_member_count(group, &count); });
            case slot("has_quorum"):
                return timed(call, [&] { return quorate_has_quorum(group, &flag); });
            case slot("id"):
                return timed(call, [&] { return quorate_own_id(group, &id); });
            case slot("action_time"):
                return timed(call, [&] { return quorate_action_time(group, &time); });
        }
    }

    void c_request(std::size_t call) {
        quorate_group* const group = c::to_c(group_);
        const void* const data = bytes_.data();
        const std::size_t size = bytes_.size();
        const quorate_callback ignore = [](void*, const quorate_event*) {};
        quorate_poll_options options{};
        options.struct_size = sizeof options;
        options.timeout_ns = 10'000 * QUORATE_MS;
        switch (call) {
            case slot("ask"):
                return timed(call, [&] {
                    return quorate_ask(group, c::to_c(own_id_), data, size, 1000 * QUORATE_MS,
                                       ignore, nullptr);
                });
            case slot("request_vote"):
                return timed(call, [&] {
                    return quorate_request_vote(group, topic.data(), topic.size(), &options,
                                                nullptr, ignore, nullptr);
                });
            case slot("send"):
                return timed(call,
                             [&] { return quorate_send(group, data, size, ignore, nullptr); });
            case slot("send_ordered"):
                return timed(
                    call, [&] { return quorate_send_ordered(group, data, size, ignore, nullptr); });
            case slot("send_ordered_as_leader"):
                return timed(call, [&] {
                    return quorate_send_ordered_as_leader(group, data, size, ignore, nullptr);
                });
            case slot("send_to_leader"):
                return timed(call, [&] {
                    return quorate_send_to_leader(group, data, size, ignore, nullptr);
                });
            case slot("send_to_member"):
                return timed(call, [&] {
                    return quorate_send_to_member(group, c::to_c(follower_), data, size, ignore,
                                                  nullptr);
                });
            case slot("publish"):
                return timed(call, [&] {
                    return quorate_publish(group, topic.data(), data, size, ignore, nullptr);
                });
            case slot("answer"):
                if (!question_) return;
                return timed(call, [&] {
                    return quorate_answer(group, c::to_c(std::exchange(question_, {})), data, size,
                                          ignore, nullptr);
                });
            case slot("send_vote"):
                if (!poll_) return;
                return timed(call, [&] {
                    return quorate_send_vote(group, c::to_c(std::exchange(poll_, {})), true, ignore,
                                             nullptr);
                });
        }
    }

    Coordinator& coordinator_;
    Group& group_;
    const MemberId own_id_ = group_.id();
    MemberId follower_;
    QuestionId question_;  ///< the question that was received and not yet answered
    PollId poll_;          ///< the open poll in which this member has not voted yet
    const std::array<std::byte, 256> bytes_{};
    bool recorded_ = false;
    bool in_c_ = false;
    std::array<Samples, loop_calls.size()> samples_;
    std::array<Samples, loop_calls.size()> c_samples_;
};

}  // namespace

void run_control_loop(Coordinator& coordinator, Group& group, std::uint64_t cycles) {
    using Clock = std::chrono::steady_clock;
    constexpr std::uint64_t warm_up = 1000;
    TimedLoop loop(coordinator, group, cycles);
    WorkerLines::say(enter_real_time() ? "scheduling fifo" : "scheduling other");
    auto next = Clock::now();
    for (std::uint64_t number = 0; number < warm_up + cycles; ++number) {
        loop.cycle(number, number >= warm_up);
        next = std::max(next + std::chrono::milliseconds(1), Clock::now());
        std::this_thread::sleep_until(next);
    }
    loop.print();
}

}  // namespace quorate::bench
