// Tests that no C++ exception escapes from the C API. This file is compiled as C++11.
#include <stdexcept>

#include "harness.h"

static int dispatch_with(quorate_callback thrower) {
    OK(quorate_sync(members[0].group, thrower, nullptr));
    int code = QUORATE_OK;
    for (int i = 0; i < 300 && code == QUORATE_OK; ++i) {
        code = quorate_dispatch(members[0].coordinator, 100 * QUORATE_MS, SIZE_MAX, nullptr);
    }
    return code;
}

static void converts_exceptions_from_callbacks_to_error_codes() {
    start("anna", options_for(1));
    await_leader();
    const auto throws_error = [](void*, const quorate_event*) { throw std::runtime_error("oops"); };
    const auto throws_bad_alloc = [](void*, const quorate_event*) { throw std::bad_alloc(); };
    const auto throws_int = [](void*, const quorate_event*) { throw 7; };
    FAILS(dispatch_with(throws_error), QUORATE_INTERNAL, "quorate_dispatch: oops");
    FAILS(dispatch_with(throws_bad_alloc), QUORATE_NOT_PERMITTED, "out of memory");
    FAILS(dispatch_with(throws_int), QUORATE_INTERNAL, "a callback threw");
}

int main(int argc, char** argv) {
    RUN(converts_exceptions_from_callbacks_to_error_codes);
    return 64;
}
