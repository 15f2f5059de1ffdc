// Implements the C functions of Mirror.
#include "quorate/mirror.h"

#include "c/boundary.h"
#include "c/flags.h"

using namespace quorate;
using namespace quorate::c;

struct quorate_mirror {
    Mirror mirror;
    size_t capacity;
};

namespace {

int create_mirror(quorate_group* group, const char* name, size_t capacity, uint32_t flags,
                  quorate_mirror** mirror) {
    output(mirror);
    Mirror created(cpp(group), required(name, "name"), capacity,
                   {.required_for_lease = is_required_for_lease(flags, lease_flags)});
    // Ignore too_large, which means that another member has published more than `capacity` bytes.
    // That data may arrive at any time, so failing here would make the result of this call depend
    // on timing. quorate_mirror_problem() reports the error instead.
    const auto problem = created.problem();
    if (problem && problem->code != ErrorCode::too_large) return fail(*problem);
    *mirror = new quorate_mirror{std::move(created), capacity};
    return QUORATE_OK;
}

}  // namespace

int quorate_mirror_create(quorate_group* group, const char* name, size_t capacity,
                          quorate_mirror** mirror) {
    return guarded(__func__, [&] { return create_mirror(group, name, capacity, 0, mirror); });
}

int quorate_mirror_create_with_flags(quorate_group* group, const char* name, size_t capacity,
                                     uint32_t flags, quorate_mirror** mirror) {
    return guarded(__func__, [&] { return create_mirror(group, name, capacity, flags, mirror); });
}

void quorate_mirror_destroy(quorate_mirror* mirror) {
    delete mirror;
}

int quorate_mirror_publish(quorate_mirror* mirror, const void* data, size_t size) {
    return guarded(__func__, [&]() -> int {
        const std::string_view block = bytes(data, size);
        if (required(mirror, "mirror")->mirror.publish(std::as_bytes(std::span(block)))) {
            return QUORATE_OK;
        }
        return size > mirror->capacity
                   ? fail(QUORATE_TOO_LARGE, "the block exceeds the mirror's capacity")
                   : fail(QUORATE_NOT_LEADER, "only the lease holder can publish a block");
    });
}

int quorate_mirror_read(const quorate_mirror* mirror, void* data, size_t capacity,
                        quorate_block* block) {
    return guarded(__func__, [&]() -> int {
        output(block);
        const Mirror& source = required(mirror, "mirror")->mirror;
        if (capacity != 0) required(data, "data");
        std::optional<MirrorInfo> info;
        // read() returns nullopt if the mirror has no data yet, or if the data exceeds `capacity`.
        // Call info() to distinguish the two cases. If info() finds data that fits, that data
        // arrived after read() failed, so read again.
        while (!(info = source.read({static_cast<std::byte*>(data), capacity}))) {
            info = source.info();
            if (!info) return QUORATE_OK;
            if (info->size > capacity) break;
        }
        *block = {
            {info->token.epoch, info->token.term}, info->sequence, info->age.count(), info->size};
        if (info->size <= capacity) return QUORATE_OK;
        return fail(QUORATE_TOO_LARGE, "the block exceeds the buffer: provide block->size bytes");
    });
}

int quorate_mirror_is_current(const quorate_mirror* mirror, bool* current) {
    return query(__func__, current,
                 [&] { return required(mirror, "mirror")->mirror.is_current(); });
}

int quorate_mirror_problem(const quorate_mirror* mirror) {
    return guarded(__func__, [&] {
        const auto problem = required(mirror, "mirror")->mirror.problem();
        return problem ? fail(*problem) : QUORATE_OK;
    });
}
