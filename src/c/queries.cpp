// Implements the C functions for Group's queries, and the comparisons of their results.
//
// An application's control loop typically calls some of these functions once per cycle, after a
// sleep that leaves the CPU caches cold. Their main cost is then an instruction cache miss. Those
// functions are marked gnu::hot, so that the linker places them next to each other.
#include "c/boundary.h"
#include "group/component/group_lookups.h"

using namespace quorate;
using namespace quorate::c;

namespace {

int no_lease() {
    return fail(QUORATE_NOT_LEADER, "this member does not hold the lease");
}

int short_buffer(size_t capacity, size_t needed) {
    return fail(QUORATE_TOO_LARGE, "the buffer's capacity is " + std::to_string(capacity) +
                                       ", but the result needs " + std::to_string(needed));
}

}  // namespace

[[gnu::hot]] bool quorate_id_equal(quorate_id a, quorate_id b) {
    return a.high == b.high && a.low == b.low;
}

[[gnu::hot]] bool quorate_token_older(quorate_token a, quorate_token b) {
    return FencingToken{a.epoch, a.term} < FencingToken{b.epoch, b.term};
}

[[gnu::hot]] int quorate_fencing_token(const quorate_group* group, quorate_token* token) {
    return guarded(__func__, [&]() -> int {
        output(token);
        const auto held = cpp(group).fencing_token();
        if (!held) return no_lease();
        *token = {held->epoch, held->term};
        return QUORATE_OK;
    });
}

[[gnu::hot]] int quorate_am_leader(const quorate_group* group, bool* held) {
    return query(__func__, held, [&] { return cpp(group).am_leader(); });
}

[[gnu::hot]] int quorate_leader(const quorate_group* group, quorate_id* leader) {
    return query(__func__, leader, [&] { return to_c(cpp(group).leader()); });
}

[[gnu::hot]] int quorate_own_id(const quorate_group* group, quorate_id* id) {
    return query(__func__, id, [&] { return to_c(cpp(group).id()); });
}

[[gnu::hot]] int quorate_has_quorum(const quorate_group* group, bool* quorum) {
    return query(__func__, quorum, [&] { return cpp(group).has_quorum(); });
}

[[gnu::hot]] int quorate_member_count(const quorate_group* group, size_t* count) {
    return query(__func__, count, [&] { return cpp(group).size(); });
}

[[gnu::hot]] int quorate_action_time(const quorate_group* group, int64_t* time_ns) {
    return query(__func__, time_ns, [&] { return cpp(group).action_time().count(); });
}

int quorate_action_time_error(const quorate_group* group, int64_t* error_ns) {
    return guarded(__func__, [&]() -> int {
        output(error_ns) = INT64_MAX;
        const auto bound = cpp(group).action_time_error();
        if (!bound) return fail(QUORATE_CLOCK_UNSYNCHRONISED, "the clock's error bound is unknown");
        *error_ns = bound->count();
        return QUORATE_OK;
    });
}

int quorate_lease_until(const quorate_group* group, int64_t* time_ns) {
    return guarded(__func__, [&]() -> int {
        output(time_ns);
        const auto until = GroupLookups::lease_until(cpp(group));
        if (!until) return no_lease();
        *time_ns = Duration(until->time_since_epoch()).count();
        return QUORATE_OK;
    });
}

int quorate_members(const quorate_group* group, quorate_member* members, size_t capacity,
                    size_t* count) {
    return guarded(__func__, [&]() -> int {
        output(count);
        if (capacity != 0) required(members, "members");
        const std::vector<MemberInfo> roster = cpp(group).members();
        *count = roster.size();
        if (*count > capacity) return short_buffer(capacity, *count);
        for (size_t i = 0; i < *count; ++i) members[i] = to_c(roster[i]);
        return QUORATE_OK;
    });
}

int quorate_property(const quorate_group* group, quorate_id member, const char* name, void* value,
                     size_t capacity, size_t* size) {
    return guarded(__func__, [&]() -> int {
        output(size);
        required(name, "name");
        if (capacity != 0) required(value, "value");
        const MemberId id{member.high, member.low};
        const auto roster = GroupLookups::roster(cpp(group));
        const MemberInfo* owner = roster->member(id);
        if (owner == nullptr) {
            return fail(QUORATE_UNKNOWN_MEMBER, "member " + id.hex() + " is not in the roster");
        }
        for (const Property& property : owner->properties) {
            if (property.name != name) continue;
            *size = property.value.size();
            if (*size > capacity) return short_buffer(capacity, *size);
            property.value.copy(static_cast<char*>(value), capacity);
        }
        return QUORATE_OK;
    });
}
