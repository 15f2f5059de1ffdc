// Calls the features through C++: membership, messages, votes and replicated state.
#include "bench/features/through_cpp.h"

#include "bench/features/table.h"
#include "quorate/mirror.h"
#include "quorate/recipes/adverts.h"

namespace quorate::bench::features {

namespace {

using namespace std::chrono_literals;

/// Requests an action that is due in an hour, and returns its id once it is agreed on.
PollId agree_on_action(Stage& s, Group& g) {
    std::optional<VoteResult> result;
    s.await(g.request_action_in(s.payload, 1h, {.timeout = wait_limit}, {},
                                [&](const VoteResult& r) { result = r; }));
    s.until([&] { return result.has_value(); });
    require(result->yes(), "the action to be agreed on");
    return result->poll;
}

Replicated& current_replica(Stage& s, Group& g) {
    auto& replica = s.make<Replicated>(g, "bench", s.make<ConstantMachine>(s.sizes.state));
    s.until([&] { return replica.is_current(); });
    return replica;
}

Operations<Group> cpp_group_operations() {
    return {
        {"idle", [](Stage& s, Group&) -> Operation { return [&] { s.pause(100ms); }; }},
        {"join",
         [](Stage& s, Group& g) -> Operation {
             return [&] {
                 bool has_left = false;
                 g.on_left([&](const Left&) { has_left = true; });
                 s.await(s.subject_coordinator().leave_group(g));
                 s.until([&] { return has_left; });
                 s.join();
             };
         }},
        {"transfer",
         [](Stage& s, Group& g) -> Operation {
             return [&] { s.lead(g.am_leader() ? s.first_peer() : g); };
         }},
        {"fencing-token",
         [](Stage& s, Group& g) -> Operation {
             s.lead(g);
             return [&] { (void)g.fencing_token(); };
         }},
        {"roster", [](Stage&, Group& g) -> Operation { return [&] { g.members(); }; }},
        {"status", [](Stage&, Group& g) -> Operation { return [&] { g.status(); }; }},
        {"set-property",
         [](Stage& s, Group& g) -> Operation {
             return [&, i = 0]() mutable {
                 g.on_member_changed([done = s.done()](const MemberChanged&) { done({}); });
                 s.await(g.set_property("n", std::to_string(++i)));
             };
         }},
        {"discover",
         [](Stage&, Group& g) -> Operation {
             return [&] { require(discover(g, "1/7").has_value(), "an advert"); };
         }},
        {"discover-group",
         [](Stage&, Group& g) -> Operation {
             return [&] { require(discover_group(g, "1").size() == 8, "8 adverts"); };
         }},
        {"send",
         [](Stage& s, Group& g) -> Operation {
             return [&] { s.await(g.send(s.payload, s.done())); };
         }},
        {"send-ordered",
         [](Stage& s, Group& g) -> Operation {
             return [&] { s.await(g.send_ordered(s.payload, s.done())); };
         }},
        {"send-to-leader",
         [](Stage& s, Group& g) -> Operation {
             return [&] { s.await(g.send_to_leader(s.payload, s.done())); };
         }},
        {"ask",
         [](Stage& s, Group& g) -> Operation {
             return [&] { s.await(g.ask(g.leader(), s.payload, wait_limit, s.done())); };
         }},
        {"publish",
         [](Stage& s, Group& g) -> Operation {
             return [&] { s.await(g.publish("topic", s.payload, s.done())); };
         }},
        {"sync",
         [](Stage& s, Group& g) -> Operation { return [&] { s.await(g.sync(s.done())); }; }},
        {"vote",
         [](Stage& s, Group& g) -> Operation {
             return [&] {
                 s.await(g.request_vote(s.payload, {.timeout = wait_limit}, {},
                                        [done = s.done()](const VoteResult& r) {
                                            done({0, r.error, 0, {}});
                                        }));
             };
         }},
        {"action",
         [](Stage& s, Group& g) -> Operation {
             for (std::size_t i = 0; i < s.sizes.state; ++i) agree_on_action(s, g);
             return [&] {
                 const PollId action = agree_on_action(s, g);
                 s.await(g.cancel_action(action, s.done()));
             };
         }},
        {"submit",
         [](Stage& s, Group& g) -> Operation {
             Replicated& replica = current_replica(s, g);
             return [&] { s.await(replica.submit(s.payload, s.done())); };
         }},
        {"submit-once",
         [](Stage& s, Group& g) -> Operation {
             Replicated& replica = current_replica(s, g);
             for (std::size_t i = 0; i < s.sizes.state; ++i)
                 replica.submit_once(std::to_string(i), 1, "", s.done());
             return [&, sequence = std::uint64_t{1}]() mutable {
                 s.await(replica.submit_once("0", ++sequence, s.payload, s.done()));
             };
         }},
        {"propose",
         [](Stage& s, Group& g) -> Operation {
             Replicated& replica = current_replica(s, g);
             return [&] { s.await(replica.propose(s.payload, {.timeout = wait_limit}, s.done())); };
         }},
        {"mirror",
         [](Stage& s, Group& g) -> Operation {
             auto& mirror = s.make<Mirror>(g, "bench", s.sizes.payload);
             s.lead(g);
             return [&] {
                 mirror.publish(std::as_bytes(std::span(s.payload)));
                 s.pause(1ms);
             };
         }},
    };
}

Operations<Group> cpp_operations() {
    Operations<Group> all = cpp_group_operations();
    all.merge(cpp_registry_operations());
    all.merge(cpp_recipe_operations());
    return all;
}

}  // namespace

bool cpp_has(std::string_view feature) {
    return cpp_operations().contains(feature);
}

Burst start_in_cpp(Stage& stage, std::string_view feature) {
    return repeated(cpp_operations().at(feature)(stage, stage.join()));
}

}  // namespace quorate::bench::features
