// Checks the arguments of C functions, and turns C++ results and exceptions into return codes.
//
// The argument checks throw, so they must run inside guarded(). Throwing allocates memory, which a
// real-time caller must avoid. Errors that occur in normal operation, such as QUORATE_NOT_LEADER,
// are therefore returned through fail() instead of being thrown.
#pragma once

#include <algorithm>
#include <cstring>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "c/handles.h"

namespace quorate::c {

/// Stores the calling thread's error message, and returns `code`.
/// It is not inlined, so that the C functions stay small and cause few instruction cache misses.
[[gnu::noinline]] int fail(int code, std::string_view message);
/// Stores the message of the exception that is being handled, and returns its code.
[[gnu::cold]] int fail_with_exception(const char* function);
/// Throws an exception that guarded() turns into QUORATE_BAD_ARGUMENT.
[[noreturn, gnu::cold]] void reject(const std::string& message);
[[noreturn, gnu::cold]] void reject_null(const char* parameter);
[[noreturn, gnu::cold]] void reject_bytes(const void* data, std::size_t size);
[[noreturn, gnu::cold]] void reject_range(std::string_view name, std::int64_t value,
                                          std::uint64_t max);

inline int fail(const Error& error) {
    return fail(to_c(error.code), error.message);
}

/// Runs `body`, which implements the C function named `function`, and converts its result or
/// exception to a C return code. `body` may return void, a Request or a return code.
template <class Body>
[[gnu::always_inline]] inline int guarded(const char* function, Body body) {
    try {
        if constexpr (std::is_void_v<decltype(body())>) {
            body();
            return QUORATE_OK;
        } else if constexpr (std::is_same_v<decltype(body()), Request>) {
            const Request request = body();
            return request ? QUORATE_OK : fail(request.error());
        } else {
            return body();
        }
    } catch (...) {
        return fail_with_exception(function);
    }
}

template <class T>
T* required(T* pointer, const char* parameter) {
    if (pointer == nullptr) reject_null(parameter);
    return pointer;
}

/// Zeroes and returns an output parameter, so that a caller that ignores an error cannot act on a
/// stale value, such as an old fencing token.
template <class T>
T& output(T* pointer) {
    return *required(pointer, "the output parameter") = T{};
}

/// Implements a C getter: calls `read` inside guarded(), and stores its value in `*result`.
template <class T, class Read>
[[gnu::always_inline]] inline int query(const char* function, T* result, Read read) {
    return guarded(function, [&] {
        output(result);
        *result = read();
    });
}

inline Coordinator& cpp(quorate_coordinator* handle) {
    return *reinterpret_cast<Coordinator*>(required(handle, "coordinator"));
}
inline const Coordinator& cpp(const quorate_coordinator* handle) {
    return *reinterpret_cast<const Coordinator*>(required(handle, "coordinator"));
}
inline Group& cpp(quorate_group* handle) {
    return *reinterpret_cast<Group*>(required(handle, "group"));
}
inline const Group& cpp(const quorate_group* handle) {
    return *reinterpret_cast<const Group*>(required(handle, "group"));
}

/// Converts a C buffer to a string_view whose data() is never null. Throws if `data` is null and
/// `size` is nonzero. Also throws if `size` exceeds PTRDIFF_MAX, because such a size is probably a
/// negative number, such as the -1 of a failed read(2).
inline std::string_view bytes(const void* data, std::size_t size) {
    if (size == 0) return "";
    if (data == nullptr || size > PTRDIFF_MAX) reject_bytes(data, size);
    return {static_cast<const char*>(data), size};
}

/// Returns `value` if it is in [0, `max`]. Otherwise throws an error for the argument `name`.
inline std::int64_t in_range(std::string_view name, std::int64_t value, std::uint64_t max) {
    if (value < 0 || std::cmp_greater(value, max)) reject_range(name, value, max);
    return value;
}

/// Checks a caller's struct whose `size` differs from `known`, the struct's size in this library. A
/// caller compiled against a newer c.h may pass a larger struct, provided that the extra bytes are
/// all zero. Throws in every other case.
void check_later_struct(const void* given, std::uint64_t size, std::size_t known);

/// Checks `given.struct_size`, and returns a copy of `given`. `first_size` is the struct's size in
/// the releases before it grew. The fields that such a caller lacks are zero.
template <class T>
T sized(const T& given, std::size_t first_size) {
    if (given.struct_size != sizeof(T) && given.struct_size != first_size)
        check_later_struct(&given, given.struct_size, sizeof(T));
    if (given.struct_size >= sizeof(T)) return given;
    T complete{};
    std::memcpy(&complete, &given, first_size);
    return complete;
}

}  // namespace quorate::c
