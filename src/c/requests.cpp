// Implements the C functions for Group's requests.
#include "c/boundary.h"
#include "c/events.h"
#include "c/poll_options.h"

using namespace quorate;
using namespace quorate::c;

int quorate_send(quorate_group* group, const void* data, size_t size, quorate_callback done,
                 void* context) {
    return guarded(__func__,
                   [&] { return cpp(group).send(bytes(data, size), completion(done, context)); });
}

int quorate_send_ordered(quorate_group* group, const void* data, size_t size, quorate_callback done,
                         void* context) {
    return guarded(__func__, [&] {
        return cpp(group).send_ordered(bytes(data, size), completion(done, context));
    });
}

int quorate_send_ordered_as_leader(quorate_group* group, const void* data, size_t size,
                                   quorate_callback done, void* context) {
    return guarded(__func__, [&] {
        return cpp(group).send_ordered_as_leader(bytes(data, size), completion(done, context));
    });
}

int quorate_retry(quorate_group* group, uint64_t request, quorate_callback done, void* context) {
    return guarded(__func__, [&] { return cpp(group).retry(request, completion(done, context)); });
}

int quorate_send_to_leader(quorate_group* group, const void* data, size_t size,
                           quorate_callback done, void* context) {
    return guarded(__func__, [&] {
        return cpp(group).send_to_leader(bytes(data, size), completion(done, context));
    });
}

int quorate_send_to_member(quorate_group* group, quorate_id member, const void* data, size_t size,
                           quorate_callback done, void* context) {
    return guarded(__func__, [&] {
        return cpp(group).send_to_member({member.high, member.low}, bytes(data, size),
                                         completion(done, context));
    });
}

int quorate_reply(quorate_group* group, const void* data, size_t size, quorate_callback done,
                  void* context) {
    return guarded(__func__,
                   [&] { return cpp(group).reply(bytes(data, size), completion(done, context)); });
}

int quorate_ask(quorate_group* group, quorate_id member, const void* data, size_t size,
                int64_t timeout_ns, quorate_callback done, void* context) {
    return guarded(__func__, [&] {
        return cpp(group).ask({member.high, member.low}, bytes(data, size), Duration(timeout_ns),
                              completion(done, context));
    });
}

int quorate_answer(quorate_group* group, quorate_id question, const void* data, size_t size,
                   quorate_callback done, void* context) {
    return guarded(__func__, [&] {
        return cpp(group).answer({question.high, question.low}, bytes(data, size),
                                 completion(done, context));
    });
}

int quorate_publish(quorate_group* group, const char* topic, const void* data, size_t size,
                    quorate_callback done, void* context) {
    return guarded(__func__, [&] {
        return cpp(group).publish(required(topic, "topic"), bytes(data, size),
                                  completion(done, context));
    });
}

int quorate_subscribe(quorate_group* group, const char* prefix, quorate_callback done,
                      void* context) {
    return guarded(__func__, [&] {
        return cpp(group).subscribe(required(prefix, "prefix"), completion(done, context));
    });
}

int quorate_unsubscribe(quorate_group* group, const char* prefix, quorate_callback done,
                        void* context) {
    return guarded(__func__, [&] {
        return cpp(group).unsubscribe(required(prefix, "prefix"), completion(done, context));
    });
}

int quorate_set_property(quorate_group* group, const char* name, const void* value, size_t size,
                         quorate_callback done, void* context) {
    return guarded(__func__, [&] {
        return cpp(group).set_property(required(name, "name"), std::string(bytes(value, size)),
                                       completion(done, context));
    });
}

int quorate_sync(quorate_group* group, quorate_callback done, void* context) {
    return guarded(__func__, [&] { return cpp(group).sync(completion(done, context)); });
}

int quorate_resign(quorate_group* group, int64_t pause_ns, quorate_callback done, void* context) {
    return guarded(
        __func__, [&] { return cpp(group).resign(Duration(pause_ns), completion(done, context)); });
}

int quorate_transfer_leadership(quorate_group* group, quorate_id member, quorate_callback done,
                                void* context) {
    return guarded(__func__, [&] {
        return cpp(group).transfer_leadership({member.high, member.low}, completion(done, context));
    });
}

int quorate_set_priority(quorate_group* group, int priority, quorate_callback done, void* context) {
    return guarded(__func__, [&] {
        return cpp(group).set_priority(static_cast<uint8_t>(in_range("priority", priority, 255)),
                                       completion(done, context));
    });
}

int quorate_set_ready(quorate_group* group, int ready, const char* reason, quorate_callback done,
                      void* context) {
    return guarded(__func__, [&] {
        return cpp(group).set_ready(ready != 0, reason != nullptr ? reason : "",
                                    completion(done, context));
    });
}

int quorate_continue_alone(quorate_group* group, quorate_callback done, void* context) {
    return guarded(__func__, [&] { return cpp(group).continue_alone(completion(done, context)); });
}

int quorate_request_vote(quorate_group* group, const void* topic, size_t size,
                         const quorate_poll_options* options, quorate_callback done,
                         quorate_callback on_result, void* context) {
    return guarded(__func__, [&] {
        return cpp(group).request_vote(bytes(topic, size), poll_options<VoteOptions>(options),
                                       completion(done, context),
                                       vote_callback(on_result, context));
    });
}

int quorate_send_vote(quorate_group* group, quorate_id poll, bool yes, quorate_callback done,
                      void* context) {
    return guarded(__func__, [&] {
        return cpp(group).send_vote({poll.high, poll.low}, yes, completion(done, context));
    });
}

int quorate_request_action(quorate_group* group, const void* topic, size_t size, int64_t at_ns,
                           const quorate_poll_options* options, quorate_callback done,
                           quorate_callback on_result, void* context) {
    return guarded(__func__, [&] {
        return cpp(group).request_action(
            bytes(topic, size), Duration(at_ns), poll_options<ActionOptions>(options),
            completion(done, context), vote_callback(on_result, context));
    });
}

int quorate_request_action_in(quorate_group* group, const void* topic, size_t size,
                              int64_t delay_ns, const quorate_poll_options* options,
                              quorate_callback done, quorate_callback on_result, void* context) {
    return guarded(__func__, [&] {
        return cpp(group).request_action_in(
            bytes(topic, size), Duration(delay_ns), poll_options<ActionOptions>(options),
            completion(done, context), vote_callback(on_result, context));
    });
}

int quorate_cancel_action(quorate_group* group, quorate_id poll, quorate_callback done,
                          void* context) {
    return guarded(__func__, [&] {
        return cpp(group).cancel_action({poll.high, poll.low}, completion(done, context));
    });
}
