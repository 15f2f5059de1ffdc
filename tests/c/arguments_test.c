// Tests that the C API returns an error code and a message for invalid arguments.
#include <pthread.h>

#include "harness.h"

#define REJECTS(call, words) FAILS(call, QUORATE_BAD_ARGUMENT, words)
/// Runs `call` once for each of its `count` arguments marked P(index, pointer), passing NULL for
/// that argument. Expects each call to be rejected.
#define EACH_NULL(count, call) \
    for (int nulled = 0; nulled < (count); ++nulled) REJECTS(call, "is NULL")
#define P(index, pointer) (nulled == (index) ? NULL : (pointer))

static int apply(void* context, const quorate_command* command, quorate_buffer* reply) {
    (void)context, (void)command, (void)reply;
    return 0;
}
static int snapshot(void* context, quorate_buffer* state) {
    (void)context, (void)state;
    return 0;
}
static int restore(void* context, const void* state, size_t size) {
    (void)context, (void)state, (void)size;
    return 0;
}
static const quorate_machine machine = {
    .struct_size = sizeof machine, .apply = apply, .snapshot = snapshot, .restore = restore};

static void rejects_null_for_every_required_pointer(void) {
    quorate_group* group = start("anna", options_for(1))->group;
    quorate_coordinator* coordinator = members[0].coordinator;
    const quorate_id id = members[0].id;
    quorate_options* options = options_for(1);
    quorate_mirror* mirror;
    quorate_replica* replica;
    OK(quorate_mirror_create(group, "m", 8, &mirror));
    OK(quorate_replica_create(group, "r", &machine, NULL, &replica));
    char bytes[1] = {0};
    void* out = malloc(sizeof(quorate_member));

    EACH_NULL(1, quorate_on(P(0, group), 1, NULL, NULL));
    EACH_NULL(1, quorate_options_create(P(0, out)));
    EACH_NULL(2, quorate_options_set_int(P(0, options), P(1, "x"), 1));
    EACH_NULL(3, quorate_options_set_string(P(0, options), P(1, "x"), P(2, "x")));
    EACH_NULL(2, quorate_coordinator_create(P(0, "x"), P(1, out)));
    EACH_NULL(3, quorate_join(P(0, coordinator), P(1, "x"), P(2, "x"), NULL, out));
    EACH_NULL(4, quorate_prepare(P(0, coordinator), P(1, "x"), P(2, "x"), P(3, out)));
    EACH_NULL(2, quorate_leave(P(0, coordinator), P(1, group)));
    EACH_NULL(2, quorate_stop(P(0, coordinator), P(1, group)));
    EACH_NULL(1, quorate_dispatch(P(0, coordinator), 1, 1, NULL));
    EACH_NULL(2, quorate_descriptor(P(0, coordinator), P(1, out)));
    EACH_NULL(2, quorate_fencing_token(P(0, group), P(1, out)));
    EACH_NULL(2, quorate_am_leader(P(0, group), P(1, out)));
    EACH_NULL(2, quorate_lease_until(P(0, group), P(1, out)));
    EACH_NULL(2, quorate_leader(P(0, group), P(1, out)));
    EACH_NULL(2, quorate_own_id(P(0, group), P(1, out)));
    EACH_NULL(2, quorate_has_quorum(P(0, group), P(1, out)));
    EACH_NULL(2, quorate_member_count(P(0, group), P(1, out)));
    EACH_NULL(3, quorate_members(P(0, group), P(1, out), 1, P(2, out)));
    EACH_NULL(4, quorate_property(P(0, group), id, P(1, "x"), P(2, bytes), 1, P(3, out)));
    EACH_NULL(2, quorate_action_time(P(0, group), P(1, out)));
    EACH_NULL(2, quorate_action_time_error(P(0, group), P(1, out)));
    EACH_NULL(2, quorate_send(P(0, group), P(1, bytes), 1, NULL, NULL));
    EACH_NULL(2, quorate_send_ordered(P(0, group), P(1, bytes), 1, NULL, NULL));
    EACH_NULL(2, quorate_send_ordered_as_leader(P(0, group), P(1, bytes), 1, NULL, NULL));
    EACH_NULL(1, quorate_retry(P(0, group), 1, NULL, NULL));
    EACH_NULL(2, quorate_send_to_leader(P(0, group), P(1, bytes), 1, NULL, NULL));
    EACH_NULL(2, quorate_reply(P(0, group), P(1, bytes), 1, NULL, NULL));
    EACH_NULL(2, quorate_send_to_member(P(0, group), id, P(1, bytes), 1, NULL, NULL));
    EACH_NULL(2, quorate_ask(P(0, group), id, P(1, bytes), 1, 1, NULL, NULL));
    EACH_NULL(2, quorate_answer(P(0, group), id, P(1, bytes), 1, NULL, NULL));
    EACH_NULL(3, quorate_publish(P(0, group), P(1, "x"), P(2, bytes), 1, NULL, NULL));
    EACH_NULL(2, quorate_subscribe(P(0, group), P(1, "x"), NULL, NULL));
    EACH_NULL(2, quorate_unsubscribe(P(0, group), P(1, "x"), NULL, NULL));
    EACH_NULL(3, quorate_set_property(P(0, group), P(1, "x"), P(2, bytes), 1, NULL, NULL));
    EACH_NULL(1, quorate_sync(P(0, group), NULL, NULL));
    EACH_NULL(1, quorate_resign(P(0, group), 1, NULL, NULL));
    EACH_NULL(1, quorate_transfer_leadership(P(0, group), id, NULL, NULL));
    EACH_NULL(1, quorate_set_priority(P(0, group), 1, NULL, NULL));
    EACH_NULL(1, quorate_set_ready(P(0, group), 1, NULL, NULL, NULL));
    EACH_NULL(1, quorate_continue_alone(P(0, group), NULL, NULL));
    EACH_NULL(2, quorate_request_vote(P(0, group), P(1, bytes), 1, NULL, NULL, NULL, NULL));
    EACH_NULL(1, quorate_send_vote(P(0, group), id, 1, NULL, NULL));
    EACH_NULL(2, quorate_request_action(P(0, group), P(1, bytes), 1, 1, NULL, NULL, NULL, NULL));
    EACH_NULL(2, quorate_request_action_in(P(0, group), P(1, bytes), 1, 1, NULL, NULL, NULL, NULL));
    EACH_NULL(1, quorate_cancel_action(P(0, group), id, NULL, NULL));
    EACH_NULL(3, quorate_mirror_create(P(0, group), P(1, "x"), 1, P(2, out)));
    EACH_NULL(3, quorate_mirror_create_with_flags(P(0, group), P(1, "x"), 1, 0, P(2, out)));
    EACH_NULL(2, quorate_mirror_publish(P(0, mirror), P(1, bytes), 1));
    EACH_NULL(3, quorate_mirror_read(P(0, mirror), P(1, bytes), 1, P(2, out)));
    EACH_NULL(2, quorate_mirror_is_current(P(0, mirror), P(1, out)));
    EACH_NULL(1, quorate_mirror_problem(P(0, mirror)));
    EACH_NULL(4, quorate_replica_create(P(0, group), P(1, "x"), P(2, &machine), NULL, P(3, out)));
    EACH_NULL(2, quorate_replica_submit(P(0, replica), P(1, bytes), 1, NULL, NULL));
    EACH_NULL(2, quorate_replica_submit_as_leader(P(0, replica), P(1, bytes), 1, NULL, NULL));
    EACH_NULL(3,
              quorate_replica_submit_once(P(0, replica), P(1, "x"), 1, P(2, bytes), 1, NULL, NULL));
    EACH_NULL(3, quorate_replica_last_sequence(P(0, replica), P(1, "x"), P(2, out)));
    EACH_NULL(2, quorate_replica_propose(P(0, replica), P(1, bytes), 1, NULL, NULL, NULL));
    EACH_NULL(1, quorate_replica_retry(P(0, replica), 1, NULL, NULL));
    EACH_NULL(1, quorate_replica_sync(P(0, replica), NULL, NULL));
    EACH_NULL(1, quorate_replica_remove(P(0, replica), NULL, NULL));
    EACH_NULL(2, quorate_replica_is_current(P(0, replica), P(1, out)));
    EACH_NULL(1, quorate_replica_confirm_update(P(0, replica)));
    EACH_NULL(2, quorate_replica_common_version(P(0, replica), P(1, out)));
    EACH_NULL(2, quorate_event_member(P(0, &members[0].seen[0].event), 0, P(1, out)));
    REJECTS(quorate_buffer_append(NULL, bytes, 1), "quorate_buffer_append: buffer is NULL");
    bool held = true;
    CHECK(quorate_am_leader(NULL, &held) != QUORATE_OK && !held);

    quorate_options_destroy(NULL);
    quorate_coordinator_destroy(NULL);
    quorate_mirror_destroy(NULL);
    quorate_replica_destroy(NULL);
    free(out);
    quorate_options_destroy(options);
    quorate_mirror_destroy(mirror);
    quorate_replica_destroy(replica);
}

