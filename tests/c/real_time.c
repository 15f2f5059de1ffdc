// Calls every lock-free and real-time function of the C interface under RealtimeSanitizer, which
// stops the program if a NONBLOCKING function allocates or blocks.
#include "harness.h"

#define NONBLOCKING __attribute__((nonblocking))

static char payload[4000];
static int events[QUORATE_EVENT_SECURITY_NOTICE + 1];

static void count_first_outcome(void* counter, const quorate_event* event) NONBLOCKING {
    CHECK(event->request == 1);
    ++*(int*)counter;
}

static void react(void* group, const quorate_event* event) NONBLOCKING {
    ++events[event->kind];
    quorate_member member;
    if (event->kind == QUORATE_EVENT_JOINED) OK(quorate_event_member(event, 0, &member));
    if (event->kind == QUORATE_EVENT_QUESTION) {
        OK(quorate_answer(group, event->id, event->data, event->size, react, group));
    }
    if (event->kind == QUORATE_EVENT_VOTE_REQUEST) {
        OK(quorate_send_vote(group, event->id, true, react, group));
    }
    if (event->kind == QUORATE_EVENT_VOTE_RESULT && event->error == QUORATE_OK) {
        OK(quorate_cancel_action(group, event->id, react, group));
    }
}

/// Makes one control cycle's calls, and returns true if the member holds the lease. Calls that
/// require the lease are also made without it, because their error paths must not allocate either.
static bool cycle(Member* member, quorate_mirror* mirror) NONBLOCKING {
    bool flag;
    quorate_id id;
    size_t count;
    int64_t time;
    int descriptor;
    quorate_block block;
    quorate_token token;
    OK(quorate_has_quorum(member->group, &flag));
    OK(quorate_am_leader(member->group, &flag));
    OK(quorate_leader(member->group, &id));
    OK(quorate_own_id(member->group, &id));
    OK(quorate_member_count(member->group, &count));
    OK(quorate_action_time(member->group, &time));
    OK(quorate_action_time_error(member->group, &time));
    OK(quorate_descriptor(member->coordinator, &descriptor));
    OK(quorate_mirror_is_current(mirror, &flag));
    OK(quorate_mirror_read(mirror, payload, sizeof payload, &block));
    quorate_mirror_read(mirror, payload, 1, &block);
    const int code = quorate_mirror_publish(mirror, payload, sizeof payload);
    CHECK(quorate_error_name(code) && quorate_error_message() && quorate_version());
    OK(quorate_dispatch(member->coordinator, 0, 16, NULL));
    return quorate_fencing_token(member->group, &token) == QUORATE_OK;
}

static void make_requests(quorate_group* group, quorate_id self) NONBLOCKING {
    const size_t size = sizeof payload;
    const int64_t hour = 3600000 * QUORATE_MS;
    const quorate_poll_options options = {.struct_size = sizeof options, .timeout_ns = hour / 2};
    int64_t now;
    OK(quorate_action_time(group, &now));
    OK(quorate_send(group, payload, size, react, group));
    OK(quorate_send_ordered(group, payload, size, react, group));
    OK(quorate_send_ordered_as_leader(group, payload, size, react, group));
    OK(quorate_send_to_leader(group, payload, size, react, group));
    OK(quorate_send_to_member(group, self, payload, size, react, group));
    OK(quorate_ask(group, self, payload, size, hour, react, group));
    OK(quorate_publish(group, "a topic that std::string would allocate", payload, size, react,
                       group));
    OK(quorate_retry(group, 1, react, group));
    OK(quorate_sync(group, react, group));
    OK(quorate_set_priority(group, 0, react, group));
    OK(quorate_request_vote(group, payload, size, &options, react, react, group));
    OK(quorate_request_action(group, payload, size, now + hour, &options, react, react, group));
    OK(quorate_request_action_in(group, payload, size, hour, &options, react, react, group));
}

static void make_last_requests(Member* member, quorate_replica* replica) NONBLOCKING {
    bool current;
    uint32_t version;
    OK(quorate_replica_is_current(replica, &current));
    OK(quorate_replica_common_version(replica, &version));
    uint64_t sequence;
    OK(quorate_replica_last_sequence(replica, "meter", &sequence));
    OK(quorate_replica_confirm_update(replica));
    OK(quorate_replica_submit(replica, payload, sizeof payload, react, NULL));
    OK(quorate_replica_submit_as_leader(replica, payload, sizeof payload, react, NULL));
    OK(quorate_continue_alone(member->group, react, NULL));
    OK(quorate_replica_retry(replica, 1, react, NULL));
    OK(quorate_replica_sync(replica, react, NULL));
    OK(quorate_transfer_leadership(member->group, member->id, react, NULL));
    OK(quorate_resign(member->group, 0, react, NULL));
    int code;
    while ((code = quorate_send(member->group, payload, 1, react, NULL)) == QUORATE_OK) continue;
    CHECK(code == QUORATE_WOULD_BLOCK);
    OK(quorate_leave(member->coordinator, member->group));
    CHECK(quorate_stop(member->coordinator, member->group) == QUORATE_LEFT);
}

static int apply(void* context, const quorate_command* command, quorate_buffer* reply) {
    return 0;
}
static int snapshot(void* context, quorate_buffer* state) {
    return 0;
}
static int restore(void* context, const void* state, size_t size) {
    return 0;
}

int main(void) {
    quorate_mirror* mirrors[2];
    int first_outcomes = 0;
    for (int i = 0; i < 2; ++i) {
        quorate_group* group = join_member(i == 0 ? "anna" : "bert", options_for(2))->group;
        for (int kind = 1; kind <= QUORATE_EVENT_SECURITY_NOTICE; ++kind) {
            if (kind != QUORATE_EVENT_STARTED) OK(quorate_on(group, kind, react, group));
        }
        await_start(&members[i]);
        OK(quorate_subscribe(group, "", count_first_outcome, &first_outcomes));
        OK(quorate_mirror_create(group, "state", sizeof payload, &mirrors[i]));
    }
    const time_t deadline = time(NULL) + 60;
    for (int leased = 0; events[QUORATE_EVENT_ACTION_CANCELLED] < 40; usleep(1000)) {
        CHECK(time(NULL) < deadline);
        const int leases = cycle(&members[0], mirrors[0]) + cycle(&members[1], mirrors[1]);
        // make_requests() retries request 1, which is valid only after its outcome.
        if (first_outcomes < 2 || leases == 0 || leased++ % 50 != 0) continue;
        for (int i = 0; i < 2; ++i) make_requests(members[i].group, members[i].id);
    }
    for (int kind = QUORATE_EVENT_LEASE; kind <= QUORATE_EVENT_QUESTION; ++kind) {
        CHECK(events[kind] > 0);
    }

    CHECK(events[QUORATE_EVENT_JOINED] > 0);

    // Test the replica last, because dispatching its commands allocates memory.
    const quorate_machine machine = {sizeof machine, apply, snapshot, restore};
    quorate_replica* replica;
    OK(quorate_replica_create(members[0].group, "machine", &machine, NULL, &replica));
    make_last_requests(&members[0], replica);
    quorate_replica_destroy(replica);
    for (int i = 0; i < 2; ++i) quorate_mirror_destroy(mirrors[i]);
    stop_all();
}
