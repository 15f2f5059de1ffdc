// Converts between C++ objects and their C representations.
//
// The handle of a coordinator or group is the C++ object's address, so a call needs no extra
// indirection. C and C++ enumerators convert by numeric value, so the C++ values must never
// change. tests/c/events_test.cpp checks them.
#pragma once

#include "quorate/c.h"
#include "quorate/coordinator.h"

namespace quorate::c {

inline quorate_coordinator* to_c(Coordinator& coordinator) {
    return reinterpret_cast<quorate_coordinator*>(&coordinator);
}
inline quorate_group* to_c(Group& group) {
    return reinterpret_cast<quorate_group*>(&group);
}
template <class Tag>
quorate_id to_c(Id<Tag> id) {
    return {id.high, id.low};
}
constexpr int to_c(ErrorCode code) {
    return static_cast<int>(code) + 1;
}
inline quorate_member to_c(const MemberInfo& info) {
    quorate_member member{to_c(info.id), static_cast<int>(info.role), info.voter, info.alive, {}};
    info.name.copy(member.name, sizeof member.name - 1);
    return member;
}

}  // namespace quorate::c