static void rejects_invalid_enumerators_and_sizes(void) {
    quorate_group* group = start("anna", options_for(1))->group;
    REJECTS(quorate_on(group, 0, record, NULL), "event kind 0");
    REJECTS(quorate_on(group, 1000, record, NULL), "event kind 1000");
    REJECTS(quorate_dispatch(members[0].coordinator, -2, 1, NULL), "timeout_ns -2");
    REJECTS(quorate_set_priority(group, 256, NULL, NULL), "0 to 255");
    REJECTS(quorate_send(group, "x", (size_t)-1, NULL, NULL), "size -1");
    const quorate_poll_options poll = {.struct_size = sizeof poll, .voting = 256};
    REJECTS(quorate_request_vote(group, "x", 1, &poll, NULL, NULL, NULL), "voting 256");
    quorate_mirror* mirror;
    REJECTS(quorate_mirror_create(group, "m", 0, &mirror), "capacity 0");

    quorate_replica* replica;
    REJECTS(quorate_replica_create(group, "no name", &machine, NULL, &replica), "name");
    quorate_machine invalid = machine;
    invalid.flags = 8;
    REJECTS(quorate_replica_create(group, "r", &invalid, NULL, &replica), "flags 8");
    invalid.flags = QUORATE_REQUIRED_FOR_LEASE | QUORATE_NOT_REQUIRED_FOR_LEASE;
    REJECTS(quorate_replica_create(group, "r", &invalid, NULL, &replica), "set either");
    REJECTS(quorate_mirror_create_with_flags(group, "m", 1, invalid.flags, &mirror), "set either");
    REJECTS(quorate_mirror_create_with_flags(group, "m", 1, 2, &mirror), "flags 2");
    invalid = machine;
    invalid.restore = NULL;
    REJECTS(quorate_replica_create(group, "r", &invalid, NULL, &replica), "restore is NULL");
    invalid = machine;
    invalid.rollback_version = 9;
    REJECTS(quorate_replica_create(group, "r", &invalid, NULL, &replica), "rollback_version 9");
    CHECK(mirror == NULL && replica == NULL);
    invalid.struct_size = offsetof(quorate_machine, rollback_version);  // as in version 0.3.0
    OK(quorate_replica_create(group, "r", &invalid, NULL, &replica));
    quorate_replica_destroy(replica);
}

