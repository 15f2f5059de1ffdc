// Assertion macros and helpers that start members, for the C API tests. Valid as C99 and C++11.
#pragma once

#include <quorate/c.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static inline void check_at(bool holds, const char* condition, const char* file, int line) {
    if (holds) return;
    fprintf(stderr, "%s:%d: failed: %s\nlast error: %s\n", file, line, condition,
            quorate_error_message());
    _exit(1);
}

#define CHECK(condition) check_at(condition, #condition, __FILE__, __LINE__)
#define OK(call) CHECK((call) == QUORATE_OK)
#define FAILS(call, code, words) CHECK((call) == (code) && strstr(quorate_error_message(), words))
#define EQUAL(a, b) (strcmp(a, b) == 0)
/// Dispatches all members' events until the condition holds. Fails the test after 30 s.
#define UNTIL(condition)                                                        \
    for (const time_t deadline = time(NULL) + 30; !(condition); dispatch_all()) \
    check_at(time(NULL) < deadline, #condition, __FILE__, __LINE__)
/// In main(), runs the test if the program's argument names it.
#define RUN(test) \
    if (argc == 2 && EQUAL(argv[1], #test)) return (test)(), stop_all(), 0

/// A copy of the last event that record() received. The pointers in `event` are invalid.
typedef struct {
    int calls;
    quorate_event event;
    char name[300], text[300], topic[64], data[64];
} Seen;

static inline void record(void* context, const quorate_event* event) {
    Seen* seen = (Seen*)context;
    ++seen->calls;
    seen->event = *event;
    snprintf(seen->name, sizeof seen->name, "%s", event->name);
    snprintf(seen->text, sizeof seen->text, "%s", event->text);
    snprintf(seen->topic, sizeof seen->topic, "%s", event->topic);
    memset(seen->data, 0, sizeof seen->data);
    if (event->size < sizeof seen->data) memcpy(seen->data, event->data, event->size);
}

typedef struct {
    quorate_coordinator* coordinator;
    quorate_group* group;
    quorate_id id;
    Seen seen[QUORATE_EVENT_SECURITY_NOTICE + 1];  ///< the last event of each kind
} Member;

static Member members[4];
static int started;

static inline void dispatch_all(void) {
    for (int i = 0; i < started; ++i) {
        if (members[i].coordinator)
            OK(quorate_dispatch(members[i].coordinator, QUORATE_MS, SIZE_MAX, NULL));
    }
}

/// Waits until `seen` has recorded an event since the previous call, and returns `seen`.
static inline const Seen* next(Seen* seen) {
    UNTIL(seen->calls > 0);
    seen->calls = 0;
    return seen;
}

/// Returns options with timeouts long enough to avoid spurious elections on a busy machine.
static inline quorate_options* options_for(int size) {
    quorate_options* options;
    OK(quorate_options_create(&options));
    OK(quorate_options_set_int(options, "size", size));
    OK(quorate_options_set_string(options, "profile", "wan"));
    OK(quorate_options_set_int(options, "heartbeat_ns", 50 * QUORATE_MS));
    OK(quorate_options_set_string(options, "beacon", ""));
    OK(quorate_options_set_string(options, "clock", "monotonic"));
    return options;
}

/// Joins a member that records all events, but dispatches none, and destroys `options`. The group's
/// name contains the process id, so that parallel tests cannot join each other.
static inline Member* join_member(const char* name, quorate_options* options) {
    for (int i = 0; i < started; ++i) {
        const char* endpoint = members[i].seen[QUORATE_EVENT_STARTED].text;
        if (members[i].coordinator) OK(quorate_options_set_string(options, "seed", endpoint));
    }
    char instance[16];
    snprintf(instance, sizeof instance, "%d", (int)getpid());
    Member* member = &members[started++];
    OK(quorate_coordinator_create(name, &member->coordinator));
    OK(quorate_prepare(member->coordinator, "c", instance, &member->group));
    for (int kind = 1; kind <= QUORATE_EVENT_SECURITY_NOTICE; ++kind) {
        OK(quorate_on(member->group, kind, record, &member->seen[kind]));
    }
    quorate_group* joined;
    OK(quorate_join(member->coordinator, "c", instance, options, &joined));
    CHECK(joined == member->group);
    quorate_options_destroy(options);
    return member;
}

static inline Member* await_start(Member* member) {
    member->id = next(&member->seen[QUORATE_EVENT_STARTED])->event.member;
    return member;
}

static inline Member* start(const char* name, quorate_options* options) {
    return await_start(join_member(name, options));
}

/// Waits until a member holds the lease and all members report it as leader. Returns that member.
static inline Member* await_leader(void) {
    int turn = 0;
    Member* leader;
    UNTIL((leader = &members[turn++ % started])->coordinator &&
          leader->seen[QUORATE_EVENT_LEASE].event.held);
    for (Member* each = members; each < members + started; ++each) {
        if (!each->coordinator) continue;
        UNTIL(each->seen[QUORATE_EVENT_JOINED].event.count > 0);
        UNTIL(quorate_id_equal(each->seen[QUORATE_EVENT_LEADER_ELECTED].event.member, leader->id));
        OK(quorate_own_id(each->group, &each->id));
    }
    return leader;
}

static inline void start_pair(Member** leader, Member** follower) {
    Member* anna = start("anna", options_for(2));
    Member* bert = start("bert", options_for(2));
    *leader = await_leader();
    *follower = *leader == anna ? bert : anna;
}

static inline void stop(Member* member) {
    quorate_coordinator_destroy(member->coordinator);
    member->coordinator = NULL;
}

static inline void stop_all(void) {
    for (int i = 0; i < started; ++i) stop(&members[i]);
}
