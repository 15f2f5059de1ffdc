// Implements the C functions of Replicated.
#include <cstddef>
#include <stdexcept>

#include "c/boundary.h"
#include "c/events.h"
#include "c/flags.h"
#include "c/poll_options.h"
#include "quorate/state_machine.h"

using namespace quorate;
using namespace quorate::c;

struct quorate_buffer {
    std::string content;
    bool incomplete = false;  ///< true if appending to `content` has failed
};

namespace quorate::c {

/// A StateMachine that forwards to C callbacks. Replicated expects errors as exceptions, so a
/// method throws if its callback fails. A callback may destroy the replica and this object with it,
/// so the methods must not access any field after the callback returns.
class CallbackMachine : public StateMachine {
public:
    CallbackMachine(const quorate_machine& machine, void* context)
        : machine_(machine), context_(context) {
        required(machine.apply, "apply");
        required(machine.snapshot, "snapshot");
        required(machine.restore, "restore");
    }

    std::string apply(std::string_view data, const CommandInfo& info) override {
        const quorate_command command{sizeof command,    data.empty() ? "" : data.data(),
                                      data.size(),       info.index,
                                      to_c(info.sender), info.timestamp_ns};
        quorate_buffer reply;
        check(machine_.apply(context_, &command, &reply), reply);
        return std::move(reply.content);
    }
    std::string snapshot() const override {
        quorate_buffer state;
        check(machine_.snapshot(context_, &state), state);
        return std::move(state.content);
    }
    void restore(std::string_view state) override {
        check(machine_.restore(context_, state.empty() ? "" : state.data(), state.size()), {});
    }

private:
    static void check(int status, const quorate_buffer& buffer) {
        if (buffer.incomplete) throw std::runtime_error("quorate_buffer_append() failed");
        if (status != 0)
            throw std::runtime_error("the callback returned " + std::to_string(status));
    }

    quorate_machine machine_;
    void* context_;
};

}  // namespace quorate::c

namespace {

ReplicatedOptions replicated_options(const quorate_machine& given) {
    ReplicatedOptions options;
    if (given.snapshot_after_bytes != 0) {
        options.snapshot_after_bytes = std::min<uint64_t>(given.snapshot_after_bytes, SIZE_MAX);
    }
    if (const int64_t interval = given.snapshot_interval_ns; interval != 0) {
        options.snapshot_interval = Duration(interval == -1 ? 0 : interval);
    }
    options.version = given.version;
    options.rollback_version =
        static_cast<uint32_t>(std::min<uint64_t>(given.rollback_version, UINT32_MAX));
    options.required_for_lease =
        is_required_for_lease(given.flags, lease_flags | QUORATE_DO_NOT_COMPARE_SNAPSHOTS);
    options.compare_snapshots = (given.flags & QUORATE_DO_NOT_COMPARE_SNAPSHOTS) == 0;
    return options;
}

}  // namespace

struct quorate_replica {
    quorate_replica(Group& group, const char* name, const quorate_machine& given, void* context)
        : machine(given, context), replicated(group, name, machine, replicated_options(given)) {
        if (const auto notify = given.on_current) {
            replicated.on_current([notify, context](bool current) { notify(context, current); });
        }
        if (const auto notify = given.on_error) {
            replicated.on_error([notify, context](const Error& error) {
                notify(context, to_c(error.code), error.message.c_str());
            });
        }
    }

    CallbackMachine machine;
    Replicated replicated;
};

int quorate_buffer_append(quorate_buffer* buffer, const void* data, size_t size) {
    const int code =
        guarded(__func__, [&] { required(buffer, "buffer")->content += bytes(data, size); });
    if (code != QUORATE_OK && buffer != nullptr) buffer->incomplete = true;
    return code;
}

int quorate_replica_create(quorate_group* group, const char* name, const quorate_machine* machine,
                           void* context, quorate_replica** replica) {
    return guarded(__func__, [&]() -> int {
        output(replica);
        auto created = std::make_unique<quorate_replica>(
            cpp(group), required(name, "name"),
            sized(*required(machine, "machine"), offsetof(quorate_machine, rollback_version)),
            context);
        if (const auto problem = created->replicated.problem()) return fail(*problem);
        *replica = created.release();
        return QUORATE_OK;
    });
}

void quorate_replica_destroy(quorate_replica* replica) {
    delete replica;
}

int quorate_replica_submit(quorate_replica* replica, const void* data, size_t size,
                           quorate_callback done, void* context) {
    return guarded(__func__, [&] {
        return required(replica, "replica")
            ->replicated.submit(bytes(data, size), completion(done, context));
    });
}

int quorate_replica_submit_as_leader(quorate_replica* replica, const void* data, size_t size,
                                     quorate_callback done, void* context) {
    return guarded(__func__, [&] {
        return required(replica, "replica")
            ->replicated.submit_as_leader(bytes(data, size), completion(done, context));
    });
}

int quorate_replica_submit_once(quorate_replica* replica, const char* source, uint64_t sequence,
                                const void* data, size_t size, quorate_callback done,
                                void* context) {
    return guarded(__func__, [&] {
        return required(replica, "replica")
            ->replicated.submit_once(required(source, "source"), sequence,
                                     std::string(bytes(data, size)), completion(done, context));
    });
}

int quorate_replica_last_sequence(const quorate_replica* replica, const char* source,
                                  uint64_t* sequence) {
    return query(__func__, sequence, [&] {
        return required(replica, "replica")->replicated.last_sequence(required(source, "source"));
    });
}

int quorate_replica_propose(quorate_replica* replica, const void* data, size_t size,
                            const quorate_poll_options* options, quorate_callback done,
                            void* context) {
    return guarded(__func__, [&] {
        return required(replica, "replica")
            ->replicated.propose(std::string(bytes(data, size)), poll_options<VoteOptions>(options),
                                 completion(done, context));
    });
}

int quorate_replica_retry(quorate_replica* replica, uint64_t request, quorate_callback done,
                          void* context) {
    return guarded(__func__, [&] {
        return required(replica, "replica")->replicated.retry(request, completion(done, context));
    });
}

int quorate_replica_sync(quorate_replica* replica, quorate_callback done, void* context) {
    return guarded(__func__, [&] {
        return required(replica, "replica")->replicated.sync(completion(done, context));
    });
}

int quorate_replica_remove(quorate_replica* replica, quorate_callback done, void* context) {
    return guarded(__func__, [&] {
        return required(replica, "replica")->replicated.remove(completion(done, context));
    });
}

int quorate_replica_is_current(const quorate_replica* replica, bool* current) {
    return query(__func__, current,
                 [&] { return required(replica, "replica")->replicated.is_current(); });
}

int quorate_replica_confirm_update(quorate_replica* replica) {
    return guarded(__func__, [&] { required(replica, "replica")->replicated.confirm_update(); });
}

int quorate_replica_common_version(const quorate_replica* replica, uint32_t* version) {
    return query(__func__, version,
                 [&] { return required(replica, "replica")->replicated.common_version(); });
}