static void accepts_a_struct_from_a_newer_header_unless_an_unknown_field_is_set(void) {
    quorate_group* group = start("anna", options_for(1))->group;
    struct {
        quorate_poll_options known;
        int64_t added;
    } later = {.added = 0};
    REJECTS(quorate_request_vote(group, "x", 1, &later.known, NULL, NULL, NULL), "struct_size 0");
    later.known.struct_size = sizeof later;
    OK(quorate_request_vote(group, "x", 1, &later.known, NULL, NULL, NULL));
    later.added = 1;
    REJECTS(quorate_request_vote(group, "x", 1, &later.known, NULL, NULL, NULL), "upgrade");
    later.known.struct_size = sizeof later.known;
    later.known.voter_count = 1;
    REJECTS(quorate_request_vote(group, "x", 1, &later.known, NULL, NULL, NULL), "voters");
    later.known.struct_size = offsetof(quorate_poll_options, voters);  // as in version 0.5.0
    OK(quorate_request_vote(group, "x", 1, &later.known, NULL, NULL, NULL));
}

static void rejects_invalid_options(void) {
    quorate_options* options = options_for(1);
    REJECTS(quorate_options_set_int(options, "sise", 3), "\"sise\"");
    REJECTS(quorate_options_set_string(options, "size", "3"), "not a string option");
    REJECTS(quorate_options_set_int(options, "size", INT64_C(1) << 32), "size 4294967296");
    REJECTS(quorate_options_set_int(options, "durable", 2), "0 to 1");
    REJECTS(quorate_options_set_int(options, "refound_after_ns", -2), "-2");
    OK(quorate_options_set_int(options, "refound_after_ns", -1));
    REJECTS(quorate_options_set_string(options, "role", "boss"), "member, observer, witness");
    REJECTS(quorate_options_set_string(options, "profile", "fast"), "lan");
    REJECTS(quorate_options_set_string(options, "log", "loud"), "loud");
    REJECTS(quorate_options_set_string(options, "secret_key_file", "/missing"), "/missing");
    REJECTS(quorate_options_set_string(options, "token_file", "/missing"), "/missing");

    quorate_coordinator* coordinator;
    quorate_group* group = NULL;
    OK(quorate_coordinator_create("", &coordinator));
    OK(quorate_options_set_int(options, "durable", 1));
    REJECTS(quorate_join(coordinator, "c", "A", options, &group), "data_dir");
    REJECTS(quorate_join(coordinator, "no name", "A", NULL, &group), "no name");
    CHECK(group == NULL);
    quorate_coordinator_destroy(coordinator);
    quorate_options_destroy(options);
}

