// A member that holds a share of the budget /depot/feed, and prints its endpoint. One byte on
// standard input makes its loop sleep until the next byte.
//
// Usage: page_holder NAME FLOOR COMPONENT_TIMEOUT_S|none [SEED...]
#include <poll.h>
#include <unistd.h>

#include <iostream>
#include <string>
#include <vector>

#include "quorate/coordinator.h"
#include "quorate/recipes/budget.h"

int main(int count, char** words) {
    using namespace std::chrono_literals;
    const std::vector<std::string> arguments(words, words + count);
    quorate::CoordinatorOptions options;
    options.component = arguments.at(1);
    if (arguments.at(3) != "none")
        options.component_timeout = std::chrono::seconds(std::stoi(arguments[3]));
    options.seeds.assign(arguments.begin() + 4, arguments.end());
    options.beacon = "";
    options.clock = quorate::ActionClock::monotonic;
    quorate::Coordinator coordinator(options);
    quorate::Group& group =
        coordinator.join_group("plant", "A", {.size = 5, .timing = {50ms, 500ms, 1s, 3s}});
    group.on_vote_request(
        [&](const quorate::VoteRequest& vote) { (void)group.send_vote(vote.poll, true); });
    quorate::Budget budget(
        group.registry(), "/depot/feed",
        {.total = 400, .floor = std::stoull(arguments[2]), .holders = 5, .hold_time = 2s});
    budget.want(200);
    while (group.status().endpoint.empty()) coordinator.dispatch(10ms);
    std::cout << group.status().endpoint << std::endl;
    for (pollfd input{STDIN_FILENO, POLLIN, 0};; coordinator.dispatch(20ms)) {
        char byte = 0;
        if (poll(&input, 1, 0) <= 0) continue;
        if (read(STDIN_FILENO, &byte, 1) != 1 || read(STDIN_FILENO, &byte, 1) != 1) return 0;
    }
}
