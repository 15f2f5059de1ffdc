// relay: the README's program in C, inside a libuv loop. Three relays elect a leader, which
// proposes to open a breaker, and all vote.
//
// To try it, run `relay anna`, `relay bert` and `relay carl`. Further arguments are seeds. Without
// seeds, the members discover each other through the beacon.
#define _POSIX_C_SOURCE 200809L
#include <err.h>
#include <quorate/c.h>
#include <stdio.h>
#include <string.h>
#include <uv.h>

static const char proposal[] = "open breaker 7";

static void check(int code) {
    if (code != QUORATE_OK) errx(1, "%s: %s", quorate_error_name(code), quorate_error_message());
}

static void on_refused(void* context, const quorate_event* event) {
    (void)context;
    errx(1, "%s", event->text);
}

static void on_started(void* feeder, const quorate_event* event) {
    (void)feeder;
    printf("%s listens at %s\n", event->name, event->text);
}

static void propose(void* feeder, const quorate_event* event) {
    printf("%s %s\n", event->name, event->kind == QUORATE_EVENT_LEADER_ELECTED ? "leads" : "joins");
    quorate_id leader, self;
    check(quorate_leader(feeder, &leader));
    check(quorate_own_id(feeder, &self));
    if (!quorate_id_equal(leader, self)) return;
    const quorate_poll_options poll = {.struct_size = sizeof poll, .timeout_ns = 9000 * QUORATE_MS};
    check(quorate_request_vote(feeder, proposal, strlen(proposal), &poll, NULL, NULL, NULL));
}

static void vote(void* feeder, const quorate_event* request) {
    // Put your safety check here.
    const bool safe = request->topic_size == strlen(proposal) && !strcmp(request->topic, proposal);
    check(quorate_send_vote(feeder, request->id, safe, NULL, NULL));
}

static void on_result(void* feeder, const quorate_event* result) {
    (void)feeder;
    printf("%s: %s\n", result->topic, result->outcome == QUORATE_OUTCOME_YES ? "yes" : "no");
}

static void on_readable(uv_poll_t* handle, int status, int events) {
    (void)status, (void)events;
    check(quorate_dispatch(handle->loop->data, 0, 64, NULL));
}

// With component_timeout_ns, an idle loop must dispatch too, to show that it is not hung.
static void on_timer(uv_timer_t* handle) {
    check(quorate_dispatch(handle->loop->data, 0, 64, NULL));
}

static void close_handle(uv_handle_t* handle, void* unused) {
    (void)unused;
    if (!uv_is_closing(handle)) uv_close(handle, NULL);
}

static void on_signal(uv_signal_t* handle, int number) {
    (void)number;
    uv_walk(handle->loop, close_handle, NULL);
}

int main(int argc, char** argv) {
    setvbuf(stdout, NULL, _IOLBF, 0);
    quorate_options* options;
    check(quorate_options_create(&options));
    check(quorate_options_set_int(options, "size", 3));
    check(quorate_options_set_int(options, "component_timeout_ns", 1000 * QUORATE_MS));
    if (argc > 2) check(quorate_options_set_string(options, "beacon", ""));
    for (int i = 2; i < argc; ++i) check(quorate_options_set_string(options, "seed", argv[i]));

    quorate_coordinator* coordinator;
    quorate_group* feeder;
    check(quorate_coordinator_create(argc > 1 ? argv[1] : "relay", &coordinator));
    check(quorate_join(coordinator, "feeder", "A", options, &feeder));
    quorate_options_destroy(options);
    check(quorate_on(feeder, QUORATE_EVENT_REFUSED, on_refused, NULL));
    check(quorate_on(feeder, QUORATE_EVENT_STARTED, on_started, feeder));
    check(quorate_on(feeder, QUORATE_EVENT_MEMBER_JOINED, propose, feeder));
    check(quorate_on(feeder, QUORATE_EVENT_LEADER_ELECTED, propose, feeder));
    check(quorate_on(feeder, QUORATE_EVENT_VOTE_REQUEST, vote, feeder));
    check(quorate_on(feeder, QUORATE_EVENT_VOTE_RESULT, on_result, feeder));

    int descriptor;
    check(quorate_descriptor(coordinator, &descriptor));
    uv_loop_t* loop = uv_default_loop();
    loop->data = coordinator;
    uv_poll_t readable;
    uv_poll_init(loop, &readable, descriptor);
    uv_poll_start(&readable, UV_READABLE, on_readable);
    uv_timer_t timer;
    uv_timer_init(loop, &timer);
    uv_timer_start(&timer, on_timer, 250, 250);
    uv_signal_t signals[2];
    for (int i = 0; i < 2; ++i) {
        uv_signal_init(loop, &signals[i]);
        uv_signal_start(&signals[i], on_signal, i == 0 ? SIGINT : SIGTERM);
    }
    uv_run(loop, UV_RUN_DEFAULT);
    uv_loop_close(loop);
    quorate_coordinator_destroy(coordinator);  // This closes the descriptor, so stop polling first.
    return 0;
}