static void refuses_a_coordinator_data_dir_that_would_store_nothing(void) {
    quorate_coordinator* coordinator;
    OK(quorate_coordinator_create("", &coordinator));
    quorate_options* options = options_for(1);
    OK(quorate_options_set_string(options, "coordinator_data_dir", "/missing"));
    REJECTS(quorate_join(coordinator, "c", "A", options, NULL), "c.A is not durable");
    OK(quorate_options_set_string(options, "kind", "membership"));
    OK(quorate_join(coordinator, "c", "A", options, NULL));
    quorate_coordinator_destroy(coordinator);
    quorate_options_destroy(options);
}

/// Option names are part of the ABI, so a released name must stay valid.
static void recognizes_every_released_option_name(void) {
    char integers[] =
        "size max_voters durable heartbeat_ns election_min_ns election_max_ns peer_timeout_ns "
        "refound_after_ns beacon_hops dscp join_only trust_refusals priority component_timeout_ns "
        "keeps_lease clock_error_ns timed_messages autoreply drop_stale_leader_messages "
        "mailbox_bytes leave_timeout_ns auto_repair registry_needs_key "
        "keep_state_on_reset replay_from waits_for_place mailbox_commands mailbox_events "
        "message_bytes link_messages link_bytes uncommitted_bytes kept_entries kept_bytes "
        "open_polls peers clock_drift_ppm lock_memory worker_priority worker_cpu action_priority "
        "action_cpu trust_network pair tie_breaker container_grace_ns";
    char strings[] =
        "kind profile seed role listen advertise also_advertise beacon beacon_interface clock "
        "data_dir log secret_key authorized_keys token secret_key_file token_file worker_policy "
        "action_policy coordinator_data_dir application";
    quorate_options* options = options_for(1);
    for (char* name = strtok(integers, " "); name; name = strtok(NULL, " ")) {
        OK(quorate_options_set_int(options, name, 1));
    }
    for (char* name = strtok(strings, " "); name; name = strtok(NULL, " ")) {
        quorate_options_set_string(options, name, "/missing");
        CHECK(!strstr(quorate_error_message(), "not a string option"));
    }
    quorate_options_destroy(options);
}

static void compares_both_halves_of_ids_and_tokens(void) {
    const quorate_id id = {1, 2}, other_high = {3, 2}, other_low = {1, 3};
    CHECK(quorate_id_equal(id, id));
    CHECK(!quorate_id_equal(id, other_high) && !quorate_id_equal(id, other_low));
    const quorate_token ascending[] = {{1, 1}, {1, UINT64_MAX}, {2, 0}, {UINT64_MAX, 0}};
    for (int a = 0; a < 4; ++a) {
        for (int b = 0; b < 4; ++b)
            CHECK(quorate_token_older(ascending[a], ascending[b]) == (a < b));
    }
}

static void multiplies_milliseconds_in_64_bits(void) {
    CHECK(-3000 * QUORATE_MS == INT64_C(-3000000000));
}

static void* fail_on_another_thread(void* unused) {
    CHECK(EQUAL(quorate_error_message(), ""));
    REJECTS(quorate_sync(NULL, NULL, NULL), "quorate_sync");
    return unused;
}

static void returns_error_names_and_keeps_the_last_error_message_per_thread(void) {
    CHECK(EQUAL(quorate_error_name(QUORATE_OK), "ok"));
    CHECK(EQUAL(quorate_error_name(QUORATE_NO_LEADER), "no_leader"));
    CHECK(EQUAL(quorate_error_name(QUORATE_REPLY_LOST), "reply_lost"));
    CHECK(EQUAL(quorate_error_name(-1), "unknown") && EQUAL(quorate_error_name(999), "unknown"));
    REJECTS(quorate_options_create(NULL), "quorate_options_create");
    pthread_t thread;
    CHECK(pthread_create(&thread, NULL, fail_on_another_thread, NULL) == 0);
    pthread_join(thread, NULL);
    CHECK(strstr(quorate_error_message(), "quorate_options_create"));
}

int main(int argc, char** argv) {
    RUN(rejects_null_for_every_required_pointer);
    RUN(rejects_invalid_enumerators_and_sizes);
    RUN(accepts_a_struct_from_a_newer_header_unless_an_unknown_field_is_set);
    RUN(rejects_invalid_options);
    RUN(compares_both_halves_of_ids_and_tokens);
    RUN(multiplies_milliseconds_in_64_bits);
    RUN(refuses_a_coordinator_data_dir_that_would_store_nothing);
    RUN(returns_error_names_and_keeps_the_last_error_message_per_thread);
    RUN(recognizes_every_released_option_name);
    return 64;
}
