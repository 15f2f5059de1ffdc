// coroutines: Quorate in a Boost.Asio program. Each second a coroutine announces a switching order,
// asks for a vote on it, and schedules it as a timed action, with co_await at each step. Members
// approve only orders that begin with "open". Shows descriptor() and result callbacks.
//
// To try it, run these in three terminals:
//   build/release/bin/examples/coroutines anna 'open breaker 7'
//   build/release/bin/examples/coroutines bert 'open breaker 8'
//   build/release/bin/examples/coroutines carl 'close breaker 7'
// Members discover each other through the beacon, or through seeds given as further arguments:
//   coroutines bert 'open 8' tcp://127.0.0.1:40123

// Boost 1.74 detects standard coroutines only with GCC, and its awaitable.hpp lacks <utility>.
#define BOOST_ASIO_HAS_CO_AWAIT 1
#define BOOST_ASIO_HAS_STD_COROUTINE 1
#include <utility>
// Asio's headers must follow the lines above.
#include <fcntl.h>
#include <quorate/quorate.h>

#include <boost/asio.hpp>
#include <iostream>

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {

/// Calls `start` with a callback for one request, and resumes with the callback's Event: a
/// RequestDone or a VoteResult. If the request is refused at once, Event::error has the reason.
template <class Event, class Start>
asio::awaitable<Event> outcome(Start start) {
    const auto initiate = [start](auto handler) {
        // Asio's handler is move-only, but std::function needs a copyable callback.
        auto shared = std::make_shared<decltype(handler)>(std::move(handler));
        const auto resume = [shared](const Event& event) {
            // Post the handler, so that the coroutine resumes outside dispatch() and `start`.
            asio::post(shared->get_executor(), [shared, event] { (*shared)(event); });
        };
        const quorate::Request request = start(resume);
        if (request) return;
        Event refused;  // Quorate never calls the callback of a refused request
        refused.error = request.error();
        resume(refused);
    };
    return asio::async_initiate<decltype(asio::use_awaitable), void(Event)>(initiate,
                                                                            asio::use_awaitable);
}

/// Runs Quorate's handlers on the io_context.
asio::awaitable<void> dispatch_events(asio::io_context& io, quorate::Coordinator& coordinator) {
    // Asio closes the descriptor that it is given, so it gets a duplicate.
    asio::posix::stream_descriptor ready(io, fcntl(coordinator.descriptor(), F_DUPFD_CLOEXEC, 3));
    while (true) {
        // Asio's reactor is edge-triggered: drain the queue first, yielding between batches.
        while (coordinator.dispatch(0s, 64) > 0) co_await asio::post(io, asio::use_awaitable);
        co_await ready.async_wait(ready.wait_read, asio::use_awaitable);
    }
}

bool approved(const char* step, const quorate::VoteResult& result) {
    std::cout << step << ": ";
    if (result.error) std::cout << "failed: " << result.error->message << '\n';
    if (!result.error) std::cout << to_string(result.outcome) << '\n';
    return result.yes();
}

asio::awaitable<void> issue_orders(asio::io_context& io, quorate::Group& group, std::string order) {
    for (asio::steady_timer timer(io);;) {
        timer.expires_after(1s);
        co_await timer.async_wait(asio::use_awaitable);

        const auto sent = co_await outcome<quorate::RequestDone>(
            [&](auto resume) { return group.send_ordered(order, resume); });
        if (sent.error) {
            std::cout << "announcement: failed: " << sent.error->message << '\n';
            continue;
        }
        std::cout << "announcement: committed at index " << sent.index << '\n';

        const auto vote = co_await outcome<quorate::VoteResult>(
            [&](auto resume) { return group.request_vote(order, {}, {}, resume); });
        if (!approved("vote", vote)) continue;

        const auto action = co_await outcome<quorate::VoteResult>([&](auto resume) {
            const auto at = group.action_time() + 800ms;
            return group.request_action(order, at, {.timeout = 500ms}, {}, resume);
        });
        approved("action", action);
    }
}

}  // namespace

int main(int argc, char** argv) {
    if (argc < 3 || argv[1][0] == '-') {
        std::cerr << "usage: coroutines NAME ORDER [SEED...]\n";
        return 64;
    }
    std::cout << std::unitbuf;  // flush every write, even to a pipe
    asio::io_context io;  // outlives the coordinator, whose callbacks own suspended coroutines
    asio::signal_set signals(io, SIGINT, SIGTERM);
    signals.async_wait([&](const auto&, int) { io.stop(); });

    quorate::CoordinatorOptions options{.component = argv[1], .seeds = {argv + 3, argv + argc}};
    if (argc > 3) options.beacon.clear();
    options.clock = quorate::ActionClock::group;  // the group clock needs no NTP or PTP
    quorate::Coordinator coordinator{options};
    const auto joined = coordinator.join_group("coroutines", "A", {.size = 3});
    if (!joined) {
        std::cerr << joined.error().message << '\n';
        return EXIT_FAILURE;
    }
    quorate::Group& group = *joined;
    std::cout << argv[1] << " listens at " << group.status().endpoint << '\n';
    group.on_vote_request([&](const quorate::VoteRequest& request) {
        (void)group.send_vote(request.poll, request.topic.starts_with("open"));
    });
    group.on_action_due([](const auto& due) { std::cout << "acting: " << due.topic << '\n'; });

    const auto rethrow = [](const std::exception_ptr& error) {
        if (error) std::rethrow_exception(error);
    };
    asio::co_spawn(io, dispatch_events(io, coordinator), rethrow);
    asio::co_spawn(io, issue_orders(io, group, argv[2]), rethrow);
    io.run();
}
