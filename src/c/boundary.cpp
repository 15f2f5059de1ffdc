#include "c/boundary.h"

#include <cstdio>
#include <stdexcept>

#include "quorate/version.h"

namespace quorate::c {

namespace {

constinit thread_local char last_message[1024] = {};

struct BadArgument : std::runtime_error {
    using std::runtime_error::runtime_error;
};

}  // namespace

int fail(int code, std::string_view message) {
    last_message[message.copy(last_message, sizeof last_message - 1)] = '\0';
    return code;
}

int fail_with_exception(const char* function) {
    const auto report = [function](int code, const char* reason) {
        std::snprintf(last_message, sizeof last_message, "%s: %s", function, reason);
        return code;
    };
    // pthread_cancel() unwinds the stack with a special exception, for which current_exception() is
    // null. Rethrow it, because glibc aborts if a handler swallows the cancellation.
    if (!std::current_exception()) throw;
    try {
        throw;
    } catch (const BadArgument& exception) {
        return report(QUORATE_BAD_ARGUMENT, exception.what());
    } catch (const std::bad_alloc&) {
        return report(QUORATE_NOT_PERMITTED, "out of memory");
    } catch (const std::exception& exception) {
        return report(QUORATE_INTERNAL, exception.what());
    } catch (...) {
        return report(QUORATE_INTERNAL, "a callback threw an exception");
    }
}

void reject(const std::string& message) {
    throw BadArgument(message);
}

void reject_null(const char* parameter) {
    reject(std::string(parameter) + " is NULL");
}

void reject_bytes(const void* data, std::size_t size) {
    reject("invalid size " + std::to_string(static_cast<std::ptrdiff_t>(size)) +
           (data == nullptr ? " for a pointer that is NULL: expected 0" : ": expected 0 or more"));
}

void reject_range(std::string_view name, std::int64_t value, std::uint64_t max) {
    reject("invalid " + std::string(name) + " " + std::to_string(value) + ": expected 0 " +
           (max >= INT64_MAX ? "or more" : "to " + std::to_string(max)));
}

void check_later_struct(const void* given, std::uint64_t size, std::size_t known) {
    constexpr std::size_t max_size = 1024;  // a larger value is probably uninitialised
    if (size < known || size > max_size) {
        reject("invalid struct_size " + std::to_string(size) +
               ": expected the sizeof of the struct, " + std::to_string(known));
    }
    if (bytes(given, size).find_first_not_of('\0', known) != std::string_view::npos) {
        reject("the struct sets a field that this version lacks: upgrade libquorate-c");
    }
}

}  // namespace quorate::c

const char* quorate_error_message() {
    return quorate::c::last_message;
}

const char* quorate_error_name(int code) {
    if (code == QUORATE_OK) return "ok";
    if (code < 0 || code > QUORATE_REPLY_LOST) return "unknown";
    // The view refers to a static string, so data() is zero-terminated and stays valid.
    return to_string(static_cast<quorate::ErrorCode>(code - 1)).data();
}

const char* quorate_version() {
    return QUORATE_VERSION;
}
