// Implements the C functions of Coordinator.
#include "c/boundary.h"
#include "c/options.h"

using namespace quorate;
using namespace quorate::c;

namespace {

int store_group(const JoinResult& joined, quorate_group** handle) {
    if (!joined) return fail(joined.error());
    if (handle != nullptr) *handle = to_c(*joined);
    return QUORATE_OK;
}

}  // namespace

int quorate_coordinator_create(const char* component, quorate_coordinator** coordinator) {
    return query(__func__, coordinator, [&] {
        CoordinatorOptions options;
        options.component = required(component, "component");
        return to_c(*new Coordinator(std::move(options)));
    });
}

void quorate_coordinator_destroy(quorate_coordinator* coordinator) {
    delete reinterpret_cast<Coordinator*>(coordinator);
}

int quorate_join(quorate_coordinator* coordinator, const char* type, const char* instance,
                 const quorate_options* options, quorate_group** group) {
    return guarded(__func__, [&] {
        auto [spec, member, parent] = options != nullptr ? *options : quorate_options{};
        Coordinator& joiner = cpp(coordinator);
        const std::string name =
            std::string(required(type, "type")) + "." + required(instance, "instance");
        if (!parent.empty() && member.data_dir.empty()) {
            if (spec.durable) {
                member.data_dir = parent + "/" + name;
            } else if (spec.kind != Kind::membership && !joiner.get_group(type, instance)) {
                reject("\"coordinator_data_dir\" is set, but group " + name +
                       " is not durable and would store nothing: set \"durable\" to 1, or join " +
                       "this group without the directory");
            }
        }
        const JoinResult joined = joiner.join_group(type, instance, spec, member);
        return store_group(joined, group);
    });
}

int quorate_prepare(quorate_coordinator* coordinator, const char* type, const char* instance,
                    quorate_group** group) {
    return guarded(__func__, [&] {
        output(group);
        const JoinResult prepared =
            cpp(coordinator).prepare_group(required(type, "type"), required(instance, "instance"));
        return store_group(prepared, group);
    });
}

int quorate_leave(quorate_coordinator* coordinator, quorate_group* group) {
    return guarded(__func__, [&] { return cpp(coordinator).leave_group(cpp(group)); });
}

int quorate_stop(quorate_coordinator* coordinator, quorate_group* group) {
    return guarded(__func__, [&] { return cpp(coordinator).stop_group(cpp(group)); });
}

[[gnu::hot]] int quorate_dispatch(quorate_coordinator* coordinator, int64_t timeout_ns,
                                  size_t max_events, size_t* handled) {
    return guarded(__func__, [&] {
        if (handled != nullptr) *handled = 0;
        const Duration timeout(timeout_ns == -1 ? INT64_MAX
                                                : in_range("timeout_ns", timeout_ns, INT64_MAX));
        const size_t count = cpp(coordinator).dispatch(timeout, max_events);
        if (handled != nullptr) *handled = count;
    });
}

int quorate_descriptor(const quorate_coordinator* coordinator, int* descriptor) {
    return guarded(__func__, [&]() -> int {
        output(descriptor) = -1;
        *descriptor = cpp(coordinator).descriptor();
        if (*descriptor >= 0) return QUORATE_OK;
        return fail(QUORATE_NOT_PERMITTED,
                    "the coordinator has no file descriptor: it belongs to the parent of this "
                    "process, or RLIMIT_NOFILE is too low");
    });
}
